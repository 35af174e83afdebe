#include "sidecar/fence/begin_term.h"

#include <algorithm>
#include <cstddef>
#include <map>

#include "sidecar/base/exit_code.h"
#include "sidecar/base/text.h"
#include "sidecar/config/exec_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/enclosing.h"
#include "sidecar/exec/options.h"
#include "sidecar/fence/postgres_options.h"
#include "sidecar/fence/postgres_sql.h"
#include "sidecar/os/program.h"

namespace tenure::fence {
namespace {

constexpr int kPsqlCannotConnect = 2;

// The shard and the locks of this exec and of those around it.
std::vector<PostgresTerm> HeldGrants(const config::Environment& environment) {
  const auto value = [&](const std::string& name) {
    return config::Variable(environment, name);
  };
  std::vector<PostgresTerm> terms;
  const auto shard = ReadNumber<int>(value("TENURE_SHARD"));
  const auto shards = ReadNumber<int>(value("TENURE_SHARDS"));
  if (shard && shards && !value("TENURE_SHARD_GENERATION").empty()) {
    terms.push_back(
        {PostgresShardName(value("TENURE_SHARD_GROUP"), *shard, *shards),
         value("TENURE_SHARD_GENERATION"), value("TENURE_SHARD_HOLDER")});
  }
  std::size_t index = 0;
  for (const std::string& key : exec::EnclosingLocks(environment)) {
    const std::string name = exec::LockVariable(index++);
    terms.push_back({PostgresLockName(value(name + "_GROUP"), key),
                     value(name + "_GENERATION"), value(name + "_HOLDER")});
  }
  return terms;
}

// The terms of this exec and of those around it, which include the other leases
// of --lease a,b.
std::vector<PostgresTerm> HeldTerms(const config::Environment& environment) {
  // By variable: an inner exec overwrites that of an outer one.
  std::map<std::string, PostgresTerm> held;
  for (const exec::Enclosing& one : exec::ReadEnclosing(
           config::Variable(environment, exec::kEnclosingVariable))) {
    const std::string variable = config::GenerationVariable(one.lease);
    const std::string generation = config::Variable(environment, variable);
    if (!generation.empty())
      held[variable] = {one.lease, generation, one.holder};
  }
  std::vector<PostgresTerm> terms = HeldGrants(environment);
  for (auto& [variable, term] : held) terms.push_back(std::move(term));
  return terms;
}

bool NamesADatabase(const config::Environment& environment) {
  return std::ranges::any_of(
      std::vector{"PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGUSER",
                  "PGSERVICE"},
      [&](const char* name) {
        return !config::Variable(environment, name).empty();
      });
}

// The terms are an argument, not PGOPTIONS, so that this passes PgBouncer.
std::string BeginTermsSql(const std::string& terms, bool has_hook) {
  // The fence may be in a database that only the hook reaches.
  const std::string without_fence =
      has_hook ? "RAISE WARNING USING MESSAGE = SQLERRM, HINT = 'Writes are "
                 "refused unless --on-acquire begins the term.'"
               : "RAISE USING MESSAGE = SQLERRM, HINT = 'Check the lease and "
                 "PGDATABASE, or run the SQL of `tenure fence postgres` in "
                 "this database.'";
  return "BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE; "
         "SET LOCAL statement_timeout = '1min'; "
         "DO $$BEGIN PERFORM tenure.begin_terms(" +
         PostgresLiteral(terms) +
         "); EXCEPTION WHEN invalid_schema_name OR undefined_function OR "
         "SQLSTATE 'FE005' THEN " +
         without_fence + "; END$$; COMMIT";
}

// Raises the generation with psql, if there is one. Going on without it is
// safe, because the tables refuse a term that has not begun.
int BeginWithPsql(const std::string& terms, bool has_hook,
                  const config::Environment& environment, const RunStep& run) {
  const std::string psql =
      os::FindProgram("psql", {}, config::Variable(environment, "PATH"));
  if (psql.empty()) return kExitOk;
  Variables variables;
  if (config::Variable(environment, "PGCONNECT_TIMEOUT").empty()) {
    variables.emplace_back("PGCONNECT_TIMEOUT", "10");
  }
  const auto [code, stopped] =
      run({psql, "--no-psqlrc", "--no-password", "--quiet",
           "--output=/dev/null", "--set=SHOW_CONTEXT=never",
           "--command=" + BeginTermsSql(terms, has_hook)},
          variables);
  if (code == kExitOk || stopped) return code;
  if (code != kPsqlCannotConnect) {
    return config::Refuse(
        "--fence postgres: the term could not begin, so the command was not "
        "run",
        kExitOwnFailure);
  }
  if (!has_hook && NamesADatabase(environment)) {
    return config::Refuse(
        "--fence postgres: psql could not connect, so the command was not run; "
        "check PGHOST, PGDATABASE, PGUSER and PGPASSWORD",
        kExitOwnFailure);
  }
  config::PrintProblem(
      "--fence postgres: psql could not connect; writes are refused unless "
      "--on-acquire or the login trigger begins the term");
  return kExitOk;
}

}  // namespace

int BeginPostgresTerms(const config::Environment& environment, bool has_hook,
                       const RunStep& run, Variables* variables) {
  const PostgresOptions postgres = WithPostgresTerms(
      config::Variable(environment, "PGOPTIONS"), HeldTerms(environment));
  variables->emplace_back("PGOPTIONS", postgres.options);
  return BeginWithPsql(postgres.terms, has_hook, environment, run);
}

}  // namespace tenure::fence
