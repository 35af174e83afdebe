#include "tests/sim/rollout/controller.h"

#include <algorithm>

namespace tenure::sim::rollout {
namespace {

std::string OrdinalName(int ordinal) {
  return "app-" + std::to_string(ordinal);
}

}  // namespace

void Controller::Reconcile() {
  retired_ = false;
  std::erase_if(pods_, [](const Pod* pod) { return pod->gone(); });
  if (stage_.manifest.kind == Kind::kOrdered) return ReconcileInOrder();
  if (stage_.manifest.kind != Kind::kDeployment) return ReconcileInParallel();
  ScaleReplicaSets();
  for (const auto& [revision, size] : sizes_)
    ReconcileReplicaSet(revision, size);
}

bool Controller::Complete() const {
  return Available(target_) == stage_.manifest.replicas &&
         std::ranges::all_of(pods_, [this](const Pod* pod) {
           return pod->revision() == target_ || pod->terminating();
         });
}

Pod* Controller::Find(const std::string& name) const {
  const auto found = std::ranges::find(pods_, name, &Pod::name);
  return found == pods_.end() ? nullptr : *found;
}

// A missing pod gets the newest revision, also in a stalled rollout.
void Controller::ReconcileInOrder() {
  const int replicas = stage_.manifest.replicas;
  for (int ordinal = 0; ordinal < replicas; ++ordinal) {
    const Pod* pod = Find(OrdinalName(ordinal));
    if (pod == nullptr) return Create(OrdinalName(ordinal), target_);
    if (!pod->Available()) return;
  }
  for (int ordinal = replicas - 1; ordinal >= 0; --ordinal) {
    Pod* pod = Find(OrdinalName(ordinal));
    if (pod->revision() != target_) return Delete(pod);
  }
}

// With maxUnavailable 1. Unavailable old pods are deleted beyond that limit.
void Controller::ReconcileInParallel() {
  bool all_available = true;
  Pod* next = nullptr;
  for (int slot = stage_.manifest.replicas - 1; slot >= 0; --slot) {
    // A DaemonSet never repeats a name.
    const std::string prefix =
        OrdinalName(slot) +
        (stage_.manifest.kind == Kind::kDaemonSet ? "x" : "");
    const auto found = std::ranges::find_if(
        pods_, [&](const Pod* pod) { return pod->name().starts_with(prefix); });
    all_available &= found != pods_.end() && (*found)->Available();
    if (found == pods_.end()) {
      Create(prefix.ends_with('x') ? prefix + std::to_string(created_.size())
                                   : prefix,
             target_);
    } else if ((*found)->revision() != target_) {
      if (!(*found)->Available()) Delete(*found);
      if (next == nullptr) next = *found;
    }
  }
  if (all_available && next != nullptr) Delete(next);
}

// As pkg/controller/deployment/rolling.go.
void Controller::ScaleReplicaSets() {
  const int replicas = stage_.manifest.replicas;
  const int surge = (replicas + 3) / 4;
  const int min_available = replicas - replicas / 4;
  int total = 0;
  int available = 0;
  for (const auto& [revision, size] : sizes_) {
    total += size;
    available += Available(revision);
  }
  int& updated = sizes_[target_];
  const int more = std::min(replicas - updated, replicas + surge - total);
  if (more > 0) {
    updated += more;
    return;
  }
  int spare = total - min_available - (updated - Available(target_));
  if (spare <= 0) return;
  for (auto& [revision, size] : sizes_) {
    if (revision == target_) continue;
    const int unhealthy = std::min(spare, size - Available(revision));
    size -= unhealthy;
    spare -= unhealthy;
  }
  spare = std::max(available - min_available, 0);
  for (auto& [revision, size] : sizes_) {
    if (revision == target_) continue;
    const int fewer = std::min(spare, size);
    size -= fewer;
    spare -= fewer;
  }
}

// Unready pods are deleted first, and then those that became ready last.
void Controller::ReconcileReplicaSet(int revision, int size) {
  int count = 0;
  Pod* first_to_go = nullptr;
  for (Pod* pod : pods_) {
    if (pod->revision() != revision || pod->terminating()) continue;
    ++count;
    if (!first_to_go || pod->ready_since() >= first_to_go->ready_since())
      first_to_go = pod;
  }
  if (count > size) {
    Delete(first_to_go);
    return ReconcileReplicaSet(revision, size);
  }
  for (; count < size; ++count) {
    Create("app-" + RevisionName(revision) + "-" +
               std::to_string(stage_.release(revision).pods + 1),
           revision);
  }
}

void Controller::Delete(Pod* pod) {
  retired_ |= pod->Available();
  pod->Delete();
}

int Controller::Available(int revision) const {
  return static_cast<int>(std::ranges::count_if(pods_, [=](const Pod* pod) {
    return pod->revision() == revision && pod->Available();
  }));
}

void Controller::Create(const std::string& name, int revision) {
  pods_.push_back(&created_.emplace_back(&stage_, name, revision));
}

}  // namespace tenure::sim::rollout
