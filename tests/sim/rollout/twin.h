// Twin: the same manifest without Tenure, as a Deployment with one replica and
// the strategy Recreate. It gets the same releases and outages, but none of the
// faults of single pods, so it is at least as well off as a real one.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_TWIN_H_
#define TENURE_TESTS_SIM_ROLLOUT_TWIN_H_

#include <optional>

#include "tests/sim/rollout/program.h"
#include "tests/sim/rollout/stage.h"

namespace tenure::sim::rollout {

class Twin {
 public:
  explicit Twin(Stage* stage) : surroundings{stage->manifest}, stage_(*stage) {}

  void SetTarget(int revision);
  void Tick();
  // Whether the pod of the last release has been available.
  bool finished() const { return finished_; }

  Surroundings surroundings;

 private:
  // One of the kubelet's probes.
  struct Prober {
    TrueTime next{0};
    int failures = 0;
    bool passed = false;  // and has not failed too often since
  };

  // Returns whether the check has now failed as often as it may.
  bool Probe(const std::optional<probe::ProbeCheck>& check, Prober* prober);
  void EndContainer();

  Stage& stage_;
  int target_ = -1;
  int revision_ = -1;  // of the pod
  Container container_;
  std::optional<Program> program_;
  Prober startup_;
  Prober readiness_;
  Prober liveness_;
  TrueTime ready_since_ = kNever;
  bool finished_ = false;
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_TWIN_H_
