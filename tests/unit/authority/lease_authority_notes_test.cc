// What a standby writes on a Lease that another holds.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Bench = AuthorityBench;
using Kind = WatchEvent::Kind;

// A standby whose application waits while another Tenure sidecar holds.
void StandByInNeed(Bench& bench) {
  LeaseRecord held = Bench::HeldBy("pod_uid_2");
  held.write = "pod_uid_2:00";
  bench.server.CreateByHand(held);
  bench.Step(Tick{});
  bench.Deliver();
  bench.Step(Watched{true});
}

// Until it sends `kind`; what comes before is answered at once.
bool RunUntil(Bench& bench, RequestKind kind, Duration by) {
  const Duration until = bench.now.instant.boot + by;
  while (bench.InFlight() != kind && bench.now.instant.boot < until) {
    if (bench.request) bench.Deliver();
    bench.Step(Asked{bench.now.instant, false});
    if (!bench.request) bench.Run(milliseconds(200));
  }
  return bench.InFlight() == kind;
}

void Renew(Bench& bench) {
  bench.server.EditByHand([&bench](LeaseRecord* record) {
    record->renew_time = WallTime{bench.now.wall.since_epoch};
  });
}

// Such a sidecar gives nothing away, and wants the lease all the same: for an
// application that asks once and then works for hours.
TEST(Notes, AreWrittenAlsoByOneThatNeverStepsAside) {
  Bench bench;
  StandByInNeed(bench);
  EXPECT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(5)));
  Bench unasked;
  unasked.server.CreateByHand(*bench.server.lease());
  unasked.Step(Tick{});
  for (int i = 0; i < 50; ++i) {
    if (unasked.request) unasked.Deliver();
    unasked.Run(milliseconds(200));
    ASSERT_NE(unasked.InFlight(), RequestKind::kWant);
  }
}

TEST(Notes, AreWithdrawnWhenTheDemandEnds) {
  for (const Input& end :
       {Input(Watched{false}), Input(SetContention{false})}) {
    Bench bench(Yielding());
    StandByInNeed(bench);
    bench.Step(SetContention{false, true});
    ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(1)));
    bench.Deliver();
    EXPECT_EQ(bench.core.Snapshot().wanted_by, "pod_uid_1");
    EXPECT_FALSE(RunUntil(bench, RequestKind::kWant, seconds(3)))
        << "said once";
    bench.Step(end);
    ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(1)));
    bench.Deliver();
    EXPECT_EQ(bench.server.lease()->wanted, "");
  }
}

TEST(Notes, AreWithdrawnAtShutdownInOneAttempt) {
  for (const bool accepted : {true, false}) {
    Bench bench(Yielding());
    StandByInNeed(bench);
    ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(1)));
    bench.Deliver();
    bench.Step(Drain{});
    ASSERT_EQ(bench.InFlight(), RequestKind::kWant);
    EXPECT_FALSE(bench.core.Snapshot().finished);
    accepted ? bench.Deliver() : bench.FailWith(ErrorCode::kConflict);
    EXPECT_EQ(bench.server.lease()->wanted, accepted ? "" : "pod_uid_1");
    EXPECT_TRUE(bench.core.Snapshot().finished);
  }
}

TEST(Notes, AreKeptByAHolderThatIsAboutToGrantThem) {
  Bench bench(Yielding());
  bench.Step(Watched{true});
  bench.Acquire();
  bench.Step(Watched{false});
  // The hourly removal is due at renewal 1,801.
  while (bench.core.Snapshot().renewals < 1810) {
    const auto renewals = bench.core.Snapshot().renewals;
    // The application is then expected back until renewal 1,827.
    if (renewals == 1765 || renewals == 1790) {
      bench.Step(Asked{bench.now.instant, true});
    }
    if (renewals == 1795) {
      bench.server.EditByHand(
          [](LeaseRecord* record) { record->wanted = "standby"; });
    }
    bench.Run(seconds(2));
    while (bench.request) bench.Deliver();
  }
  EXPECT_EQ(bench.core.Snapshot().wanted_by, "standby");
}

TEST(Notes, OfADeadPodAreRemovedByAWorkingHolder) {
  Bench bench(Yielding());
  bench.Step(Watched{true});
  const std::int64_t generation = bench.Acquire();
  bench.server.EditByHand([](LeaseRecord* record) { record->wanted = "gone"; });
  const auto renew_for = [&bench](Duration length) {
    const Duration until = bench.now.instant.boot + length;
    while (bench.now.instant.boot < until) {
      bench.Run(seconds(2));
      if (bench.request) bench.Deliver();
    }
  };
  renew_for(std::chrono::minutes(45));
  EXPECT_EQ(bench.core.Snapshot().wanted_by, "gone");
  renew_for(std::chrono::minutes(16));
  EXPECT_EQ(bench.core.Snapshot().wanted_by, "");
  EXPECT_EQ(bench.Ask().generation, generation);
}

TEST(Notes, IncludeNoDryRunWithoutPermissionToContend) {
  AuthorityOptions options = Yielding();
  options.check_writes = true;
  Bench bench(options);
  bench.Step(SetContention{false});
  StandByInNeed(bench);
  EXPECT_FALSE(RunUntil(bench, RequestKind::kCheck, seconds(3)));
}

TEST(Notes, LeaveTheRequestOfAnotherPod) {
  Bench bench(Yielding());
  LeaseRecord held = Bench::HeldBy("pod_uid_2");
  held.write = "pod_uid_2:00";
  held.wanted = "pod_uid_3";
  bench.server.CreateByHand(held);
  bench.Step(Watched{true});
  EXPECT_FALSE(RunUntil(bench, RequestKind::kWant, seconds(3)));
}

// Whether the standby sends a note when its watch shows a renewal.
bool NotesAtARenewal(Bench& bench) {
  while (bench.InFlight() == RequestKind::kRead) bench.Deliver();
  Renew(bench);
  WatchEvent event;
  event.kind = Kind::kChanged;
  event.record = *bench.server.lease();
  bench.Step(event);
  return bench.InFlight() == RequestKind::kWant;
}

void AnswerTheDryRunAfter(Bench& bench, Duration took) {
  StandByInNeed(bench);
  ASSERT_TRUE(RunUntil(bench, RequestKind::kCheck, seconds(5)));
  bench.Deliver(took);
}

TEST(Notes, AreNotWrittenWhereTheyCouldCostTheHolderItsLease) {
  Bench bench(Yielding());
  AnswerTheDryRunAfter(bench, milliseconds(2001));
  EXPECT_FALSE(NotesAtARenewal(bench));
}

TEST(Notes, ThatAreSlowerStillGoOnlyToAHolderThatHasLongBeenIdle) {
  const auto asks = [](Activity activity, Duration took) {
    Bench bench(Yielding());
    AnswerTheDryRunAfter(bench, milliseconds(2001));
    bench.server.EditByHand([activity](LeaseRecord* record) {
      record->generation = "1";
      record->activity = ActivityReport(1, activity, 7);
    });
    int renewals = 0;
    for (; renewals < 20 && !NotesAtARenewal(bench); ++renewals) {
      if (bench.request) bench.Deliver(took);
      if (!bench.request) bench.Run(seconds(2));
    }
    EXPECT_GE(renewals, 3);
    return renewals < 20;
  };
  EXPECT_TRUE(asks(Activity::kIdle, milliseconds(2400)));
  EXPECT_FALSE(asks(Activity::kCommand, milliseconds(2400)));
}

TEST(Notes, WaitForRetryAfter) {
  for (const RequestKind kind : {RequestKind::kCheck, RequestKind::kWant}) {
    Bench bench(Yielding());
    StandByInNeed(bench);
    ASSERT_TRUE(RunUntil(bench, kind, seconds(1)));
    bench.FailWith(ErrorCode::kThrottled, milliseconds(10), seconds(6));
    EXPECT_FALSE(RunUntil(bench, kind, milliseconds(5600)));
  }
}

TEST(Notes, HeedTheShorterTimesOfTheHolder) {
  Bench bench(Yielding());
  AnswerTheDryRunAfter(bench, seconds(1));
  bench.server.EditByHand(
      [](LeaseRecord* record) { record->duration_seconds = 7; });
  EXPECT_FALSE(NotesAtARenewal(bench));
  bench.server.EditByHand(
      [](LeaseRecord* record) { record->duration_seconds = 8; });
  EXPECT_TRUE(NotesAtARenewal(bench));
}

TEST(Notes, ThatAreSlowFollowARenewalAtOnceButNotEachOne) {
  for (const Duration took : {seconds(1), seconds(2)}) {
    Bench bench(Yielding());
    AnswerTheDryRunAfter(bench, took);
    EXPECT_FALSE(RunUntil(bench, RequestKind::kWant, seconds(1)));
    ASSERT_TRUE(NotesAtARenewal(bench));
    bench.FailWith(ErrorCode::kConflict, milliseconds(100));
    EXPECT_FALSE(NotesAtARenewal(bench));
    EXPECT_FALSE(RunUntil(bench, RequestKind::kWant, seconds(5)));
    EXPECT_TRUE(NotesAtARenewal(bench));
  }
}

TEST(Notes, AreNotWithdrawnAtShutdownIfThatIsSlowOrHasFailed) {
  for (const bool slow : {true, false}) {
    Bench bench(Yielding());
    AnswerTheDryRunAfter(bench, milliseconds(slow ? 1500 : 10));
    ASSERT_TRUE(slow ? NotesAtARenewal(bench)
                     : RunUntil(bench, RequestKind::kWant, seconds(1)));
    bench.Deliver(seconds(1));
    bench.Step(Drain{});
    ASSERT_EQ(bench.request.has_value(), !slow);
    if (!slow) bench.FailWith(ErrorCode::kThrottled);
    EXPECT_TRUE(bench.core.Snapshot().finished) << slow;
    EXPECT_EQ(bench.server.lease()->wanted, "pod_uid_1");
  }
}

bool PausesAfterARenewalOf(Duration took, bool needed) {
  Bench bench(Yielding());
  bench.server.CreateByHand(Bench::Free());
  bench.Step(Tick{});
  while (bench.InFlight() != RequestKind::kRenew) {
    if (bench.request) bench.Deliver();
    bench.Run(milliseconds(100));
  }
  if (needed) bench.Step(Asked{bench.now.instant, false});
  bench.Deliver(took);
  return !bench.request;
}

TEST(Notes, FindAGapBetweenSlowRenewalsOnlyWhereTheLeaseIsNotNeeded) {
  EXPECT_TRUE(PausesAfterARenewalOf(seconds(2), false));
  EXPECT_FALSE(PausesAfterARenewalOf(seconds(2), true));
  EXPECT_FALSE(PausesAfterARenewalOf(milliseconds(2001), false));
}

TEST(Notes, FindAGapBetweenSlowerRenewalsOnceTheHolderHasLongBeenIdle) {
  Bench bench(Yielding());
  bench.server.CreateByHand(Bench::Free());
  bench.Step(Tick{});
  while (bench.core.Snapshot().renewals < 6) {
    if (!bench.request) bench.Run(seconds(2));
    if (bench.request) bench.Deliver();
  }
  bench.Run(seconds(2));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  bench.Deliver(milliseconds(2400));
  bench.Run(milliseconds(1100));
  EXPECT_FALSE(bench.request);
  bench.Run(milliseconds(200));
  EXPECT_EQ(bench.InFlight(), RequestKind::kRenew);
}

TEST(Notes, ThatMetARenewalAreWrittenOnTheNextVersion) {
  Bench bench(Yielding());
  StandByInNeed(bench);
  ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(5)));
  const std::string stale = bench.request->write.resource_version;
  const sim::Answer lagging = bench.server.Get();
  Renew(bench);
  bench.Deliver();  // 409
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  // A replica that lags shows the version that was refused.
  bench.Answer(lagging);
  EXPECT_NE(bench.InFlight(), RequestKind::kWant);
  ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(5)));
  EXPECT_NE(bench.request->write.resource_version, stale);
}

// Policies may refuse a note and let acquisitions pass.
TEST(Notes, ThatARuleRefusesAreNoRefusalOfTheLease) {
  Bench bench(Yielding());
  StandByInNeed(bench);
  ASSERT_TRUE(RunUntil(bench, RequestKind::kCheck, seconds(5)));
  bench.FailWith(ErrorCode::kRefused);
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
  ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(10)));
  bench.FailWith(ErrorCode::kForbidden);
  EXPECT_EQ(bench.core.Snapshot().refusal, "as told");
  // The right was given meanwhile: a conflict is looked for only after that.
  Renew(bench);
  ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(14)));
  bench.FailWith(ErrorCode::kConflict);
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
}

TEST(Wishes, AreTakenOffTheLeaseByTheNextHolder) {
  const auto left = [](const std::string& wanted, bool in_need) {
    Bench bench(Yielding());
    LeaseRecord free = Bench::Free();
    free.wanted = wanted;
    bench.server.CreateByHand(free);
    bench.Step(Tick{});
    bench.Deliver();
    if (in_need) bench.Step(Asked{bench.now.instant, false});
    bench.Run(seconds(2));
    EXPECT_EQ(bench.InFlight(), RequestKind::kAcquire);
    bench.Deliver();
    return bench.server.lease()->wanted;
  };
  EXPECT_EQ(left("pod_uid_1", true), "") << "its own";
  EXPECT_EQ(left("pod_uid_3", true), "") << "that pod may be gone";
  EXPECT_EQ(left("pod_uid_3", false), "") << "nobody came for it";
}

// It steps aside for a wish, needs the lease again, and nobody has taken it.
TEST(Wishes, ThatNobodyFollowedUpAreForgotten) {
  Bench bench(Yielding());
  bench.Step(Asked{bench.now.instant, false});
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  bench.server.EditByHand([](LeaseRecord* record) { record->wanted = "gone"; });
  bench.Step(WatchEvent{Kind::kChanged, *bench.server.lease(), ""});
  FinishWork done{generation};
  done.failed = true;
  bench.Step(done);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRelease);
  bench.Deliver();
  ASSERT_TRUE(RunUntil(bench, RequestKind::kAcquire, seconds(10)));
  bench.Deliver();
  EXPECT_EQ(bench.server.lease()->wanted, "");
}

TEST(S3Overtaken, ANoteIsNoNewsEither) {
  Bench bench(Yielding());
  StandByInNeed(bench);
  ASSERT_TRUE(RunUntil(bench, RequestKind::kWant, seconds(5)));
  const sim::Answer answer = bench.Apply();
  bench.server.EditByHand([](LeaseRecord* record) {
    record->holder.clear();
    record->write.clear();
    record->duration_seconds = 1;
  });
  bench.Step(WatchEvent{Kind::kChanged, *bench.server.lease(), ""});
  bench.Answer(answer);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  bench.Deliver();
  EXPECT_EQ(bench.InFlight(), RequestKind::kAcquire);
}

// Somebody who labels the Lease all the time must not take it from its holder.
TEST(Conflicts, InARowDoNotDelayARenewal) {
  Bench bench;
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

}  // namespace
}  // namespace tenure
