// Finds the control socket, and tells a refusal that may pass from a wrong
// setup.
//
// Thread safety: free functions without state.
#ifndef TENURE_CONTROL_SOCKET_H_
#define TENURE_CONTROL_SOCKET_H_

#include <atomic>
#include <chrono>
#include <set>
#include <string>

#include "demand.h"
#include "grant.h"

namespace tenure {

// `given`, else TENURE_CONTROL_SOCKET, else the path that `tenure exec` uses.
std::string ControlSocket(std::string given);

struct ControlRequest {
  Demand demand;
  std::string failure;                  // the start of ControlResult::why
  std::set<std::string> final_reasons;  // those that end the wait
  // The sidecar has answered before, so it and its permissions are awaited
  // without end.
  bool restarting = false;
};

struct ControlResult {
  Grant::Result acquired;
  std::string why;  // there is no grant
  bool wrong_setup = false;
};

// `stop` may be null.
ControlResult AcquireOnControl(const std::string& socket,
                               const ControlRequest& request,
                               std::chrono::milliseconds timeout,
                               const std::atomic<bool>* stop = nullptr);

}  // namespace tenure

#endif  // TENURE_CONTROL_SOCKET_H_
