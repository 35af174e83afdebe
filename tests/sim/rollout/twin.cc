#include "tests/sim/rollout/twin.h"

#include <algorithm>

namespace tenure::sim::rollout {

void Twin::SetTarget(int revision) {
  target_ = revision;
  finished_ = false;
}

void Twin::Tick() {
  const Manifest& manifest = surroundings.manifest;
  const TrueTime now = stage_.now();
  surroundings.dependency_down = stage_.dependency_down;
  if (revision_ != target_ && !stage_.api_down) {
    revision_ = target_;
    program_.reset();
    container_ = {.starts_at = now + 3s};
  }
  if (finished_) return;
  if (!program_) {
    if (now < container_.starts_at ||
        surroundings.release(revision_).code == Code::kNoImage) {
      return;
    }
    container_.Start(now);
    program_.emplace(&surroundings, &stage_.scene, revision_, container_);
    startup_ = readiness_ = liveness_ = {.next = now + 1s};
    ready_since_ = kNever;
  }
  if (program_->Run()) return EndContainer();
  if (manifest.startup_allows > 0s && !startup_.passed) {
    if (Probe(manifest.Startup(), &startup_)) EndContainer();
    return;
  }
  if (Probe(manifest.Liveness(), &liveness_)) return EndContainer();
  Probe(manifest.Readiness(), &readiness_);
  // The kubelet takes a second to report a pod as ready.
  ready_since_ = readiness_.passed || !manifest.readiness
                     ? std::min(ready_since_, now + 1s)
                     : kNever;
  // A release whose liveness probe ends every start is no good one.
  finished_ = revision_ == target_ &&
              now - manifest.stated_min_ready >= ready_since_ &&
              (!manifest.liveness_delay || program_->listened());
  if (finished_) stage_.Log("twin", "has finished");
}

bool Twin::Probe(const std::optional<probe::ProbeCheck>& check,
                 Prober* prober) {
  const TrueTime now = stage_.now();
  if (!check || now < std::max(prober->next, container_.started + check->delay))
    return false;
  prober->next = now + check->period;
  prober->failures =
      program_->Passes(*check, container_) ? 0 : prober->failures + 1;
  const bool too_often = prober->failures >= check->failures;
  prober->passed = (prober->passed || prober->failures == 0) && !too_often;
  return too_often;
}

void Twin::EndContainer() {
  program_.reset();
  container_.End(stage_.now());
}

}  // namespace tenure::sim::rollout
