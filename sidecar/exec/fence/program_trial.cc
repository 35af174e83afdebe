#include "sidecar/exec/fence/program_trial.h"

#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>

#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"
#include "sidecar/support/os/program.h"

namespace tenure::fence {
namespace {

// Above the 120 s for which PgBouncer lets a dropped user's statement wait.
constexpr std::chrono::minutes kProgramLimit(5);

Result<int> RunTestCommand(const std::vector<std::string>& words,
                           const config::Environment& term,
                           const std::string& when) {
  config::PrintProblem("running --test-command " + when);
  std::vector<std::string> variables;
  for (const auto& [name, value] : term) {
    if (name == exec::kLeaseNamespaceVariable) continue;
    variables.push_back(Joined({name, value}, "="));
  }
  const Result<os::Child> child = os::StartChild(os::Program(words, variables),
                                                 {.out = STDERR_FILENO,
                                                  .errors = STDERR_FILENO,
                                                  .dies_with_this_thread = true,
                                                  .own_session = true});
  if (!child) {
    return Fail(child.error().code,
                "could not start (" + child.error().message + ")");
  }
  const Deadline deadline{os::ReadClocks().instant, kProgramLimit};
  int status = 0;
  while (::waitpid(child->pid, &status, WNOHANG) != child->pid) {
    if (deadline.Passed(os::ReadClocks().instant)) {
      ::kill(-child->pid, SIGKILL);
      return Fail(ErrorCode::kDeadlineExceeded, "did not end within 5 minutes");
    }
    os::Pause(std::chrono::milliseconds(20));
  }
  return WIFEXITED(status) ? WEXITSTATUS(status)
                           : kExitSignal + WTERMSIG(status);
}

bool Succeeded(const Result<int>& code) { return code && *code == kExitOk; }

// A command that could not start or was killed may have met no database.
bool EndedByItself(const Result<int>& code) {
  return code && (*code < kExitCannotRun || *code > kExitSignal + SIGRTMAX);
}

std::string HowItEnded(const Result<int>& code) {
  return "the command " +
         (code ? "exited with " + std::to_string(*code) : code.error().message);
}

}  // namespace

void ProgramTrial::RunBeforeTakeover(const config::Environment& old_term) {
  if (has_command()) before_ = RunTestCommand(words_, old_term, "in a term");
}

void ProgramTrial::RunAfterTakeover(const config::Environment& old_term,
                                    const config::Environment& new_term) {
  taken_over_ = true;
  if (!has_command() || !Succeeded(before_)) return;
  stale_ = RunTestCommand(words_, old_term,
                          "as the replaced holder, which must fail");
  after_ = RunTestCommand(words_, new_term, "in the next term");
}

FenceCheck ProgramTrial::Check() const {
  const std::string name = "program";
  if (!has_command()) {
    return {name, Verdict::kSkipped,
            "your program was not tested, and may write unfenced",
            "Name a harmless command of it in --test-command"};
  }
  if (!taken_over_) {
    return {name, Verdict::kUntested, "there was no takeover",
            "Correct the other checks, and repeat the test"};
  }
  if (!Succeeded(before_)) {
    return {name, Verdict::kFail, HowItEnded(before_) + " in a term",
            "See its output. It must work with the term's variables, and must "
            "not ask the sidecar"};
  }
  if (Succeeded(stale_)) {
    return {name, Verdict::kFail,
            "the command still succeeded as the replaced holder",
            "With accounts, the program must log in with TENURE_DB_USER and "
            "TENURE_DB_PASSWORD, not with a user from other variables, a file "
            "or a cache. With triggers, PGOPTIONS must reach the server, and "
            "the command must write a guarded table. The command must fail if "
            "its statement fails"};
  }
  if (!EndedByItself(stale_)) {
    return {
        name, Verdict::kUntested,
        HowItEnded(stale_) + " as the replaced holder",
        "Use a command that exits with an error when the database refuses it"};
  }
  if (!Succeeded(after_)) {
    return {name, Verdict::kFail, HowItEnded(after_) + " in the next term",
            "See its output. It must be repeatable, and must not keep an "
            "earlier term's account"};
  }
  return {name, Verdict::kPass,
          "the command worked in both terms, and failed as the replaced holder",
          ""};
}

}  // namespace tenure::fence
