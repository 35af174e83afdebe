// What the driver tells the core: answers of the API server, watch events, and
// what readers and operators asked for. Values only.
#ifndef TENURE_AUTHORITY_INPUT_H_
#define TENURE_AUTHORITY_INPUT_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <variant>

#include "sidecar/core/authority/control_input.h"  // IWYU pragma: export
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

struct Tick {};  // time passed; nothing else did

// An answer with a Lease in it. `created` is true for 201.
struct LeaseReply {
  bool created = false;
  LeaseRecord record;
};

// Why a request brought no Lease. Codes that can occur: kNotFound, kConflict,
// kUnauthenticated, kForbidden, kThrottled, kRefused (answered, not applied),
// kNotSent, kOutcomeUnknown.
struct StoreError {
  ErrorCode code = ErrorCode::kOutcomeUnknown;
  std::string message;      // one line for a person
  Duration retry_after{0};  // with kThrottled; 0 if the server named none
};

// Whether the code says that the server answered: a sign of life.
constexpr bool Answered(ErrorCode code) {
  return code != ErrorCode::kNotSent && code != ErrorCode::kOutcomeUnknown;
}

// The end of the request `id`. A 2xx answer to a write whose body could not be
// decoded is kOutcomeUnknown; to a read it is a record with `unreadable` set.
struct RequestDone {
  std::uint64_t id = 0;
  std::expected<LeaseReply, StoreError> result;
  // The time before the connection attempt that succeeded. It measures an
  // outage, so timeouts are not tuned to it. Deadlines still count it (S2).
  Duration connect_delay{0};
};

// What the watch saw. Only a hint: it may end authority and wake a contender,
// never grant authority (S3).
struct WatchEvent {
  enum class Kind {
    kOpened,    // connected; events follow
    kChanged,   // `record` is the object now
    kDeleted,   // the object went away; `record` is its last state
    kBookmark,  // nothing changed; the server is alive
    kExpired,   // 410: history is gone, read again
    kClosed,    // not watching now; it re-opens by itself
    kDenied,    // not watching and will not: `message` says why
  };
  Kind kind = Kind::kClosed;
  LeaseRecord record;
  std::string message;
};

// The answer to a read outside the renew path (`check?fresh=true`): may only
// end authority (S3). Its ControlReply says whether it told anything.
struct FreshRead {
  std::expected<LeaseReply, StoreError> result;
  Instant asked{};  // just before it was sent; set by the driver
};

// Whether a request came from registered work, such as the command of an
// `exec`. A plain-text request does not say.
enum class FromWork { kNo, kUnstated, kYes };

// Applications asked for the generation or a check since the last such input.
// `told_held`: one may have been told "held", for at most `validity`.
struct Asked {
  Instant last{};
  bool told_held = false;
  Duration validity = Duration::max();
  FromWork from_work = FromWork::kNo;
};

// The first application opened a watch, or the last one closed it.
struct Watched {
  bool open = false;
};

// A waiting caller has at most kUrgentWithin of its timeout left.
struct Urgent {};
inline constexpr Duration kUrgentWithin = std::chrono::seconds(5);

// The containers of this pod that wait for no lease are ready.
struct ContainersReady {};

// The kubelet has begun to stop the pod's containers. They may still work.
struct PodStopping {};

// Whether this lease may be contended for now; decided by LeaseSet. Without
// permission a standby only observes, unless it `needs_slot`: then it requests
// the lease, because it will contend for whichever slot is released.
struct SetContention {
  bool allowed = true;
  bool needs_slot = false;

  friend bool operator==(const SetContention&, const SetContention&) = default;
};

using Input =
    std::variant<Tick, RequestDone, WatchEvent, FreshRead, Asked, Watched,
                 ExecLeft, SetContention, StartWork, FinishWork, KeepRun,
                 ClientTerm, GiveUp, RecordRun, RaiseFloor, Drain, Urgent,
                 ContainersReady, PodStopping>;

}  // namespace tenure

#endif  // TENURE_AUTHORITY_INPUT_H_
