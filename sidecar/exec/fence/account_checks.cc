#include "sidecar/exec/fence/account_checks.h"

#include <algorithm>
#include <map>

#include "sidecar/exec/fence/term_account.h"

namespace tenure::fence {
namespace {

constexpr char kLikeStanding[] = "a term matches the standing account";
constexpr char kUpdateFence[] =
    "Run the SQL of `tenure fence` again, to update the fence";

bool NamesUser(const std::string& value, const std::string& mark) {
  if (mark.ends_with('='))
    return value.contains(mark) && value.contains("user=");
  return value.contains("://") && value.find(mark) < value.find("://") &&
         (value.contains('@') || value.contains("user="));
}

const char* DetailOfPass(const std::string& check) {
  if (check == "replicas") return "the server reports no replica";
  if (check == "row-security") return "it hides no rows from a term";
  if (check == "dumps") return "the fence does not stop the job's pg_dump";
  return check == "server" ? "no known problem" : kLikeStanding;
}

}  // namespace

void CheckProblems(const std::vector<std::string>& names,
                   const Result<Rows>& problems, FenceReport* report) {
  for (const std::string& name : names) {
    if (problems) {
      report->Pass(name, DetailOfPass(name));
    } else {
      report->Add({name, Verdict::kUntested,
                   problems.error().code == ErrorCode::kNotFound
                       ? "the installed fence is too old for this check"
                       : problems.error().message,
                   kUpdateFence});
    }
  }
  if (!problems) return;
  for (const auto& row : *problems) {
    if (row.at(0) == "note") {
      report->Pass("server", "note: " + row.at(1) + ". " + row.at(2));
    } else if (row.at(0) == "replicas") {  // no trial sees a promotion
      report->Add({row.at(0), Verdict::kUntested, row.at(1),
                   row.at(2) + ". Then add --skip-check replicas"});
    } else if (row.back() == "warning") {
      report->Add({row.at(0), Verdict::kWarning, row.at(1), row.at(2)});
    } else {
      report->Add({row.at(0), Verdict::kFail, row.at(1), row.at(2)});
    }
  }
}

void CompareSessions(const Rows& standing, const Rows& term,
                     const std::string& remedy, FenceReport* report) {
  constexpr int kListed = 10;  // for each check
  std::map<std::string, int> differences;
  std::map<std::string, std::string> values;
  for (const auto& row : term) values[row.at(1)] = row.at(2);
  for (const auto& row : standing) {
    const std::string& found = values[row.at(1)];
    if (found == row.at(2)) {
      report->Pass(row.at(0), kLikeStanding);
      continue;
    }
    if (++differences[row.at(0)] > kListed) continue;
    report->Add(
        {row.at(0), Verdict::kFail,
         row.at(1) + " is '" + found + "' in a term, not '" + row.at(2) + "'",
         remedy});
  }
}

void CheckStandingAccount(const Result<std::string>& target,
                          const std::vector<std::string>& urls,
                          FenceReport* report) {
  const std::string name = "standing-account";
  for (const std::string& url : urls) {
    report->Guess(name, url + " has its password",
                  "Unless it is for a replica, write "
                  "TENURE_DB_USER:TENURE_DB_PASSWORD there");
  }
  if (!target) {
    report->Add(
        {name, Verdict::kUntested, target.error().message, kUpdateFence});
  } else if (target->empty()) {
    report->Pass(name, "it cannot write the role's tables");
  } else {
    report->Add({name, Verdict::kFail,
                 "it can write " + *target + " without a term",
                 "Revoke the standing account's write privileges, or a stale "
                 "holder can use them. If another program shares it, give the "
                 "job a user of its own first"});
  }
}

void CheckOtherUsers(const config::Environment& term,
                     const std::vector<std::string>& marks,
                     FenceReport* report) {
  for (const auto& variable : term) {
    if (variable.second.contains(config::Variable(term, kUserVariable)) ||
        std::ranges::none_of(marks, [&](const std::string& mark) {
          return NamesUser(variable.second, mark);
        })) {
      continue;
    }
    report->Guess("standing-account",
                  variable.first + " names another user than the term's",
                  "If the job writes this database through it, write "
                  "TENURE_DB_USER and TENURE_DB_PASSWORD there");
  }
}

}  // namespace tenure::fence
