// Cluster: one workload with a leader, and what people and faults do to it.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_CLUSTER_H_
#define TENURE_TESTS_SIM_ROLLOUT_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <string>

#include "tests/sim/rollout/controller.h"
#include "tests/sim/rollout/properties.h"
#include "tests/sim/rollout/stage.h"
#include "tests/sim/rollout/twin.h"

namespace tenure::sim::rollout {

class Cluster {
 public:
  Cluster(std::uint64_t seed, const Manifest& manifest);

  // Returns the new revision.
  int Deploy(const Release& release);
  // It also reverts what later releases have broken.
  void RollBack(int revision);
  void TakeDependencyDown(Duration time);
  // Connections are refused, or a proxy swallows the requests. The controllers
  // stand still meanwhile.
  void TakeApiServerDown(Duration time, bool Link::* how);
  // Deletes the pods that report a failed trial.
  void FollowAdvice();

  // REQUIRES: something was deployed.
  void Run(Duration time);
  // Whether `done` came true within `limit`.
  bool RunUntil(const std::function<bool()>& done, Duration limit);
  bool Finishes(Duration limit);

  // The pod whose command runs; null if there is none.
  Pod* Leader() const;
  // The revision whose command is ready; -1 if there is none.
  int Working() const;

  Stage stage;
  Controller controller{&stage};
  Properties properties{&stage, &controller};
  Twin twin{&stage};
  Duration without_work{0};

 private:
  void Tick();
  void LogLease();

  TrueTime dependency_returns_{0};
  std::string logged_holder_;
  std::string logged_revisions_;
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_CLUSTER_H_
