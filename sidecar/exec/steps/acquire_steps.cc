#include "sidecar/exec/steps/acquire_steps.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <iterator>
#include <string>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/begin_mysql.h"
#include "sidecar/exec/fence/begin_postgres.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/steps/test_fence.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/exit_on_signals.h"
#include "sidecar/support/os/program.h"
#include "sidecar/support/os/signals.h"

namespace tenure::steps {
namespace {

constexpr char kStepShell[] = "/bin/sh";

std::vector<std::string> AllValues(const config::ParsedFlags& flags,
                                   const std::string& name) {
  const auto found = flags.given.find(name);
  return found == flags.given.end() ? std::vector<std::string>{}
                                    : found->second;
}

// Runs steps one after another, and notices stop signals meanwhile.
class StepRunner {
 public:
  explicit StepRunner(const std::vector<std::string>& harmless_signals)
      : before_(os::TakeSignals()) {
    sigemptyset(&harmless_);
    for (const int signal : os::ForwardedSignals()) {
      if (std::ranges::count(harmless_signals, std::to_string(signal)) != 0) {
        sigaddset(&harmless_, signal);
      }
    }
  }
  ~StepRunner() { os::GiveSignalsBack(before_); }
  StepRunner(const StepRunner&) = delete;
  StepRunner& operator=(const StepRunner&) = delete;

  // The step's exit code. At a stop signal it returns 128+n without waiting:
  // the supervisor stops what a failed command leaves running.
  int Run(const std::vector<std::string>& words) {
    const os::Program program(words);
    // Standard input and output belong to the command, and so does a reload
    // signal, which reaches the whole process group.
    const Result<os::Child> child =
        os::StartChild(program, {.out = STDERR_FILENO,
                                 .errors = STDERR_FILENO,
                                 .own_process_group = false,
                                 .ignored_signals = harmless_});
    if (!child) {
      return config::Refuse(
          "cannot run " + words.front() + ": " + child.error().message,
          child.error().code == ErrorCode::kNotFound ? kExitNotFound
                                                     : kExitCannotRun);
    }
    while (true) {
      pollfd wake{source_.fd(), POLLIN, 0};
      ::poll(&wake, 1, -1);
      for (const int signal : source_.Take()) {
        stopped_ = sigismember(&harmless_, signal) != 1;
        if (stopped_) return kExitSignal + signal;
      }
      int status = 0;
      const pid_t ended = ::waitpid(child->pid, &status, WNOHANG);
      if (ended < 0) return kExitOwnFailure;
      if (ended == 0) continue;
      return WIFEXITED(status) ? WEXITSTATUS(status)
                               : kExitSignal + WTERMSIG(status);
    }
  }

  // Runs a step that blocks this process. A stop signal ends the process.
  template <typename Step>
  auto RunHere(const Step& step) {
    const os::ExitOnSignals stop(harmless_);
    return step();
  }

  bool stopped() const { return stopped_; }

 private:
  sigset_t harmless_{};
  const os::SignalState before_;
  os::SignalSource source_;
  bool stopped_ = false;
};

// Makes `after` the environment of this process, and so of the next steps and
// the command.
void ChangeEnvironment(const config::Environment& after) {
  // NOLINTBEGIN(concurrency-mt-unsafe): one thread
  const config::Environment before = config::ReadEnvironment();
  for (const auto& [name, value] : before) {
    if (!after.contains(name)) ::unsetenv(name.c_str());
  }
  for (const auto& [name, value] : after) {
    const auto old = before.find(name);
    if (old != before.end() && old->second == value) continue;
    ::unsetenv(name.c_str());  // also its duplicates
    ::setenv(name.c_str(), value.c_str(), 1);
  }
  // NOLINTEND(concurrency-mt-unsafe)
}

int BeginTerms(const std::vector<std::string>& stores, bool required,
               StepRunner* runner) {
  config::Environment environment = config::ReadEnvironment();
  const std::string name_space =
      config::Variable(environment, exec::kLeaseNamespaceVariable);
  environment.erase(exec::kLeaseNamespaceVariable);
  const fence::PostgresStep postgres{name_space,
                                     std::ranges::count(stores, "mysql") > 0};
  for (const std::string store : {"mysql", "postgres"}) {
    if (std::ranges::count(stores, store) == 0) continue;
    const Result<void> begun = runner->RunHere([&] {
      return store == "mysql"
                 ? fence::BeginMysqlTerm(name_space, /*in_test=*/false,
                                         &environment)
                 : fence::BeginPostgresTerms(postgres, &environment);
    });
    if (begun) continue;
    const std::string failed =
        "--fence " + store + ": the term could not begin, so the command ";
    if (required) {
      return config::Refuse(failed + "was not run: " + begun.error().message,
                            kExitOwnFailure);
    }
    config::PrintProblem("warning: " + failed +
                         "runs without it: " + begun.error().message);
  }
  ChangeEnvironment(environment);
  return kExitOk;
}

int RunSteps(const config::ParsedFlags& flags) {
  StepRunner runner(
      Split(config::FlagValue(flags, "harmless-signals", ""), ','));
  const bool required = !flags.given.contains("require-fence") ||
                        config::FlagIsOn(flags, "require-fence");
  const int begun = BeginTerms(AllValues(flags, "fence"), required, &runner);
  if (begun != kExitOk) return begun;
  for (const std::string& hook : AllValues(flags, "on-acquire")) {
    const Result<std::vector<std::string>> words =
        StepWords("--on-acquire", hook);
    if (!words) return config::Refuse(words.error().message, kExitCannotRun);
    const int code = runner.Run(*words);
    if (runner.stopped()) return code;
    if (code != kExitOk) {
      return config::Refuse("--on-acquire failed with " + std::to_string(code) +
                                ", so the command was not run",
                            code);
    }
  }
  return kExitOk;
}

// The watchdog's pipe, hidden from the steps and the command; -1: none.
int TakeStartErrorPipe(const config::Environment& environment) {
  const int pipe =
      ReadNumber<int>(config::Variable(environment, exec::kStartErrorVariable))
          .value_or(-1);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
  ::unsetenv(exec::kStartErrorVariable);
  return ::fcntl(pipe, F_SETFD, FD_CLOEXEC) == 0 ? pipe : -1;
}

}  // namespace

Result<std::vector<std::string>> StepWords(const std::string& flag,
                                           const std::string& command) {
  if (::access(kStepShell, X_OK) == 0) {
    return std::vector<std::string>{kStepShell, "-c", command};
  }
  std::vector<std::string> words = Split(command, ' ');
  std::erase(words, "");
  if (words.empty() ||
      command.find_first_of("|&;<>()$`\\\"'*?[#~\t\n") != std::string::npos) {
    return config::Usage(
        flag +
        ": this command needs /bin/sh, which is missing; name a "
        "program and plain arguments");
  }
  return words;
}

std::vector<std::string> AcquireLauncher(const config::ExecSettings& settings,
                                         const exec::StopSignals& signals) {
  if (settings.test_fence) {
    return {os::OwnProgram(), kAcquireStepsVerb, "--test-fence", "--"};
  }
  std::vector<std::string> words;
  words.reserve(settings.fences.size() + settings.on_acquire.size());
  for (const std::string& store : settings.fences) {
    words.push_back("--fence=" + store);
  }
  for (const std::string& hook : settings.on_acquire) {
    words.push_back("--on-acquire=" + hook);
  }
  if (words.empty()) return words;
  if (!settings.require_fence) words.emplace_back("--no-require-fence");
  // The sender of a forwarded signal is unknown, so it counts as the image's
  // STOPSIGNAL, unless a terminal may have sent it.
  std::vector<std::string> harmless;
  for (const int signal : os::ForwardedSignals()) {
    const bool from_outside = signal != SIGWINCH || !signals.on_terminal;
    if (!signals.Stops(signal, from_outside)) {
      harmless.push_back(std::to_string(signal));
    }
  }
  words.insert(words.begin(), {os::OwnProgram(), kAcquireStepsVerb});
  words.push_back("--harmless-signals=" + Joined(harmless, ","));
  words.emplace_back("--");
  return words;
}

int RunAcquireSteps(const config::VerbCall& call) {
  std::vector<config::FlagSpec> known = config::ExecFlags();
  known.push_back({"harmless-signals", 0, "NUMBERS", "", ""});
  const auto mark = std::ranges::find(call.arguments, "--");
  const Result<config::ParsedFlags> flags =
      config::ParseFlags(known, {call.arguments.begin(), mark});
  if (!flags || std::distance(mark, call.arguments.end()) < 2) {
    return config::Refuse("exec-steps is internal; use `tenure exec`",
                          kExitUsage);
  }
  const int start_errors = TakeStartErrorPipe(call.environment);
  if (config::FlagIsOn(*flags, "test-fence")) return ReportTerm();
  const int code = RunSteps(*flags);
  if (code != kExitOk) return code;
  const std::vector<std::string> command(std::next(mark), call.arguments.end());
  const int error = os::Program(command).Execute();
  // The supervisor then explains it.
  if (::write(start_errors, &error, sizeof error) > 0) {
    return exec::CannotRunCode(error);
  }
  return config::Refuse(exec::CannotRun(command.front(), error),
                        exec::CannotRunCode(error));
}

}  // namespace tenure::steps
