#include "sidecar/exec/process/own_sidecar.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>

#include "sidecar/support/os/descriptor.h"
#include "tests/unit/exec/boot_instant.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A child that tells each signal it hears.
class Listener {
 public:
  Listener() {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGURG);
    sigset_t before;
    sigprocmask(SIG_BLOCK, &set, &before);
    int ends[2];
    EXPECT_EQ(::pipe(ends), 0);
    out_ = os::Descriptor(ends[0]);
    const os::Descriptor in(ends[1]);
    pid_ = ::fork();
    while (pid_ == 0) {
      int signal = 0;
      sigwait(&set, &signal);
      if (::write(in.get(), &signal, sizeof signal) < 0) ::_exit(1);
    }
    sigprocmask(SIG_SETMASK, &before, nullptr);
  }
  ~Listener() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  pid_t pid() const { return pid_; }
  int Next() const {
    int signal = 0;
    EXPECT_EQ(::read(out_.get(), &signal, sizeof signal),
              static_cast<ssize_t>(sizeof signal));
    return signal;
  }

 private:
  pid_t pid_ = 0;
  os::Descriptor out_;
};

// One that an API server keeps from releasing would hold a person up for ten
// seconds.
TEST(OwnSidecar, IsToldASecondTimeOnlyIfItsReleaseLasts) {
  const Listener child;
  OwnSidecar sidecar(child.pid());
  sidecar.End(At(seconds(0)));
  EXPECT_EQ(child.Next(), SIGTERM);
  sidecar.Hurry(At(milliseconds(500)));
  // Of two that wait, the lower comes first.
  ::kill(child.pid(), SIGURG);
  EXPECT_EQ(child.Next(), SIGURG);
  sidecar.Hurry(At(seconds(1)));
  EXPECT_EQ(child.Next(), SIGTERM);
}

}  // namespace
}  // namespace tenure::exec
