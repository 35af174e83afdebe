#include "sidecar/exec/fence/held_terms.h"

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "sidecar/config/exec_settings.h"
#include "sidecar/exec/fence/postgres_sql.h"
#include "sidecar/exec/process/enclosing.h"
#include "sidecar/exec/process/options.h"
#include "sidecar/support/base/text.h"

namespace tenure::fence {

std::vector<Term> HeldLeases(const config::Environment& environment) {
  // By variable: an inner exec overwrites that of an outer one.
  std::map<std::string, Term> held;
  for (const exec::Enclosing& one : exec::ReadEnclosing(
           config::Variable(environment, exec::kEnclosingVariable))) {
    const std::string variable = config::GenerationVariable(one.lease);
    const std::string generation = config::Variable(environment, variable);
    if (!generation.empty())
      held[variable] = {one.lease, generation, one.holder};
  }
  std::vector<Term> terms;
  terms.reserve(held.size());
  for (auto& [variable, term] : held) terms.push_back(std::move(term));
  return terms;
}

std::vector<Term> HeldGrants(const config::Environment& environment) {
  const auto value = [&](const std::string& name) {
    return config::Variable(environment, name);
  };
  std::vector<Term> terms;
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
                     value(name + "_GENERATION"), value(name + "_HOLDER"),
                     value(name + "_NAMESPACE")});
  }
  return terms;
}

std::string NameOfOnlyTerm(const config::Environment& environment) {
  const std::vector<Term> keys = HeldGrants(environment);
  return keys.empty() ? config::Variable(environment, "TENURE_LEASE")
                      : keys.back().lease;
}

Result<std::optional<Term>> FindTermWithAccounts(
    const config::Environment& environment, const std::string& name_space,
    const std::function<Result<bool>(const Term&)>& has_accounts) {
  std::vector<Term> leases = HeldLeases(environment);
  for (Term& lease : leases) lease.name_space = name_space;
  std::optional<Term> found;
  for (const std::vector<Term>& terms : {leases, HeldGrants(environment)}) {
    for (const Term& term : terms) {
      const Result<bool> has = has_accounts(term);
      if (!has) return std::unexpected(has.error());
      if (!*has) continue;
      if (found) {
        return Fail(
            ErrorCode::kInvalidArgument,
            found->lease + " and " + term.lease +
                " both have an account for each term, and a command can use "
                "only one; remove one of the two fences");
      }
      found = term;
    }
    if (found) break;
  }
  return found;
}

std::string FenceFlagsOf(std::string_view name) {
  const std::string first(TakeUntil(&name, ":lock:"));
  return name.empty() ? "--lease " + first
                      : "--group " + first + " --lock " + std::string(name);
}

}  // namespace tenure::fence
