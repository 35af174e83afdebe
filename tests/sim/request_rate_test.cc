// The checker of request rates, on histories written by hand.
#include <gtest/gtest.h>

#include <chrono>

#include "sidecar/core/authority/renewal_schedule.h"
#include "tests/sim/checkers.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// For a minute without a fault, a holder renews every second. Every fourth
// renewal follows a write of node `writer`, and is repeated `repeats` times.
// The holder is node 0.
bool IsBounded(RequestKind other_write, int repeats, int writer = 1) {
  History history;
  history.length = seconds(60);
  history.times = *TimesForPreset("default");
  history.times.min_renew_interval = seconds(2);
  history.incidents.push_back({TrueTime{0}, Incident::Kind::kQuiet, 0, 0, 0});
  const auto send = [&](RequestKind kind, TrueTime at) {
    Sent& sent = history.sent.emplace_back();
    sent.kind = kind;
    sent.at = at;
  };
  for (int second = 0; second < 60; ++second) {
    const TrueTime at = seconds(second);
    send(RequestKind::kRenew, at);
    if (second % 4 != 1) continue;
    Applied& write = history.applied.emplace_back();
    write.node = writer;
    write.kind = other_write;
    write.at = at - milliseconds(500);
    for (int repeat = 1; repeat <= repeats; ++repeat) {
      send(RequestKind::kRead, at + milliseconds(10 * repeat));
      send(RequestKind::kRenew, at + milliseconds(10 * repeat + 5));
    }
  }
  return !RequestsAreBounded(history);
}

TEST(RequestRateChecker, AllowsOneRepeatedRenewalForEachHandoverRequest) {
  EXPECT_TRUE(IsBounded(RequestKind::kWant, 1));
  EXPECT_FALSE(IsBounded(RequestKind::kWant, 2));
}

TEST(RequestRateChecker, CountsRenewalsThatAreRepeatedForAnotherReason) {
  EXPECT_TRUE(IsBounded(RequestKind::kRenew, 0));
  EXPECT_FALSE(IsBounded(RequestKind::kRenew, 1));
  EXPECT_FALSE(IsBounded(RequestKind::kWant, 1, /*writer=*/0));
}

}  // namespace
}  // namespace tenure::sim
