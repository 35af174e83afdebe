#include "sidecar/core/authority/policy/watch_health.h"

#include <algorithm>

namespace tenure {
namespace {

using std::chrono::milliseconds;

// The polling interval without a working watch. Polling delays a take-over by
// at most this much.
constexpr Duration kLookAgain = milliseconds(1500);
// How late a renewal may be before it counts as overdue.
constexpr Duration kSlack = milliseconds(500);
// To test for a late watch, we read this long before a renewal is overdue: just
// before its event can arrive, as renewals start up to 0.5 s early.
constexpr Duration kBeforeTheNext = kSlack + milliseconds(700);
constexpr int kMostCalm = 8;
// usual_ falls slowly, so that occasional slow writes do not each cost a read.
constexpr int kForgetsIn = 8;

}  // namespace

void WatchHealth::Tell() {
  missed_ = false;
  calm_ = 0;
}

void WatchHealth::ToldChange(const Instant& now, Duration age,
                             Duration sooner) {
  since_ = now;
  overdue_by_.reset();
  late_ = Duration{0};
  sooner_ = sooner;
  age_ = age;
  const Duration late = age - usual_.value_or(Duration{0});
  if (late > kSlack || (late < -kSlack && !usual_)) {
    late_ = std::max(late, kBeforeTheNext);
  } else if (late < -kSlack) {
    *usual_ += late / kForgetsIn;
  }
}

// The change may be up to one renew interval old, so backdate the wait.
void WatchHealth::FoundChange(const Instant& now, Duration age,
                              Duration interval) {
  const Duration ago =
      std::clamp(age - usual_.value_or(Duration{0}), Duration{0}, interval);
  late_ = Duration{0};
  calm_ = 0;
  since_ = Instant{now.boot - ago, now.raw - ago};
  // If the age is wrong, the pauses between reads grow too early.
  overdue_by_.reset();
  if (ago > kLookAgain) overdue_by_ = Deadline{now, interval + kSlack};
}

void WatchHealth::Read(bool news, bool back, const Instant& now,
                       Duration interval) {
  const bool overdue = OverdueIn(now, interval) == Duration{0};
  if (overdue_by_ && overdue_by_->Passed(now)) overdue_by_.reset();
  if (news) calm_ = 0;
  if (!news && overdue && late_ > Duration{0}) {
    // The clocks differ or writes are slow. The watch may also be late: a
    // second read, just before the next event is due, will show that.
    if (late_ == kBeforeTheNext) usual_ = age_;
    late_ = late_ > kBeforeTheNext ? kBeforeTheNext : Duration{0};
    return;
  }
  if (!news && overdue) {
    calm_ = std::min(calm_ + 1, kMostCalm);
    since_ = now;
  }
  if (!watching_ || !(overdue || back)) return;
  if (news) missed_ = true;
  watching_ = false;
  ++round_;
}

Duration WatchHealth::OverdueIn(const Instant& now, Duration interval) const {
  // An overdue renewal may still arrive. Double the wait after each read that
  // shows nothing new.
  const Duration due =
      calm_ == 0 ? interval + kSlack : kLookAgain * (1 << (calm_ - 1));
  const Duration earlier = late_ > Duration{0} ? late_ + sooner_ : Duration{0};
  return std::clamp(
      due - earlier - LongestElapsed(since_, now), Duration{0},
      overdue_by_ ? overdue_by_->Remaining(now) : Duration::max());
}

Duration WatchHealth::LookAgainIn(const Instant& now, const Instant& heard) {
  return std::max(kLookAgain - LongestElapsed(heard, now), Duration{0});
}

Duration WatchHealth::LookIn(const Instant& now, const Instant& heard,
                             Duration interval, Duration limit) const {
  const Duration silent = LongestElapsed(heard, now);
  if (watching_ && !missed_) {
    return std::max(std::min(OverdueIn(now, interval), limit - silent),
                    Duration{0});
  }
  // Poll, even if the watch keeps reconnecting: that says nothing of the Lease.
  return std::max(std::min(interval, kLookAgain) - silent, Duration{0});
}

}  // namespace tenure
