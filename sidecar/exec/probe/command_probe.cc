#include "sidecar/exec/probe/command_probe.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <ctime>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/probe/network_check.h"
#include "sidecar/exec/probe/probe_check.h"
#include "sidecar/exec/probe/probe_verdict.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/executable.h"
#include "sidecar/exec/process/probe_state.h"
#include "sidecar/exec/process/trial_files.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/base/trial_variable.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/pause.h"
#include "sidecar/support/os/program.h"

namespace tenure::probe {
namespace {

using Phase = exec::CommandState::Phase;

void SetDefaultHost(const config::Environment& environment, ProbeCheck* check) {
  if (check->host.empty())
    check->host = config::Variable(environment, "TENURE_POD_IP");
  if (check->host.empty()) check->host = "127.0.0.1";
}

Result<WrappedProbe> ReadWrappedProbe(const config::ParsedFlags& flags,
                                      const config::Environment& environment) {
  const std::string kind = config::FlagValue(flags, "for", "");
  if (!flags.given.contains("state") ||
      (kind != "liveness" && kind != "readiness")) {
    return config::Usage(
        "expected --state=FILE with --for=liveness or --for=readiness");
  }
  if (!flags.positionals.empty()) {
    return config::Usage("--state: remove \"" +
                         OneLine(flags.positionals.front(), 80) +
                         "\", which asks the sidecar instead");
  }
  WrappedProbe probe;
  probe.readiness = kind == "readiness";
  probe.trial =
      probe.readiness && !config::Variable(environment, kTrialVariable).empty();
  probe.routes =
      config::Variable(environment, kUnreadyStandbyVariable) == "true";
  for (const auto& [name, words] : flags.given) {
    if (name == "state" || name == "for") continue;
    if (name != "startup" && name != kind) {
      return config::Usage(
          std::string("--").append(name).append(" has no effect with --for=") +
          kind);
    }
    Result<ProbeCheck> check = ParseProbeCheck(words);
    if (!check) {
      return config::Usage("--" + name + ": " + check.error().message);
    }
    SetDefaultHost(environment, &*check);
    (name == kind ? probe.own : probe.startup) = *std::move(check);
  }
  return probe;
}

// Returns the exit code, unless the process becomes the check's command.
int BecomeCheck(const ProbeCheck& check) {
  if (check.kind == ProbeCheck::Kind::kExec) {
    const int error = os::Program(check.command).Execute();
    return config::Refuse(exec::CannotRun(check.command.front(), error), 1);
  }
  std::signal(SIGPIPE, SIG_IGN);
  const Result<void> passed = RunNetworkCheck(check);
  return passed ? 0 : config::Refuse(passed.error().message, 1);
}

// In a child, so that one timeout covers commands, DNS and TLS alike. The
// child's output reaches the kubelet, which shows it in the pod's events.
bool RunCheckInTime(const ProbeCheck& check) {
  sigset_t ended;
  sigset_t before;
  sigemptyset(&ended);
  sigaddset(&ended, SIGCHLD);
  std::signal(SIGCHLD, SIG_DFL);
  pthread_sigmask(SIG_BLOCK, &ended, &before);
  const pid_t child = ::fork();
  if (child == 0) {
    ::setpgid(0, 0);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    ::_exit(BecomeCheck(check));
  }
  int status = -1;
  if (child < 0) {
    config::PrintProblem("cannot start the check: " +
                         std::generic_category().message(errno));
  } else {
    ::setpgid(child, child);
    const timespec limit{check.timeout.count(), 0};
    while (::waitpid(child, &status, WNOHANG) == 0) {
      if (::sigtimedwait(&ended, nullptr, &limit) < 0 && errno == EAGAIN) {
        ::kill(-child, SIGKILL);
        config::PrintProblem("the check timed out after " +
                             std::to_string(limit.tv_sec) + "s");
        ::waitpid(child, nullptr, 0);
        break;
      }
    }
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return status == 0;
}

// Exec checks a starting command too, so a slow check must not replace a newer
// result. A full disk does not fail a check that passed.
void Store(const exec::StoredCount& file, std::optional<std::int32_t> before,
           std::optional<std::int32_t> after) {
  if (!after || after == before || (after == 0 && file.Read() != before))
    return;
  const Result<void> written = file.Write(*after);
  if (!written) config::PrintProblem(written.error().message);
}

// Runs ProbeFailure with the history in the files beside `path`.
std::string_view CheckCommand(const WrappedProbe& probe,
                              const std::string& path,
                              const exec::CommandState& state) {
  const Duration start = state.started_at;
  const exec::TrialFiles files(path);
  const exec::StoredCount failures(path + ".readiness", start);
  const exec::StoredCount checked(path + ".checked", start);
  const exec::StoredCount passed(path + ".passed", start);
  const ProbeHistory before{.started_up = files.StartedUp(start).Read(),
                            .failures = failures.Read(),
                            .checked_at = checked.Read(),
                            .liveness_left = files.FailuresLeft(start).Read(),
                            .ready = files.Health(start).Read(),
                            .was_ready = passed.Read() == 1};
  ProbeHistory after = before;
  const std::string_view failure = ProbeFailure(
      probe, {state.phase, os::ReadClocks().instant.boot - start, files.Gate()},
      &RunCheckInTime, &after);
  Store(files.StartedUp(start), before.started_up, after.started_up);
  Store(failures, before.failures, after.failures);
  Store(checked, before.checked_at, after.checked_at);
  Store(files.FailuresLeft(start), before.liveness_left, after.liveness_left);
  Store(passed, before.was_ready, after.was_ready);
  Store(files.Health(start), before.ready, after.ready);
  return failure;
}

// The kubelet's probe reports the same failures, so this one is silent.
int AwaitChecks(const WrappedProbe& probe, const std::string& path,
                const Instant& started) {
  const os::Descriptor nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  ::dup2(nowhere.get(), STDOUT_FILENO);
  ::dup2(nowhere.get(), STDERR_FILENO);
  while (exec::TrialFiles(path).Results(started).ready != true) {
    os::Pause(PauseBetweenChecks(os::ReadClocks().instant.boot - started.boot));
    CheckCommand(probe, path, {Phase::kRunning, started.boot});
  }
  return kExitOk;
}

int RunPreStop(const Result<PreStop>& hook) {
  if (!hook) {
    return config::Refuse(
        std::string(kPreStopVariable) + ": " + hook.error().message, 1);
  }
  if (const auto* const action = std::get_if<ProbeCheck>(&*hook))
    return BecomeCheck(*action);
  os::Pause(std::get<std::chrono::seconds>(*hook));
  return kExitOk;
}

// Kubernetes allows times that the sidecar would refuse.
constexpr std::chrono::seconds kLongestTime = std::chrono::days(90);

Result<Duration> ReadSeconds(const config::Environment& environment,
                             const char* name) {
  const std::string text = config::Variable(environment, name);
  if (text.empty()) return Duration{0};
  if (const auto number = ReadNumber<std::uint64_t>(text)) {
    return std::chrono::seconds(
        std::min(*number, static_cast<std::uint64_t>(kLongestTime.count())));
  }
  return config::Usage(std::string(name) +
                       ": expected a number of seconds, found \"" +
                       OneLine(text, 40) + "\"");
}

}  // namespace

std::vector<config::FlagSpec> CommandProbeFlags() {
  return {
      {"state", 0, "FILE", "The file of `tenure exec --probe-state`.", ""},
      {"for", 0, "PROBE", "With --state: liveness or readiness.", "",
       "liveness|readiness"},
      {"startup", 0, "KEY=VALUE",
       "One setting of the original startup probe. Repeat it for each.", ""},
      {"liveness", 0, "KEY=VALUE", "The same for the liveness probe.", ""},
      {"readiness", 0, "KEY=VALUE", "The same for the readiness probe.", ""},
  };
}

bool AsksForCommandProbe(const config::ParsedFlags& flags) {
  return std::ranges::any_of(CommandProbeFlags(), [&](const auto& flag) {
    return flags.given.contains(flag.name);
  });
}

int RunCommandProbe(const config::ParsedFlags& flags,
                    const config::Environment& environment) {
  const auto probe = ReadWrappedProbe(flags, environment);
  if (!probe) return config::Refuse(probe.error().message, kExitUsage);
  const std::string path = config::FlagValue(flags, "state", "");
  const Result<exec::CommandState> state = exec::ReadCommandState(path);
  if (!state) return config::Refuse(state.error().message, 1);
  if (state->phase == Phase::kWaiting && probe->readiness) {
    const std::string problem = exec::RecordedExecutableProblem(path);
    if (!problem.empty()) return config::Refuse(problem, 1);
  }
  const std::string_view failure = CheckCommand(*probe, path, *state);
  return failure.empty() ? kExitOk : config::Refuse(std::string(failure), 1);
}

Result<exec::CommandTrial> ReadCommandTrial(
    const config::Environment& environment, const std::string& state) {
  const auto grace = ReadSeconds(environment, kTrialVariable);
  if (!grace) return std::unexpected(grace.error());
  const auto delay = ReadSeconds(environment, kTrialStartVariable);
  if (!delay) return std::unexpected(delay.error());
  auto checks =
      ParseTrialChecks(config::Variable(environment, kTrialChecksVariable));
  if (!checks) {
    return config::Usage(std::string(kTrialChecksVariable) + ": " +
                         checks.error().message);
  }
  exec::CommandTrial trial;
  trial.grace = *grace;
  trial.liveness_delay = *delay;
  trial.checked = checks->own || checks->startup;
  if (checks->own) SetDefaultHost(environment, &*checks->own);
  if (checks->startup) {
    SetDefaultHost(environment, &*checks->startup);
    trial.startup_allowance =
        std::min(checks->startup->Allowance(), kLongestTime);
  }
  trial.await_checks = [probe = *checks, state](const Instant& started) {
    return AwaitChecks(probe, state, started);
  };
  const std::string text = config::Variable(environment, kPreStopVariable);
  if (text.empty()) return trial;
  Result<PreStop> hook = ParsePreStop(text);
  if (auto* const action = hook ? std::get_if<ProbeCheck>(&*hook) : nullptr)
    SetDefaultHost(environment, action);
  trial.hook_changes_container = hook && !OnlySleeps(*hook);
  trial.pre_stop = [hook] { return RunPreStop(hook); };
  return trial;
}

}  // namespace tenure::probe
