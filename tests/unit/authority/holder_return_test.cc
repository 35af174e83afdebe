// How long a standby that saw failures leaves the lease to a dead holder.
// tests/sim/outage_test.cc has holders that return.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::seconds;

class BesideADeadHolder : public testing::Test, public AuthorityBench {
 protected:
  BesideADeadHolder() {
    LeaseRecord dead = HeldBy("dead");
    dead.write = "dead:1";
    server.CreateByHand(dead);
    Step(Tick{});
    Deliver(Duration{0});
  }

  void FailNextRead() {
    AuthorityBench::Run(seconds(5));
    ASSERT_EQ(InFlight(), RequestKind::kRead);
    FailWith(ErrorCode::kNotSent);
  }
  void RunUntil(Duration boot) { RunAnswering(boot - now.instant.boot); }
};

TEST_F(BesideADeadHolder, ALaterFailureDoesNotLengthenAnOutageThatEnded) {
  const Duration seen = now.instant.boot;
  while (now.instant.boot < seen + seconds(7)) FailNextRead();
  RunUntil(seen + seconds(11));
  FailNextRead();
  RunUntil(seen + seconds(16));
  EXPECT_EQ(Told(), Certainty::kHeld);
}

TEST_F(BesideADeadHolder, FailuresBeforeItsLastRenewalDoNotCount) {
  Step(WatchEvent{WatchEvent::Kind::kOpened, {}, ""});
  const Duration began = now.instant.boot;
  while (now.instant.boot < began + seconds(13)) FailNextRead();
  server.EditByHand([](LeaseRecord* record) { record->write = "dead:2"; });
  Step(WatchEvent{WatchEvent::Kind::kChanged, *server.lease(), ""});
  const Duration seen = now.instant.boot;
  while (now.instant.boot < seen + seconds(3)) FailNextRead();
  RunUntil(seen + seconds(16));
  EXPECT_EQ(Told(), Certainty::kHeld);
}

TEST_F(BesideADeadHolder, ASuspensionBetweenOutagesDoesNotShortenItsTime) {
  FailNextRead();
  RunAnswering(seconds(2));
  now.instant.boot += seconds(60);
  Step(Tick{});
  const Duration woke = now.instant.boot;
  while (now.instant.boot < woke + seconds(16)) FailNextRead();
  RunAnswering(seconds(5));
  EXPECT_NE(Told(), Certainty::kHeld);
  RunAnswering(seconds(11));
  EXPECT_EQ(Told(), Certainty::kHeld);
}

TEST_F(BesideADeadHolder, NoDryRunIsNeededOnceItHasMissedItsTry) {
  std::string writes;
  for (int i = 0; i < 1000 && writes.size() < 8; ++i) {
    if (InFlight() == RequestKind::kAcquire) {
      writes += 'a';
      FailWith(ErrorCode::kOutcomeUnknown);
    } else if (request) {
      if (InFlight() == RequestKind::kCheck) writes += 'c';
      Deliver();
    }
    AuthorityBench::Run(seconds(1));
  }
  EXPECT_EQ(writes, "acaaaaaa");
}

}  // namespace
}  // namespace tenure
