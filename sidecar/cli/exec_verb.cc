// `tenure exec`: a command that runs only while the lease is held.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <expected>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/exec_settings.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/unknown_variables.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/daemon/direct_sidecar.h"
#include "sidecar/daemon/open_files.h"
#include "sidecar/exec/group/lock_run.h"
#include "sidecar/exec/group/schedule_run.h"
#include "sidecar/exec/group/shards_run.h"
#include "sidecar/exec/group/skip_pipe.h"
#include "sidecar/exec/lease/exec_run.h"
#include "sidecar/exec/probe/command_probe.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/executable.h"
#include "sidecar/exec/process/options.h"
#include "sidecar/exec/process/probe_state.h"
#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/exec/process/trial_files.h"
#include "sidecar/exec/steps/acquire_steps.h"
#include "sidecar/exec/steps/fence_preflight.h"
#include "sidecar/exec/steps/nested_exec.h"
#include "sidecar/exec/steps/schedule_warnings.h"
#include "sidecar/exec/steps/test_fence.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/base/trial_variable.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/program.h"
#include "sidecar/support/os/signals.h"
#include "sidecar/support/os/terminal.h"

namespace tenure::cli {
namespace {

using config::Environment;
using config::ExecSettings;
using config::ParsedFlags;
using exec::ExecOptions;

// The most files that the guard or the watchdog opens: timers, signals, the
// sidecar's sockets, the pair between them, and /proc.
constexpr int kFilesOfGuards = 16;

Result<void> ReadSockets(const ParsedFlags& flags,
                         const Environment& environment, ExecOptions* options) {
  Result<std::string> control = config::ControlSocket(flags, environment);
  if (!control) return std::unexpected(control.error());
  options->control_socket = *std::move(control);
  options->status_socket = config::FlagValue(
      flags, "status-socket", config::Variable(environment, "TENURE_SOCKET"));
  if (options->status_socket.empty()) {
    // Only if the socket exists, because the command relies on the path.
    const Result<std::string> usual =
        config::DefaultStatusSocket(flags, environment);
    if (usual && ::access(usual->c_str(), F_OK) == 0) {
      options->status_socket = *usual;
    }
  }
  return {};
}

Result<void> OpenProbeState(const ExecSettings& settings,
                            ExecOptions* options) {
  if (!settings.probe_state) return {};
  auto state = exec::ProbeStateWriter::Open(*settings.probe_state);
  if (!state) return std::unexpected(state.error());
  options->probe_state = *std::move(state);
  return {};
}

// Only a command that waits for the sidecar's one lease, or for shards, and
// then keeps running takes part in trials. Any other is ready as without them.
Result<void> SetUpTrial(const ExecSettings& settings,
                        const Environment& environment, ExecOptions* options) {
  if (config::Variable(environment, kTrialVariable).empty() ||
      !settings.probe_state) {
    return {};
  }
  auto trial = probe::ReadCommandTrial(environment, *settings.probe_state);
  if (!trial) return std::unexpected(trial.error());
  const bool waits = !settings.skip_if_held && settings.timeout != Duration{0};
  // With several leases, only the innermost exec has the probe state.
  if (settings.disabled || settings.direct || settings.once ||
      std::holds_alternative<config::Locks>(settings.subject) ||
      (!waits && !settings.UsesGroup()) || !options->probe_state) {
    exec::TrialFiles(*settings.probe_state).SetGate(exec::ReadinessGate::kOpen);
    return {};
  }
  options->trial = *std::move(trial);
  return {};
}

// This process holds the first lease or lock. For the others the command
// becomes another `tenure exec`, and the innermost one starts the real command.
Result<void> SetCommand(const ExecSettings& settings, const ParsedFlags& flags,
                        std::vector<std::string> command,
                        ExecOptions* options) {
  std::vector<std::string> held;
  if (const auto* leases = std::get_if<config::Leases>(&settings.subject)) {
    held = leases->names;
  } else if (const auto* locks =
                 std::get_if<config::Locks>(&settings.subject)) {
    held = locks->keys;
  }
  if (held.size() > 1) {
    options->command = steps::NestedCommand(
        os::OwnProgram(), flags, {held.begin() + 1, held.end()}, command,
        settings.UsesGroup() ? "lock" : "lease");
    options->timeout_word = steps::TimeoutWord(options->command);
    return {};
  }
  options->command = std::move(command);
  options->launcher = steps::AcquireLauncher(settings, options->stop_signals);
  return OpenProbeState(settings, options);
}

// A standby that could never run its command must stall a rollout. Its
// readiness probe fails; in a container without one, injection asks for an exit
// instead. Returns that exit code, or 0. A schedule has FailedStart instead.
int CheckExecutable(const ExecSettings& settings, const std::string& name,
                    const Environment& environment) {
  const bool may_be_created = !settings.on_acquire.empty();
  if (settings.probe_state) {
    exec::RecordExecutable(*settings.probe_state, may_be_created ? "" : name);
  }
  if (may_be_created || settings.job ||
      config::Variable(environment, "TENURE_REQUIRE_EXECUTABLE") != "true") {
    return 0;
  }
  const int error = exec::LookupError(name);
  if (error == 0) return 0;
  return config::Refuse(exec::CannotRun(OneLine(name, 80), error),
                        exec::CannotRunCode(error));
}

// Why no firing of a schedule could run; nothing if it has none.
std::optional<exec::RunOutcome> FailedStart(const ExecSettings& settings,
                                            const ParsedFlags& flags,
                                            const Environment& environment,
                                            const std::string& name,
                                            const std::string& control_socket) {
  if (!settings.job) return std::nullopt;
  if (const int error = exec::LookupError(name)) {
    return exec::RunOutcome{exec::CannotRunCode(error),
                            exec::CannotRun(OneLine(name, 80), error)};
  }
  if (steps::ScheduleMayStart(settings, flags, environment, control_socket))
    return std::nullopt;
  return exec::RunOutcome{kExitOwnFailure, "its fence is missing or unusable"};
}

// Misspelt variables. With --direct the sidecar warns of them.
std::vector<std::string> Warnings(const Environment& environment) {
  std::vector<std::string> warnings;
  // The `tenure exec` around this one has warned already.
  if (!config::Variable(environment, "TENURE_GENERATION").empty())
    return warnings;
  for (const std::string& line : config::UnknownVariables(environment)) {
    warnings.push_back("warning: " + line);
  }
  return warnings;
}

int RunWithoutLease(const ExecSettings& settings,
                    const std::vector<std::string>& command,
                    const Environment& environment) {
  std::vector<std::pair<std::string, std::string>> told;
  if (!settings.run.id.empty()) {
    told.emplace_back("TENURE_RUN_ID", settings.run.id);
  }
  if (const auto* locks = std::get_if<config::Locks>(&settings.subject)) {
    told.emplace_back("TENURE_LOCK", locks->keys.back());
  }
  config::PrintProblem(
      "TENURE_DISABLED is set: running without a lease, and nothing keeps a "
      "second run away");
  if (!settings.fences.empty() || !settings.on_acquire.empty()) {
    config::PrintProblem(
        "without a lease, --fence and --on-acquire are skipped" +
        std::string(
            settings.fences.empty() ? "" : "; --require-fence refuses that"));
  }
  ExecOptions probed;
  Result<void> marked = OpenProbeState(settings, &probed);
  if (marked) marked = SetUpTrial(settings, environment, &probed);
  if (marked && probed.probe_state) {
    probed.probe_state->KeepAcrossExec();
    marked = probed.probe_state->MarkStarted(os::ReadClocks().instant);
  }
  if (!marked) return config::Refuse(marked.error().message, kExitUsage);
  const int error =
      os::Program(command, os::MergedEnvironment(environ, told)).Execute();
  return config::Refuse(exec::CannotRun(command.front(), error),
                        exec::CannotRunCode(error));
}

// A shell ends its script at Ctrl-C only if its command dies of it. It shows
// the same code, 130. RunExec left the SIGINT pending; this unblocks it.
int EndAsAShellExpects(int code, const os::SignalState& signals) {
  if (code == kExitSignal + SIGINT && os::TerminalGroup() != 0) {
    os::GiveSignalsBack(signals);
  }
  return code;
}

int Supervise(ExecOptions* options, const ExecSettings& settings,
              const Environment& environment) {
  if (const auto* shards = std::get_if<config::Shards>(&settings.subject)) {
    return exec::RunShards(options, shards->count);
  }
  const auto* locks = std::get_if<config::Locks>(&settings.subject);
  if (locks == nullptr) return exec::RunExec(*options);
  const exec::LockOptions lock{
      locks->keys.front(), exec::EnclosingLocks(environment),
      locks->keys.size() > 1,
      config::Variable(environment, exec::kSkipPipeVariable)};
  return settings.job ? exec::RunOnSchedule(*options, lock, *settings.job)
                      : exec::RunUnderLock(*options, lock);
}

// Runs the command, with a sidecar of its own if the settings ask for that.
int RunWithSidecar(const ExecSettings& settings, ParsedFlags flags,
                   const Environment& environment, ExecOptions* options) {
  options->signals = os::TakeSignals(/*stops=*/true);
  const auto* locks = std::get_if<config::Locks>(&settings.subject);
  if (locks != nullptr && locks->keys.front().contains("$(")) {
    options->warnings.push_back(
        "warning: the key \"" + OneLine(locks->keys.front(), 80) +
        "\" seems to contain an unexpanded variable; Kubernetes expands only "
        "$(NAME), from the container's env");
  }
  // With --once or --schedule, Ctrl-C must reach this process, because a run
  // that was told to stop is not recorded as done.
  if (options->waiting.once.empty() && !settings.job) {
    options->terminal_group = os::TerminalGroup();
  }
  if (!settings.direct) {
    std::ranges::move(Warnings(environment),
                      std::back_inserter(options->warnings));
    return EndAsAShellExpects(Supervise(options, settings, environment),
                              options->signals);
  }
  const auto* leases = std::get_if<config::Leases>(&settings.subject);
  if (leases != nullptr && !leases->names.empty()) {
    flags.given["lease"] = {leases->names.front()};
  }
  const auto sidecar = daemon::StartDirectSidecar(
      flags, environment, options->signals, settings.UsesGroup());
  if (!sidecar) return sidecar.error();
  options->own_sidecar = sidecar->pid;
  options->own_sidecar_drain = sidecar->drain;
  options->waiting.own_sidecar = true;
  options->control_socket = sidecar->control_socket;
  options->status_socket = sidecar->status_socket;
  const int code = Supervise(options, settings, environment);
  daemon::RemoveFolder(*sidecar);
  return EndAsAShellExpects(code, options->signals);
}

// Keeps only what says which lease or key to wait for. The test must not skip,
// record or hold like the job.
ExecSettings SettingsOfFenceTest(ExecSettings settings) {
  settings.once = settings.rerun = settings.skip_if_held = false;
  settings.run = {};
  settings.job.reset();
  settings.hold_at_least = {};
  settings.timeout_code = kExitNotInTime;
  return settings;
}

int TestFence(const ExecSettings& settings, const ParsedFlags& flags,
              const Environment& environment, ExecOptions* options) {
  const Result<config::OutputFormat> format = config::ReadOutputFormat(flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  Result<std::vector<std::string>> command;
  if (!settings.test_command.empty()) {
    command = steps::StepWords("--test-command", settings.test_command);
  }
  if (!command) return config::Refuse(command.error().message, kExitUsage);
  return steps::RunFenceTest(
      {settings.fences.front(), *format, settings.skipped_checks, *command,
       settings.UsesGroup() ? "" : options->control_socket,
       [&](std::optional<Duration> limit) {
         if (!settings.timeout) options->waiting.timeout = limit;
         return RunWithSidecar(settings, flags, environment, options);
       }});
}

}  // namespace

config::VerbHelp ExecHelp() {
  config::VerbHelp help = config::HelpText(
      "exec [FLAGS] -- COMMAND [ARGUMENT...]",
      "Waits until the sidecar holds the lease, then runs COMMAND (without a\n"
      "shell). If the lease cannot be renewed, COMMAND is told to stop. If it\n"
      "is lost, COMMAND and all that it started are killed before another pod\n"
      "can take the lease. A lease excludes other pods: two commands in one\n"
      "pod can run at once. --lock excludes those too.\n",
      config::ExecFlags(),
      "  tenure exec --timeout 10m -- /app/bill --date 2026-11-29\n"
      "  tenure exec --lock export:123 -- ./export\n"
      "  tenure exec --lock billing --schedule '0 2 * * *' -- ./bill\n"
      "  tenure exec --shards 64 -- ./worker\n");
  help.details =
      "COMMAND gets TENURE_LEASE, TENURE_GENERATION, TENURE_HOLDER,\n"
      "TENURE_RUN_ID and TENURE_SOCKET. With several leases it gets a\n"
      "generation for each, such as TENURE_GENERATION_ORDERS_EU for\n"
      "orders-eu. Signals are passed on. What COMMAND leaves running at its\n"
      "end gets SIGTERM after --leftover-timeout, and SIGKILL 2s later.\n"
      "\n"
      "With --lock, the same holds for a lock of the sidecar's group, and\n"
      "COMMAND gets TENURE_LOCK in place of TENURE_LEASE. With --shards, each\n"
      "COMMAND gets TENURE_SHARD and TENURE_SHARDS. It is restarted if it "
      "ends,\n"
      "and gets SIGTERM before its shard moves to another pod.\n"
      "\n"
      "With --lock and --schedule, exec runs until it is stopped, and one pod\n"
      "of the group runs COMMAND for each firing. COMMAND also gets\n"
      "TENURE_SCHEDULED_TIME, TENURE_LAST_SUCCESS and TENURE_ATTEMPT.\n"
      "\n"
      "Exits with COMMAND's code (128+n for a signal), or with 75 if the\n"
      "lease was not held in time, 79 if it was lost while COMMAND ran, 69 if\n"
      "no sidecar answers, 77 if the API server forbids it, 64 for wrong\n"
      "usage, 78 for a wrong configuration, 126 or 127 if COMMAND cannot be\n"
      "run, 125 if tenure itself failed.\n"
      "\n"
      "With --once, a crash between COMMAND's work and its record runs it\n"
      "again. To rule that out, store a unique key of the run together with\n"
      "the work. A business key such as billing:2026-11-29 makes a good\n"
      "--run-id.\n"
      "\n"
      "With TENURE_DISABLED=1, COMMAND just runs, without a lease: for "
      "laptops\n"
      "and tests.\n"
      "\n"
      "A pod that is paused as a whole and resumed can still send one late\n"
      "write. Attach TENURE_GENERATION to every write, and let the store\n"
      "refuse a lower one. For PostgreSQL and MySQL, use --fence.\n";
  // The groups, from the last to the first.
  help.groups.front().heading = "Reaching the sidecar";
  config::ShowFirst(
      "Signals and probes",
      {"on-uncertain", "kill-margin", "signal-scope", "stop-signal",
       "reload-signal", "leftover-timeout", "probe-state"},
      &help);
  config::ShowFirst("Fences",
                    {"require-fence", "test-fence", "test-command",
                     "skip-check", "output", "on-acquire"},
                    &help);
  config::ShowFirst("Schedules",
                    {"time-zone", "start-deadline", "retries", "resumes",
                     "retry-pause", "max-runtime", "overdue-after"},
                    &help);
  config::ShowFirst("Single runs", {"timeout-code", "rerun", "hold-at-least"},
                    &help);
  config::ShowFirst("Common flags",
                    {"lease", "lock", "schedule", "shards", "direct", "once",
                     "run-id", "timeout", "skip-if-held", "fence"},
                    &help);
  return help;
}

int RunExec(const config::VerbCall& call) {
  // Everything after the first -- belongs to the command, flags included.
  const auto mark = std::ranges::find(call.arguments, "--");
  config::VerbCall own{{call.arguments.begin(), mark}, call.environment};
  const std::vector<config::FlagSpec> known = config::DirectExecFlags();
  if (const auto stray = config::FirstPositional(known, own.arguments)) {
    const std::string shown = stray->substr(0, 80);
    const bool may_be_a_name =
        mark != call.arguments.end() && !shown.contains('/');
    return config::Refuse(
        "put -- before the command: tenure exec [FLAGS] -- " + shown + " ..." +
            (may_be_a_name ? "; or, if it is a name, use --lease or --lock"
                           : ""),
        kExitUsage);
  }
  const auto flags = config::TakeFlags(own, known, &ExecHelp, 0);
  if (!flags) return flags.error();
  std::vector<std::string> command;
  if (mark != call.arguments.end()) {
    command.assign(std::next(mark), call.arguments.end());
  }
  // The test's launcher never starts the command.
  if (config::FlagIsOn(*flags, "test-fence")) command = {os::OwnProgram()};
  if (command.empty() || command.front().empty()) {
    return config::Refuse("no command after --", kExitUsage);
  }
  Result<ExecSettings> settings =
      config::ReadExecSettings(*flags, call.environment, os::ReadClocks().wall);
  if (!settings) return config::Refuse(settings.error().message, kExitUsage);
  if (settings->disabled)
    return RunWithoutLease(*settings, command, call.environment);
  const int code = CheckExecutable(*settings, command[0], call.environment);
  if (code != 0) return code;
  if (settings->test_fence) settings = SettingsOfFenceTest(*settings);
  ExecOptions options = exec::OptionsFor(*settings, call.environment);
  Result<void> ok = SetCommand(*settings, *flags, command, &options);
  if (ok) ok = SetUpTrial(*settings, call.environment, &options);
  if (ok && !settings->direct) {
    ok = ReadSockets(*flags, call.environment, &options);
  }
  if (!ok) return config::Refuse(ok.error().message, kExitUsage);
  ok = daemon::CheckFreeFiles(kFilesOfGuards);
  if (!ok) return config::Refuse(ok.error().message, kExitOwnFailure);
  if (settings->test_fence) {
    return TestFence(*settings, *flags, call.environment, &options);
  }
  const steps::ScheduleWarnings schedule = steps::CheckSchedule(
      *settings, call.environment, options.command, options.control_socket);
  std::ranges::copy(schedule.lines, std::back_inserter(options.warnings));
  options.failed_start = FailedStart(*settings, *flags, call.environment,
                                     command[0], options.control_socket);
  return RunWithSidecar(*settings, *flags, call.environment, &options);
}

}  // namespace tenure::cli
