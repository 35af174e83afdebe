#include "sidecar/exec/fence/begin_postgres.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/fence/held_terms.h"
#include "sidecar/exec/fence/postgres_account.h"
#include "sidecar/exec/fence/postgres_connection.h"
#include "sidecar/exec/fence/postgres_options.h"
#include "sidecar/exec/fence/postgres_sql.h"
#include "sidecar/exec/fence/term_account.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::fence {
namespace {

constexpr char kCheckVariables[] =
    "; check PGHOST, PGDATABASE, PGUSER and PGPASSWORD";
constexpr char kCheckFence[] =
    "Check the lease or key, PGDATABASE and PGUSER, or run the SQL of `tenure "
    "fence postgres` in this database, with --role or --table.";

bool NamesADatabase(const config::Environment& environment) {
  return std::ranges::any_of(
      std::vector{"PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGUSER",
                  "PGSERVICE"},
      [&](const char* name) {
        return !config::Variable(environment, name).empty();
      });
}

std::string NoAccountFor(const std::string& user) {
  return "No fence gives this lease or key and " + user + " an account. ";
}

// The terms are an argument, not PGOPTIONS, so that this passes PgBouncer.
std::string BeginTermsBlock(const std::string& terms,
                            const std::string& name_space) {
  const std::string literal = PostgresLiteral(terms);
  std::string block = "DO $$BEGIN ";
  // Earlier installations lack the function.
  if (!name_space.empty()) {
    block +=
        "IF to_regproc('tenure.claim_namespace') IS NOT NULL THEN "
        "PERFORM tenure.claim_namespace(" +
        literal + ", " + PostgresLiteral(name_space) + "); END IF; ";
  }
  return block + "PERFORM tenure.begin_terms(" + literal + "); END$$";
}

class PostgresBegin {
 public:
  PostgresBegin(const PostgresStep& step, config::Environment* environment)
      : step_(step),
        environment_(*environment),
        leases_(HeldLeases(environment_)),
        needs_account_(RefersToAccount(environment_)),
        timeout_(ConnectTimeout(environment_)) {
    std::vector<Term> terms = HeldGrants(environment_);
    terms.insert(terms.end(), leases_.begin(), leases_.end());
    triggers_ = WithPostgresTerms(Value("PGOPTIONS"), terms);
  }

  Result<void> Run() {
    Result<void> begun = Begin();
    if (!begun || names_terms_) environment_["PGOPTIONS"] = triggers_.options;
    return begun;
  }

 private:
  Result<void> Begin() {
    const std::string ignored = IgnoredLoginRule(environment_);
    if (!ignored.empty()) config::PrintProblem("warning: " + ignored);
    Result<PostgresConnection> server = Connect();
    if (!server) {
      return Fail(server.error().code,
                  server.error().message + kCheckVariables);
    }
    const std::string password = server->password();
    const auto account = BeginPostgresAccount(step_.name_space, timeout_,
                                              environment_, &*server);
    if (!account) return std::unexpected(account.error());
    if (!*account) return BeginTriggerTerms(&*server);
    if (!step_.in_test && password != (*account)->password) {
      WarnOfStandingPassword(environment_, password);
    }
    if (!step_.after_mysql) GiveAccount(**account, &environment_);
    environment_["PGUSER"] = (*account)->user;
    environment_["PGPASSWORD"] = (*account)->password;
    // Tables may have triggers too. If not, PGOPTIONS would only upset a
    // pooler.
    const auto schema = server->Run("SELECT to_regnamespace('tenure')");
    names_terms_ = false;
    if (schema && schema->empty()) return {};
    const auto begun =
        server->Run(BeginTermsBlock(triggers_.terms, step_.name_space));
    names_terms_ = begun.has_value();
    if (begun) return {};
    // The role of a key need not write the tables that its group guards.
    const ErrorCode code = begun.error().code;
    if (code == ErrorCode::kNotFound ||
        (code == ErrorCode::kForbidden && leases_.empty())) {
      return {};
    }
    return std::unexpected(begun.error());
  }

  std::string Value(const char* name) const {
    return config::Variable(environment_, name);
  }

  // A proxy in the same pod may still be starting.
  Result<PostgresConnection> Connect() const {
    const bool patient = NamesADatabase(environment_) || needs_account_;
    const Instant start = os::ReadClocks().instant;
    while (true) {
      auto server = PostgresConnection::Open(std::nullopt, timeout_);
      if (server || server.error().code != ErrorCode::kUnavailable ||
          !patient ||
          LongestElapsed(start, os::ReadClocks().instant) >=
              std::chrono::seconds(timeout_)) {
        return server;
      }
      os::Pause(std::chrono::milliseconds(200));
    }
  }

  Result<void> BeginTriggerTerms(PostgresConnection* server) {
    if (needs_account_) {
      return Fail(ErrorCode::kNotFound,
                  "a variable refers to TENURE_DB_USER or "
                  "TENURE_DB_PASSWORD. " +
                      NoAccountFor(server->user()) +
                      InstalledAccountFences(server) + kCheckFence);
    }
    const auto begun =
        server->Run(BeginTermsBlock(triggers_.terms, step_.name_space));
    if (begun) return {};
    const Error& error = begun.error();
    if (error.code == ErrorCode::kConflict) return std::unexpected(error);
    const bool missing = error.code == ErrorCode::kNotFound;
    const std::string advice =
        (HasAccountFences(server)
             ? NoAccountFor(server->user()) + InstalledAccountFences(server)
         : missing ? "This database has no fence for this lease or group that "
                     "checks a command's writes. "
                   : "") +
        kCheckFence;
    return Fail(error.code, missing ? advice : error.message + "\n" + advice);
  }

  const PostgresStep& step_;
  config::Environment& environment_;
  const std::vector<Term> leases_;
  const bool needs_account_;
  const int timeout_;
  PostgresOptions triggers_;
  bool names_terms_ = true;  // false if only an account fences the command
};

}  // namespace

Result<void> BeginPostgresTerms(const PostgresStep& step,
                                config::Environment* environment) {
  return PostgresBegin(step, environment).Run();
}

Result<void> CheckPostgresKey(const std::string& group, const std::string& key,
                              const config::Environment& environment) {
  auto server =
      PostgresConnection::Open(std::nullopt, ConnectTimeout(environment));
  if (!server) {
    return Fail(NamesADatabase(environment) ? ErrorCode::kUnavailable
                                            : ErrorCode::kInvalidArgument,
                server.error().message + kCheckVariables);
  }
  const std::string name = PostgresLockName(group, key);
  std::vector<std::string> lookups = {"SELECT tenure_account.account(" +
                                      PostgresLiteral(name) + ", 0)"};
  if (!RefersToAccount(environment)) {
    // The second finds a group whose tables were dropped. A fence that was
    // installed without tables does not check a command's writes.
    const std::string guard = PostgresLiteral(group + ":*");
    lookups.push_back("SELECT 1 FROM tenure.triggers() WHERE " + guard +
                      " = ANY (arguments)");
    lookups.push_back("SELECT 1 FROM tenure.expected_guards() WHERE lease = " +
                      guard);
  }
  for (const std::string& lookup : lookups) {
    const Result<std::string> found = server->Run(lookup);
    if (found && !found->empty()) {
      const bool has_accounts = lookup == lookups.front();
      return has_accounts ? RequireStandingPassword(*server) : Result<void>();
    }
    if (!found && found.error().code != ErrorCode::kNotFound) {
      return std::unexpected(found.error());
    }
  }
  return Fail(ErrorCode::kNotFound,
              "there is no fence for " + FenceFlagsOf(name) + " --login " +
                  server->user() + ". " + InstalledAccountFences(&*server) +
                  kCheckFence);
}

}  // namespace tenure::fence
