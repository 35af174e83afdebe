// The TestedStore of MySQL and MariaDB.
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/exec/fence/account_checks.h"
#include "sidecar/exec/fence/account_sql.h"
#include "sidecar/exec/fence/begin_mysql.h"
#include "sidecar/exec/fence/held_terms.h"
#include "sidecar/exec/fence/mysql_connection.h"
#include "sidecar/exec/fence/term_account.h"
#include "sidecar/exec/fence/tested_store.h"
#include "sidecar/support/base/text.h"

namespace tenure::fence {
namespace {

// For CompareSessions. Settings can differ by init_connect, or by a proxy.
// The limit overrides sql_select_limit.
constexpr char kMysqlSessionSql[] = R"sql(
SELECT 'settings', 'sql_mode', CAST(@@sql_mode AS BINARY)
UNION SELECT 'settings', 'time_zone', @@time_zone
UNION SELECT 'settings', 'autocommit', @@autocommit
UNION SELECT 'limits', 'max_user_connections', @@max_user_connections
UNION SELECT 'privileges', CAST(CONCAT('access to ', table_schema, '.', table_name) AS BINARY), 'granted'
FROM information_schema.tables WHERE table_schema <> 'tenure_account'
UNION SELECT 'privileges', CAST(CONCAT('SELECT on ', table_schema, '.', table_name, '.', column_name) AS BINARY), 'granted'
FROM information_schema.columns
  WHERE table_schema NOT IN ('tenure_account', 'information_schema') AND privileges LIKE '%select%'
UNION SELECT 'privileges', CAST(CONCAT('access to ', routine_schema, '.', routine_name, '()') AS BINARY), 'granted'
FROM information_schema.routines WHERE routine_schema <> 'tenure_account'
LIMIT 18446744073709551615)sql";

// As the term's account, or without `term` as the standing account.
Result<MysqlConnection> OpenMysql(const config::Environment* term) {
  Result<MysqlLogin> login = ReadMysqlLogin(config::ReadEnvironment());
  if (!login) return std::unexpected(login.error());
  if (term != nullptr) {
    login->user = config::Variable(*term, kUserVariable);
    login->password = config::Variable(*term, kPasswordVariable);
  }
  return MysqlConnection::Open(*login);
}

// Only its definer may read a routine without a further privilege, and the
// definer is no longer the job.
Result<void> CheckRoutineBodies(MysqlConnection* own, FenceReport* report) {
  const std::string login =
      config::Variable(config::ReadEnvironment(), "TENURE_MYSQL_USER");
  const auto hidden = own->Run(
      "SELECT CONCAT(routine_schema, '.', routine_name) FROM "
      "information_schema.routines WHERE routine_definition IS NULL AND "
      "(definer REGEXP '^t[0-9a-f]{10}_[0-9]+@' OR "
      "CAST(REGEXP_REPLACE(definer, '@[^@]*$', '') AS BINARY) = " +
      MysqlLiteral(login) + ") LIMIT 10");
  if (!hidden) return std::unexpected(hidden.error());
  for (const auto& row : *hidden) {
    report->Add({"privileges", Verdict::kFail,
                 "a term cannot read or dump the job's routine " + row.at(0),
                 "Grant the role SHOW_ROUTINE ON *.*, or on MariaDB SELECT ON "
                 "mysql.proc"});
  }
  return {};
}

// Each privilege on the server or on a database in these lines of SHOW GRANTS,
// with its object.
std::set<std::pair<std::string, std::string>> BroadGrants(const Rows& grants) {
  std::set<std::pair<std::string, std::string>> found;
  for (const auto& row : grants) {
    std::string_view rest = row.front();
    if (TakeUntil(&rest, " ") != "GRANT") continue;
    const std::string_view privileges = TakeUntil(&rest, " ON ");
    const std::string_view object = TakeUntil(&rest, " TO ");
    if (!object.ends_with(".*") || object.contains("tenure_account")) continue;
    for (const std::string& one : Split(privileges, ',')) {
      found.emplace(Trimmed(one), object);
    }
  }
  return found;
}

void CompareBroadGrants(const Rows& standing, const Rows& term,
                        FenceReport* report) {
  const auto held = BroadGrants(term);
  for (const auto& [privilege, object] : BroadGrants(standing)) {
    // SELECT is compared by column, and the fence grants XA_RECOVER_ADMIN.
    bool covered = privilege == "USAGE" || privilege == "SELECT" ||
                   privilege == "XA_RECOVER_ADMIN";
    for (const char* place : {object.c_str(), "*.*"}) {
      covered = covered || held.contains({privilege, place}) ||
                held.contains({"ALL PRIVILEGES", place});
    }
    if (covered) continue;
    report->Add({"privileges", Verdict::kFail,
                 "a term lacks " + Joined({privilege, object}, " ON "),
                 "Grant each privilege that a term lacks to the role, or "
                 "revoke it from the standing account"});
  }
}

// `grants`: the term's.
Result<void> CheckMariadb(MysqlConnection* own, const Rows& grants,
                          FenceReport* report) {
  // MySQL skips the comment, and returns no row.
  const auto logged = own->Run(
      "SELECT 0 FROM DUAL WHERE FALSE /*M! UNION SELECT "
      "@@GLOBAL.slow_query_log AND NOT FIND_IN_SET('sp', "
      "@@GLOBAL.log_slow_disabled_statements) */");
  if (!logged) return std::unexpected(logged.error());
  if (logged->empty()) return {};
  if (logged->front().at(0) == "1") {
    report->Add({"server", Verdict::kFail,
                 "the slow query log can record the passwords of terms",
                 "Add sp to log_slow_disabled_statements"});
  }
  // Procedures are loaded from that table, so none can end such a session.
  for (const auto& [privilege, object] : BroadGrants(grants)) {
    if (privilege != "LOCK TABLES" && privilege != "ALL PRIVILEGES") continue;
    if (object != "*.*" && object != "`mysql`.*" && object != "`%`.*") continue;
    report->Add(
        {"privileges", Verdict::kFail,
         "a frozen holder can lock mysql.proc, and so block its successor",
         "Give the role LOCK TABLES only on the job's databases, not on *.* or "
         "mysql.*"});
  }
  return {};
}

class MysqlStore final : public TestedStore {
 public:
  Result<void> Begin(const std::string& name_space,
                     config::Environment* term) override {
    return BeginMysqlTerm(name_space, /*in_test=*/true, term);
  }

  Result<Session> Connect(const config::Environment& term) override {
    auto server = OpenMysql(&term);
    if (!server) return std::unexpected(server.error());
    // The connection has its own time limit.
    return [shared = std::make_shared<MysqlConnection>(*std::move(server))](
               const std::string& statement, std::chrono::seconds) {
      return shared->Run(statement);
    };
  }

  Result<std::vector<std::string>> Inspect(const config::Environment& term,
                                           FenceReport* report) override {
    auto standing = OpenMysql(nullptr);
    if (!standing) return std::unexpected(standing.error());
    auto own = OpenMysql(&term);
    if (!own) return std::unexpected(own.error());
    const auto expected = standing->Run(kMysqlSessionSql);
    if (!expected) return std::unexpected(expected.error());
    auto found = own->Run(kMysqlSessionSql);
    if (!found) return std::unexpected(found.error());
    const auto grants = own->Run("SHOW GRANTS");
    if (!grants) return std::unexpected(grants.error());
    for (const std::string& name : GrantedMysqlRoutines(*grants)) {
      found->push_back({"privileges", "access to " + name + "()", "granted"});
    }
    report->Pass("fence", "an account for each term");
    CompareSessions(*expected, *found,
                    "Give the role the same privileges, and let no rule of "
                    "the server or a proxy depend on the user's name",
                    report);
    CheckProblems({"privileges", "limits", "server", "replicas"},
                  standing->Run("CALL tenure_account.problems(" +
                                MysqlLiteral(NameOfOnlyTerm(term)) + ")"),
                  report);
    const auto standing_grants = standing->Run("SHOW GRANTS");
    if (!standing_grants) return std::unexpected(standing_grants.error());
    CompareBroadGrants(*standing_grants, *grants, report);
    if (auto ok = CheckRoutineBodies(&*own, report); !ok) {
      return std::unexpected(ok.error());
    }
    if (auto ok = CheckMariadb(&*own, *grants, report); !ok) {
      return std::unexpected(ok.error());
    }
    CheckStandingAccount(
        UnfencedMysqlWrite(&*standing),
        UrlsWithPassword(term, config::Variable(config::ReadEnvironment(),
                                                "TENURE_MYSQL_PASSWORD")),
        report);
    CheckOtherUsers(term, {"mysql", "mariadb"}, report);
    const auto routine = CallableMysqlDefiner(&*standing);
    if (!routine) return std::unexpected(routine.error());
    if (!routine->empty()) {
      report->Add(
          {"standing-account", Verdict::kWarning,
           "it may call " + *routine + ", which may write as its definer",
           "If it writes, grant EXECUTE on it only to the role"});
    }
    return std::vector<std::string>{"SELECT 1"};
  }
};

}  // namespace

std::unique_ptr<TestedStore> TestedMysql() {
  return std::make_unique<MysqlStore>();
}

}  // namespace tenure::fence
