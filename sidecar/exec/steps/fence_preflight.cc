#include "sidecar/exec/steps/fence_preflight.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <nlohmann/json.hpp>
#include <vector>

#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/fence/begin_mysql.h"
#include "sidecar/exec/fence/begin_postgres.h"
#include "sidecar/exec/fence/term_account.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/exit_on_signals.h"
#include "sidecar/support/os/pause.h"

namespace tenure::steps {
namespace {

constexpr unsigned kPreflightSeconds = 15;

// Waits for a sidecar that is starting. "" if it has no group.
std::string GroupOfSidecar(const std::string& control_socket) {
  for (unsigned tries = 0; tries < 10 * kPreflightSeconds; ++tries) {
    const auto answer =
        http::Ask({.socket = control_socket}, {.target = "/v1/locks"},
                  std::chrono::seconds(kPreflightSeconds));
    if (answer && answer->status != 503) {
      return http::TextMember(http::JsonOrNull(answer->body), "group");
    }
    os::Pause(std::chrono::milliseconds(100));
  }
  return "";
}

// REQUIRES: `stores` is sorted, as the terms begin.
int CheckFencesOfKey(const std::vector<std::string>& stores,
                     const std::string& group, const std::string& key,
                     config::Environment environment) {
  for (const std::string& store : stores) {
    const Result<void> found =
        store == "mysql" ? fence::CheckMysqlKey(group, key, environment)
                         : fence::CheckPostgresKey(group, key, environment);
    // With both stores, the variables refer to MySQL's account.
    if (store == "mysql") fence::GiveAccount({}, &environment);
    if (found) continue;
    const Error& error = found.error();
    if (error.code == ErrorCode::kNotFound ||
        error.code == ErrorCode::kInvalidArgument) {
      return config::Refuse(
          "--fence " + store + " would fail every firing: " + error.message,
          kExitOwnFailure);
    }
    config::PrintProblem(
        "warning: --fence " + store +
        " could not be checked, and firings may fail: " + error.message);
  }
  return kExitOk;
}

}  // namespace

bool ScheduleMayStart(const config::ExecSettings& settings,
                      const config::ParsedFlags& flags,
                      const config::Environment& environment,
                      const std::string& control_socket) {
  std::vector<std::string> stores = settings.fences;
  std::ranges::sort(stores);
  // The fence may be that of an enclosing exec.
  if (!settings.job || stores.empty() || !settings.require_fence ||
      environment.contains("TENURE_HOLDER")) {
    return true;
  }
  // A child can be timed out, and keeps the database clients out of the
  // supervisor.
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::alarm(kPreflightSeconds);
    const std::string group =
        settings.direct
            ? config::FlagValue(flags, "group",
                                config::Variable(environment, "TENURE_GROUP"))
            : GroupOfSidecar(control_socket);
    if (group.empty()) ::_exit(kExitOk);
    ::_exit(CheckFencesOfKey(
        stores, group, std::get<config::Locks>(settings.subject).keys.front(),
        environment));
  }
  const os::ExitOnSignals stop(sigset_t{});  // PID 1 would ignore them
  int status = 0;
  if (child > 0) ::waitpid(child, &status, 0);
  return !WIFEXITED(status) || WEXITSTATUS(status) != kExitOwnFailure;
}

}  // namespace tenure::steps
