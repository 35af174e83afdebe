// ShardHealth: which shards this pod marks as failing.
//
// A shard is marked after three failures in a row. While the pod holds it, the
// mark ends when the failures stop. After it has moved, the mark ends when:
//
// - any shard that this pod marks recovers in a pod where it had failed, for
//   the cause may then be gone; or
// - it has run elsewhere for half a minute, and for longer than it took to fail
//   here. That time grows each time, so a pod that stays broken is tried ever
//   more rarely.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_SHARDS_SHARD_HEALTH_H_
#define TENURE_GROUP_SHARDS_SHARD_HEALTH_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sidecar/core/group/agenda.h"

namespace tenure::group {

class ShardHealth {
 public:
  enum class Place {
    kHere,
    kElsewhere,  // or free
    kFailingElsewhere,
    kRecoveredElsewhere,  // its holder has just removed its mark
  };

  // A failure after the third. Only such a failure moves a shard, because its
  // work has then stopped, and other pods have had time to mark theirs.
  struct Relapse {
    std::int32_t shard = 0;
    Time since{0};  // the first of these failures
    // The time from the first to the fourth. A pod that has the same fault
    // shows it within this time.
    Duration onset{0};
    Time next{0};  // when the following failure is expected
  };

  // The work of `shard` has ended. True if that marks the shard.
  bool OnResult(std::int32_t shard, bool failed, Time now);
  std::vector<Relapse> TakeRelapses() { return std::exchange(relapses_, {}); }

  // The shard leaves for balance, perhaps after its failures have stopped, so
  // its mark ends when it has left.
  void OnRebalanced(std::int32_t shard);

  // The marked shards, ascending. `places` has an entry for each shard.
  // `next`: when the result can change by time alone.
  std::vector<std::int32_t> Marked(const std::vector<Place>& places, Time now,
                                   Time* next);

 private:
  struct Shard {
    bool here = false;
    bool marked = false;
    Time marked_until{0};
    int expiries = 0;  // of its mark, while it ran elsewhere
    // Since it came here.
    bool rebalanced = false;
    int failures = 0;  // in a row
    Time first_failure{0};
    Time last_failure{0};
    Duration onset{0};
  };

  // False if there is nothing to remember about it.
  static bool Follow(Place place, Time now, Shard* shard);
  void Forget(std::int32_t shard);

  std::map<std::int32_t, Shard> shards_;
  std::vector<Relapse> relapses_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARDS_SHARD_HEALTH_H_
