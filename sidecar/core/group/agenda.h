// Agenda: which part of a member has to act next, and when. The parts wake each
// other only through it, so a step costs the same however many locks there are.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_AGENDA_H_
#define TENURE_GROUP_AGENDA_H_

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sidecar/support/base/instant.h"

namespace tenure::group {

// Time since the member started. It never runs faster than either of the
// machine's clocks, so a wait that it measures has really passed (S2).
using Time = Duration;
inline constexpr Time kNever = Time::max();

// `from` + `wait`, where max() means never.
constexpr Time After(Time from, Duration wait) {
  return wait >= kNever - from ? kNever : from + wait;
}

// Of tasks that are due together, earlier topics go first.
enum class Topic {
  kJob,
  kRecord,
  kRun,
  kRunLease,
  kGrant,
  kPeer,
  kShards,
  kFeed
};

struct Task {
  Topic topic = Topic::kFeed;
  std::string key;  // a Lease's name, a grant's id, or nothing

  friend auto operator<=>(const Task&, const Task&) = default;
};

class Agenda {
 public:
  // A task has one time, the earliest. Running a task early does no harm.
  void Add(const Task& task, Time at);
  void Cancel(const Task& task);
  std::optional<Task> TakeDue(Time now);
  Time Next() const { return queue_.empty() ? kNever : queue_.begin()->first; }

 private:
  std::map<Task, Time> times_;
  std::set<std::pair<Time, Task>> queue_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_AGENDA_H_
