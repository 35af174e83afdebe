// O4 for jobs under a lease, under the conditions of real deployments. Each
// scenario returns what went wrong, or "".
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/sim/calm_world.h"
#include "tests/sim/known_failures.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

// Makes the calls of `tenure exec -- sleep 2`, again and again.
class JobLoop {
 public:
  JobLoop(World* world, int node) : world_(world), pod_(&world->node(node)) {}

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
      ends_at_ = now + seconds(2);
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
  ExpectRightOrKnown("farJob", JobBesideTwoBusyPods(kFarPodDelay));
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
  ExpectRightOrKnown("deadHolder", JobsAfterAHoldersDeath(seconds(10)));
}

}  // namespace
}  // namespace tenure::sim
