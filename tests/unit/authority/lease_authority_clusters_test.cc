// The core on clusters that differ from the ideal one: slow writes, mute
// watches, other programs on the same Lease.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sidecar/core/authority/kernel/generation.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Bench = AuthorityBench;
using Kind = WatchEvent::Kind;

// An API server that answers reads at once and takes `delay` for a write, but
// gives it up, unapplied, after the 7/8 of the limit that it is asked for.
void ServeSlowly(Bench& bench, Duration delay, Duration by) {
  const Duration until = bench.now.instant.boot + by;
  while (bench.now.instant.boot < until) {
    bench.Run(until - bench.now.instant.boot);
    if (!bench.request) continue;
    const Duration patience = bench.request->limit / 8 * 7;
    if (bench.request->kind == RequestKind::kRead) {
      bench.Deliver();
    } else if (delay < patience) {
      bench.Deliver(delay);
    } else {
      bench.FailWith(ErrorCode::kOutcomeUnknown, patience);
    }
  }
}

TEST(SlowWrites, LoseNoTermWhileTheArithmeticAllowsThem) {
  for (const char* preset : {"fast", "default", "patient"}) {
    AuthorityOptions options = Bench::Options();
    options.times = *TimesForPreset(preset);
    const Duration most = options.times.renew_deadline / 2;
    for (int tenths = 1; tenths <= 9; ++tenths) {
      Bench bench(options);
      bench.Acquire();
      ServeSlowly(bench, most / 10 * tenths, 30 * most);
      EXPECT_EQ(bench.Count(Transition::Kind::kLost), 0) << preset << tenths;
      EXPECT_EQ(bench.Count(Transition::Kind::kAcquired), 1) << preset;
    }
  }
}

// At whatever moment writes become slow, work is not told to stop.
TEST(SlowWrites, ThatBeginInTheMiddleOfATermRaiseNoDoubt) {
  Bench bench;
  bench.Acquire();
  ServeSlowly(bench, milliseconds(5), seconds(30));
  const int before = bench.Count(Transition::Kind::kUncertain);
  ServeSlowly(bench, seconds(3), seconds(60));
  ServeSlowly(bench, milliseconds(5), seconds(30));
  ServeSlowly(bench, seconds(4), seconds(60));
  EXPECT_EQ(bench.Count(Transition::Kind::kUncertain), before);
  EXPECT_EQ(bench.Count(Transition::Kind::kLost), 0);
}

TEST(SlowWrites, DelayAnAcquisitionAndDoNotPreventIt) {
  for (const Duration delay : {milliseconds(1'200), milliseconds(4'300)}) {
    Bench bench;
    ServeSlowly(bench, delay, seconds(60));  // the Lease is created, too
    EXPECT_EQ(bench.Told(), Certainty::kHeld);
    EXPECT_EQ(bench.Count(Transition::Kind::kAcquired), 1);
  }
}

// A lease that could be acquired and not renewed would come and go.
TEST(SlowWrites, BeyondWhatTheTimesAllowAreNamedOnceAndTheStateIsSteady) {
  for (const Duration delay : {seconds(6), seconds(9)}) {
    Bench bench;
    bench.server.CreateByHand(Bench::Free());
    ServeSlowly(bench, delay, seconds(300));
    if (bench.InFlight() == RequestKind::kRead) bench.Deliver();
    EXPECT_EQ(bench.Told(), Certainty::kStandby);
    EXPECT_STREQ(bench.core.Snapshot().refusal_reason, "slow");
    EXPECT_THAT(bench.core.Snapshot().refusal,
                testing::HasSubstr("admission webhook"));
    EXPECT_LE(bench.transitions.size(), 4U) << "logs stay quiet";
  }
}

// Nothing is answered then, so there is no webhook to look for.
TEST(SlowWrites, AreNotToBlameForAnOutage) {
  for (int failed = 1; failed <= 3; ++failed) {
    Bench bench;
    const std::int64_t generation = bench.Acquire();
    for (int requests = 0; requests < 12; ++requests) {
      if (requests == failed) bench.Step(GiveUp{generation});
      if (!bench.request) bench.Run(seconds(30));
      bench.FailWith(ErrorCode::kOutcomeUnknown, bench.request->limit);
      EXPECT_EQ(bench.core.Snapshot().refusal, "") << failed;
    }
  }
}

TEST(SlowWrites, LengthenAReleaseOnlyWhileReadsAreAnswered) {
  Bench bench;
  bench.StartRenewing();
  bench.Step(GiveUp{bench.Ask().generation});
  bench.FailWith(ErrorCode::kOutcomeUnknown, bench.request->limit);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRelease);
  EXPECT_LT(bench.request->limit, seconds(3));
  bench.FailWith(ErrorCode::kOutcomeUnknown, bench.request->limit);
  bench.RunReading(seconds(1));
  if (bench.InFlight() == RequestKind::kRead) bench.Deliver();
  ASSERT_EQ(bench.InFlight(), RequestKind::kRelease);
  EXPECT_EQ(bench.request->limit, seconds(5));
}

// A slow datastore: reads take as long, and a write that the API server has
// given up lands all the same.
TEST(SlowStorage, LosesNoTermWhileTheArithmeticAllowsIt) {
  for (int delay = 500; delay <= 3'000; delay += 250) {
    Bench bench;
    bench.Acquire();
    const Duration takes = milliseconds(delay);
    const Duration until = bench.now.instant.boot + std::chrono::minutes(5);
    while (bench.now.instant.boot < until) {
      bench.Run(seconds(1));
      if (!bench.request) continue;
      const Duration patience = bench.request->limit / 8 * 7;
      if (takes < patience) {
        bench.Deliver(takes);
      } else {
        (void)bench.Apply();
        bench.FailWith(ErrorCode::kOutcomeUnknown, patience);
      }
    }
    EXPECT_EQ(bench.Count(Transition::Kind::kLost), 0) << delay;
    EXPECT_EQ(bench.Count(Transition::Kind::kUncertain), 0) << delay;
  }
}

// Until renew_by, when work is told to stop; then until valid_until.
TEST(SlowWrites, GetMostOfTheTimeThatIsLeftToTheNextBound) {
  Bench bench;
  bench.StartRenewing();
  const Duration end = bench.Ask().until_renew_by;
  bench.FailWith(ErrorCode::kOutcomeUnknown, bench.request->limit);
  while (bench.InFlight() != RequestKind::kRenew) {
    if (bench.request) bench.Deliver();
    bench.Run(seconds(1));
  }
  EXPECT_EQ(bench.request->limit, bench.Ask().until_renew_by / 8 * 7);
  EXPECT_GT(bench.request->limit, end / 2);
  bench.FailWith(ErrorCode::kOutcomeUnknown, bench.Ask().until_renew_by);
  while (bench.InFlight() != RequestKind::kRenew) {
    if (bench.request) bench.Deliver(Duration{0});  // at renew_by itself
    bench.Run(seconds(1));
  }
  EXPECT_EQ(bench.request->limit, bench.Ask().until_valid_until / 8 * 7);
}

TEST(ConnectDelay, CountsForTheDeadlineButNotAsLatency) {
  Bench bench;
  bench.StartRenewing();
  const Duration timeout = bench.request->limit;
  const RequestDone done{bench.request->id, bench.Apply(), seconds(1)};
  bench.request.reset();
  bench.Pass(seconds(1));
  bench.Step(done);
  EXPECT_EQ(bench.Ask().until_renew_by, seconds(9));
  bench.Run(seconds(2));
  EXPECT_EQ(bench.request.value().limit, timeout);
}

// The holder renews every 2 s, and the watch, open as it is, tells nothing.
TEST(MuteWatch, DelaysATakeOverByLessThanTwoSeconds) {
  for (const char* preset : {"default", "patient"}) {
    AuthorityOptions options = Bench::Options();
    options.times = *TimesForPreset(preset);
    Bench bench(options);
    LeaseRecord held = Bench::HeldBy("other");
    held.duration_seconds = options.times.lease_duration_seconds;
    bench.server.CreateByHand(held);
    bench.Step(Tick{});
    bench.Deliver();
    bench.Step(WatchEvent{Kind::kOpened, {}, ""});
    for (int renewal = 1; renewal <= 20; ++renewal) {
      bench.RunReading(options.times.renew_interval);
      bench.server.EditByHand([renewal](LeaseRecord* record) {
        record->renew_time = WallTime{seconds(renewal)};
      });
    }
    const Duration died = bench.now.instant.boot;
    bench.RunReading(std::chrono::minutes(10));
    ASSERT_EQ(bench.InFlight(), RequestKind::kAcquire);
    EXPECT_LE(bench.now.instant.boot - died,
              TakeOverWait(*held.duration_seconds, 10'000) + seconds(2))
        << preset;
    EXPECT_GT(bench.core.WatchRound(), 0U) << "it is started anew";
  }
}

TEST(MuteWatch, IsStartedAnewWhenVersionsWentBack) {
  Bench bench;
  bench.server.CreateByHand(Bench::HeldBy("other"));
  const auto backup = bench.server.Save();
  bench.server.SpendRevisions(1'000);
  bench.server.EditByHand([](LeaseRecord* record) { record->document = "x"; });
  bench.Step(Tick{});
  bench.Deliver();
  bench.Step(WatchEvent{Kind::kOpened, {}, ""});
  bench.server.Restore(backup);
  bench.Run(seconds(4));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  bench.Deliver();
  EXPECT_EQ(bench.core.WatchRound(), 1U);
  EXPECT_EQ(bench.core.WatchFrom(), bench.server.lease()->resource_version);
}

// client-go since 0.34: an elector that lost its lease long ago and does not
// know it releases whoever holds now, and keeps our annotations.
TEST(S9Release, OfAnElectorThatLostLongAgoIsNotBelieved) {
  Bench holder;
  holder.Acquire();
  AuthorityOptions options = Bench::Options();
  options.identity = "pod_uid_2";
  for (const bool saw_the_holder : {true, false}) {
    Bench standby(options);
    standby.server.CreateByHand(*holder.server.lease());
    standby.Step(Tick{});
    if (saw_the_holder) standby.Deliver();
    standby.server.EditByHand([](LeaseRecord* record) {
      record->holder.clear();
      record->duration_seconds = 1;
      record->renew_time = record->acquire_time = WallTime{seconds(77)};
    });
    if (!saw_the_holder) standby.Deliver();
    const Duration freed = standby.now.instant.boot;
    while (standby.InFlight() != RequestKind::kAcquire) {
      if (standby.request) standby.Deliver();
      standby.Run(seconds(20));
    }
    EXPECT_GE(standby.now.instant.boot - freed, seconds(15));
  }
}

TEST(S9Release, OfATenureHolderIsBelievedWhoeverSeesIt) {
  Bench holder;
  holder.Step(GiveUp{holder.Acquire()});
  holder.Deliver();
  AuthorityOptions options = Bench::Options();
  options.identity = "pod_uid_2";
  Bench standby(options);
  standby.server.CreateByHand(*holder.server.lease());
  standby.Step(Tick{});
  standby.Deliver();
  EXPECT_EQ(standby.InFlight(), RequestKind::kAcquire);
}

TEST(S9Release, OfAClientGoHolderIsBelievedUnlessItsCountFell) {
  const auto taken = [](std::int32_t transitions) {
    Bench bench;
    LeaseRecord held = Bench::HeldBy("elector");
    held.write = "pod_uid_9:0";  // a Tenure holder had it before
    held.transitions = 4;
    bench.server.CreateByHand(held);
    bench.Step(Tick{});
    bench.Deliver();
    bench.server.EditByHand([transitions](LeaseRecord* record) {
      record->holder.clear();
      record->duration_seconds = 1;
      record->transitions = transitions;
    });
    bench.Step(WatchEvent{Kind::kChanged, *bench.server.lease(), ""});
    return bench.InFlight() == RequestKind::kAcquire;
  };
  EXPECT_TRUE(taken(4));
  EXPECT_FALSE(taken(3)) << "by one that held before this one";
}

TEST(ForeignElectors, AreNamedOnceWhereNobodyReckonedWithThem) {
  Bench bench;
  bench.server.CreateByHand(Bench::HeldBy("elector"));
  bench.Step(Tick{});
  for (int i = 0; i < 5; ++i) {
    if (bench.request) bench.Deliver();
    bench.Run(seconds(2));
  }
  EXPECT_THAT(bench.WarnedOf("foreignElector"),
              testing::HasSubstr("--foreign-contenders"));
  EXPECT_EQ(bench.Count(Transition::Kind::kWarned), 1);
}

// Somebody typed our own name.
TEST(ForeignElectors, AreNotWeOurselves) {
  Bench bench;
  bench.server.CreateByHand(Bench::HeldBy(Bench::Options().identity));
  bench.Step(Tick{});
  bench.Deliver();
  EXPECT_EQ(bench.WarnedOf("foreignElector"), "");
}

// Old manifests are applied again, and webhooks drop annotations.
TEST(ForeignElectors, AreNotTenureHoldersWhoseMarkSomebodyRemoved) {
  Bench bench;
  LeaseRecord held = Bench::HeldBy("pod_uid_2");
  held.write = "pod_uid_2:00";
  bench.server.CreateByHand(held);
  bench.Step(Tick{});
  bench.Deliver();
  const auto look = [&bench] {
    while (bench.InFlight() != RequestKind::kRead) bench.Run(seconds(1));
    bench.Deliver();
    return bench.WarnedOf("foreignElector");
  };
  bench.server.EditByHand([](LeaseRecord* record) { record->write.clear(); });
  EXPECT_EQ(look(), "");
  bench.server.EditByHand([](LeaseRecord* record) { record->holder = "them"; });
  EXPECT_THAT(look(), testing::HasSubstr("them took this Lease"));
}

// Many count with their own lease duration, whoever holds.
TEST(ForeignElectors, WithAShorterDurationAreNamed) {
  const auto warned = [](std::int32_t theirs) {
    AuthorityOptions options = Bench::Options();
    options.times.foreign_contenders = true;
    options.times = *EffectiveTimes(options.times);
    Bench bench(options);
    LeaseRecord held = Bench::HeldBy("elector");
    held.duration_seconds = theirs;
    bench.server.CreateByHand(held);
    bench.Step(Tick{});
    bench.Deliver();
    return bench.WarnedOf("foreignElector");
  };
  EXPECT_THAT(warned(10), testing::HasSubstr("--lease-duration=10s"));
  EXPECT_EQ(warned(15), "");
}

// They take a Lease that was emptied or deleted at once: a holder has to hear
// of it before its next renewal.
TEST(ForeignElectors, MakeAHolderWatch) {
  Bench alone;
  alone.Acquire();
  EXPECT_FALSE(alone.core.WantsWatch());
  AuthorityOptions options = Bench::Options();
  options.times.foreign_contenders = true;
  options.times = *EffectiveTimes(options.times);
  Bench bench(options);
  bench.server.CreateByHand(Bench::HeldBy("elector"));
  bench.Step(Tick{});
  while (bench.Told() != Certainty::kHeld) {
    if (bench.request) bench.Deliver();
    bench.Run(seconds(20));
  }
  if (bench.request) bench.Deliver();
  ASSERT_TRUE(bench.core.WantsWatch());
  bench.Step(WatchEvent{Kind::kOpened, {}, ""});
  bench.server.Delete();
  WatchEvent deleted = bench.server.changes().back().event;
  bench.Step(deleted);
  EXPECT_NE(bench.Told(), Certainty::kHeld);
}

TEST(S7Generation, AboveItsResourceVersionIsWarnedOf) {
  Bench bench;
  LeaseRecord moved = Bench::Free();
  moved.generation = "48211374";
  bench.server.CreateByHand(moved);
  bench.Step(Tick{});
  bench.Deliver();
  bench.Deliver();
  EXPECT_EQ(bench.Ask().generation, 48'211'375);
  EXPECT_THAT(bench.WarnedOf("generationAboveVersion"),
              testing::HasSubstr("--min-generation=48211375"));
  Bench usual;
  usual.Acquire();
  EXPECT_EQ(usual.WarnedOf("generationAboveVersion"), "");
}

// The first generation of a new Lease is above the version of its creation.
TEST(S7Generation, OneAboveItsResourceVersionIsNotWarnedOf) {
  Bench usual;
  usual.Acquire();
  LeaseRecord moved = Bench::Free();
  moved.generation = usual.server.lease()->resource_version;
  Bench bench;
  bench.server.CreateByHand(moved);
  bench.RunAnswering(milliseconds(1));
  ASSERT_EQ(bench.Ask().generation,
            std::stoll(bench.server.lease()->resource_version) + 1);
  EXPECT_EQ(bench.WarnedOf("generationAboveVersion"), "");
}

}  // namespace
}  // namespace tenure
