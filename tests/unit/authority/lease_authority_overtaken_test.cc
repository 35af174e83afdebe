// Late responses: those that a newer event has overtaken, and slow ones.
#include <gtest/gtest.h>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

TEST(S3Overtaken, AnAcquisitionGivesNoTermWhereANewerRecordNamesAnother) {
  AuthorityBench bench;
  bench.server.CreateByHand(AuthorityBench::Free());
  bench.Step(Tick{});
  bench.Deliver();
  ASSERT_EQ(bench.InFlight(), RequestKind::kAcquire);
  const sim::Answer answer = bench.Apply();
  bench.server.EditByHand(
      [](LeaseRecord* record) { record->holder = "elector"; });
  bench.Step(WatchEvent{WatchEvent::Kind::kChanged, *bench.server.lease(), ""});
  bench.Answer(answer);
  EXPECT_EQ(bench.Told(), Certainty::kStandby);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  bench.Deliver();
  EXPECT_EQ(bench.Count(Transition::Kind::kAcquired), 0);
}

TEST(S3Overtaken, AnAcquisitionGivesATermWhereTheNewerRecordIsStillOurs) {
  AuthorityBench bench;
  bench.server.CreateByHand(AuthorityBench::Free());
  bench.Step(Tick{});
  bench.Deliver();
  const sim::Answer answer = bench.Apply();
  bench.server.EditByHand([](LeaseRecord* record) { record->document = "x"; });
  bench.Step(WatchEvent{WatchEvent::Kind::kChanged, *bench.server.lease(), ""});
  bench.Answer(answer);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  bench.Deliver();
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
}

TEST(S3Overtaken, ANoteIsNoNewsEither) {
  AuthorityBench bench(Yielding());
  StandByInNeed(bench);
  ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(5)));
  const sim::Answer answer = bench.Apply();
  bench.server.EditByHand([](LeaseRecord* record) {
    record->holder.clear();
    record->write.clear();
    record->duration_seconds = 1;
  });
  bench.Step(WatchEvent{WatchEvent::Kind::kChanged, *bench.server.lease(), ""});
  bench.Answer(answer);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  bench.Deliver();
  EXPECT_EQ(bench.InFlight(), RequestKind::kAcquire);
}

// Somebody who labels the Lease all the time must not take it from its holder.
TEST(Conflicts, InARowDoNotDelayARenewal) {
  AuthorityBench bench;
  bench.Acquire();
  for (int renewal = 0; renewal < 10; ++renewal) {
    ASSERT_TRUE(RunUntil(bench, RequestKind::kRenew, seconds(3)));
    const int met = renewal == 9 ? 8 : 3;
    for (int i = 0; i < met; ++i) {
      bench.server.EditByHand(
          [i](LeaseRecord* record) { record->document = std::to_string(i); });
      bench.Deliver();  // 409
      ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
      bench.Deliver();
      // After some it waits again: it is no storm.
      EXPECT_EQ(bench.InFlight() == RequestKind::kRenew, i < 5) << i;
      if (!bench.request) bench.Run(seconds(1));
    }
    bench.Deliver();
  }
  EXPECT_EQ(bench.Count(Transition::Kind::kLost), 0);
}

// Both reads and writes take longer than a try usually lasts.
TEST(SlowStorage, DoesNotKeepAStandbyFromADeadHoldersLease) {
  AuthorityBench bench;
  LeaseRecord held = AuthorityBench::HeldBy("pod_uid_2");
  held.write = "pod_uid_2:00";
  bench.server.CreateByHand(held);
  const Duration until = bench.now.instant.boot + std::chrono::minutes(2);
  while (bench.Told() != Certainty::kHeld && bench.now.instant.boot < until) {
    bench.Run(seconds(1));
    if (!bench.request) continue;
    const Duration takes = milliseconds(2'600);
    if (bench.request->limit > takes) {
      bench.Deliver(takes);
    } else {
      bench.FailWith(ErrorCode::kOutcomeUnknown, bench.request->limit);
    }
  }
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
}

}  // namespace
}  // namespace tenure
