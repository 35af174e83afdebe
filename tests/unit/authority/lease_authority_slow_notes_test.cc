// How a standby times its reads and its request for the lease when every call
// to the API server is slow.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kStep = milliseconds(100);

// A standby whose application waits, beside a holder with `activity`.
class SlowStandby : public AuthorityBench {
 public:
  SlowStandby(Duration call, Activity activity)
      : AuthorityBench(Yielding()), call_(call) {
    LeaseRecord held = HeldBy("pod_uid_2");
    held.write = "pod_uid_2:00";
    held.generation = "1";
    held.activity = ActivityReport(1, activity, 7);
    server.CreateByHand(held);
    Step(Tick{});
    Deliver();
    Watch(WatchEvent::Kind::kOpened);
    Step(Watched{true});
  }

  void Watch(WatchEvent::Kind kind) {
    Step(WatchEvent{kind, *server.lease(), ""});
  }

  void StartDryRun() {
    Run(seconds(1));
    EXPECT_EQ(InFlight(), RequestKind::kCheck);
  }

  // The holder stamped this renewal when it sent it.
  void SeeRenewal() {
    server.EditByHand([this](LeaseRecord* record) {
      record->renew_time = WallTime{now.wall.since_epoch -
                                    std::chrono::floor<milliseconds>(call_)};
    });
    Watch(WatchEvent::Kind::kChanged);
  }

  // Whether it sends its request within `limit`.
  bool Requests(Duration renewal_period, Duration limit) {
    std::uint64_t id = 0;
    Duration sent{0};
    for (Duration time{0}; time < limit; time += kStep) {
      if (time % renewal_period == Duration{0}) SeeRenewal();
      if (InFlight() == RequestKind::kWant) return true;
      if (request && std::exchange(id, request->id) != request->id) sent = time;
      Pass(kStep);
      if (request && time + kStep - sent >= call_) Deliver(Duration{0});
      Step(Tick{});
    }
    return false;
  }

 private:
  Duration call_;
};

// A read that is in flight when the renewal arrives takes the request's turn.
TEST(SlowNotes, ReachAnIdleHolderWhateverTheLatency) {
  for (Duration call = seconds(1); call <= seconds(4); call += 2 * kStep) {
    const Duration gap = call > seconds(2) ? call / 2 : call / 4;
    const Duration period = std::max<Duration>(seconds(2), call + gap);
    SlowStandby standby(call, Activity::kIdle);
    EXPECT_TRUE(standby.Requests(period / kStep * kStep, seconds(25)))
        << call / kStep << "00 ms";
  }
}

TEST(SlowNotes, GetHalfAsLongAgainAsTheDryRunTook) {
  SlowStandby standby(seconds(2), Activity::kIdle);
  ASSERT_TRUE(standby.Requests(milliseconds(2'500), seconds(25)));
  EXPECT_EQ(standby.request->limit, seconds(3));
}

// From a renewal, which came during a dry run, to the next read.
Duration ReadsAfter(Duration call, Activity activity, Duration suspended = {}) {
  SlowStandby standby(call, activity);
  standby.StartDryRun();
  standby.Pass(call - milliseconds(500));
  standby.SeeRenewal();
  const Duration renewed = standby.now.instant.boot;
  standby.Deliver(milliseconds(500));
  standby.now.instant.boot += suspended;
  standby.Run(seconds(10));
  EXPECT_EQ(standby.InFlight(), RequestKind::kRead);
  return standby.now.instant.boot - renewed;
}

TEST(SlowNotes, DelayAReadOnlyUntilTheNextRenewalIsDue) {
  EXPECT_EQ(ReadsAfter(seconds(1), Activity::kIdle), milliseconds(2125));
  EXPECT_EQ(ReadsAfter(seconds(2), Activity::kIdle), milliseconds(3250));
  EXPECT_EQ(ReadsAfter(seconds(2), Activity::kIdle, seconds(3)),
            milliseconds(3500));
}

TEST(SlowNotes, DelayAReadToJoinTheQueueBehindAnotherRequest) {
  SlowStandby standby(seconds(2), Activity::kIdle);
  standby.StartDryRun();
  standby.Pass(milliseconds(1'500));
  standby.server.EditByHand([](LeaseRecord* record) {
    record->wanted = "pod_uid_3";
    record->queue = "a 1";
  });
  standby.SeeRenewal();
  standby.Deliver(milliseconds(500));
  standby.Run(seconds(1));
  ASSERT_EQ(standby.InFlight(), RequestKind::kWant);
  standby.Deliver(seconds(2));
  EXPECT_EQ(standby.server.lease()->wanted, "pod_uid_3");
  EXPECT_TRUE(standby.server.lease()->queue.starts_with("a 1\n"));
}

TEST(SlowNotes, DelayNoReadIfTheyCannotBeSent) {
  EXPECT_EQ(ReadsAfter(seconds(3), Activity::kCommand), milliseconds(500));
}

TEST(SlowNotes, DelayNoReadBesideAClientGoHolder) {
  SlowStandby standby(seconds(2), Activity::kIdle);
  standby.StartDryRun();
  standby.server.EditByHand(
      [](LeaseRecord* record) { record->holder = "elector"; });
  standby.Watch(WatchEvent::Kind::kChanged);
  standby.Pass(milliseconds(1'500));
  standby.SeeRenewal();
  standby.Deliver(milliseconds(500));
  EXPECT_EQ(standby.InFlight(), RequestKind::kRead);
}

TEST(SlowNotes, AreThoseThatTakeMoreThanAboutASixteenthOfTheDuration) {
  const Duration bound = milliseconds(875);  // D/2 in whole seconds, over 8
  for (const Duration took : {bound, bound + Duration{1}}) {
    SlowStandby standby(took, Activity::kIdle);
    standby.StartDryRun();
    standby.Deliver(took);
    standby.RunReading(seconds(1));
    EXPECT_EQ(standby.InFlight() == RequestKind::kWant, took == bound);
  }
}

TEST(SlowNotes, AreNotSentLongAfterARenewal) {
  for (const Duration suspended : {milliseconds(124), milliseconds(125)}) {
    SlowStandby standby(seconds(1), Activity::kIdle);
    standby.StartDryRun();
    standby.Deliver(seconds(1));
    standby.Run(seconds(3));
    ASSERT_EQ(standby.InFlight(), RequestKind::kRead);
    standby.SeeRenewal();
    standby.now.instant.boot += suspended;
    standby.Deliver(Duration{0});
    EXPECT_EQ(standby.InFlight() == RequestKind::kWant,
              suspended < milliseconds(125));
  }
}

TEST(SlowNotes, LetTheirSenderFinishAReadBeforeAnIdlePodTakesTheLease) {
  const auto waits = [](const char* wanted, Duration read) {
    AuthorityBench idle(Yielding());
    LeaseRecord released = AuthorityBench::Free();
    released.wanted = wanted;
    idle.server.CreateByHand(released);
    idle.Step(Tick{});
    idle.Deliver(read);
    const Duration free_since = idle.now.instant.boot;
    idle.Run(seconds(5));
    while (idle.InFlight() == RequestKind::kRead) {
      idle.Deliver(read);
      idle.Run(seconds(5));
    }
    EXPECT_EQ(idle.InFlight(), RequestKind::kAcquire);
    return idle.now.instant.boot - free_since;
  };
  EXPECT_EQ(waits("pod_uid_3", milliseconds(100)), seconds(1));
  EXPECT_GE(waits("pod_uid_3", seconds(2)), seconds(3));
  EXPECT_EQ(waits("", seconds(2)), seconds(1));
}

TEST(SlowNotes, AreMeasuredAgainAfterASuspension) {
  SlowStandby standby(seconds(1), Activity::kIdle);
  standby.StartDryRun();
  standby.Deliver(seconds(1));
  standby.Pass(seconds(5));
  standby.now.instant.boot += seconds(5);
  standby.SeeRenewal();
  EXPECT_EQ(standby.InFlight(), RequestKind::kCheck);
}

}  // namespace
}  // namespace tenure
