#include "sidecar/config/unknown_variables.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/config/closest_name.h"
#include "sidecar/config/exec_flag_table.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/support/base/text.h"

namespace tenure::config {
namespace {

constexpr std::string_view kPrefix = "TENURE_";
// Known variables that are in no table, without the prefix.
constexpr std::string_view kOthers[] = {"CONFIG",
                                        "SOCKET",
                                        "GENERATION",
                                        "HOLDER",
                                        "RUN_ID",
                                        "DISABLED",
                                        "ENCLOSING",
                                        "FORK_KEEPS_GRANT",
                                        "IMAGE",
                                        "POD_IP",
                                        "DB_USER",
                                        "DB_PASSWORD",
                                        "MYSQL_USER",
                                        "MYSQL_PASSWORD",
                                        "MYSQL_SSL_CA",
                                        "MYSQL_SSL_CERT",
                                        "MYSQL_SSL_KEY",
                                        "REQUIRE_EXECUTABLE",
                                        "TRIAL_GRACE_SECONDS",
                                        "TRIAL_START_SECONDS",
                                        "TRIAL_CHECKS",
                                        "TRIAL_PRE_STOP",
                                        "TRIAL_UNREADY_STANDBY"};
// `tenure exec` sets these for a lock, a shard or a schedule.
constexpr std::string_view kOfGrants[] = {"LOCK",
                                          "SHARD",
                                          "SHARDS",
                                          "SHARD_GROUP",
                                          "SHARD_GENERATION",
                                          "SHARD_HOLDER",
                                          "LOCK_PIPE",
                                          "SCHEDULED_TIME",
                                          "LAST_SUCCESS",
                                          "ATTEMPT"};
// Used by the build of this repository. It is known, but never suggested.
constexpr std::string_view kOfTheBuild = "CACHE";
// `tenure exec` sets one such variable for each lease.
constexpr std::string_view kOfEachLease = "GENERATION_";

std::vector<std::string> KnownNames() {
  std::vector<std::string> names(std::begin(kOthers), std::end(kOthers));
  for (const SettingSpec& spec : SettingTable()) {
    names.push_back(VariableName(spec.flag).substr(kPrefix.size()));
  }
  for (const ExecFlag& row : ExecFlagTable()) {
    if (!row.has_variable) continue;
    names.push_back(VariableName(row.spec.name).substr(kPrefix.size()));
  }
  return names;
}

// Locks are also numbered: LOCK_1, LOCK_1_GENERATION and so on.
bool IsOfGrant(std::string_view name) {
  constexpr std::string_view kStart = "LOCK_";
  return std::ranges::count(kOfGrants, name) != 0 ||
         (name.starts_with(kStart) && name.size() > kStart.size() &&
          IsDigit(name[kStart.size()]));
}

// <SERVICE>_SERVICE_HOST, _SERVICE_PORT and _SERVICE_PORT_NAME, _PORT and
// _PORT_443_TCP with what follows. A Service may be named tenure alone.
bool IsOfService(std::string_view name) {
  return name.ends_with("SERVICE_HOST") || name.ends_with("_PORT") ||
         name == "PORT" || name.starts_with("PORT_") ||
         name.find("SERVICE_PORT") != std::string_view::npos ||
         name.find("_PORT_") != std::string_view::npos;
}

}  // namespace

std::vector<std::string> UnknownVariables(const Environment& environment) {
  const std::vector<std::string> known = KnownNames();
  std::vector<std::string> lines;
  for (const auto& [variable, value] : environment) {
    if (!variable.starts_with(kPrefix) || value.empty()) continue;
    const std::string name = variable.substr(kPrefix.size());
    if (std::ranges::find(known, name) != known.end() || name == kOfTheBuild ||
        name.starts_with(kOfEachLease) || IsOfGrant(name) ||
        IsOfService(name)) {
      continue;
    }
    const std::string meant = ClosestName(name, known);
    lines.push_back(variable.substr(0, 100) + " is not a setting" +
                    (meant.empty() ? ", and was ignored"
                                   : "; did you mean " + std::string(kPrefix) +
                                         meant + "?"));
  }
  return lines;
}

}  // namespace tenure::config
