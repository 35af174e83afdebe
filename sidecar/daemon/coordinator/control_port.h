// ControlPort: how the local surface reaches the loop thread.
//
// Thread safety: Submit from any thread; `done` is called on the loop thread,
// exactly once, or at once on the caller's with kUnavailable when the bounded
// queue is full; not at all if the loop ends before.
#ifndef TENURE_COORDINATOR_CONTROL_PORT_H_
#define TENURE_COORDINATOR_CONTROL_PORT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/output.h"
#include "sidecar/core/authority/run_id.h"

namespace tenure {

struct ControlRequest {
  enum class Kind {
    kWork,
    kDone,
    kRelease,
    kRun,
    kFloor,
    kFreshRead,
    kOpenTerm,  // a client enters the term; `run.by` identifies it
    kCloseTerm,
    kKeep,    // an exec asked for the state: its work is still guarded
    kLeft,    // an exec closed its connection
    kAsked,   // an application asked; see SnapshotBoard::TakeAsked
    kUrgent,  // a waiting caller is about to time out
    kContainersReady,
    kPodStopping,  // for all leases
  };
  Kind kind = Kind::kWork;
  std::size_t lease = 0;  // index on the board
  // The floor for kFloor; unused for kFreshRead and kKeep.
  std::int64_t generation = 0;
  // kRun: the run id alone. kWork, kDone, kKeep: who guards the work, and the
  // run id if it must run only once. The `{}` lets callers leave this out.
  WorkRun run{};             // NOLINT(readability-redundant-member-init)
  bool failed = false;       // for kDone
  int code = 0;              // exit code, for kDone and kCloseTerm
  bool again = false;        // for kRun
  bool alone = false;        // for kWork
  bool keep_lease = false;   // for kCloseTerm
  bool had_timeout = false;  // for kCloseTerm
  std::optional<bool> healthy = std::nullopt;  // for kKeep
  Duration start_limit{0};                     // with `healthy`
};

class ControlPort {
 public:
  using Done = std::function<void(ControlReply)>;

  virtual ~ControlPort() = default;

  // kFreshRead makes a round trip to the API server first: coalesced, at most
  // one a second for each lease; its error is kDeadlineExceeded, kUnavailable
  // where the answer told nothing, or what the server said. The caller then
  // answers from the board.
  virtual void Submit(const ControlRequest& request, Done done) = 0;
};

}  // namespace tenure

#endif  // TENURE_COORDINATOR_CONTROL_PORT_H_
