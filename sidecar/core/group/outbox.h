// Outbox: limits the requests in flight, the rate of new locks and the bytes
// that runs write, and pauses when the API server asks for that.
//
// Thread safety: one thread at a time.
// Invariants: at most kMaxInFlight requests are unanswered.
#ifndef TENURE_GROUP_OUTBOX_H_
#define TENURE_GROUP_OUTBOX_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "sidecar/core/group/agenda.h"
#include "sidecar/core/group/api.h"

namespace tenure::group {

inline constexpr std::size_t kMaxInFlight = 16;

inline constexpr char kRunLimitText[] =
    "this sidecar has reached its limit on the bytes that runs by key write, "
    "which keeps etcd from filling up; at this rate, use a unique key in your "
    "database";

class Outbox {
 public:
  // In order of priority: what frees a lock goes before what takes one.
  // A run passes kNewRun, and then kNewLock.
  // A grant is lost without its recheck, so no pause applies to that.
  enum class Queue { kRecheck, kCleanup, kCreate, kNewLock, kNewRun };

  explicit Outbox(std::int64_t lock_rate);

  // Whether `task` may Send now. If not, it comes out of TakeAdmitted later.
  bool Admit(const Task& task, Queue queue, Time now);
  void Send(const Task& task, Request request);
  // The task that sent the request, and the request.
  std::optional<std::pair<Task, Request>> Answered(std::uint64_t id);

  // Admits nothing for `length`, as after Retry-After.
  void Pause(Time now, Duration length);
  bool Paused(Time now) const { return now < paused_until_; }

  // A result is stored at once. Its bytes delay the start of later runs.
  void ChargeRunWrite(std::size_t bytes, std::int64_t members, Time now);
  bool LimitsRuns(Time now) const;

  std::optional<Task> TakeAdmitted(Time now);
  // When time alone admits a task.
  Time Next() const;
  std::vector<Request> TakeRequests() { return std::exchange(unsent_, {}); }

 private:
  // From when time allows a task of `queue`.
  Time OpensAt(Queue queue) const;
  bool HasRoom(Queue queue, Time now) const;

  const Duration spacing_;  // between new locks, on average
  // When the locks so far would have been created at that spacing.
  Time rate_used_until_{0};
  // The same for the bytes of runs, and what the last write added to it.
  Time bytes_used_until_{0};
  Duration last_write_{0};
  Time next_run_{0};
  Time paused_until_{0};
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, std::pair<Task, Request>> in_flight_;
  std::vector<Request> unsent_;
  std::array<std::deque<Task>, 5> waiting_;
  std::array<std::set<Task>, 5> queued_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_OUTBOX_H_
