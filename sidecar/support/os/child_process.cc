#include "sidecar/support/os/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <optional>
#include <system_error>

#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/program.h"
#include "sidecar/support/os/signals.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::os {
namespace {

constexpr std::size_t kMaxErrors = 4096;
// Between two looks whether the child has ended.
constexpr int kLookMs = 10;

// The running child's pid; global so that a signal handler can read it. Cleared
// before the child is reaped, because the pid can be reused after that.
std::atomic<pid_t> g_running{0};
static_assert(std::atomic<pid_t>::is_always_lock_free);
// The child's name. Written only while no child is running.
std::array<char, 256> g_name;

std::string SystemError(int error) {
  return std::system_category().message(error);
}

std::vector<std::string> Words(const std::string& program,
                               std::vector<std::string> args) {
  args.insert(args.begin(), program);
  return args;
}

// Drops the text if nobody reads our standard error.
void ShowErrors(std::string_view text) {
  pollfd errors{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&errors, 1, 0) == 1 && errors.revents == POLLOUT) {
    WriteAll(STDERR_FILENO, text);
  }
}

void KillChild(pid_t pid) {
  // A child that joined a job leads no group.
  if (::kill(-pid, SIGKILL) != 0) ::kill(pid, SIGKILL);
}

// Takes what is there now; what exceeds `limit` is read and dropped, because a
// closed pipe would kill the child. Closes `pipe` at its end.
void Drain(Descriptor& pipe, std::size_t limit, std::string* text,
           bool show = false) {
  std::array<char, 4096> piece;
  // A bound, so that an endless writer cannot keep us from the deadline.
  for (int reads = 0; pipe.get() >= 0 && reads < 64; ++reads) {
    const ssize_t got = ::read(pipe.get(), piece.data(), piece.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) return pipe.Close();
    if (show) ShowErrors({piece.data(), static_cast<std::size_t>(got)});
    text->append(piece.data(),
                 std::min(limit - text->size(), static_cast<std::size_t>(got)));
  }
}

// Not by a pidfd: older kernels have none, and some sandboxes refuse it.
bool HasEnded(pid_t pid) {
  siginfo_t info = {};
  const int looked = ::waitid(P_PID, static_cast<id_t>(pid), &info,
                              WEXITED | WNOHANG | WNOWAIT);
  return looked != 0 ? errno == ECHILD : info.si_pid != 0;
}

// The kernel stops a background job that changes the terminal's settings with
// SIGTTOU, which `tenure exec` blocks. SIGTTIN stops the job's leader too, so
// that its parent notices and lends the terminal.
void AskForTerminalIfStopped(pid_t pid, pid_t job) {
  siginfo_t info = {};
  ::waitid(P_PID, static_cast<id_t>(pid), &info, WSTOPPED | WNOHANG);
  if (info.si_pid != 0 && info.si_status == SIGTTOU) ::kill(-job, SIGTTIN);
}

int ExitCode(pid_t pid) {
  siginfo_t info = {};
  while (::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED) != 0) {
    // Someone else reaped it, as an init process may: judge by its output.
    if (errno != EINTR) return 0;
  }
  return info.si_code == CLD_EXITED ? info.si_status : 128 + info.si_status;
}

// Collects output until the child has ended. Empty: it did.
std::optional<Error> Attend(const ChildCommand& command, Child* child,
                            ChildEnd* end) {
  const Instant start = ReadClocks().instant;
  while (true) {
    const Duration left =
        command.limit - LongestElapsed(start, ReadClocks().instant);
    if (left <= Duration{0}) {
      return Error{ErrorCode::kDeadlineExceeded, "did not end in time"};
    }
    std::array<pollfd, 2> fds = {pollfd{child->out.get(), POLLIN, 0},
                                 pollfd{child->errors.get(), POLLIN, 0}};
    if (::poll(fds.data(), fds.size(), kLookMs) < 0 && errno != EINTR) {
      return Error{ErrorCode::kUnavailable, SystemError(errno)};
    }
    const bool ended = HasEnded(child->pid);  // and so has written all
    // One byte more than allowed tells that it is too much.
    Drain(child->out, command.max_output + 1, &end->output);
    Drain(child->errors, kMaxErrors, &end->errors, command.pass_errors);
    if (end->output.size() > command.max_output) {
      return Error{
          ErrorCode::kUnavailable,
          "wrote more than " + std::to_string(command.max_output) + " bytes"};
    }
    if (ended) return std::nullopt;
    if (command.job != 0) AskForTerminalIfStopped(child->pid, command.job);
    const std::string why = command.why_to_stop ? command.why_to_stop() : "";
    if (!why.empty()) return Error{ErrorCode::kDeadlineExceeded, why};
  }
}

}  // namespace

Result<ChildEnd> RunChild(const ChildCommand& command) {
  const auto failed = [&](ErrorCode code, const std::string& why) {
    return Fail(code, command.command + ": " + why);
  };
  const Program program(Words(command.command, command.args),
                        MergedEnvironment(environ, command.env));
  auto blocked = std::make_optional<SignalsBlocked>();
  const bool terminal =
      command.pass_errors && command.job != 0 && ::isatty(STDERR_FILENO) == 1;
  Result<Child> child = StartChild(
      program, {.in = command.pass_input ? STDIN_FILENO : kNullDevice,
                .errors = terminal ? STDERR_FILENO : kNewPipe,
                .join_group = command.job,
                .own_session = command.job == 0});
  if (!child) {
    return failed(
        child.error().code,
        "expected a program that can be run, found: " + child.error().message);
  }
  const pid_t pid = child->pid;
  g_name[command.command.copy(g_name.data(), g_name.size() - 1)] = '\0';
  g_running = pid;
  // Unblock signals now that a handler can find the child in g_running.
  blocked.reset();
  ChildEnd end;
  const std::optional<Error> trouble = Attend(command, &*child, &end);
  g_running = 0;
  if (trouble.has_value()) {
    KillChild(pid);
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
    }
    return failed(trouble->code, trouble->message);
  }
  end.exit_code = ExitCode(pid);
  return end;
}

bool IsForegroundJob(pid_t group) {
  if (group <= 0) return false;
  const Descriptor terminal(
      ::open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC));
  return terminal.get() >= 0 && ::tcgetpgrp(terminal.get()) == group;
}

const char* RunningChild() { return g_running > 0 ? g_name.data() : ""; }

void KillRunningChild() {
  const pid_t pid = g_running;
  if (pid > 0) KillChild(pid);
}

Result<Companion> StartCompanion(const std::string& program,
                                 const std::vector<std::string>& args) {
  Result<Child> child =
      StartChild(Program(Words(program, args)), {.in = kNewPipe});
  if (!child) {
    return Fail(child.error().code, program + ": " + child.error().message);
  }
  Companion companion{std::move(child->in), ""};
  std::string said;
  while (companion.first_line.find('\n') == std::string::npos &&
         child->out.get() >= 0) {
    pollfd one{child->out.get(), POLLIN, 0};
    ::poll(&one, 1, -1);
    Drain(child->out, kMaxErrors, &companion.first_line);
  }
  Drain(child->errors, kMaxErrors, &said);
  const std::size_t end = companion.first_line.find('\n');
  if (end == std::string::npos) {
    ::waitpid(child->pid, nullptr, 0);
    return Fail(ErrorCode::kUnavailable, said.substr(0, said.find('\n')));
  }
  ShowErrors(said);  // its warnings
  companion.first_line.resize(end);
  return companion;
}

}  // namespace tenure::os
