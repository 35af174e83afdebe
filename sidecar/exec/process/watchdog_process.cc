#include "sidecar/exec/process/watchdog_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <functional>
#include <optional>
#include <utility>

#include "sidecar/exec/process/boot_timer.h"
#include "sidecar/exec/process/descendants.h"
#include "sidecar/exec/process/own_children.h"
#include "sidecar/exec/process/shared_deadline.h"
#include "sidecar/exec/process/urgency.h"
#include "sidecar/exec/process/watchdog.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/terminal.h"

namespace tenure::exec {
namespace {

constexpr int kOrdersInATurn = 64;
constexpr Duration kKillAgain = std::chrono::milliseconds(10);
// After so many rounds in which nothing died, the rest waits for a device or a
// tracer. Search less often then, to save processor time.
constexpr Duration kKillSeldom = std::chrono::milliseconds(100);
constexpr int kFruitlessRounds = 300;

class WatchdogProcess {
 public:
  WatchdogProcess(const Command& command, const SharedDeadline& kill_at,
                  os::Descriptor link)
      : command_(command), kill_at_(kill_at), link_(std::move(link)) {}

  // Runs until all processes of the command have ended, then tells the guard.
  // False if the guard is gone and could not be told.
  bool Run() {
    StartCommand();
    BecomeUrgent();
    while (true) {
      const int most = killing_ ? kReapsWhileKilling : kReapsInATurn;
      const std::optional<int> reaped = ReapChildren(
          most, [this](pid_t pid, int status) { NoteEnd(pid, status); });
      if (!reaped) break;  // and so no descendant is left
      // Take a limited number of orders, so that the deadline is checked in
      // time.
      for (int i = 0; i < kOrdersInATurn && TakeOrder(); ++i) {
      }
      if (kill_at_.Get().Passed(os::ReadClocks().instant)) killing_ = true;
      if (killing_) {
        Kill();
      } else {
        NoteStop();
      }
      if (*reaped > 0) fruitless_rounds_ = 0;
      const bool more = *reaped == most || (killing_ && *reaped > 0);
      if (!more) Wait();
    }
    // The command has ended, so whatever it wrote is there.
    if (start_error_.get() >= 0) ReadStartError();
    command_.cgroup.Remove();
    return Send(WatchdogNews{WatchdogNews::Kind::kGone, 0});
  }

 private:
  void StartCommand() {
    const pid_t own = ::getpid();
    int pipe[2];
    if (::pipe2(pipe, O_CLOEXEC | O_NONBLOCK) != 0) return NotStarted(errno);
    start_error_ = os::Descriptor(pipe[0]);
    os::Descriptor write_end(pipe[1]);
    leader_ = ::fork();
    if (leader_ < 0) return NotStarted(errno);
    if (leader_ == 0) {
      const int error = BecomeCommand(command_, kill_at_, own, write_end.get());
      [[maybe_unused]] const ssize_t wrote =
          ::write(write_end.get(), &error, sizeof error);
      ::_exit(kExitCannotRun);
    }
    // The parent sets it, too: the group must exist before the first signal.
    ::setpgid(leader_, leader_);
    // Close our copies of its output, so that its readers see the end when the
    // command ends.
    const os::Descriptor nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
    ::dup2(nothing.get(), STDIN_FILENO);
    ::dup2(nothing.get(), STDOUT_FILENO);
    ::dup2(nothing.get(), STDERR_FILENO);
  }

  void NotStarted(int error) {
    leader_ = 0;
    Send(WatchdogNews{WatchdogNews::Kind::kNotStarted, error});
  }

  void ReadStartError() {
    int error = 0;
    const ssize_t got = ::read(start_error_.get(), &error, sizeof error);
    if (got < 0 && errno == EAGAIN) return;
    start_error_.Close();
    if (got == static_cast<ssize_t>(sizeof error)) {
      Send(WatchdogNews{WatchdogNews::Kind::kNotStarted, error});
    }
  }

  // The kernel stops a background job that uses the terminal: lend it the
  // terminal.
  void NoteStop() {
    siginfo_t info{};
    if (leader_ <= 0 ||
        ::waitid(P_PID, static_cast<id_t>(leader_), &info,
                 WSTOPPED | WNOHANG) != 0 ||
        info.si_pid == 0) {
      return;
    }
    const bool asks = info.si_status == SIGTTIN || info.si_status == SIGTTOU;
    if (asks && !paused_ && terminal_.Lend(leader_)) {
      return SignalGroup(SIGCONT);
    }
    // Whoever sent SIGSTOP will continue the command, and nothing else. But an
    // editor that has the terminal sends it to itself for Ctrl-Z.
    const bool job_stops = info.si_status != SIGSTOP || terminal_.lent();
    terminal_.TakeBack(/*killed=*/false);
    if (job_stops && !paused_)
      Send({WatchdogNews::Kind::kStopped, info.si_status});
  }

  void NoteEnd(pid_t pid, int status) {
    if (pid != leader_) return;
    terminal_.TakeBack(WIFSIGNALED(status));
    leader_ = 0;  // its group may be another's from now on
    Send(WatchdogNews{WatchdogNews::Kind::kExited,
                      WIFEXITED(status) ? WEXITSTATUS(status)
                                        : kExitSignal + WTERMSIG(status)});
  }

  void Kill() {
    // The quickest way first, the most thorough last.
    SignalGroup(SIGKILL);
    command_.cgroup.Kill();
    rounds_.Kill(Spared{});
    ++fruitless_rounds_;
  }

  void SignalGroup(int signal) const {
    if (leader_ <= 0) return;
    ::kill(-leader_, signal);
    // The command may have moved to another group.
    if (::getpgid(leader_) != leader_) ::kill(leader_, signal);
  }

  void Wait() {
    if (killing_) {
      const bool seldom = fruitless_rounds_ > kFruitlessRounds;
      timer_.Arm(seldom ? kKillSeldom : kKillAgain);
    } else {
      timer_.Arm(kill_at_.Get().Remaining(os::ReadClocks().instant));
    }
    std::array<pollfd, 4> fds = {
        pollfd{timer_.fd(), POLLIN, 0}, pollfd{signals_.fd(), POLLIN, 0},
        pollfd{link_.get(), POLLIN, 0}, pollfd{start_error_.get(), POLLIN, 0}};
    ::poll(fds.data(), fds.size(), -1);
    timer_.Clear();
    signals_.Take();
    if (start_error_.get() >= 0) ReadStartError();
  }

  bool TakeOrder() {
    if (link_.get() < 0) return false;
    WatchdogOrder order;
    const ssize_t got = ::recv(link_.get(), &order, sizeof order, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return false;
    if (got != static_cast<ssize_t>(sizeof order)) {
      // The guard is gone, and no renewal will be heard of.
      link_.Close();
      killing_ = true;
      return false;
    }
    switch (order.kind) {
      case WatchdogOrder::Kind::kSignalCommand:
        if (leader_ > 0) ::kill(leader_, order.signal);
        break;
      case WatchdogOrder::Kind::kSignalGroup:
        SignalGroup(order.signal);
        break;
      case WatchdogOrder::Kind::kSignalAll:
        paused_ =
            order.signal == SIGSTOP || (paused_ && order.signal != SIGCONT);
        // SIGSTOP may be sent twice; SIGTERM must be sent only once.
        if (order.signal == SIGSTOP) {
          SignalListed(::getpid(), Spared{}, SIGSTOP);
        }
        SignalDescendants(::getpid(), Spared{}, order.signal);
        break;
      case WatchdogOrder::Kind::kKill:
        killing_ = true;
        break;
    }
    return true;
  }

  // False if the guard is gone.
  bool Send(const WatchdogNews& news) const {
    return link_.get() >= 0 &&
           ::send(link_.get(), &news, sizeof news, MSG_NOSIGNAL) >= 0;
  }

  const Command& command_;
  const SharedDeadline& kill_at_;
  os::Descriptor link_;
  os::Descriptor start_error_;
  BootTimer timer_;
  os::SignalSource signals_;
  pid_t leader_ = 0;
  os::Terminal terminal_{command_.terminal_group};
  bool paused_ = false;  // by order, until the sidecar is certain again
  bool killing_ = false;
  KillRounds rounds_;
  int fruitless_rounds_ = 0;
};

}  // namespace

void RunWatchdog(const Command& command, const SharedDeadline& kill_at,
                 os::Descriptor link, const std::function<void()>& say_done) {
  // Leave the guard's process group, so that signals to it (Ctrl-C, Ctrl-Z)
  // miss the watchdog. Stay in the session if the command may need its
  // terminal.
  if (command.terminal_group != 0) {
    ::setpgid(0, 0);
  } else {
    ::setsid();
  }
  ::prctl(PR_SET_NAME, os::kWatchdogName);
  // If the guard dies while the watchdog is stopped, the kernel resumes the
  // watchdog. Otherwise nobody would kill the command at the deadline.
  ::prctl(PR_SET_PDEATHSIG, SIGCONT);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const bool told = WatchdogProcess(command, kill_at, std::move(link)).Run();
  if (!told && say_done) say_done();
  ::_exit(0);
}

}  // namespace tenure::exec
