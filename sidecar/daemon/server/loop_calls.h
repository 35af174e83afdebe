// LoopCalls: questions to the loop thread, each answered exactly once on the
// server's thread: by the loop, or in its place when it does not answer in
// time.
//
// Thread safety: the server's thread only.
// Invariants: if a caller was told that its work is refused, the work is ended
// with a `done`, so that it does not keep the lease.
#ifndef TENURE_SERVER_LOOP_CALLS_H_
#define TENURE_SERVER_LOOP_CALLS_H_

#include <cstdint>
#include <functional>
#include <unordered_map>

#include "sidecar/daemon/coordinator/control_port.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/server.h"

namespace tenure::server {

class LoopCalls {
 public:
  using Done = std::function<void(const ControlReply&)>;

  // REQUIRES: `server` is stopped before this is destroyed.
  LoopCalls(http::Server* server, ControlPort* control, Duration limit);

  // `done` is never called from inside Start.
  void Start(const ControlRequest& request, Done done);

  // Sends a request without waiting for the answer.
  void Tell(const ControlRequest& request);

  // The work `request` registered will not begin after all.
  void GiveBack(const ControlRequest& request);

 private:
  struct Waiting {
    explicit Waiting(http::Server* server) : timer(server) {}
    Done done;
    http::Timer timer;
  };

  void OnReply(std::uint64_t id, const ControlRequest& request,
               const ControlReply& reply);
  void OnSilence(std::uint64_t id, ControlRequest::Kind kind);

  http::Server* const server_;
  ControlPort* const control_;
  const Duration limit_;
  std::uint64_t last_id_ = 0;
  // At most one for each connection, so no limit of its own.
  std::unordered_map<std::uint64_t, Waiting> waiting_;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_LOOP_CALLS_H_
