#include "sidecar/core/authority/kernel/silence.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/core/authority/kernel/observation.h"
#include "sidecar/support/base/prng.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

TEST(S23Text, NeverClaimsMoreThanTheTrueTime) {
  Prng random(1);
  for (int i = 0; i < 1000; ++i) {
    const auto drift = static_cast<std::int32_t>(random.Below(100'000));
    const auto truth = static_cast<std::int32_t>(1 + random.Below(100'000));
    const Duration measured = TakeOverWait(truth, drift);  // by a fast clock
    const std::string text = SilenceText({"s", measured}, drift);
    EXPECT_EQ(ReadSilence(text, 0).value().length, std::chrono::seconds(truth));
    EXPECT_EQ(ReadSilence(text, drift).value().length, measured);
    EXPECT_LT(ReadSilence(SilenceText({"s", measured - 1ns}, drift), drift)
                  .value()
                  .length,
              measured);
  }
}

TEST(S23Text, AnythingElseIsNoNote) {
  for (const char* text : {"", "s", " 1", "s -1", "s 1 2", "s 4294967296"}) {
    EXPECT_FALSE(ReadSilence(text, 0)) << text;
  }
}

TEST(S23Stay, FitsIntoTheDrainTimeout) {
  EXPECT_EQ(LeastObservation(0s), 8s);
  EXPECT_EQ(LeastObservation(1s), 0s);
  EXPECT_EQ(LeastObservation(6s), 4s);
  EXPECT_EQ(LeastObservation(1h), 8s);
}

LeaseRecord OfDeadHolder() {
  LeaseRecord record = AuthorityBench::HeldBy("dead");
  record.write = "dead:1";
  record.renew_time = WallTime{1h};
  return record;
}

LeaseRecord WithSilence(LeaseRecord record, Duration length) {
  record.silence = SilenceText({StateHashOf(record), length}, 0);
  return record;
}

TEST(S23Reader, NeverCountsATimeTwice) {
  Observation seen(AuthorityBench::Options());
  seen.See(OfDeadHolder(), {1s, 1s});
  seen.See(WithSilence(OfDeadHolder(), 3s), {6s, 6s});
  EXPECT_EQ(seen.FreeIn({6s, 6s}), 10'150ms);
  seen.See(WithSilence(OfDeadHolder(), 10s), {7s, 7s});
  EXPECT_EQ(seen.FreeIn({8s, 8s}), 4050ms);
}

TEST(S23Reader, CountsOnByTheSlowerClock) {
  Observation seen(AuthorityBench::Options());
  seen.See(WithSilence(OfDeadHolder(), 10s), {});
  EXPECT_EQ(seen.FreeIn({1h, 1s}), 4050ms);
  EXPECT_EQ(seen.FreeIn({1s, 1h}), 4050ms);
}

TEST(S23Reader, ANoteOfOneLeaseDurationCoversTheWait) {
  for (const Duration length : {14'999ms, 15'000ms}) {
    Observation seen(AuthorityBench::Options());
    seen.See(WithSilence(OfDeadHolder(), length), {});
    EXPECT_EQ(seen.ProvedByNote(), length == 15s);
  }
}

TEST(S23Reader, AHolderIsOverdueByEitherClockOrByALongerNote) {
  Observation seen(AuthorityBench::Options());
  seen.See(OfDeadHolder(), {});
  const auto overdue = [&](Duration observed, std::chrono::microseconds age) {
    return seen.Overdue({{observed, observed}, WallTime{1h + age}}, 5s);
  };
  EXPECT_FALSE(overdue(5s - 1ns, 5s - 1us));
  EXPECT_TRUE(overdue(5s, 0s));
  EXPECT_TRUE(overdue(0s, 5s));
  seen.See(WithSilence(OfDeadHolder(), 1s), {1010ms, 1010ms});
  EXPECT_FALSE(overdue(1010ms, 0s));
  seen.See(WithSilence(OfDeadHolder(), 1001ms), {1010ms, 1010ms});
  EXPECT_TRUE(overdue(1010ms, 0s));
}

TEST(S23Reader, AnyChangeVoidsANote) {
  std::vector<LeaseRecord> changed(7, WithSilence(OfDeadHolder(), 1min));
  changed[0].uid = "new";
  changed[1].holder = "new";
  changed[2].duration_seconds = 14;
  changed[3].acquire_time = changed[4].renew_time = WallTime{2h};
  changed[5].generation = "2";
  changed[6].write = "dead:2";
  for (const LeaseRecord& record : changed) {
    Observation seen(AuthorityBench::Options());
    seen.See(record, {});
    EXPECT_EQ(seen.FreeIn({}), 15'150ms);
    // A restore brings the noted state back.
    seen.See(WithSilence(OfDeadHolder(), 1min), {});
    seen.See(WithSilence(OfDeadHolder(), 2min), {});
    EXPECT_EQ(seen.FreeIn({}), 15'150ms);
  }
}

// A pod whose application has tried for the lease once.
class TryingPod : public AuthorityBench {
 public:
  explicit TryingPod(const LeaseRecord& record) : AuthorityBench(Staying()) {
    server.CreateByHand(record);
    Step(Asked{now.instant, false});
    Deliver(0s);
  }
  Duration TimeToExit() {
    const Duration from = now.instant.boot;
    Step(Drain{});
    RunAnswering(0s);
    while (!core.Snapshot().finished && now.instant.boot < from + 1min) {
      RunAnswering(100ms);
    }
    return now.instant.boot - from;
  }

 private:
  static AuthorityOptions Staying() {
    AuthorityOptions options = Yielding();
    options.least_observation = 8s;
    options.check_writes = true;
    return options;
  }
};

TEST(S23Writer, TheThirdTryGetsADeadHoldersLease) {
  TryingPod first(OfDeadHolder());
  EXPECT_EQ(first.TimeToExit(), 8s);
  TryingPod second(*first.server.lease());
  EXPECT_EQ(second.TimeToExit(), 7200ms);
  EXPECT_FALSE(Changed(*first.server.lease(), *second.server.lease()));
  TryingPod third(*second.server.lease());
  EXPECT_EQ(third.core.Snapshot().holder, "");
  third.Deliver();
  EXPECT_EQ(third.Told(), Certainty::kHeld);
  EXPECT_EQ(third.server.lease()->silence, "");
}

TEST(S23Writer, ARenewalEndsTheStayWithoutANote) {
  TryingPod pod(OfDeadHolder());
  pod.server.EditByHand([](LeaseRecord* record) { record->write = "dead:2"; });
  EXPECT_EQ(pod.TimeToExit(), 1500ms);
  EXPECT_EQ(pod.server.lease()->silence, "");
}

TEST(S23Writer, TheTimeOfTheLastRenewalDecidesWhetherToStay) {
  const auto stay = [](std::chrono::seconds age, Duration write) {
    LeaseRecord record = OfDeadHolder();
    record.renew_time = WallTime{AuthorityBench().now.wall.since_epoch - age};
    TryingPod pod(record);
    pod.Deliver(write);
    return pod.TimeToExit();
  };
  EXPECT_EQ(stay(7s, 0s), 0s);
  EXPECT_EQ(stay(8s, 0s), 8s);
  EXPECT_EQ(stay(-1h, 0s), 8s);
  EXPECT_EQ(stay(8s, 3s), 0s) << "a conflict could cost a live holder its term";
  EXPECT_EQ(stay(15s, 3s), 5s);
}

TEST(S23Writer, ANewLeaseGetsANoteWithoutAStay) {
  TryingPod pod(AuthorityBench::HeldBy(""));
  pod.RunAnswering(5050ms);
  EXPECT_EQ(pod.TimeToExit(), 0s);
  EXPECT_TRUE(pod.server.lease()->silence.ends_with(" 5000"));
}

TEST(S23Writer, AnUnreadableLeaseGetsNoNote) {
  LeaseRecord record = OfDeadHolder();
  record.unreadable = "garbled";
  EXPECT_EQ(TryingPod(record).TimeToExit(), 0s);
}

TEST(S23Writer, AFailedReadEndsTheStay) {
  for (const ErrorCode code : {ErrorCode::kForbidden, ErrorCode::kNotSent}) {
    TryingPod pod(OfDeadHolder());
    pod.Deliver();
    pod.Step(Drain{});
    pod.Run(2s);
    pod.FailWith(code);
    EXPECT_TRUE(pod.core.Snapshot().finished);
  }
}

TEST(S23Writer, APodDoesNotStayDuringAnOutageOrAfterTheProof) {
  TryingPod cut_off(OfDeadHolder());
  cut_off.FailWith(ErrorCode::kNotSent);
  EXPECT_EQ(cut_off.TimeToExit(), 0s);

  AuthorityBench uninformed;
  uninformed.Step(Watched{true});
  uninformed.FailWith(ErrorCode::kNotSent);
  uninformed.Step(Drain{});
  EXPECT_TRUE(uninformed.core.Snapshot().finished);

  TryingPod first(OfDeadHolder());
  LeaseRecord proved = WithSilence(*first.server.lease(), 1min);
  proved.paused = "maintenance";
  TryingPod last(proved);
  EXPECT_EQ(last.TimeToExit(), 0s);
  EXPECT_EQ(last.server.lease()->silence, proved.silence);
}

TEST(S23Writer, ThreeConflictsEndTheAttempt) {
  TryingPod pod(OfDeadHolder());
  pod.RunAnswering(9s);
  pod.Step(Drain{});
  for (int conflicts = 0; conflicts < 3; ++conflicts) {
    if (conflicts > 0) pod.Deliver();
    ASSERT_EQ(pod.InFlight(), RequestKind::kWant);
    pod.FailWith(ErrorCode::kConflict);
  }
  EXPECT_TRUE(pod.core.Snapshot().finished);
}

}  // namespace
}  // namespace tenure
