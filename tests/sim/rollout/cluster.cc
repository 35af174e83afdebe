#include "tests/sim/rollout/cluster.h"

#include <algorithm>
#include <utility>

namespace tenure::sim::rollout {

Cluster::Cluster(std::uint64_t seed, const Manifest& manifest)
    : stage(seed, manifest) {
  stage.Log("manifest", manifest.Text());
}

int Cluster::Deploy(const Release& release) {
  const int revision = static_cast<int>(stage.releases.size());
  stage.releases.push_back(release);
  twin.surroundings.releases.push_back(release);
  twin.SetTarget(revision);
  stage.Log("OPERATOR",
            "deploys " + RevisionName(revision) + ": " + release.Text());
  controller.SetTarget(revision);
  return revision;
}

void Cluster::RollBack(int revision) {
  stage.Log("OPERATOR", "rolls back to " + RevisionName(revision));
  ++stage.release(revision).deployments;
  stage.RevertMigrations();
  twin.surroundings.RevertMigrations();
  twin.SetTarget(revision);
  controller.SetTarget(revision);
}

void Cluster::TakeDependencyDown(Duration time) {
  stage.Log("FAULT", "the dependency is down for " + Seconds(time));
  stage.dependency_down = true;
  dependency_returns_ = std::max(dependency_returns_, stage.now() + time);
}

void Cluster::TakeApiServerDown(Duration time, bool Link::* how) {
  if (std::exchange(stage.api_down, true)) return;
  stage.Log("FAULT", std::string("the API server ") +
                         (how == &Link::refused ? "refuses" : "is silent") +
                         " for " + Seconds(time));
  if (how == &Link::refused) stage.api.BreakWatches(-1);
  for (int node = 0; node < kMaxSidecars; ++node) {
    stage.api.link(node).*how = true;
    stage.api.SilenceWatches(node);
  }
  stage.scene.queue.In(time, [this] {
    stage.Log("FAULT", "the API server is back");
    stage.api_down = false;
    for (int node = 0; node < kMaxSidecars; ++node) stage.api.MendLink(node);
  });
}

void Cluster::FollowAdvice() {
  for (Pod* pod : controller.pods()) {
    if (!pod->ReportsRevisionAs("failed")) continue;
    stage.Log("OPERATOR", "follows the advice to delete " + pod->name());
    pod->Delete();
  }
}

void Cluster::Run(Duration time) {
  RunUntil([] { return false; }, time);
}

bool Cluster::RunUntil(const std::function<bool()>& done, Duration limit) {
  for (const TrueTime end = stage.now() + limit; stage.now() < end;) {
    Tick();
    if (done()) return true;
  }
  return false;
}

bool Cluster::Finishes(Duration limit) {
  if (!RunUntil([this] { return controller.Complete(); }, limit)) return false;
  stage.Log("rollout", "is complete");
  return true;
}

Pod* Cluster::Leader() const {
  const auto leader = std::ranges::find_if(controller.pods(), &Pod::runs);
  return leader == controller.pods().end() ? nullptr : *leader;
}

int Cluster::Working() const {
  const Pod* leader = Leader();
  return leader != nullptr && leader->Works() ? leader->revision() : -1;
}

void Cluster::Tick() {
  stage.scene.queue.RunUntil(stage.now() + kTick);
  LogLease();
  if (stage.dependency_down && stage.now() >= dependency_returns_) {
    stage.dependency_down = false;
    stage.Log("FAULT", "the dependency is back");
  }
  // Before the pods, so that no displaced command has ended unseen.
  if (!stage.api_down) controller.Reconcile();
  properties.Judge();
  for (Pod* pod : controller.pods()) pod->Tick();
  twin.Tick();
  if (Working() < 0) without_work += kTick;
}

void Cluster::LogLease() {
  const std::optional<LeaseRecord>& lease = stage.api.lease(0).lease();
  if (!lease || (lease->holder == logged_holder_ &&
                 lease->revisions == logged_revisions_)) {
    return;
  }
  logged_holder_ = lease->holder;
  std::string facts = logged_revisions_ = lease->revisions;
  std::ranges::replace(facts, '\n', '|');
  const std::string holder(PodOf(lease->holder));
  stage.Log("Lease", (holder.empty() ? "free" : holder) + ": " + facts);
}

}  // namespace tenure::sim::rollout
