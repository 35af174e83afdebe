#include "sidecar/exec/process/error_output.h"

#include <poll.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <string>

#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {
namespace {

constexpr std::size_t kMostWaiting = std::size_t{64} * 1024;
// A pipe that polls writable takes this much without blocking.
constexpr std::size_t kPiece = 4096;
constexpr long kLimitMicroseconds = 10'000;

// While it lives, a call that blocks fails with EINTR after 10 ms. By alarm(2),
// because any other timer takes one of the signals that may wait for this user,
// and there may be none left. An alarm that was set before this program was
// executed is still meant for it: it comes later by as much as this takes.
class TimeLimit {
 public:
  TimeLimit() {
    struct sigaction interrupt{};
    interrupt.sa_handler = [](int) {};
    ::sigaction(SIGALRM, &interrupt, &action_before_);
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGALRM);
    ::sigprocmask(SIG_UNBLOCK, &set, &mask_before_);
    // Repeated, because the first alarm may come before the call.
    const itimerval every{{0, kLimitMicroseconds}, {0, kLimitMicroseconds}};
    ::setitimer(ITIMER_REAL, &every, &alarm_before_);
  }
  ~TimeLimit() {
    const itimerval none{};
    ::setitimer(ITIMER_REAL, &none, nullptr);
    ::sigprocmask(SIG_SETMASK, &mask_before_, nullptr);
    ::sigaction(SIGALRM, &action_before_, nullptr);
    ::setitimer(ITIMER_REAL, &alarm_before_, nullptr);
  }
  TimeLimit(const TimeLimit&) = delete;
  TimeLimit& operator=(const TimeLimit&) = delete;

 private:
  struct sigaction action_before_{};
  sigset_t mask_before_{};
  itimerval alarm_before_{};
};

}  // namespace

void ErrorOutput::Add(const std::string& line) {
  if (text_.size() + line.size() <= kMostWaiting) text_ += line;
}

void ErrorOutput::Write() {
  while (waiting() && os::Poll(fd_, POLLOUT)) {
    // Another process may fill the pipe between that look and the write.
    const TimeLimit limit;
    const ssize_t taken =
        ::write(fd_, text_.data(), std::min(text_.size(), kPiece));
    if (taken < 0 && (errno == EINTR || errno == EAGAIN)) return;
    // The reader is gone for good.
    if (taken < 0) return text_.clear();
    text_.erase(0, static_cast<std::size_t>(taken));
  }
}

}  // namespace tenure::exec
