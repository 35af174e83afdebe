#include "sidecar/daemon/server/idle_holder_wait.h"

#include <chrono>
#include <string_view>
#include <utility>

#include "sidecar/core/authority/kernel/lease_record.h"

namespace tenure::server {
namespace {

constexpr Duration kLongWait = std::chrono::minutes(1);

}  // namespace

bool IdleHolderWait::OnWaiting(const AuthoritySnapshot& snapshot,
                               const Instant& now) {
  const std::string_view activity = snapshot.holder_activity;
  if (activity != ActivityName(Activity::kIdle) ||
      snapshot.holder == snapshot.identity || !snapshot.server_error.empty()) {
    return false;
  }
  if (snapshot.holder_generation != generation_) {
    generation_ = snapshot.holder_generation;
    first_idle_ = now;
    reported_ = false;
  }
  return ShortestElapsed(first_idle_, now) >= kLongWait &&
         !std::exchange(reported_, true);
}

}  // namespace tenure::server
