// The conditions of real deployments (conditions.h) under a lease.
#include <chrono>
#include <string>
#include <vector>

#include "sidecar/support/base/rfc3339.h"
#include "tests/sim/world.h"

namespace tenure::sim {
namespace {

using std::chrono::seconds;

// By then a condition has passed, and the pods that it ended run again.
constexpr Duration kConditionPassed = seconds(100);

// Its holder and the pod that requested it are long gone.
LeaseRecord AbandonedLease() {
  std::vector<FinishedRun> runs(kMaxRunsKept + kMaxRunsRemembered,
                                {"", FormatMicroTime(MonthsAgo()), "gone", 0});
  int number = 0;
  for (FinishedRun& run : runs) run.id = "old-" + std::to_string(++number);
  LeaseRecord record;
  record.holder = "gone_uid_1";
  record.duration_seconds = 15;
  record.acquire_time = record.renew_time = MonthsAgo();
  record.generation = "1";
  record.write = WriteMark(record.holder, {1, 1});
  record.activity = ActivityReport(1, Activity::kCommand, 1);
  record.wanted = JobRequest("left_uid_1");
  record.runs = WithRuns(runs, {});
  return record;
}

}  // namespace

void World::BeginConditions() {
  const auto has = [this](Condition condition) {
    return plan_.conditions && HasCondition(plan_.seed, condition);
  };
  if (has(Condition::kOldRecords)) {
    static const LeaseRecord kAbandoned = AbandonedLease();
    service_.lease(0).CreateByHand(kAbandoned);
    service_.TellWatches(0);
    for (int i = 0; i < plan_.nodes; ++i) worker(i, 0).RecordRuns();
  }
  if (has(Condition::kFarPod)) service_.link(0).distance = kFarPodDelay;
  if (plan_.quiet_from < kConditionPassed) return;
  const auto plan = [&](Condition condition, void (World::*begin)(Duration)) {
    if (!has(condition)) return;
    const Duration length = scene_.chance.Between(seconds(2), seconds(25));
    scene_.queue.At(
        scene_.chance.Between(seconds(0), plan_.quiet_from - kConditionPassed),
        [this, begin, length] { (this->*begin)(length); });
  };
  plan(Condition::kLongWork, &World::WorkThroughOutage);
  plan(Condition::kDependencyDown, &World::FailDependency);
  plan(Condition::kPassing403, &World::Forbid);
  plan(Condition::kRollout, &World::RollOut);
  plan(Condition::kShortTimeout, &World::TimeOutStandbys);
}

void World::WorkThroughOutage(Duration length) {
  service_.server().down = true;
  service_.BreakWatches(-1);
  scene_.queue.In(length, [this] { service_.MendServer(); });
  for (const auto& one : workers_) {
    if (!one->busy()) continue;
    one->HangOnce(length + seconds(15));
    scene_.queue.In(length, [this, &one] {
      if (one->busy()) scene_.Count(Condition::kLongWork);
    });
  }
}

void World::FailDependency(Duration length) {
  for (const auto& one : workers_) one->FailUntil(scene_.now() + length);
}

void World::Forbid(Duration length) {
  service_.ForbidUntil(scene_.now() + length);
}

void World::RollOut(Duration length) {
  for (int i = 0; i < plan_.nodes; ++i) {
    scene_.queue.In(length * i / plan_.nodes, [this, i] {
      if (node(i).alive() && worker(i, 0).busy()) {
        scene_.Count(Condition::kRollout);
      }
      node(i).Drain();
    });
  }
}

// No standby waits for more than two thirds of a lease duration.
void World::TimeOutStandbys(Duration length) {
  const Duration timeout = seconds(plan_.times.lease_duration_seconds) * 2 / 3;
  for (Duration after{0}; after < 2 * length; after += timeout) {
    scene_.queue.In(after, [this] {
      for (const auto& pod : nodes_) {
        if (pod->AnswerNow(0).certainty != Certainty::kStandby) continue;
        scene_.Count(Condition::kShortTimeout);
        pod->Drain();
      }
    });
  }
}

}  // namespace tenure::sim
