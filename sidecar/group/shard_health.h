// ShardHealth: which shards keep failing in this pod.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_SHARD_HEALTH_H_
#define TENURE_GROUP_SHARD_HEALTH_H_

#include <cstdint>
#include <map>
#include <vector>

#include "sidecar/group/agenda.h"

namespace tenure::group {

class ShardHealth {
 public:
  // Where a shard is.
  enum class Place { kHere, kFailingElsewhere, kElsewhere };

  // The work of `shard` has ended. True if that makes it a failing shard.
  bool OnResult(std::int32_t shard, bool failed, Time now);

  // The failing shards, ascending. `places` has an entry for each shard.
  // `next`: when the result can change by time alone.
  std::vector<std::int32_t> Failing(const std::vector<Place>& places, Time now,
                                    Time* next);

 private:
  struct Shard {
    int failures = 0;  // in a row
    Time failed_at{0};
    Duration interval{0};  // between its last two failures
    bool failing = false;
    Time wanted_at{0};  // when no other pod was last known to run it
    int rounds = 0;     // how often it became a failing shard
  };

  std::map<std::int32_t, Shard> shards_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARD_HEALTH_H_
