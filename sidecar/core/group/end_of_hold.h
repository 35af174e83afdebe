// When the hold on a record is over, for members and for `tenure locks`.
//
// Thread safety: a pure function.
#ifndef TENURE_GROUP_END_OF_HOLD_H_
#define TENURE_GROUP_END_OF_HOLD_H_

#include <algorithm>
#include <chrono>

#include "sidecar/core/group/api.h"
#include "sidecar/core/group/options.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {

// However wrong its owner's clock is, a record is kept for a day at most, or
// for as long as its caller has asked.
inline WallTime EndOfHold(const Object& record, WallTime now) {
  using std::chrono::microseconds;
  const WallTime until =
      std::max(record.ended.value_or(record.keep_until.value_or(WallTime{})),
               WallTime{});
  const WallTime acquired =
      std::max(record.acquired.value_or(until), WallTime{});
  const auto longest = std::clamp<microseconds>(
      until.since_epoch - acquired.since_epoch, std::chrono::days(1),
      std::chrono::floor<microseconds>(kMaxHold));
  return std::min(until, WallTime{now.since_epoch + longest});
}

}  // namespace tenure::group

#endif  // TENURE_GROUP_END_OF_HOLD_H_
