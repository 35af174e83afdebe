// How slow pods get a turn, and how they leave one to other pods.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/authority/renewal_schedule.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

// A holder whose writes all take `write`, and which gets no request.
class DistantHolder : public AuthorityBench {
 public:
  explicit DistantHolder(Duration write,
                         const AuthorityOptions& options = Yielding())
      : AuthorityBench(options), write_(write) {
    server.CreateByHand(Free());
    Step(Tick{});
    Deliver();
    RunReading(2s);
    Deliver(write);
    EXPECT_EQ(Told(), Certainty::kHeld);
  }

  // Runs up to 30 jobs of a second each, and returns how many were admitted.
  int RunJobs(const std::string& run_id) {
    const std::int64_t generation = Ask().generation;
    const WorkRun job{run_id, "exec"};
    int jobs = 0;
    for (; jobs < 30; ++jobs) {
      Step(KeepRun{job});
      if (ReplyCode(Step(StartWork{generation, job}))) break;
      RenewFor(1s);
      Step(FinishWork{generation, job});
    }
    return jobs;
  }

 private:
  void RenewFor(Duration time) {
    for (; time > 0s; time -= 100ms) {
      Pass(100ms);
      if (request) in_flight_for_ += 100ms;
      if (in_flight_for_ >= write_) {
        in_flight_for_ = 0s;
        Deliver(0s);
      }
      Step(Tick{});
    }
  }

  Duration write_;
  Duration in_flight_for_{0};
};

TEST(HolderTurns, CommandsGiveWayAfterARenewDeadlineIfNoRequestCanArrive) {
  EXPECT_EQ(DistantHolder(2000ms).RunJobs(""), 30);
  EXPECT_EQ(DistantHolder(2100ms).RunJobs(""), 10);
}

TEST(HolderTurns, RunsGiveWayIfWritesExceed900MsAndASixteenthOfTheDuration) {
  EXPECT_EQ(DistantHolder(900ms).RunJobs("bill"), 30);
  EXPECT_EQ(DistantHolder(1000ms).RunJobs("bill"), 10);
  AuthorityOptions longer = Yielding();
  longer.times.lease_duration_seconds = 16;
  EXPECT_EQ(DistantHolder(1000ms, longer).RunJobs("bill"), 30);
}

TEST(HolderTurns, NoJobStartsWhileTheReleaseWaitsForARenewal) {
  DistantHolder holder(2100ms);
  holder.RunJobs("");
  ASSERT_EQ(holder.InFlight(), RequestKind::kRenew);
  EXPECT_EQ(holder.Told(), Certainty::kHeld);
  EXPECT_EQ(ReplyCode(holder.Step(StartWork{holder.Ask().generation})),
            ErrorCode::kConflict);
  holder.Deliver(500ms);
  EXPECT_EQ(holder.InFlight(), RequestKind::kRelease);
}

TEST(HolderTurns, TheNextTermDoesNotCancelAReleaseThatWaitsForARenewal) {
  for (const bool released : {true, false}) {
    DistantHolder holder(2800ms);
    const std::int64_t generation = holder.Ask().generation;
    ASSERT_EQ(holder.InFlight(), RequestKind::kRenew);
    holder.Step(Watched{true});
    holder.Step(ClientTerm{generation, "1", true});
    holder.Step(ClientTerm{generation, "1", false, !released});
    holder.Step(Watched{false});
    holder.Pass(100ms);
    holder.Step(Watched{true});
    const auto code = ReplyCode(holder.Step(ClientTerm{generation, "2", true}));
    EXPECT_EQ(code == ErrorCode::kConflict, released);
    holder.Deliver(2700ms);
    EXPECT_EQ(holder.InFlight() == RequestKind::kRelease, released);
  }
}

TEST(HolderTurns, NorDoesATermThatArrivesBeforeItsDemand) {
  DistantHolder holder(2800ms);
  const std::int64_t generation = holder.Ask().generation;
  holder.Step(Watched{true});
  holder.Step(ClientTerm{generation, "1", false});
  holder.Step(Watched{false});
  EXPECT_EQ(ReplyCode(holder.Step(ClientTerm{generation, "2", true})),
            ErrorCode::kConflict);
}

TEST(HolderTurns, ASilentTermThatReturnsKeepsTheLease) {
  DistantHolder holder(2800ms);
  const std::int64_t generation = holder.Ask().generation;
  holder.Step(Watched{true});
  holder.Step(ClientTerm{generation, "silent", true});
  holder.Step(ClientTerm{generation, "released", false});
  holder.Step(Watched{false});
  holder.Step(Watched{true});
  EXPECT_FALSE(ReplyCode(holder.Step(ClientTerm{generation, "2", true})));
}

TEST(HolderTurns, AHolderThatIsTooSlowForRequestsLeavesAnOpenTurn) {
  AuthorityOptions fast = Yielding();
  fast.times = *TimesForPreset("fast");
  fast.step_aside_after = 1s;
  DistantHolder holder(500ms, fast);
  EXPECT_EQ(holder.RunJobs(""), 2);
  holder.Deliver(500ms);
  ASSERT_EQ(holder.InFlight(), RequestKind::kRelease);
  EXPECT_EQ(holder.request->write.queue,
            "* 1200\n" + ShortHash(fast.identity) + " 2000");
}

TEST(HolderTurns, AnIdleHolderRenewsEarlyOnlyIfItIsTooSlowForRequests) {
  AuthorityOptions patient = Yielding();
  patient.times = *TimesForPreset("patient");  // R/5 = 21.4 s, 0.9 P = 23.4 s
  EXPECT_EQ(DistantHolder(22s, patient).InFlight(), RequestKind::kRenew);
  DistantHolder holder(21s, patient);
  holder.Run(2399ms);
  EXPECT_EQ(holder.InFlight(), std::nullopt);
  holder.Run(1ms);
  EXPECT_EQ(holder.InFlight(), RequestKind::kRenew);
}

// A standby whose application waits. Its dry run is in flight.
class DistantStandby : public AuthorityBench {
 public:
  DistantStandby() : AuthorityBench(Yielding()) {
    LeaseRecord held = HeldBy("pod_uid_2");
    held.write = "pod_uid_2:00";
    held.generation = "1";
    server.CreateByHand(held);
    Step(Tick{});
    Deliver();
    Step(WatchEvent{WatchEvent::Kind::kOpened, {}, ""});
    Step(Watched{true});
    Run(1s);
    EXPECT_EQ(InFlight(), RequestKind::kCheck);
  }

  void SeeHolderWrite() {
    server.EditByHand(
        [this](LeaseRecord* record) { record->renew_time = now.wall; });
    Step(WatchEvent{WatchEvent::Kind::kChanged, *server.lease(), ""});
  }

  // The request in flight takes `write`, and a renewal gets there first.
  void LoseToRenewal(Duration write) {
    ASSERT_TRUE(request);
    Pass(write);
    SeeHolderWrite();
    Deliver(0s);
  }

  void ConflictForFiveSeconds() {
    for (int i = 0; i < 10; ++i) {
      ASSERT_EQ(InFlight(), RequestKind::kWant) << i;
      LoseToRenewal(500ms);
    }
  }
};

TEST(StandbyTurns, AnUrgentCallerAcquiresInAnOpenTurnInsteadOfJoining) {
  for (const bool urgent : {false, true}) {
    DistantStandby standby;
    if (urgent) standby.Step(Urgent{});
    standby.server.EditByHand([&standby](LeaseRecord* record) {
      record->released = standby.now.wall;
      record->holder = "";
      record->duration_seconds = 1;
      record->queue = "* 3000";
    });
    standby.SeeHolderWrite();
    standby.Deliver(200ms);
    EXPECT_EQ(standby.InFlight(),
              urgent ? RequestKind::kAcquire : RequestKind::kWant);
  }
}

TEST(StandbyTurns, FiveSecondsOfConflictsLeadToAPauseOfTwoRoundTrips) {
  DistantStandby standby;
  standby.Deliver(500ms);
  standby.ConflictForFiveSeconds();
  standby.Run(999ms);
  EXPECT_EQ(standby.InFlight(), std::nullopt);
  standby.Run(1ms);
  EXPECT_EQ(standby.InFlight(), RequestKind::kWant);
}

TEST(StandbyTurns, APodThatShutsDownWithdrawsItsRequestWithoutThatPause) {
  DistantStandby standby;
  standby.Deliver(500ms);
  standby.Deliver(500ms);
  standby.Step(Watched{false});
  standby.RunReading(1s);
  standby.ConflictForFiveSeconds();
  standby.RunReading(1s);
  standby.Step(Drain{});
  standby.LoseToRenewal(500ms);
  ASSERT_EQ(standby.InFlight(), RequestKind::kWant);
  EXPECT_EQ(standby.request->write.wanted, "");
}

}  // namespace
}  // namespace tenure
