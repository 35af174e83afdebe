// The core where the API server answers and says no: missing rights, policies,
// webhooks that are down.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Bench = AuthorityBench;

TEST(RefusedWrites, StandUntilAWriteIsAcceptedThoughReadsAre) {
  Bench bench;
  bench.Step(Tick{});
  for (int i = 0; i < 10; ++i) {
    if (bench.InFlight() == RequestKind::kCreate) {
      bench.FailWith(ErrorCode::kForbidden);
    } else {
      bench.Deliver();
    }
    EXPECT_EQ(i < 1, bench.core.Snapshot().refusal.empty()) << i;
    bench.Run(seconds(10));
  }
  EXPECT_EQ(bench.Count(Transition::Kind::kRefused), 1);
  EXPECT_FALSE(bench.core.Snapshot().can_take_part);
  while (bench.InFlight() != RequestKind::kCreate) {
    bench.Deliver();
    bench.Run(seconds(10));
  }
  bench.Deliver();
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
}

// A standby whose Role lacks `update` would otherwise learn it at fail-over.
TEST(RefusedWrites, AreFoundByADryRunWhileAnotherHolds) {
  AuthorityOptions options = Bench::Options();
  options.check_writes = true;
  Bench bench(options);
  bench.server.CreateByHand(Bench::HeldBy("other"));
  bench.Step(Tick{});
  bench.Deliver();
  ASSERT_EQ(bench.InFlight(), RequestKind::kCheck);
  EXPECT_TRUE(bench.request->write.dry_run && bench.request->write.note_only);
  const std::string version = bench.server.lease()->resource_version;
  bench.FailWith(ErrorCode::kForbidden);
  EXPECT_EQ(bench.core.Snapshot().refusal, "as told");
  EXPECT_EQ(bench.server.lease()->resource_version, version);
  // Asked again soon, and not any more once it was accepted.
  bench.Run(seconds(1));
  while (bench.InFlight() != RequestKind::kCheck) {
    if (bench.request) bench.Deliver();
    bench.Run(seconds(1));
  }
  bench.Deliver();
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
  bench.server.EditByHand(
      [](LeaseRecord* record) { record->renew_time = WallTime{seconds(5)}; });
  for (int i = 0; i < 20; ++i) {
    bench.Run(milliseconds(500));
    ASSERT_NE(bench.InFlight(), RequestKind::kCheck);
    if (bench.request) bench.Deliver();
  }
}

// By default a ValidatingAdmissionPolicy answers 422, and no 403.
TEST(RefusedWrites, OfAPolicyAreNamedWhereTheLeaseIsAbsent) {
  Bench bench;
  bench.Step(Tick{});
  bench.Deliver();  // 404
  bench.Run(seconds(20));
  ASSERT_EQ(bench.InFlight(), RequestKind::kCreate);
  bench.FailWith(ErrorCode::kRefused);
  EXPECT_EQ(bench.core.Snapshot().refusal, "as told");
  EXPECT_FALSE(bench.core.Snapshot().can_take_part);
}

// Reads are answered, and each write of `kind` with a 500. Until it was sent
// `times` times.
void FailWrites(Bench& bench, RequestKind kind, int times) {
  while (times > 0) {
    if (bench.InFlight() == kind) {
      bench.FailWith(ErrorCode::kOutcomeUnknown);
      --times;
    } else if (bench.request) {
      bench.Deliver();
    }
    bench.Run(seconds(1));
  }
  while (bench.InFlight() == RequestKind::kRead) bench.Deliver();
}

// An admission webhook that is down and must not be left out: the API server
// answers 500 to each write, and to nothing else.
TEST(FailingWrites, AreNamedFromTheSecondOn) {
  Bench bench;
  bench.server.CreateByHand(Bench::Free());
  bench.Step(Tick{});
  FailWrites(bench, RequestKind::kAcquire, 1);
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
  FailWrites(bench, RequestKind::kAcquire, 1);
  EXPECT_THAT(bench.core.Snapshot().refusal,
              testing::HasSubstr("webhook down?): as told"));
  EXPECT_STREQ(bench.core.Snapshot().refusal_reason, "failed");
  EXPECT_FALSE(bench.core.Snapshot().can_take_part);
  EXPECT_EQ(bench.Told(), Certainty::kStandby);
  FailWrites(bench, RequestKind::kAcquire, 20);
  EXPECT_EQ(bench.Count(Transition::Kind::kRefused), 1);
  while (bench.Told() != Certainty::kHeld) {
    if (bench.request) bench.Deliver();
    bench.Run(seconds(1));
  }
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
}

TEST(FailingWrites, AreNamedWhereTheLeaseIsAbsentAndInATerm) {
  Bench absent;
  absent.Step(Tick{});
  FailWrites(absent, RequestKind::kCreate, 2);
  EXPECT_STREQ(absent.core.Snapshot().refusal_reason, "failed");
  Bench holder;
  holder.Acquire();
  FailWrites(holder, RequestKind::kRenew, 2);
  EXPECT_EQ(holder.Told(), Certainty::kHeld);
  EXPECT_STREQ(holder.core.Snapshot().refusal_reason, "failed");
}

TEST(FailingWrites, AreNotNamedUnlessOneFollowsAnother) {
  Bench holder;
  holder.Acquire();
  FailWrites(holder, RequestKind::kRenew, 1);
  holder.RunAnswering(seconds(1));
  FailWrites(holder, RequestKind::kRenew, 1);
  EXPECT_EQ(holder.Count(Transition::Kind::kRefused), 0);
  Bench starting;
  starting.server.CreateByHand(Bench::Free());
  starting.Step(Tick{});
  starting.FailWith(ErrorCode::kNotSent);
  FailWrites(starting, RequestKind::kAcquire, 1);
  EXPECT_EQ(starting.Count(Transition::Kind::kRefused), 0);
}

TEST(FailingWrites, StayInTheHoldersStatusThoughEventsArrive) {
  Bench bench;
  bench.StartRenewing();
  bench.FailWith(ErrorCode::kNotSent);
  bench.server.EditByHand([](LeaseRecord* record) { record->document = "x"; });
  bench.Step(bench.server.changes().back().event);
  EXPECT_EQ(bench.core.Snapshot().server_error, "as told");
}

TEST(FailingRenewals, ArePublishedFromTheSecondUntilOneSucceeds) {
  Bench bench;
  bench.StartRenewing();
  for (const char* published : {"", "as told"}) {
    bench.FailWith(ErrorCode::kThrottled);
    EXPECT_EQ(bench.core.Snapshot().renewal_error, published);
    bench.Run(seconds(2));
  }
  bench.Deliver();
  EXPECT_EQ(bench.core.Snapshot().renewal_error, "");
}

// A proxy that hangs up: nothing refuses them.
TEST(FailingWrites, AreNotNamedWhereOnlyTheirAnswersAreLost) {
  Bench bench;
  bench.Acquire();
  for (int i = 0; i < 10; ++i) {
    bench.Run(seconds(3));
    ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
    (void)bench.Apply();
    bench.FailWith(ErrorCode::kOutcomeUnknown);
    EXPECT_EQ(bench.core.Snapshot().refusal, "") << i;
    bench.Run(seconds(3));
    ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
    bench.Deliver();
    EXPECT_EQ(bench.Told(), Certainty::kHeld);
  }
}

// An outage as well, if writes were accepted before.
TEST(FailingWrites, SayNothingAboutAStandbyThatWasAllowedToWrite) {
  AuthorityOptions options = Bench::Options();
  options.check_writes = true;
  Bench bench(options);
  bench.server.CreateByHand(Bench::HeldBy("other"));
  bench.Step(Tick{});
  bench.Deliver();
  ASSERT_EQ(bench.InFlight(), RequestKind::kCheck);
  bench.Deliver();
  FailWrites(bench, RequestKind::kAcquire, 3);
  EXPECT_STREQ(bench.core.Snapshot().refusal_reason, "failed");
  EXPECT_TRUE(bench.core.Snapshot().can_take_part);
  // A policy that lets notes pass, and nobody hold.
  while (bench.InFlight() != RequestKind::kAcquire) {
    if (bench.request) bench.Deliver();
    bench.Run(seconds(1));
  }
  bench.FailWith(ErrorCode::kForbidden);
  EXPECT_FALSE(bench.core.Snapshot().can_take_part);
}

// An API server that is away refuses nothing.
TEST(FailingWrites, AreNoRefusalWhereReadsFailToo) {
  Bench bench;
  bench.server.CreateByHand(Bench::Free());
  bench.Step(Tick{});
  bench.Deliver();
  for (int i = 0; i < 30; ++i) {
    if (bench.request) bench.FailWith(ErrorCode::kOutcomeUnknown);
    bench.Run(seconds(1));
  }
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
}

// Where the API server cannot tell who asks, or what they may do, it refuses
// everybody everything: an outage, which empties no Service.
TEST(RefusedReads, SayNothingAboutAStandbyWhoseWritesWereAccepted) {
  for (const ErrorCode code :
       {ErrorCode::kUnauthenticated, ErrorCode::kForbidden}) {
    for (const bool checked : {true, false}) {
      AuthorityOptions options = Bench::Options();
      options.check_writes = checked;
      Bench bench(options);
      bench.server.CreateByHand(Bench::HeldBy("other"));
      bench.Step(Tick{});
      bench.Deliver();
      if (checked) bench.Deliver();
      ASSERT_FALSE(bench.request);
      for (int i = 0; i < 60; ++i) {
        if (bench.request) bench.FailWith(code);
        bench.Run(seconds(1));
        EXPECT_EQ(bench.core.Snapshot().can_take_part,
                  checked || bench.core.Snapshot().refusal.empty());
      }
      EXPECT_EQ(bench.core.Snapshot().refusal, "as told");
    }
  }
}

// A standby beside a holder that renews every two seconds, as its watch tells;
// its own requests are answered at once.
void HearOfRenewals(Bench& bench, int times) {
  for (int i = 0; i < times; ++i) {
    bench.server.EditByHand([&bench](LeaseRecord* record) {
      record->renew_time = WallTime{bench.now.wall.since_epoch};
    });
    bench.Step(
        WatchEvent{WatchEvent::Kind::kChanged, *bench.server.lease(), ""});
    for (int part = 0; part < 4; ++part) {
      if (bench.request) bench.Deliver();
      bench.Run(milliseconds(500));
    }
  }
}

// Where the watch tells everything, nothing else may be asked for hours: what
// people are told must not be of the one bad minute before.
class ObstaclesOfAStandby : public testing::Test {
 protected:
  ObstaclesOfAStandby() : bench(Options()) {
    bench.server.CreateByHand(Bench::HeldBy("other"));
    bench.Step(Tick{});
    bench.Deliver();
    bench.Step(WatchEvent{WatchEvent::Kind::kOpened, {}, ""});
    HearOfRenewals(bench, 2);
  }
  static AuthorityOptions Options() {
    AuthorityOptions options = Bench::Options();
    options.check_writes = true;
    return options;
  }
  // The next renewal does not come, so it looks for itself.
  void FailRead(ErrorCode code) {
    while (bench.InFlight() != RequestKind::kRead) bench.Run(seconds(1));
    bench.FailWith(code);
  }

  Bench bench;
};

TEST_F(ObstaclesOfAStandby, EndWithTheRefusalOfReads) {
  FailRead(ErrorCode::kForbidden);
  EXPECT_EQ(bench.core.Snapshot().refusal, "as told");
  HearOfRenewals(bench, 4);
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
}

TEST_F(ObstaclesOfAStandby, EndWithTheSilenceOfTheServer) {
  FailRead(ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(bench.core.Snapshot().server_error, "as told");
  HearOfRenewals(bench, 1);
  EXPECT_EQ(bench.core.Snapshot().server_error, "");
}

// Of one that held, until another could write again.
TEST(ObstaclesOfAFormerHolder, EndWithTheFailureOfWrites) {
  AuthorityOptions options = Bench::Options();
  options.check_writes = true;
  Bench bench(options);
  bench.Acquire();
  while (bench.Told() != Certainty::kStandby) {
    bench.Run(seconds(1));
    if (bench.InFlight() == RequestKind::kRead) bench.Deliver();
    if (bench.request) bench.FailWith(ErrorCode::kOutcomeUnknown);
  }
  ASSERT_STREQ(bench.core.Snapshot().refusal_reason, "failed");
  bench.server.EditByHand(
      [](LeaseRecord* record) { *record = Bench::HeldBy("other"); });
  if (bench.request) bench.FailWith(ErrorCode::kConflict);
  bench.Step(WatchEvent{WatchEvent::Kind::kOpened, {}, ""});
  HearOfRenewals(bench, 4);
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
}

}  // namespace
}  // namespace tenure
