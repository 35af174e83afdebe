#include "tests/group_sim/conditions.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/core/group/runs/run_eviction.h"
#include "sidecar/support/base/check.h"

namespace tenure::group_sim {
namespace {

void CreateRecord(World* world, group::Object record) {
  group::Request request;
  request.verb = group::Request::Verb::kCreate;
  request.object = std::move(record);
  CHECK(world->server.Apply(request).has_value());
}

group::Object OldLock(const std::string& key, const std::string& owner) {
  group::Object lock;
  lock.name = GroupNames().Lock(key);
  lock.key = key;
  lock.holder = owner;
  lock.mark = WriteMark(owner, {1, 1});
  lock.seconds = 15;
  lock.acquired = sim::MonthsAgo();
  return lock;
}

}  // namespace

void FillRuns(World* world, const std::string& prefix) {
  constexpr std::size_t kRows = 512;  // as many as 0.2.0 left
  group::Object lease;
  lease.name = GroupNames().Runs(prefix);
  for (std::size_t i = 0; i < kRows; ++i) {
    lease.runs.rows.push_back({prefix + std::to_string(1000 + i), "welcome",
                               sim::MonthsAgo(), "gone:1", 0});
  }
  for (std::size_t i = kRows; i < group::kMaxDigests + 100; ++i) {
    lease.runs.earlier += group::DigestOf(prefix + std::to_string(1000 + i),
                                          "welcome", sim::MonthsAgo());
  }
  CreateRecord(world, std::move(lease));
}

void LeaveUnmarkedHold(World* world, const std::string& key) {
  group::Object hold = OldLock(key, "left");
  hold.keep_until = sim::MonthsAgo();
  CreateRecord(world, std::move(hold));
}

void LeaveOldLocks(World* world, const std::string& key) {
  group::Object member;
  member.holder = "dead";
  member.name = GroupNames().Member(member.holder);
  member.seconds = 15;
  member.renewed = sim::MonthsAgo();
  CreateRecord(world, member);
  CreateRecord(world, OldLock(key, member.holder));
  for (const char* const owner : {"left1", "left2", "left3"}) {
    group::Object hold = OldLock(owner, owner);
    hold.keep_until = hold.ended = sim::MonthsAgo();
    CreateRecord(world, std::move(hold));
  }
}

void WorkThroughOutage(World* world, Duration length) {
  const TrueTime end = world->queue.now() + length;
  for (Link* const link : world->links) {
    link->faults().no_requests = std::max(link->faults().no_requests, end);
  }
  for (Locker& locker : world->lockers) {
    locker.ProlongWork(end + std::chrono::seconds(15));
  }
}

void FailDependency(World* world, Duration length) {
  world->dependency_down_until = world->queue.now() + length;
  for (Worker& worker : world->workers) worker.NoticeFaults();
}

void Forbid(World* world, Duration length) {
  world->forbidden_until = world->queue.now() + length;
}

Sidecar* StartJobPod(World* world, const Job& job,
                     const SidecarSettings& settings) {
  Sidecar* const pod = world->AddSidecar(settings);
  Locker::Habits habits{[job] { return job; }};
  // The sidecar waits for the job before it exits.
  habits.on_granted = [pod] { pod->Terminate(); };
  habits.on_refused = [world, pod] {
    world->checker.Count(sim::Condition::kShortTimeout);
    pod->Terminate();
  };
  world->AddLocker(pod, std::move(habits));
  return pod;
}

}  // namespace tenure::group_sim
