// The TestedStore of PostgreSQL, for accounts and for triggers.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/base/text.h"
#include "sidecar/fence/account_checks.h"
#include "sidecar/fence/begin_postgres.h"
#include "sidecar/fence/held_terms.h"
#include "sidecar/fence/postgres_connection.h"
#include "sidecar/fence/postgres_sql.h"
#include "sidecar/fence/term_account.h"
#include "sidecar/fence/tested_store.h"

namespace tenure::fence {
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

// For a term, given a row `fence`: code whose effect no catalog shows. A
// policy for the role shows that somebody has considered the role's name.
constexpr char kPostgresDoubtsSql[] = R"sql(
(SELECT 'standing-account', concat('it may call ', p.oid::regprocedure, ', which can write as ', proowner::regrole),
  concat('Grant EXECUTE on it to ', role, ' in place of PUBLIC and ', login, '. If it only reads, declare it STABLE')
FROM fence, pg_proc p
WHERE prosecdef AND provolatile = 'v' AND prorettype NOT IN ('trigger'::regtype, 'event_trigger'::regtype)
  AND pronamespace::regnamespace::text NOT IN ('tenure', 'tenure_account')
  AND EXISTS (SELECT FROM pg_roles r WHERE pg_has_role(login, r.oid, 'MEMBER')
              AND has_function_privilege(r.oid, p.oid, 'EXECUTE') AND has_schema_privilege(r.oid, pronamespace, 'USAGE'))
  AND NOT (has_function_privilege('public', p.oid, 'EXECUTE')
           AND EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (p.tableoid, p.oid) AND deptype = 'e'))
ORDER BY 2 LIMIT 10)
UNION (SELECT DISTINCT 'row-security',
  concat('the policy ', polname, ' ON ', polrelid::regclass, ' calls ', f.oid::regprocedure, ', which may read the user''s name'),
  concat('Add a policy TO ', role, ' alone that admits the job''s rows without SESSION_USER')
FROM fence JOIN pg_roles w ON rolname = role, pg_policy p
  JOIN pg_depend ON (classid, objid) = (p.tableoid, p.oid)
  JOIN pg_proc f ON (refclassid, refobjid) = (f.tableoid, f.oid) JOIN pg_language l ON l.oid = prolang
WHERE lanname NOT IN ('c', 'internal') AND row_security_active(polrelid)
  AND has_any_column_privilege(w.oid, polrelid, 'SELECT, INSERT, UPDATE')
  AND (polroles = '{0}' OR EXISTS (SELECT FROM unnest(polroles) r WHERE pg_has_role(w.oid, nullif(r, 0), 'USAGE')))
  AND NOT EXISTS (SELECT FROM pg_policy o WHERE o.polrelid = p.polrelid AND o.polroles = ARRAY[w.oid]
                  AND (o.oid <> p.oid OR prosrc !~* 'session_user'))
ORDER BY 2 LIMIT 10))sql";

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

Result<void> InspectAccounts(const config::Environment& term,
                             FenceReport* report) {
  auto standing = PostgresConnection::Open(std::nullopt, ConnectTimeout(term));
  if (!standing) return std::unexpected(standing.error());
  const std::string lease =
      PostgresLiteral(config::Variable(term, "TENURE_LEASE"));
  const std::string fence =
      "WITH fence AS (SELECT role, login FROM tenure_account.lease WHERE name "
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
  CheckProblems({"search-path", "row-security", "privileges", "limits",
                 "server", "replicas", "dumps"},
                standing->Query("SELECT * FROM tenure_account.problems(" +
                                lease + ", session_user)"),
                report);
  if (standing->IsPooled()) {
    AddUnseenRisk(
        "pooler",
        "a pooler's limit and mode for the standing account do not apply to "
        "terms, a frozen holder that fills it blocks its successor, and it "
        "may keep an empty pool for each past term",
        "Set the pool size and the mode for the database instead of the user, "
        "keep max_db_connections and max_client_conn above what one holder can "
        "use, and set pool_idle_timeout or restart the pooler regularly",
        report);
  } else {
    report->Pass("pooler", "the connection is direct");
  }
  CheckStandingAccount(
      standing->Run("SELECT tenure_account.unfenced_write(" + lease + ")"),
      UrlsWithPassword(term, standing->password()), report);
  const auto doubts = QueryAsCommand(term, fence + kPostgresDoubtsSql);
  if (!doubts) return std::unexpected(doubts.error());
  for (const auto& row : *doubts) {
    report->Add({row.at(0), Verdict::kUntested, row.at(1), row.at(2)});
  }
  CheckOtherUsers(term, {"postg", "pgsql", "psql", "dbname="}, report);
  if (standing->password().empty()) {
    report->Add(
        {"standing-account", Verdict::kFail,
         "it has no password, so a dump reveals the term's",
         "Set PGPASSWORD to a secret, even if the server asks for none"});
  }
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
    step.must_begin = true;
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
      report->Add({"settings", Verdict::kFail, ignored, "Then unset it"});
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
