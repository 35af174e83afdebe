#include "sidecar/support/os/exit_on_signals.h"

#include <unistd.h>

#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/signals.h"

namespace tenure::os {
namespace {

void ExitWithSignal(int signal) { ::_exit(kExitSignal + signal); }

}  // namespace

ExitOnSignals::ExitOnSignals(const sigset_t& harmless) {
  struct sigaction leave{};
  leave.sa_handler = ExitWithSignal;
  sigset_t stops;
  sigemptyset(&stops);
  for (const int signal : ForwardedSignals()) {
    struct sigaction before{};
    sigaction(signal, nullptr, &before);
    if (before.sa_handler == SIG_IGN || sigismember(&harmless, signal) == 1) {
      continue;
    }
    actions_.emplace_back(signal, before);
    sigaction(signal, &leave, nullptr);
    sigaddset(&stops, signal);
  }
  pthread_sigmask(SIG_UNBLOCK, &stops, &mask_);
}

ExitOnSignals::~ExitOnSignals() {
  pthread_sigmask(SIG_SETMASK, &mask_, nullptr);
  for (const auto& [signal, action] : actions_) {
    sigaction(signal, &action, nullptr);
  }
}

}  // namespace tenure::os
