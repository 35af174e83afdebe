// Signals as values, in their order, for a process that passes them on: none
// has its usual effect. And threads that take none.
//
// Thread safety: the main thread only, before any other exists; SignalsBlocked
// lives and dies on one thread.
#ifndef TENURE_OS_SIGNALS_H_
#define TENURE_OS_SIGNALS_H_

#include <array>
#include <csignal>
#include <vector>

#include "sidecar/os/descriptor.h"

namespace tenure::os {

inline constexpr std::array kForwardedSignals = {
    SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH, SIGCONT};

// Whether the signal is one that asks a program to end.
bool EndsPrograms(int signal);

// How signals stood before we took them: what a command is given back.
struct SignalState {
  sigset_t mask{};
  struct sigaction pipe{};
  struct sigaction child{};
};

// Blocks what is forwarded, SIGCHLD, and what a line on stderr could raise. One
// that was ignored before (nohup) stays ignored, and never comes; but SIGCHLD,
// because the kernel then reaps children itself, and how they ended is lost.
// `stops`: Ctrl-Z as well, for who passes it on and then calls StopOwnJob.
SignalState TakeSignals(bool stops = false);
void GiveSignalsBack(const SignalState& before);

// Stops this process and its group by SIGTSTP or SIGTTIN. True once somebody
// has continued it; false, at once, where no shell is there that could.
// REQUIRES: TakeSignals(true).
bool StopOwnJob(int signal);

class SignalSource {
 public:
  SignalSource();
  int fd() const { return descriptor_.get(); }
  // Those that came, SIGCHLD left out.
  std::vector<int> Take();

 private:
  Descriptor descriptor_;
};

// While it lives, this thread takes no signal, nor do threads that it starts,
// for as long as they run. Signals are for the thread that waits for them: a
// handler that runs elsewhere races with that thread's end.
class SignalsBlocked {
 public:
  SignalsBlocked();
  ~SignalsBlocked();
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;

 private:
  sigset_t before_;
};

}  // namespace tenure::os

#endif  // TENURE_OS_SIGNALS_H_
