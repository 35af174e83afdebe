#include "sidecar/admin/runs/overview_text.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/admin/lease_list.h"
#include "sidecar/admin/lock_list.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/overview.h"
#include "sidecar/config/output_format.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"

namespace tenure::admin {
namespace {

// So many healthy schedules such as sync:acme and sync:zeta make one row.
constexpr std::size_t kManySchedules = 10;
// With less room, an error goes below its row.
constexpr std::size_t kNarrowestErrors = 30;
constexpr std::size_t kNameColumn = 1;
constexpr std::size_t kStateColumn = 2;

using OverviewCells = std::array<std::string, 6>;

std::vector<JobSummary> FoldSchedules(const std::vector<JobSummary>& jobs) {
  const auto family = [](const JobSummary& job) {
    const std::string kind = KindOfKey(job.name);
    const bool folds = job.kind == JobSummary::Kind::kSchedule &&
                       IsHealthy(job.health) &&
                       (kind.ends_with(':') || kind.ends_with('/'));
    return folds ? job.name_space + "/" + job.group + "/" + kind : "";
  };
  std::map<std::string, std::size_t> sizes;
  for (const JobSummary& job : jobs) ++sizes[family(job)];
  std::vector<JobSummary> rows;
  std::map<std::string, std::size_t> row_of;
  for (const JobSummary& job : jobs) {
    const std::string name = family(job);
    if (name.empty() || sizes[name] < kManySchedules ||
        row_of.emplace(name, rows.size()).second) {
      rows.push_back(job);
      continue;
    }
    JobSummary& row = rows[row_of[name]];
    row.name = KindOfKey(job.name) + "*";
    ++row.keys;
    if (row.health != job.health) row.health = JobHealth::kOk;
    row.next = std::min(row.next, job.next);
    row.last_success = std::max(row.last_success, job.last_success);
    std::ranges::copy(job.runs, std::back_inserter(row.runs));
    row.SortRuns();
    row.KeepRecentRuns();
  }
  return rows;
}

char ResultMark(PastRun::Outcome outcome) {
  switch (outcome) {
    case PastRun::Outcome::kSucceeded:
      return '.';
    case PastRun::Outcome::kFailed:
      return 'F';
    case PastRun::Outcome::kInterrupted:
      return 'I';
    case PastRun::Outcome::kMissed:
      break;
  }
  return 'M';
}

OverviewCells CellsOfJob(const JobSummary& job, WallTime now) {
  std::string name = JobTitle(job);
  if (job.keys > 1) name += " (" + std::to_string(job.keys) + " keys)";
  std::string strip;
  for (const PastRun& run :
       job.runs | std::views::take(JobSummary::kRecentRuns)) {
    strip.insert(0, 1, ResultMark(run.outcome));
  }
  return {OneLine(job.name_space, 63),
          name,
          HealthName(job.health),
          job.last_success ? AgeText(job.last_success, now) + " ago" : "-",
          job.next ? "in " + AgeText(now, *job.next) : "-",
          strip.empty() ? "-" : strip};
}

// Others wrote the text, so nothing in it may steer a terminal.
std::string ErrorOfJob(const JobSummary& job, WallTime now) {
  std::string text = job.cause;
  if (const std::optional<PastRun>& run = job.last_error) {
    text += (text.empty() ? "" : "; ") + AgeText(run->time, now) +
            " ago: " + run->error;
  }
  return OneLine(text, 1024);
}

// Empty unless a shell would leave every word as it is.
std::string PlainCommand(const std::vector<std::string>& words) {
  const auto plain = [](char c) {
    return IsDigit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("-_.,:/@+=").contains(c);
  };
  return std::ranges::all_of(words | std::views::join, plain)
             ? Joined(words, " ")
             : "";
}

const char* HealthColor(JobHealth health) {
  if (IsProblem(health)) return "\x1b[31m";
  return IsHealthy(health) ? "\x1b[32m" : "\x1b[33m";
}

class OverviewLayout {
 public:
  OverviewLayout(const std::vector<OverviewCells>& rows, std::size_t columns)
      : columns_(columns) {
    for (const OverviewCells& row : rows) {
      for (std::size_t i = 0; i < row.size(); ++i) {
        if (i != kNameColumn) Widen(i, row.at(i));
      }
    }
    // One long name must not push all rows over the edge.
    const std::size_t others = Start(widths_.size());
    for (const OverviewCells& row : rows) {
      if (columns == 0 || &row == &rows.front() ||
          others + config::DisplayWidth(row[kNameColumn]) <= columns) {
        Widen(kNameColumn, row[kNameColumn]);
      }
    }
  }

  bool HasErrorColumn() const {
    return columns_ == 0 ||
           Start(widths_.size()) + kNarrowestErrors <= columns_;
  }

  // `color` is the escape sequence for the state, or null.
  std::string Lines(const OverviewCells& row, const std::string& error,
                    const char* color) const {
    std::string text;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string& cell = row.at(i);
      text += i == kStateColumn && color != nullptr ? color + cell + "\x1b[0m"
                                                    : cell;
      const std::size_t width = config::DisplayWidth(cell);
      text += width < widths_.at(i) ? std::string(widths_.at(i) - width, ' ')
                                    : "\n" + std::string(Start(i + 1), ' ');
    }
    if (error.empty() || !HasErrorColumn())
      text.resize(text.find_last_not_of(' ') + 1);
    if (error.empty() || columns_ == 0) return text + error + "\n";
    const std::size_t indent =
        HasErrorColumn() ? Start(widths_.size()) : Start(kNameColumn) + 2;
    const std::string margin = "\n" + std::string(indent, ' ');
    const std::size_t room =
        std::max(columns_, indent + kNarrowestErrors) - indent;
    return text + (HasErrorColumn() ? "" : margin) +
           Joined(WrappedLines(error, room), margin) + "\n";
  }

 private:
  void Widen(std::size_t column, const std::string& cell) {
    widths_.at(column) =
        std::max(widths_.at(column), config::DisplayWidth(cell) + 2);
  }

  std::size_t Start(std::size_t column) const {
    std::size_t start = 0;
    for (std::size_t i = 0; i < column; ++i) start += widths_.at(i);
    return start;
  }

  const std::size_t columns_;
  std::array<std::size_t, std::tuple_size_v<OverviewCells>>
      widths_{};  // with the gap
};

std::string OverviewTotals(const JobOverview& overview) {
  std::map<JobHealth, std::size_t> counts;
  for (const JobSummary& job : overview.jobs) ++counts[job.health];
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [health, count] : counts) {
    parts.push_back(std::to_string(count) + " " + HealthName(health));
  }
  const std::size_t total = overview.jobs.size();
  return Paragraph(
      std::to_string(total) + (total == 1 ? " job: " : " jobs: ") +
          Joined(parts) +
          (overview.forbidden.empty() ? "." : ". The list is incomplete."),
      0);
}

nlohmann::ordered_json SummaryJson(const JobSummary& job) {
  const auto time = [](const std::optional<WallTime>& at) {
    return at ? FormatSecondsTime(*at) : "";
  };
  nlohmann::ordered_json recent = nlohmann::ordered_json::array();
  for (const PastRun& run :
       job.runs | std::views::take(JobSummary::kRecentRuns)) {
    recent.push_back({{"time", time(run.time)},
                      {"outcome", group::OutcomeName(run.outcome)}});
  }
  return {{"namespace", job.name_space},
          {"kind", SummaryKindName(job.kind)},
          {"group", job.group},
          {"name", job.name},
          {"keys", job.keys},
          {"state", HealthName(job.health)},
          {"problem", IsProblem(job.health)},
          {"cause", job.cause},
          {"lastSuccess", time(job.last_success)},
          {"nextFiring", time(job.next)},
          {"lastError", job.last_error ? job.last_error->error : ""},
          {"lastErrorTime", job.last_error ? time(job.last_error->time) : ""},
          {"recent", std::move(recent)},
          {"removeCommand", job.remove_command}};
}

}  // namespace

const char* SummaryKindName(JobSummary::Kind kind) {
  constexpr std::array kNames{"schedule", "key", "lease", "cronjob"};
  return kNames.at(static_cast<std::size_t>(kind));
}

std::string JobTitle(const JobSummary& job) {
  const bool by_key = job.kind == JobSummary::Kind::kSchedule ||
                      job.kind == JobSummary::Kind::kKey;
  return (by_key ? OneLine(job.group, 63) : SummaryKindName(job.kind)) + "/" +
         KeyText(job.name);
}

void AddRemoveCommands(const std::vector<std::string>& cluster_flags,
                       JobOverview* overview) {
  for (JobSummary& job : overview->jobs) {
    if (job.removal.empty()) continue;
    const bool schedule = job.kind == JobSummary::Kind::kSchedule;
    std::vector<std::string> words =
        Split(schedule ? "tenure runs" : "kubectl", ' ');
    words.insert(words.end(), cluster_flags.begin(), cluster_flags.end());
    words.insert(words.end(), {"-n", job.name_space});
    words.insert(words.end(), job.removal.begin(), job.removal.end());
    job.remove_command = PlainCommand(words);
  }
}

std::string OverviewTable(const JobOverview& overview, std::size_t columns,
                          bool color) {
  const std::vector<JobSummary> jobs = FoldSchedules(overview.jobs);
  std::vector<OverviewCells> rows{
      {"NAMESPACE", "NAME", "STATE", "LAST SUCCESS", "NEXT", "RECENT"}};
  for (const JobSummary& job : jobs)
    rows.push_back(CellsOfJob(job, overview.now));
  const OverviewLayout layout(rows, columns);
  std::string text = layout.Lines(
      rows.front(), layout.HasErrorColumn() ? "CAUSE OR LAST ERROR" : "",
      nullptr);
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    text += layout.Lines(rows[i + 1], ErrorOfJob(jobs[i], overview.now),
                         color ? HealthColor(jobs[i].health) : nullptr);
    if (jobs[i].remove_command.empty()) continue;
    // It is never wrapped, so that it can be copied.
    if (columns == 0) text.pop_back();
    text += "  if it is retired: " + jobs[i].remove_command + "\n";
  }
  return text + "\n" + OverviewTotals(overview) +
         "RECENT, newest last:  . succeeded  F failed  I interrupted  M "
         "missed\n";
}

std::string OverviewJson(const JobOverview& overview) {
  using Document = nlohmann::ordered_json;
  Document document{{"jobs", Document::array()},
                    {"forbidden", Document::array()}};
  for (const JobSummary& job : overview.jobs) {
    document["jobs"].push_back(SummaryJson(job));
  }
  for (const auto& [name, resources] : overview.forbidden) {
    document["forbidden"].push_back(
        {{"namespace", name}, {"resources", resources}});
  }
  return document.dump(-1, ' ', /*ensure_ascii=*/true,
                       Document::error_handler_t::replace) +
         "\n";
}

std::vector<std::string> ProblemNotes(const JobOverview& overview) {
  std::vector<std::string> notes;
  for (const JobSummary& job : overview.jobs) {
    if (!IsProblem(job.health)) continue;
    std::string& note = notes.emplace_back("job ");
    note += job.group.empty() ? JobTitle(job) : KeyText(job.name);
    note.append(" is ").append(HealthName(job.health));
    if (const std::string why = ErrorOfJob(job, overview.now); !why.empty()) {
      note.append(": ").append(why);
    }
    if (!job.remove_command.empty()) {
      note.append("; if it is retired: ").append(job.remove_command);
    }
  }
  return notes;
}

std::vector<std::string> ForbiddenNotes(const JobOverview& overview) {
  std::map<std::string, std::vector<std::string>> namespaces;
  std::vector<std::string> notes;
  for (const auto& [name, resources] : overview.forbidden) {
    const std::string what = Joined(resources, " or ");
    if (name == kOtherNamespaces) {
      notes.push_back(
          "other namespaces were not checked: you may list neither their names "
          "nor their " +
          what + " at once; repeat the command with -n for each one");
    } else {
      namespaces[what].push_back(OneLine(name, 63));
    }
  }
  for (const auto& [what, names] : namespaces) {
    notes.push_back("not checked, because you may not list " + what +
                    " there: " + Joined(names) + "; ask for that permission");
  }
  return notes;
}

}  // namespace tenure::admin
