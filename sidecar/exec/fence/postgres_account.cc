#include "sidecar/exec/fence/postgres_account.h"

#include <algorithm>
#include <utility>

#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/fence/held_terms.h"
#include "sidecar/exec/fence/postgres_sql.h"
#include "sidecar/support/base/text.h"

namespace tenure::fence {
namespace {

Result<std::string> CallFunction(PostgresConnection* server,
                                 const std::string& name,
                                 std::vector<std::string> arguments) {
  std::ranges::transform(arguments, arguments.begin(), PostgresLiteral);
  // The job's lock_timeout is meant for its own statements.
  return server->Run("SET LOCAL lock_timeout = 0; SELECT tenure_account." +
                     name + "(" + Joined(arguments) + ")");
}

// Sets the account's password, which the server never sees.
Result<void> OpenAccount(const Term& term, PostgresConnection* server,
                         TermAccount* account) {
  const auto salt =
      CallFunction(server, "raise_generation",
                   {term.lease, term.generation, term.holder, term.name_space});
  if (!salt) return std::unexpected(salt.error());
  account->password = DerivedSecret(server->password(), *salt);
  const auto opened = CallFunction(
      server, "open_account",
      {term.lease, term.generation, ScramVerifier(account->password)});
  if (!opened) return std::unexpected(opened.error());
  const std::string target =
      CallFunction(server, "unfenced_write", {term.lease}).value_or("");
  if (!target.empty()) WarnOfStandingWrites(server->user(), target);
  return {};
}

// A pooler would give the command server connections that logged in before the
// account had its settings. The first caller marks the account, by a redundant
// setting for this database. While it is marked no command has started, and
// each caller ends the other connections. One that has the settings removes the
// mark.
constexpr char kAdoptBehindPoolerSql[] = R"sql(DO $$
DECLARE
  ready constant boolean := current_user <> session_user;
  account constant oid := quote_ident(session_user)::regrole;
  mark constant text := 'ALTER ROLE SESSION_USER IN DATABASE ' || quote_ident(current_database());
  stored oid[];
  others int[];
BEGIN
  SET LOCAL lock_timeout = 0;
  PERFORM pg_advisory_xact_lock(hashtextextended(session_user, 0));
  SET LOCAL ROLE NONE;
  stored := ARRAY(SELECT setdatabase FROM pg_db_role_setting, unnest(setconfig) one
                  WHERE setrole = account AND starts_with(one, 'role='));
  PERFORM tenure_account.adopt_role();
  IF stored = '{}' THEN
    EXECUTE concat('SET LOCAL ROLE NONE; ', mark, ' SET role = ', quote_literal(current_user));
  ELSIF stored <> '{0}' THEN
    SET LOCAL client_min_messages = error;
    WHILE others IS DISTINCT FROM '{}' LOOP
      PERFORM pg_stat_clear_snapshot();
      others := ARRAY(SELECT pid FROM pg_stat_activity WHERE usesysid = account
                      AND pid <> pg_backend_pid() AND (others IS NULL OR pid = ANY (others)));
      PERFORM pg_terminate_backend(pid), pg_sleep(0.002) FROM unnest(others) pid;
    END LOOP;
    IF ready THEN
      EXECUTE mark || ' RESET role';
    END IF;
  END IF;
  PERFORM set_config('tenure.ready', ready::text, true);
END $$; SELECT current_setting('tenure.ready'))sql";

// Errors: kUnavailable if the caller has to log in again.
Result<void> AdoptRoleBehindPooler(PostgresConnection* own) {
  const auto ready = own->Run(kAdoptBehindPoolerSql);
  if (!ready) return std::unexpected(ready.error());
  if (*ready == "true") return {};
  const auto ended = own->Run(
      "SET LOCAL ROLE NONE; SELECT pg_terminate_backend(pg_backend_pid())");
  if (!ended) return std::unexpected(ended.error());
  return Fail(ErrorCode::kUnavailable, "the session was ended");
}

bool MayEndOwnSessions(PostgresConnection* own) {
  const auto allowed = own->Run(
      "SELECT has_table_privilege('pg_stat_activity', 'SELECT') AND "
      "bool_and(has_function_privilege(oid, 'EXECUTE')) FROM pg_proc "
      "WHERE proname = 'pg_terminate_backend'");
  if (allowed.value_or("") != "f") return true;
  config::PrintProblem(
      "warning: behind this pooler, the term may lose its settings; grant its "
      "role EXECUTE on pg_terminate_backend and SELECT on pg_stat_activity");
  return false;
}

// Replaces `server` with a session of the account that has its settings.
Result<void> LogInAs(const TermAccount& account, int timeout_seconds,
                     PostgresConnection* server) {
  // Another host of PGHOST may be a replica that lacks the account so far.
  const PostgresConnection::Parameters address = server->Address();
  // Other commands of this term may end our connection.
  constexpr int kLogins = 10;
  for (int login = 0; login < kLogins; ++login) {
    auto own = PostgresConnection::Open(account, timeout_seconds, address);
    if (!own) {
      return Fail(
          own.error().code,
          own.error().message +
              "\nThe term's account could not log in. pg_hba.conf must "
              "accept the members of its role with a password, and a "
              "pooler must look users up, as PgBouncer does with auth_user.");
    }
    *server = *std::move(own);
    if (!server->IsPooled() || !MayEndOwnSessions(server)) {
      const auto adopted = CallFunction(server, "adopt_role", {});
      if (adopted) return {};
      return std::unexpected(adopted.error());
    }
    auto adopted = AdoptRoleBehindPooler(server);
    if (adopted || adopted.error().code != ErrorCode::kUnavailable) {
      return adopted;
    }
  }
  return Fail(ErrorCode::kRefused,
              "the pooler gives the term's account sessions without its role; "
              "connect to the server directly");
}

}  // namespace

bool HasAccountFences(PostgresConnection* server) {
  const auto rows = server->Query(
      "SELECT 1 WHERE to_regnamespace('tenure_account') IS NOT NULL");
  return rows && !rows->empty();
}

std::string InstalledAccountFences(PostgresConnection* server) {
  const auto rows =
      server->Query("SELECT name, login FROM tenure_account.lease");
  if (!rows || rows->empty()) return "";
  std::vector<std::string> fences;
  for (const auto& row : *rows) {
    fences.push_back(FenceFlagsOf(row.at(0)) + " --login " + row.at(1));
  }
  return "This database has accounts for " + Joined(fences) + ". ";
}

Result<void> RequireStandingPassword(const PostgresConnection& server) {
  if (!server.password().empty()) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "the job has no password, so a member of pg_read_all_data could "
              "compute the term's; set PGPASSWORD to a long random secret, "
              "even if the server asks for none");
}

Result<std::optional<TermAccount>> BeginPostgresAccount(
    const std::string& name_space, int timeout_seconds,
    const config::Environment& environment, PostgresConnection* server) {
  if (!HasAccountFences(server)) return std::nullopt;
  TermAccount account;
  const auto found = FindTermWithAccounts(
      environment, name_space, [&](const Term& term) -> Result<bool> {
        const auto user =
            CallFunction(server, "account", {term.lease, term.generation});
        if (!user) return std::unexpected(user.error());
        if (!user->empty()) account.user = *user;
        return !user->empty();
      });
  if (!found) return std::unexpected(found.error());
  const std::optional<Term>& fenced = *found;
  if (!fenced) return std::nullopt;
  // An enclosing exec has begun the term.
  if (account.user == server->user()) {
    return TermAccount{account.user, server->password()};
  }
  if (auto ok = RequireStandingPassword(*server); !ok) {
    return std::unexpected(ok.error());
  }
  if (auto ok = OpenAccount(*fenced, server, &account); !ok) {
    return std::unexpected(ok.error());
  }
  if (const auto ok = LogInAs(account, timeout_seconds, server); !ok) {
    return std::unexpected(ok.error());
  }
  return account;
}

}  // namespace tenure::fence
