// Signals as values, in their order, for a process that passes them on: none
// has its usual effect. And threads that take none.
//
// Thread safety: the main thread only, before any other exists; SignalsBlocked
// lives and dies on one thread.
#ifndef TENURE_OS_SIGNALS_H_
#define TENURE_OS_SIGNALS_H_

#include <csignal>
#include <set>
#include <vector>

#include "sidecar/support/os/descriptor.h"

namespace tenure::os {

// Includes the real-time signals: an image may name any as its stop signal.
std::vector<int> ForwardedSignals();

// Whether the signal is one that asks a program to end.
bool EndsPrograms(int signal);

// The signal state before TakeSignals, which is restored for the command.
struct SignalState {
  sigset_t mask{};
  struct sigaction pipe{};
  struct sigaction child{};
};

// Blocks the forwarded signals, SIGCHLD, and those that writing to stderr can
// raise. Ignored signals (nohup) stay ignored, except SIGCHLD: the kernel would
// reap children itself and discard their exit status. `stops` also blocks
// Ctrl-Z, for a caller that forwards it and then calls StopOwnJob.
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
  // Whether a process outside of this PID namespace has sent `signal`.
  bool CameFromOutside(int signal) const { return outside_.contains(signal); }

 private:
  Descriptor descriptor_;
  std::set<int> outside_;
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
