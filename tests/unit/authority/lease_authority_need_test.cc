// Who needs the lease goes first, and who only reads is not surprised.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using Bench = AuthorityBench;
using Kind = WatchEvent::Kind;

void Ask(Bench& bench, bool told_held = false) {
  bench.Step(Asked{bench.now.instant, told_held});
}

// Everything is answered at once, for so long.
void Live(Bench& bench, Duration by) {
  const Duration until = bench.now.instant.boot + by;
  while (bench.now.instant.boot < until) {
    bench.Run(until - bench.now.instant.boot);
    if (bench.request) bench.Deliver();
  }
}

void WantedBy(Bench& bench, const std::string& identity) {
  bench.server.EditByHand(
      [&identity](LeaseRecord* record) { record->wanted = identity; });
  bench.Step(WatchEvent{Kind::kChanged, *bench.server.lease(), ""});
}

TEST(Need, TakesAFreeLeaseAtOnceAndWithoutItOneGoesASecondLater) {
  Bench idle(Yielding());
  idle.server.CreateByHand(Bench::Free());
  idle.Step(Tick{});
  idle.Deliver();
  EXPECT_FALSE(idle.request);
  EXPECT_EQ(idle.core.NextDeadline(idle.now), seconds(1));
  Ask(idle);
  EXPECT_EQ(idle.InFlight(), RequestKind::kAcquire);
  Bench alone(Yielding());
  alone.server.CreateByHand(Bench::Free());
  alone.Step(Tick{});
  Live(alone, seconds(2));
  EXPECT_EQ(alone.Told(), Certainty::kHeld) << "nobody else wanted it";
}

TEST(Need, OfNobodyElseNeverEndsATerm) {
  Bench bench(Yielding());
  bench.server.CreateByHand(Bench::Free());
  bench.Step(Tick{});
  Live(bench, minutes(30));
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
  EXPECT_EQ(bench.Count(Transition::Kind::kAcquired), 1);
}

TEST(Need, OfAnotherEndsATermThatNobodyHereNeeds) {
  Bench bench(Yielding());
  bench.server.CreateByHand(Bench::Free());
  bench.Step(Tick{});
  Live(bench, seconds(10));
  EXPECT_TRUE(bench.core.WantsWatch()) << "to hear of a wish at once";
  WantedBy(bench, "pod_uid_2");
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
  bench.Deliver();
  // Nobody took it: it is held again, and the wish is forgotten.
  Live(bench, seconds(5));
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
  EXPECT_EQ(bench.server.lease()->wanted, "");
}

// It would be closed and opened with each try while the API server is away.
TEST(Need, OfOthersIsWatchedForAlsoWhileARenewalIsUnderWay) {
  Bench bench(Yielding());
  bench.server.CreateByHand(Bench::Free());
  bench.Step(Tick{});
  Live(bench, seconds(10));
  bench.Run(seconds(5));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  EXPECT_TRUE(bench.core.WantsWatch());
}

TEST(Need, HereKeepsTheTermWhateverOthersWant) {
  Bench bench(Yielding());
  Ask(bench);
  bench.Acquire();
  WantedBy(bench, "pod_uid_2");
  for (int i = 0; i < 20; ++i) {
    Ask(bench, true);
    Live(bench, seconds(4));
  }
  EXPECT_EQ(bench.Count(Transition::Kind::kReleasing), 0);
  // The application hangs. What it was told last is still good for a while.
  const Duration silent = bench.now.instant.boot;
  Live(bench, seconds(5));
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
  while (bench.Count(Transition::Kind::kReleasing) == 0) {
    Live(bench, milliseconds(100));
  }
  EXPECT_LE(bench.now.instant.boot - silent, seconds(10));
}

// The kubelet waits twice as long before each start, five minutes at most.
TEST(Need, OfAnApplicationThatAsksAtItsStartAndCrashesIsOverInSeconds) {
  for (int starts = 3; starts <= 8; ++starts) {
    Bench bench(Yielding());
    bench.server.CreateByHand(Bench::Free());
    bench.Step(Tick{});
    for (int start = 0; start < starts; ++start) {
      Ask(bench, true);
      if (start + 1 == starts) break;
      Live(bench, std::min(seconds(10) * (1 << start), seconds(300)));
    }
    WantedBy(bench, "pod_uid_2");
    Live(bench, seconds(12));
    EXPECT_EQ(bench.Count(Transition::Kind::kReleasing), 1) << starts;
  }
}

TEST(Need, OfRunningWorkLastsUntilItIsDone) {
  Bench bench(Yielding());
  Ask(bench);
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  WantedBy(bench, "pod_uid_2");
  Live(bench, minutes(5));
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
  bench.Step(FinishWork{generation});
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
}

// Its wrapper starts it again at once, so this sidecar is always in need.
TEST(Need, OfACommandThatFailsGivesOthersATurn) {
  Bench bench(Yielding());
  Ask(bench);
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  WantedBy(bench, "pod_uid_2");
  Ask(bench);
  FinishWork done{generation};
  done.failed = true;
  bench.Step(done);
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
  bench.Deliver();
  Ask(bench);
  EXPECT_FALSE(bench.request) << "not before the other had its chance";
}

TEST(Need, OfACommandThatFailsGivesNothingAwayThatNobodyWants) {
  Bench bench(Yielding());
  Ask(bench);
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  bench.Step(StartWork{generation});
  FinishWork done{generation};
  done.failed = true;
  bench.Step(done);
  bench.Step(done);
  Live(bench, seconds(10));
  EXPECT_EQ(bench.Count(Transition::Kind::kReleasing), 0);
}

TEST(Need, OfAStandbyIsWrittenOnTheLeaseOnceAndChangesNothingElse) {
  Bench bench(Yielding());
  LeaseRecord held = Bench::HeldBy("pod_uid_2");
  held.write = "pod_uid_2:00";
  held.document = "labels";
  bench.server.CreateByHand(held);
  bench.Step(Tick{});
  bench.Step(Watched{true});
  int notes = 0;
  for (int i = 0; i < 40; ++i) {
    Ask(bench);
    bench.Run(milliseconds(250));
    if (bench.InFlight() == RequestKind::kWant) ++notes;
    if (bench.request) bench.Deliver();
  }
  EXPECT_EQ(notes, 1);
  const LeaseRecord& noted = *bench.server.lease();
  EXPECT_EQ(noted.wanted, "pod_uid_1");
  EXPECT_FALSE(Changed(held, [&] {
    LeaseRecord same = noted;
    same.uid = held.uid;
    return same;
  }()));
  EXPECT_EQ(noted.document, "labels");
}

TEST(Need, IsNotWrittenForAnElectorThatCannotReadIt) {
  Bench bench(Yielding());
  bench.server.CreateByHand(Bench::HeldBy("elector"));
  bench.Step(Watched{true});
  bench.Step(Tick{});
  for (int i = 0; i < 40; ++i) {
    Ask(bench);
    bench.Run(milliseconds(250));
    ASSERT_NE(bench.InFlight(), RequestKind::kWant);
    if (bench.request) bench.Deliver();
  }
}

// SIGTERM reached the application, too, but it goes on for a while.
TEST(S10Readers, RelyOnWhatTheyWereToldUntilItHasLapsed) {
  Bench bench;
  bench.Acquire();
  Ask(bench, true);
  const Duration asked = bench.now.instant.boot;
  const Duration told = bench.Ask().until_renew_by;
  bench.Step(Drain{});
  while (bench.Count(Transition::Kind::kReleasing) == 0) {
    EXPECT_EQ(bench.Told(), Certainty::kHeld);
    Live(bench, milliseconds(50));
  }
  EXPECT_GE(bench.now.instant.boot - asked, told);
  EXPECT_LE(bench.now.instant.boot - asked, told + milliseconds(100));
}

TEST(S10Readers, ThatAskOnAreWaitedFor) {
  Bench bench;
  bench.Acquire();
  bench.Step(Drain{});
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease) << "nobody ever asked";
  Bench busy;
  busy.Acquire();
  Ask(busy, true);
  busy.Step(Drain{});
  for (int i = 0; i < 20; ++i) {
    Ask(busy, true);
    Live(busy, seconds(1));
  }
  EXPECT_EQ(busy.Count(Transition::Kind::kReleasing), 0);
}

// In a native sidecar the kubelet has ended the application by then, or kills
// it in the same moment.
TEST(S10Readers, AreGivenAShortGraceWhereTheyEndFirst) {
  AuthorityOptions options = Bench::Options();
  options.reader_grace = milliseconds(250);
  Bench bench(options);
  bench.Acquire();
  Ask(bench, true);
  Live(bench, seconds(1));
  bench.Step(Drain{});
  EXPECT_FALSE(bench.request);
  bench.Run(milliseconds(250));
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
  // One that lives on for a while and still asks.
  Bench busy(options);
  busy.Acquire();
  Ask(busy, true);
  busy.Step(Drain{});
  for (int i = 0; i < 5; ++i) {
    busy.Run(milliseconds(200));
    ASSERT_FALSE(busy.request) << i;
    Ask(busy, true);
  }
  busy.Run(milliseconds(250));
  EXPECT_EQ(busy.InFlight(), RequestKind::kRelease);
}

// Who only reads need not be the work that registered.
TEST(S10Readers, BesideWorkThatIsDoneAreStillWaitedFor) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  Ask(bench, true);
  bench.Step(Drain{});
  bench.Step(FinishWork{generation});
  EXPECT_FALSE(bench.request);
  Live(bench, seconds(11));
  EXPECT_EQ(bench.Count(Transition::Kind::kReleased), 1);
}

// An application that goes on asking must not keep the lease from the set.
TEST(S10Readers, HearAtOnceThatALeaseOfASetIsGivenUp) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  Ask(bench, true);
  bench.Step(GiveUp{generation, true});
  EXPECT_EQ(bench.Told(), Certainty::kStandby);
  EXPECT_FALSE(bench.request) << "released when nobody relies on it";
  Live(bench, seconds(11));
  EXPECT_EQ(bench.Count(Transition::Kind::kReleased), 1);
}

// The renewal before it got no answer, so a read is due as well.
TEST(S10Readers, AreWaitedForAlsoWhereTheLastRenewalIsUnknown) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Run(seconds(2));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  Ask(bench, true);
  bench.Step(GiveUp{generation, true});
  bench.FailWith(ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(bench.Told(), Certainty::kStandby);
  EXPECT_NE(bench.InFlight(), RequestKind::kRelease);
  Live(bench, seconds(5));
  EXPECT_EQ(bench.Count(Transition::Kind::kReleased), 0);
}

// It read the board just before the end of the term was published.
TEST(S10Readers, WhoWereToldWhileTheTermEndedHoldTheReleaseBack) {
  Bench bench;
  bench.Acquire();
  bench.Step(Drain{});
  ASSERT_EQ(bench.InFlight(), RequestKind::kRelease);
  Ask(bench, true);
  bench.FailWith(ErrorCode::kNotSent, Duration{0});
  bench.Run(seconds(8));
  EXPECT_FALSE(bench.request);
  bench.Run(seconds(2));
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
}

TEST(Polls, FromWorkThatHasEndedDeclareDemand) {
  AuthorityBench bench(Yielding());
  bench.Step(Tick{});
  ASSERT_FALSE(bench.core.Snapshot().in_need);
  bench.Step(Asked{bench.now.instant, false, Duration::max(), FromWork::kYes});
  EXPECT_TRUE(bench.core.Snapshot().in_need);
}

TEST(JobRequest, BecomesAnOrdinaryOneWhenTheJobStopsWaiting) {
  AuthorityBench bench(Yielding());
  LeaseRecord held = AuthorityBench::HeldBy("pod_uid_2");
  held.write = "pod_uid_2:00";
  held.generation = "1";
  held.activity = ActivityReport(1, Activity::kIdle, 7);
  bench.server.CreateByHand(held);
  bench.Step(Watched{true});
  bench.Step(KeepRun{WorkRun{"", "job"}});
  bench.RunAnswering(std::chrono::seconds(1));
  EXPECT_EQ(bench.server.lease()->wanted, "pod_uid_1 job");
  bench.Step(ExecLeft{"job"});
  bench.RunAnswering(std::chrono::seconds(1));
  EXPECT_EQ(bench.server.lease()->wanted, "pod_uid_1");
}

}  // namespace
}  // namespace tenure
