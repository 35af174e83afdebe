// Late responses: those that a newer event has overtaken, and slow ones.
#include <gtest/gtest.h>

#include <chrono>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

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

// A standby sends its request during the pause after a failed read.
void RequestAfterAFailedRead(AuthorityBench& bench) {
  LeaseRecord held = AuthorityBench::HeldBy("pod_uid_2");
  held.write = "pod_uid_2:00";
  bench.server.CreateByHand(held);
  bench.Step(Tick{});
  bench.Deliver();
  bench.Run(seconds(2));
  bench.FailWith(ErrorCode::kNotSent);
  bench.Step(Watched{true});
  bench.Deliver();  // the dry run
  ASSERT_EQ(bench.InFlight(), RequestKind::kWant);
}

TEST(S3Overtaken, ARequestIsFollowedByAReadAtOnce) {
  for (const bool applied : {true, false}) {
    AuthorityBench bench;
    RequestAfterAFailedRead(bench);
    const sim::Answer answer = bench.Apply();
    bench.server.EditByHand(
        [](LeaseRecord* record) { record->document = "x"; });
    bench.Pass(milliseconds(1));
    bench.Fresh(bench.server.Get());
    applied ? bench.Answer(answer) : bench.FailWith(ErrorCode::kConflict);
    EXPECT_EQ(bench.InFlight(), RequestKind::kRead) << applied;
  }
}

TEST(S3Overtaken, AnOlderLeaseDoesNotMakeTheHolderForgetARun) {
  AuthorityBench bench;
  const auto generation = bench.Acquire();
  const sim::Answer older = bench.server.Get();
  bench.Step(RecordRun{generation, "bill"});
  bench.Deliver();
  bench.Run(seconds(2));
  bench.FailWith(ErrorCode::kConflict);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  bench.Answer(older);
  EXPECT_TRUE(WasDone("bill", bench.core.Snapshot().runs));

  bench.Step(RecordRun{generation, "mail"});
  bench.RunAnswering(seconds(2));
  EXPECT_TRUE(WasDone("mail", bench.core.Snapshot().runs));
}

}  // namespace
}  // namespace tenure
