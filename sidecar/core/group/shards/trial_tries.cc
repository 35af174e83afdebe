#include "sidecar/core/group/shards/trial_tries.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tenure::group {
namespace {

// Then 90 s and 4.5 minutes, which ends within Kubernetes' progress deadline.
constexpr Duration kFirstRest = std::chrono::seconds(30);

}  // namespace

void TrialTries::OnHeld(std::int32_t shard, Time now) {
  if (since_ == kNever) {
    since_ = now;
    rested_ = std::min(rest_, now - (marked_until_ - rest_));
    marked_until_ = Time{0};
    shards_.clear();
  }
  shards_.insert(shard);
}

bool TrialTries::OnIdle(Time now) {
  if (since_ == kNever) return false;
  const Duration lasted = now - std::exchange(since_, kNever);
  // A rest that was cut short does not count, so the time cannot overflow.
  rest_ = std::max(kFirstRest, 3 * std::max(rested_, lasted));
  marked_until_ = now + rest_;
  return true;
}

bool TrialTries::GiveUp() {
  return since_ != kNever && std::exchange(marked_until_, kNever) != kNever;
}

ShardNumbers TrialTries::Marked(Time now, Time* next) const {
  if (now >= marked_until_) return {};
  *next = std::min(*next, marked_until_);
  return {shards_.begin(), shards_.end()};
}

}  // namespace tenure::group
