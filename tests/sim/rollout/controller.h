// Controller: the Deployment controller with its ReplicaSets (RollingUpdate
// with the default 25%), or that of a StatefulSet or DaemonSet, as of 1.37.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_CONTROLLER_H_
#define TENURE_TESTS_SIM_ROLLOUT_CONTROLLER_H_

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/rollout/pod.h"
#include "tests/sim/rollout/stage.h"

namespace tenure::sim::rollout {

class Controller {
 public:
  explicit Controller(Stage* stage) : stage_(*stage) {}

  // An earlier revision is a rollback.
  void SetTarget(int revision) { target_ = revision; }
  void Reconcile();

  int target() const { return target_; }
  // As `kubectl rollout status` decides it.
  bool Complete() const;
  // Whether the last round has deleted an available pod.
  bool retired_old_pod() const { return retired_; }
  // Those that exist, the oldest first.
  const std::vector<Pod*>& pods() const { return pods_; }
  int Available(int revision) const;
  Pod* Find(const std::string& name) const;

 private:
  void ReconcileInOrder();
  void ReconcileInParallel();
  void ScaleReplicaSets();
  void ReconcileReplicaSet(int revision, int size);
  void Delete(Pod* pod);
  void Create(const std::string& name, int revision);

  Stage& stage_;
  int target_ = 0;
  bool retired_ = false;
  std::map<int, int> sizes_;  // of the ReplicaSets, by revision
  std::deque<Pod> created_;
  std::vector<Pod*> pods_;
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_CONTROLLER_H_
