// TrialTries: how long a worker rests after it has failed to prove its
// revision.
//
// A try lasts from its first shard until it has none, whether its work crashed,
// stayed unready, or its container was restarted. The worker then marks the
// shards of that try for three times as long as the try or its last rest,
// whichever is longer. So a bad release costs ever less, and one that waits for
// a dependency is always tried again.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_SHARDS_TRIAL_TRIES_H_
#define TENURE_GROUP_SHARDS_TRIAL_TRIES_H_

#include <cstdint>
#include <set>

#include "sidecar/core/group/agenda.h"
#include "sidecar/core/group/shards/shard_plan.h"

namespace tenure::group {

class TrialTries {
 public:
  void OnHeld(std::int32_t shard, Time now);
  // The worker holds no shard. True if that ends a try.
  bool OnIdle(Time now);
  // The shards of this try are about to leave, so they are marked already.
  // False if that is not new.
  bool GiveUp();

  // `next` is lowered to when the result changes by time alone.
  ShardNumbers Marked(Time now, Time* next) const;
  bool has_failed() const { return rest_ > Duration{0}; }

 private:
  std::set<std::int32_t> shards_;  // of the last try
  Time since_ = kNever;            // of the try; kNever: it has ended
  Time marked_until_{0};
  Duration rest_{0};    // that began when the last try ended
  Duration rested_{0};  // of that, before this try
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARDS_TRIAL_TRIES_H_
