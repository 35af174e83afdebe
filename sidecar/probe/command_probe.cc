#include "sidecar/probe/command_probe.h"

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
#include <functional>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/exit_code.h"
#include "sidecar/base/text.h"
#include "sidecar/base/trial_variable.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/executable.h"
#include "sidecar/exec/process/probe_state.h"
#include "sidecar/exec/process/trial_files.h"
#include "sidecar/os/clock.h"
#include "sidecar/os/pause.h"
#include "sidecar/os/program.h"
#include "sidecar/probe/network_check.h"
#include "sidecar/probe/probe_check.h"

namespace tenure::probe {
namespace {

void SetDefaultHost(const config::Environment& environment, ProbeCheck* check) {
  if (check->host.empty())
    check->host = config::Variable(environment, "TENURE_POD_IP");
  if (check->host.empty()) check->host = "127.0.0.1";
}

bool HasTrials(const config::Environment& environment) {
  return !config::Variable(environment, kTrialVariable).empty();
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
  probe.trial = probe.readiness && HasTrials(environment);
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

// A full disk does not fail a check that passed.
void Store(const exec::StoredCount& file, std::optional<std::int32_t> before,
           std::optional<std::int32_t> after) {
  if (!after || after == before) return;
  const Result<void> written = file.Write(*after);
  if (!written) config::PrintProblem(written.error().message);
}

// Counts as the kubelet does, so that exec can tell the stop that follows from
// the deletion of the pod.
void CountLiveness(const WrappedProbe& probe, bool passes,
                   const exec::StoredCount& left) {
  const std::int32_t allowed = probe.own ? probe.own->failures : 1;
  const std::optional<std::int32_t> before = left.Read();
  Store(left, before,
        passes ? allowed : std::max(before.value_or(allowed) - 1, 0));
}

// Runs the checks of a command that began at `started_at`.
Result<void> CheckCommand(const WrappedProbe& probe, const std::string& path,
                          Duration started_at, bool has_trials) {
  const exec::StoredCount startup(path + ".startup", started_at);
  const exec::StoredCount failures(path + ".readiness", started_at);
  const exec::StoredCount checked(path + ".checked", started_at);
  const ProbeHistory before{startup.Read().has_value(), failures.Read(),
                            checked.Read()};
  ProbeHistory after = before;
  const bool passes =
      ProbePasses(probe, os::ReadClocks().instant.boot - started_at,
                  &RunCheckInTime, &after);
  if (after.started_up != before.started_up) Store(startup, std::nullopt, 1);
  Store(failures, before.failures, after.failures);
  Store(checked, before.checked_at, after.checked_at);
  const exec::TrialFiles files(path);
  if (probe.trial) {
    const exec::StoredCount health = files.Health(started_at);
    Store(health, health.Read(), passes ? 1 : 0);
  } else if (has_trials) {
    CountLiveness(probe, passes, files.FailuresLeft(started_at));
  }
  if (passes) return {};
  const char* check = probe.readiness ? "readiness" : "liveness";
  if (probe.startup && !after.started_up) check = "startup";
  return Fail(ErrorCode::kUnavailable,
              std::string("the ") + check + " check has not passed");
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
  using Phase = exec::CommandState::Phase;
  const bool waits = state->phase == Phase::kWaiting;
  if (waits) {
    const std::string problem =
        probe->readiness ? exec::RecordedExecutableProblem(path) : "";
    if (!problem.empty()) return config::Refuse(problem, 1);
  } else if (state->phase != Phase::kRunning && !probe->readiness) {
    // The command is stopping, or `tenure exec` is still recording the run.
    return kExitOk;
  } else if (state->phase == Phase::kEnded) {
    return config::Refuse("the command has ended", 1);
  } else if (const auto ok = CheckCommand(*probe, path, state->started_at,
                                          HasTrials(environment));
             !ok) {
    return config::Refuse(ok.error().message, 1);
  }
  if (!probe->trial) return kExitOk;
  if (config::Variable(environment, kUnreadyStandbyVariable) == "true")
    return waits ? config::Refuse("this pod is a standby", 1) : kExitOk;
  const exec::ReadinessGate gate = exec::TrialFiles(path).Gate();
  const bool checked = !waits && (probe->own || probe->startup);
  if (gate == exec::ReadinessGate::kOpen ||
      (gate == exec::ReadinessGate::kOwnCheck && checked)) {
    return kExitOk;
  }
  return config::Refuse(
      "this pod's revision has not passed its trial; see its log", 1);
}

std::function<int()> PreStopHook(const config::Environment& environment) {
  if (config::Variable(environment, kPreStopVariable).empty()) return nullptr;
  return [environment] {
    Result<PreStop> hook =
        ParsePreStop(config::Variable(environment, kPreStopVariable));
    if (!hook) {
      return config::Refuse(
          std::string(kPreStopVariable) + ": " + hook.error().message, 1);
    }
    if (auto* const action = std::get_if<ProbeCheck>(&*hook)) {
      SetDefaultHost(environment, action);
      return BecomeCheck(*action);
    }
    os::Pause(std::get<std::chrono::seconds>(*hook));
    return 0;
  };
}

}  // namespace tenure::probe
