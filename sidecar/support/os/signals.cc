#include "sidecar/support/os/signals.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>
#include <vector>

#include "sidecar/support/base/check.h"

namespace tenure::os {
namespace {

sigset_t Taken() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : ForwardedSignals()) sigaddset(&set, signal);
  sigaddset(&set, SIGCHLD);
  sigaddset(&set, SIGTSTP);
  return set;
}

bool IsIgnored(int signal) {
  struct sigaction now{};
  return sigaction(signal, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
}

}  // namespace

std::vector<int> ForwardedSignals() {
  std::vector<int> signals = {SIGHUP,  SIGINT,   SIGQUIT, SIGTERM, SIGUSR1,
                              SIGUSR2, SIGWINCH, SIGCONT, SIGALRM, SIGPWR};
  for (int signal = SIGRTMIN; signal <= SIGRTMAX; ++signal) {
    signals.push_back(signal);
  }
  return signals;
}

bool EndsPrograms(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGHUP ||
         signal == SIGQUIT;
}

SignalState TakeSignals(bool stops) {
  SignalState before;
  sigset_t set = Taken();
  // Do not block ignored signals: the kernel would queue them for us.
  for (const int signal : ForwardedSignals()) {
    if (IsIgnored(signal)) sigdelset(&set, signal);
  }
  if (!stops || IsIgnored(SIGTSTP)) sigdelset(&set, SIGTSTP);
  // Writing to stderr must not kill or stop this process, even if stderr is a
  // file at its limit (ulimit -f) or another job's terminal (stty tostop).
  sigaddset(&set, SIGXFSZ);
  sigaddset(&set, SIGTTOU);
  CHECK(sigprocmask(SIG_BLOCK, &set, &before.mask) == 0);
  struct sigaction ignore{};
  ignore.sa_handler = SIG_IGN;
  CHECK(sigaction(SIGPIPE, &ignore, &before.pipe) == 0);
  struct sigaction usual{};
  usual.sa_handler = SIG_DFL;
  CHECK(sigaction(SIGCHLD, &usual, &before.child) == 0);
  return before;
}

void GiveSignalsBack(const SignalState& before) {
  sigaction(SIGPIPE, &before.pipe, nullptr);
  sigaction(SIGCHLD, &before.child, nullptr);
  sigprocmask(SIG_SETMASK, &before.mask, nullptr);
}

bool StopOwnJob(int signal) {
  sigset_t before;
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, signal);
  ::kill(0, signal);
  sigprocmask(SIG_UNBLOCK, &stop, &before);  // it takes effect here
  sigprocmask(SIG_SETMASK, &before, nullptr);
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGCONT) == 1;
}

SignalSource::SignalSource() {
  const sigset_t set = Taken();
  descriptor_ = Descriptor(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
  CHECK(descriptor_.get() >= 0);
}

std::vector<int> SignalSource::Take() {
  constexpr int kMost = 64;
  std::vector<int> signals;
  for (int i = 0; i < kMost; ++i) {
    signalfd_siginfo info{};
    if (::read(descriptor_.get(), &info, sizeof info) !=
        static_cast<ssize_t>(sizeof info)) {
      break;
    }
    const int signal = static_cast<int>(info.ssi_signo);
    if (info.ssi_code == SI_USER && info.ssi_pid == 0) outside_.insert(signal);
    if (signal != SIGCHLD) signals.push_back(signal);
  }
  return signals;
}

SignalsBlocked::SignalsBlocked() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before_);
}

SignalsBlocked::~SignalsBlocked() {
  pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

}  // namespace tenure::os
