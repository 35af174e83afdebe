// Replicas of a scheduled job: what a firing costs, and who does it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "sidecar/core/group/jobs/job_verdict.h"
#include "tests/group_sim/conditions.h"
#include "tests/group_sim/scene.h"
#include "tests/group_sim/scheduled_replica.h"

namespace tenure::group_sim {
namespace {

class Replicas : public Scene {
 public:
  void Add(int count, std::map<std::string, std::string> options) {
    const auto spec = SpecOf(std::move(options));
    for (int i = 0; i < count; ++i) {
      all.emplace_back(&world(), &ledger, world().AddSidecar(),
                       ScheduledReplica::Habits{spec, [this] { return work; }});
    }
  }
  ScheduledReplica* AwaitWorker() {
    for (int i = 0; i < 10'000; ++i) {
      for (ScheduledReplica& replica : all) {
        if (replica.working()) return &replica;
      }
      world().Run(100ms);
    }
    return nullptr;
  }
  const group::JobRecord& record() {
    return *world().server.objects().at(GroupNames().Job(kJobKey)).job;
  }
  // Beyond the members' renewals.
  std::int64_t requests() { return world().checker.count("groupRequest"); }

  FiringLedger ledger{&world()};
  std::deque<ScheduledReplica> all;
  ScheduledReplica::Work work{100ms};
};

std::int64_t RequestsOfSixtyFirings(int replicas) {
  Replicas pods;
  pods.Add(replicas, {{"schedule", "@every 1s"}});
  pods.world().Run(10'500ms);
  const WallTime from = pods.ledger.now();
  const std::int64_t before = pods.requests();
  pods.world().Run(60s);
  pods.ledger.CheckAllDone(pods.all.front().spec(), from, pods.ledger.now());
  return pods.requests() - before;
}

TEST(Schedules, FiftyReplicasSendNoMoreRequestsThanThree) {
  // Create the lock, read, begin, store the result, delete the lock. One firing
  // in twenty outlives a renewal, and so reads its lock (S21).
  for (const int replicas : {3, 50}) {
    const std::int64_t requests = RequestsOfSixtyFirings(replicas);
    EXPECT_GE(requests, 60 * 5);
    EXPECT_LE(requests, 60 * 5 + 10);
  }
}

TEST(Schedules, FewOfFiftyReplicasCollideWhenTheLastWorkerIsGone) {
  Replicas pods;
  pods.Add(50, {{"schedule", "@every 10s"}});
  pods.world().Run(15s);
  std::int64_t requests = 0;
  for (int i = 0; i < 10; ++i) {
    for (ScheduledReplica& replica : pods.all) {
      if (replica.sidecar()->identity() ==
          pods.ledger.attempts().back().member) {
        replica.Terminate();
      }
    }
    pods.world().Run(1s);
    const std::int64_t before = pods.requests();
    pods.world().Run(9s);
    requests += pods.requests() - before;
  }
  EXPECT_EQ(pods.ledger.attempts().size(), 11U);
  EXPECT_LE(requests, 10 * 5 * 3 / 2);
}

TEST(Schedules, NoRequestIsSentBetweenFiringsOrDuringTheWork) {
  Replicas pods;
  pods.work.length = 100s;
  pods.Add(3, {{"schedule", "@every 10m"}});
  pods.world().Run(5s);
  std::int64_t before = pods.requests();
  pods.world().Run(590s);
  EXPECT_EQ(pods.requests(), before);
  pods.world().Run(10s);
  before = pods.requests();
  pods.world().Run(90s);
  EXPECT_EQ(pods.requests(), before);
  EXPECT_EQ(pods.ledger.attempts().size(), 1U);
}

TEST(Schedules, AFailingJobRunsOnceInFiveReplicas) {
  Replicas pods;
  pods.work.code = 1;
  pods.Add(5, {{"schedule", "@every 5m"}});
  pods.world().Run(590s);
  EXPECT_EQ(pods.ledger.attempts().size(), 1U);
}

TEST(Schedules, EachRetryGoesToAnotherPod) {
  Replicas pods;
  pods.work.code = 1;
  pods.Add(2, {{"schedule", "@every 10m"}, {"retries", "3"}});
  pods.world().Run(1100s);
  const auto& attempts = pods.ledger.attempts();
  ASSERT_EQ(attempts.size(), 4U);
  for (std::size_t i = 1; i < attempts.size(); ++i) {
    EXPECT_NE(attempts[i].member, attempts[i - 1].member);
  }
}

TEST(Schedules, ARolloutDuringTheWorkResumesItInANewPod) {
  Replicas pods;
  pods.work.length = 60s;
  pods.Add(3, {{"schedule", "@every 10m"}});
  pods.AwaitWorker();
  for (ScheduledReplica& replica : pods.all) replica.Terminate();
  pods.Add(3, {{"schedule", "@every 10m"}});
  pods.world().Run(100s);
  const auto& attempts = pods.ledger.attempts();
  ASSERT_EQ(attempts.size(), 2U);
  EXPECT_EQ(attempts[1].scheduled, attempts[0].scheduled);
  EXPECT_TRUE(attempts[1].recorded);
}

// As tests/cluster/test_schedules.py, at every phase of the two periods.
TEST(Schedules, RolloutsAnEditAndFaultsOfOtherMembersCostNoFiring) {
  for (Duration phase = 0s; phase < 12s; phase += 190ms) {
    SCOPED_TRACE(phase.count());
    Replicas pods;
    pods.work.length = 800ms;
    const auto roll_out = [&pods](const std::string& schedule) {
      for (int i = 0; i < 3; ++i) {
        pods.Add(1, {{"schedule", schedule}, {"retryPause", "100ms"}});
        pods.world().Run(2300ms);
        if (pods.all.size() > 3) pods.all.at(pods.all.size() - 4).Terminate();
      }
    };
    pods.world().Run(phase);
    for (const char* const schedule : {"@every 4s", "@every 3s"}) {
      roll_out(schedule);
      const WallTime from = pods.ledger.now();
      pods.Joined()->Kill();
      pods.Joined()->Freeze(22s, 0s);
      roll_out(schedule);
      pods.world().Run(25s);
      const WallTime to = pods.ledger.now();
      pods.world().Run(3s);
      const cron::Schedule& firings = pods.all.back().spec().schedule;
      for (WallTime at = *firings.Next(from); at <= to;
           at = *firings.Next(at)) {
        const auto attempts = pods.ledger.AttemptsAt(at);
        EXPECT_TRUE(!attempts.empty() && attempts.back()->recorded) << schedule;
      }
    }
  }
}

TEST(Schedules, TheWorkOfADeadPodIsResumed) {
  Replicas pods;
  pods.work.length = 60s;
  pods.Add(3, {{"schedule", "@every 10m"}});
  ScheduledReplica* const worker = pods.AwaitWorker();
  worker->sidecar()->Kill();
  worker->Kill();
  pods.world().Run(120s);
  ASSERT_EQ(pods.ledger.attempts().size(), 2U);
  EXPECT_TRUE(pods.ledger.attempts()[1].recorded);
  EXPECT_EQ(pods.record().results.at(1).outcome,
            group::JobResult::Outcome::kInterrupted);
}

TEST(Schedules, WorkThatOutlastsAnOutageIsNotRepeated) {
  Replicas pods;
  pods.work = {30s, 0, true};
  pods.Add(3, {{"schedule", "@every 10m"}});
  pods.AwaitWorker();
  WorkThroughOutage(&pods.world(), 120s);
  pods.world().Run(300s);
  EXPECT_EQ(pods.ledger.attempts().size(), 1U);
  EXPECT_TRUE(pods.record().last_success);
}

TEST(Schedules, AJobGetsAKeyThatOtherPodsKeepBusy) {
  Replicas pods;
  for (int i = 0; i < 2; ++i) {
    pods.world().AddLocker(pods.world().AddSidecar(),
                           {[] { return Job{.key = kJobKey, .work = 200ms}; }});
  }
  pods.Add(3, {{"schedule", "@every 20s"}});
  const WallTime from = pods.ledger.now();
  pods.world().Run(110s);
  pods.ledger.CheckAllDone(pods.all.front().spec(), from, pods.ledger.now());
}

TEST(Schedules, AHungFunctionWithRetriesLeftFailsAndKeepsItsKey) {
  Replicas pods;
  pods.work = {24h, 0, true};
  pods.Add(
      3, {{"schedule", "@every 10m"}, {"maxRuntime", "30s"}, {"retries", "3"}});
  pods.AwaitWorker();
  const WallTime scheduled = pods.ledger.attempts().front().scheduled;
  pods.world().Run(28s);
  EXPECT_FALSE(group::FailedFiring(pods.record(), pods.ledger.now()));
  for (const Duration pause : {3s, 60s, 1200s}) {
    pods.world().Run(pause);
    EXPECT_EQ(group::FailedFiring(pods.record(), pods.ledger.now()), scheduled);
  }
  EXPECT_EQ(pods.ledger.attempts().size(), 1U);
}

TEST(Schedules, ARollbackAfterTheAlertStillRunsTheFiring) {
  Replicas pods;
  pods.Add(2, {{"schedule", "@every 2h"}});
  pods.world().Run(10s);
  for (ScheduledReplica& replica : pods.all) replica.Terminate();
  const WallTime firing = pods.record().next;
  pods.world().Run(firing.since_epoch + 30min - pods.ledger.now().since_epoch);
  EXPECT_EQ(group::UnattendedAt(pods.record(), {}),
            WallTime{firing.since_epoch + 15min});
  pods.Add(2, {{"schedule", "@every 2h"}});
  pods.world().Run(10s);
  pods.ledger.CheckAllDone(pods.all.back().spec(), {firing.since_epoch - 1s},
                           firing);
  EXPECT_GT(group::UnattendedAt(pods.record(), {}), pods.ledger.now());
}

TEST(Schedules, ACallerThatCannotStartTakesNothingFromWorkingPods) {
  Replicas pods;
  Sidecar* const broken = pods.Joined();
  Thread thread(&pods.world().queue);
  const auto crash = [&] {
    group::Call call;
    call.verb = group::Call::Verb::kSchedule;
    call.grant = "job-broken";
    call.key = kJobKey;
    call.job = SpecOf({{"schedule", "@every 1h"}});
    call.error = "no command";
    broken->Submit(call, &thread, [](const group::Reply&) {});
    pods.world().Run(3s);
  };
  crash();
  EXPECT_EQ(pods.record().start_error, "no command");
  pods.Add(2, {{"schedule", "@every 10s"}});
  pods.world().Run(5s);
  const WallTime from = pods.ledger.now();
  for (int i = 0; i < 20; ++i) {
    crash();
    EXPECT_EQ(pods.record().start_error, "");
    EXPECT_EQ(pods.record().schedule, "@every 10s");
  }
  const WallTime to = pods.ledger.now();
  pods.world().Run(3s);
  pods.ledger.CheckAllDone(pods.all.front().spec(), from, to);
}

}  // namespace
}  // namespace tenure::group_sim
