// O4 for jobs under a lease, under the conditions of real deployments. Each
// scenario returns what went wrong, or "".
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <deque>
#include <set>
#include <string>

#include "tests/sim/calm_world.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

// Makes the calls of `tenure exec -- sleep 2`, again and again.
class JobLoop {
 public:
  JobLoop(World* world, int node, Duration length = seconds(2))
      : world_(world), pod_(&world->node(node)), length_(length) {}

  // The caller advances the time between two steps.
  void Step() {
    const TrueTime now = world_->scene().now();
    if (now >= heartbeat_at_) {
      Send(ControlRequest::Kind::kKeep);
      heartbeat_at_ = now + seconds(1);
    } else if (generation_ == 0) {
      const CertaintyAnswer answer = pod_->AnswerNow(0);
      if (answer.certainty != Certainty::kHeld) return;
      generation_ = answer.generation;
      ends_at_ = now + length_;
      Send(ControlRequest::Kind::kWork);
    } else if (now >= ends_at_) {
      Send(ControlRequest::Kind::kDone);
      generation_ = 0;
      heartbeat_at_ = now;
      ++completed_;
    }
  }
  void GiveUp() { Send(ControlRequest::Kind::kLeft); }

  bool running() const { return generation_ != 0; }
  int completed() const { return completed_; }

 private:
  void Send(ControlRequest::Kind kind) {
    pod_->Control({kind, 0, generation_, {"", std::to_string(completed_)}},
                  [this](const ControlReply& reply) {
                    if (reply.error) generation_ = 0;
                  });
  }

  World* const world_;
  SimNode* const pod_;
  const Duration length_;
  std::int64_t generation_ = 0;  // of the running job
  TrueTime heartbeat_at_{0};
  TrueTime ends_at_{0};
  int completed_ = 0;
};

WorldPlan PlanForJobs(int nodes) {
  WorldPlan plan = CalmPlan(nodes, minutes(30));
  plan.traits.applications.assign(static_cast<std::size_t>(nodes),
                                  Application::kNeverAsks);
  return plan;
}

// Whether a job of `waiter` starts within `timeout`, while `others` go on.
bool JobStarts(World* world, JobLoop* waiter, Duration timeout,
               std::initializer_list<JobLoop*> others = {}) {
  const TrueTime limit = world->scene().now() + timeout;
  while (world->scene().now() < limit) {
    for (JobLoop* const other : others) other->Step();
    waiter->Step();
    world->RunUntil(world->scene().now() + milliseconds(20));
    if (waiter->running()) return true;
  }
  waiter->GiveUp();
  return false;
}

std::string JobBesideTwoBusyPods(Duration distance) {
  World world(PlanForJobs(3));
  world.service().link(2).distance = distance;
  world.RunUntil(minutes(1));
  JobLoop first(&world, 0);
  JobLoop second(&world, 1);
  JobLoop third(&world, 2);
  if (!JobStarts(&world, &first, minutes(1), {&second})) return "no job runs";
  if (JobStarts(&world, &third, minutes(1), {&first, &second})) return "";
  return first.completed() > 5 && second.completed() > 5
             ? "a job times out while other pods run many"
             : "the other pods do not take turns either";
}

TEST(FarPod, GetsALeaseThatTwoOthersTakeInTurn) {
  ASSERT_EQ(JobBesideTwoBusyPods(Duration{0}), "");
  EXPECT_EQ(JobBesideTwoBusyPods(kFarPodDelay), "");
}

// The most jobs that one of three near pods runs during one wait of a far pod.
int MostJobsAhead(Duration distance, Duration job, bool watch_denied = false,
                  Duration near_distance = Duration{0}) {
  World world(PlanForJobs(4));
  for (const int near : {0, 1, 2}) {
    world.service().link(near).distance = near_distance;
  }
  world.service().link(3).distance = distance;
  world.RunUntil(minutes(1));
  if (watch_denied) {
    world.service().ForbidUntil(world.scene().now() + seconds(3));
    world.service().BreakWatches(3);
    world.RunUntil(world.scene().now() + seconds(10));
  }
  std::array pods{JobLoop(&world, 0, job), JobLoop(&world, 1, job),
                  JobLoop(&world, 2, job), JobLoop(&world, 3, job)};
  std::array<int, 3> before{};
  int most = 0;
  const TrueTime end = minutes(near_distance > Duration{0} ? 10 : 6);
  while (world.scene().now() < end) {
    for (JobLoop& pod : pods) pod.Step();
    world.RunUntil(world.scene().now() + milliseconds(20));
    for (std::size_t i = 0; i < before.size(); ++i) {
      most = std::max(most, pods[i].completed() - before[i]);
      if (pods[3].running()) before[i] = pods[i].completed();
    }
  }
  for (const JobLoop& pod : pods) EXPECT_GE(pod.completed(), 3);
  return most;
}

TEST(FarPod, WaitsForThreeJobsOfEachOtherPodAtMost) {
  for (const int one_way : {0, 3, 10, 50, 200, 400}) {
    for (const int job : {2, 7}) {
      EXPECT_LE(MostJobsAhead(milliseconds(one_way), seconds(job)), 3)
          << one_way << " ms, jobs of " << job << " s";
    }
  }
  EXPECT_LE(MostJobsAhead(kFarPodDelay, milliseconds(200)), 3);
  EXPECT_LE(MostJobsAhead(kFarPodDelay, seconds(2), true), 3);
}

// The holder always has a renewal in flight, and few requests get through.
// While a pod waits, no other works for more than 70 s.
TEST(SlowServer, PodsStillTakeTurns) {
  for (const int one_way : {500, 800, 1100, 1400}) {
    for (const int further : {0, 25}) {
      for (const int job : {1, 2}) {
        EXPECT_LE(MostJobsAhead(milliseconds(one_way + further), seconds(job),
                                false, milliseconds(one_way)),
                  70 / job)
            << one_way << " + " << further << " ms, jobs of " << job << " s";
      }
    }
  }
}

int JobsBesideAnIdlePod(Duration distance) {
  World world(PlanForJobs(2));
  for (const int node : {0, 1}) world.service().link(node).distance = distance;
  world.RunUntil(minutes(1));
  JobLoop pod(&world, 0, milliseconds(500));
  EXPECT_TRUE(JobStarts(&world, &pod, minutes(2)));
  const TrueTime end = world.scene().now() + minutes(5);
  while (world.scene().now() < end) {
    pod.Step();
    world.RunUntil(world.scene().now() + milliseconds(20));
    const std::string holder = world.service().lease(0).lease()->holder;
    if (PodOf(holder) == "pod-1") return 0;
  }
  return pod.completed();
}

TEST(SlowServer, AnIdlePodDoesNotTakeTheLeaseFromABusyOne) {
  const int usual = JobsBesideAnIdlePod(Duration{0});
  ASSERT_GT(usual, 500);
  EXPECT_EQ(JobsBesideAnIdlePod(milliseconds(900)), usual);
  // No request could arrive, so the pod leaves a gap after each 10 s of jobs.
  EXPECT_GE(JobsBesideAnIdlePod(milliseconds(1400)), usual * 4 / 10);
}

TEST(FarPod, KeepsItsTermWhileNearPodsJoinAndLeaveTheQueue) {
  constexpr int kPods = 9;
  World world(PlanForJobs(kPods));
  world.service().link(0).distance = milliseconds(500);
  world.RunUntil(minutes(1));
  std::deque<JobLoop> pods;
  for (int pod = 0; pod < kPods; ++pod)
    pods.emplace_back(&world, pod, minutes(9));
  ASSERT_TRUE(JobStarts(&world, &pods[0], minutes(1)));
  world.RunUntil(world.scene().now() + seconds(2));
  world.service().lease(0).EditByHand(
      [](LeaseRecord* lease) { lease->queue = "waiting 500"; });
  std::set<std::string> queues;
  for (std::size_t step = 0; step < 1000; ++step) {
    pods[0].Step();
    pods[1].Step();
    for (std::size_t pod = 2; pod < pods.size(); ++pod) {
      (step + 5 * pod) % 35 < 20 ? pods[pod].Step() : pods[pod].GiveUp();
    }
    world.RunUntil(world.scene().now() + milliseconds(100));
    ASSERT_EQ(world.node(0).AnswerNow(0).certainty, Certainty::kHeld) << step;
    queues.insert(world.service().lease(0).lease()->queue);
  }
  EXPECT_GT(queues.size(), 10U);
}

std::string JobsAfterAHoldersDeath(Duration timeout) {
  World world(PlanForJobs(2));
  world.RunUntil(minutes(1));
  JobLoop killed(&world, 0);
  if (!JobStarts(&world, &killed, minutes(1))) return "no job runs";
  world.node(0).Crash(minutes(30));
  SimNode& pod = world.node(1);
  pod.Crash(seconds(30));
  for (int tick = 0; tick < 5; ++tick) {
    for (const int last = pod.process(); pod.process() == last;) {
      world.RunUntil(world.scene().now() + milliseconds(20));
    }
    JobLoop job(&world, 1);
    if (JobStarts(&world, &job, timeout)) return "";
    pod.Drain();
  }
  return PodOf(world.service().lease(0).lease()->holder) == "pod-0"
             ? "no short-lived pod gets a dead holder's lease"
             : "the dead holder is gone, yet no job runs";
}

TEST(ShortTimeout, ALaterPodGetsTheLeaseOfADeadHolder) {
  ASSERT_EQ(JobsAfterAHoldersDeath(seconds(30)), "");
  EXPECT_EQ(JobsAfterAHoldersDeath(seconds(10)), "");
  EXPECT_EQ(JobsAfterAHoldersDeath(milliseconds(100)), "");
}

}  // namespace
}  // namespace tenure::sim
