// The TestedStore of PostgreSQL, for accounts and for triggers.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/exec/fence/account_checks.h"
#include "sidecar/exec/fence/begin_postgres.h"
#include "sidecar/exec/fence/held_terms.h"
#include "sidecar/exec/fence/postgres_connection.h"
#include "sidecar/exec/fence/postgres_sql.h"
#include "sidecar/exec/fence/term_account.h"
#include "sidecar/exec/fence/tested_store.h"
#include "sidecar/support/base/text.h"

namespace tenure::fence {

extern const char kPostgresDiagnosisSql[];  // see embedded_sql.cc.in

namespace {

// For CompareSessions, given a row `fence`. The standing account is meant to
// differ in its role, and may be read-only.
constexpr char kPostgresSessionSql[] = R"sql(
SELECT 'settings', 'the role', CASE session_user WHEN login THEN role ELSE current_user END::text FROM fence
UNION SELECT CASE name WHEN 'search_path' THEN 'search-path' ELSE 'settings' END, name,
  replace(current_setting(name, true), quote_ident(login) || ', "$user"', '"$user"')
FROM fence JOIN pg_db_role_setting ON setrole = quote_ident(login)::regrole,
  unnest(setconfig) one, split_part(one, '=', 1) name
WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
  AND name NOT IN ('role', 'default_transaction_read_only')
UNION SELECT 'search-path', 'the table ' || relname, relnamespace::regnamespace::text FROM pg_class
WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND relpersistence <> 't' AND pg_table_is_visible(oid)
ORDER BY 1 DESC, 2)sql";

// Each table that `guard` has triggers on, with a write that the caller may
// make, or null. The triggers fire even for no row.
constexpr char kGuardedWritesSql[] = R"sql(
SELECT DISTINCT concat(t.relation, CASE t.arguments[1] WHEN 'shared' THEN ' (shared: open to writers without a term)' END), CASE
  WHEN has_any_column_privilege(t.relation, 'INSERT') THEN concat('INSERT INTO ', t.relation, ' SELECT')
  WHEN has_table_privilege(t.relation, 'DELETE') THEN concat('DELETE FROM ', t.relation)
  ELSE (SELECT concat('UPDATE ', t.relation, ' SET ', quote_ident(attname), ' = DEFAULT') FROM pg_attribute
        WHERE attrelid = t.relation AND attnum > 0 AND has_column_privilege(attrelid, attnum, 'UPDATE') LIMIT 1)
  END || ' WHERE false'
FROM tenure.triggers() t, guard WHERE NOT t.per_row AND guard.name = ANY (t.arguments[2:]) ORDER BY 1)sql";

Result<PostgresConnection> OpenAsCommand(const config::Environment& term) {
  std::optional<TermAccount> account;
  if (term.contains(kUserVariable)) {
    account = {config::Variable(term, "PGUSER"),
               config::Variable(term, "PGPASSWORD")};
  }
  return PostgresConnection::Open(
      account, ConnectTimeout(term),
      {{"options", config::Variable(term, "PGOPTIONS")}});
}

Result<Rows> QueryAsCommand(const config::Environment& term,
                            const std::string& statement) {
  auto server = OpenAsCommand(term);
  if (!server) return std::unexpected(server.error());
  return server->Query(statement);
}

// The rows of diagnosis.sql. `fence`: a WITH clause for the fence's row.
Result<Rows> Diagnose(const std::string& fence, PostgresConnection* standing) {
  // PostgreSQL 15 added this catalog.
  const auto catalog = standing->Run("SELECT to_regclass('pg_parameter_acl')");
  if (!catalog) return std::unexpected(catalog.error());
  const std::string start =
      "SET LOCAL search_path = pg_catalog, pg_temp; SET LOCAL jit = off; " +
      fence + ", parameters AS (SELECT " +
      (catalog->empty() ? "0::oid, 0::oid, NULL::aclitem[]"
                        : "tableoid, oid, paracl FROM pg_parameter_acl") +
      ") SELECT problems.* FROM (SELECT fence_name, "
      "quote_ident(login)::regrole AS job, quote_ident(role)::regrole AS "
      "writer FROM fence) given, LATERAL (";
  Rows problems;
  for (std::string_view rest = kPostgresDiagnosisSql; !rest.empty();) {
    std::string_view query = Trimmed(TakeUntil(&rest, "\n\n"));
    if (query.ends_with(';')) query.remove_suffix(1);
    const auto rows = standing->Query(
        OwnTransaction(start + std::string(query) + ") problems"));
    if (!rows) return std::unexpected(rows.error());
    problems.insert(problems.end(), rows->begin(), rows->end());
  }
  return problems;
}

Result<void> InspectAccounts(const config::Environment& term,
                             FenceReport* report) {
  auto standing = PostgresConnection::Open(std::nullopt, ConnectTimeout(term));
  if (!standing) return std::unexpected(standing.error());
  const std::string lease = PostgresLiteral(NameOfOnlyTerm(term));
  const std::string fence =
      "WITH fence AS (SELECT name AS fence_name, role, login FROM "
      "tenure_account.lease WHERE name "
      "= " +
      lease + " AND login = " + PostgresLiteral(standing->user()) + ")";
  const std::string session = fence + kPostgresSessionSql;
  const auto expected = standing->Query(session);
  if (!expected) return std::unexpected(expected.error());
  const auto found = QueryAsCommand(term, session);
  if (!found) return std::unexpected(found.error());
  report->Pass("fence", "an account for each term");
  CompareSessions(
      *expected, *found,
      "Give the role and the standing account USAGE on the same schemas, and "
      "update the fence; or put the setting into PGOPTIONS",
      report);
  const Result<Rows> problems = Diagnose(fence, &*standing);
  if (!problems) return std::unexpected(problems.error());
  CheckProblems({"search-path", "row-security", "privileges", "limits",
                 "server", "replicas", "dumps"},
                problems, report);
  if (standing->IsPooled()) {
    report->Add(
        {"pooler", Verdict::kWarning,
         "a pooler's limit and mode for the standing account do not apply to "
         "terms, a frozen holder that fills it blocks its successor, and it "
         "may keep an empty pool for each past term",
         "Set the pool size and the mode for the database instead of the user, "
         "keep max_db_connections and max_client_conn above what one holder "
         "can "
         "use, and set pool_idle_timeout or restart the pooler regularly"});
  } else {
    report->Pass("pooler", "the connection is direct");
  }
  CheckStandingAccount(
      standing->Run("SELECT tenure_account.unfenced_write(" + lease + ")"),
      UrlsWithPassword(term, standing->password()), report);
  CheckOtherUsers(term, {"postg", "pgsql", "psql", "dbname="}, report);
  return {};
}

Result<std::vector<std::string>> InspectTriggers(
    const config::Environment& term, FenceReport* report) {
  const std::vector<Term> keys = HeldGrants(term);
  const std::string guard =
      keys.empty()
          ? PostgresLiteral(config::Variable(term, "TENURE_LEASE"))
          : "tenure.group_of(" + PostgresLiteral(keys.back().lease) + ")";
  const auto rows = QueryAsCommand(
      term, "WITH guard (name) AS (SELECT " + guard + ")" + kGuardedWritesSql);
  if (!rows) return std::unexpected(rows.error());
  std::vector<std::string> tables;
  std::vector<std::string> writes;
  for (const auto& row : *rows) {
    if (row.at(1).empty()) continue;
    tables.push_back(row.at(0));
    writes.push_back(row.at(1));
  }
  if (writes.empty()) {
    return Fail(ErrorCode::kNotFound, "this user may write no guarded table");
  }
  report->Pass("fence", "triggers, which guard only " + Joined(tables));
  return writes;
}

class PostgresStore final : public TestedStore {
 public:
  Result<void> Begin(const std::string& name_space,
                     config::Environment* term) override {
    PostgresStep step;
    step.name_space = name_space;
    step.in_test = true;
    term->erase(kUserVariable);
    return BeginPostgresTerms(step, term);
  }

  Result<Session> Connect(const config::Environment& term) override {
    auto server = OpenAsCommand(term);
    if (!server) return std::unexpected(server.error());
    return std::bind_front(
        &PostgresConnection::Query,
        std::make_shared<PostgresConnection>(*std::move(server)));
  }

  Result<std::vector<std::string>> Inspect(const config::Environment& term,
                                           FenceReport* report) override {
    if (const std::string ignored = IgnoredLoginRule(term); !ignored.empty()) {
      report->Add({"settings", Verdict::kWarning, ignored, "Then unset it"});
    }
    if (!term.contains(kUserVariable)) return InspectTriggers(term, report);
    if (auto ok = InspectAccounts(term, report); !ok) {
      return std::unexpected(ok.error());
    }
    return std::vector<std::string>{"SELECT 1"};
  }
};

}  // namespace

std::unique_ptr<TestedStore> TestedPostgres() {
  return std::make_unique<PostgresStore>();
}

}  // namespace tenure::fence
