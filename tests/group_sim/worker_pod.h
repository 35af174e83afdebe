// WorkerPod: a pod of a shard worker. It stands in for `tenure exec --shards`
// and the kubelet, around the production ShardTrial.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_WORKER_POD_H_
#define TENURE_TESTS_GROUP_SIM_WORKER_POD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sidecar/exec/group/shard_trial.h"
#include "tests/group_sim/applications.h"

namespace tenure::group_sim {

struct Release {
  std::string name;
  std::int32_t shards = 8;
  std::int32_t max_shards = 0;
  bool has_trials = true;  // a client's pod has none, and is always ready
  bool lingers = false;  // a command stops working at SIGTERM, but not running
  // A command that starts before this time crashes after `crashes_after`.
  TrueTime crashes_until{0};
  Duration crashes_after{0};
  std::int32_t broken_shard = -1;  // its command crashes at once
  Duration warm_up{0};             // until the check passes; 0: there is none
  Duration startup_allowance{0};   // 0: there is no startup probe
};

class WorkerPod : public Application {
 public:
  WorkerPod(Cluster* cluster, Sidecar* sidecar, Release release);

  void Quit() override;  // the pod is deleted
  // These change the release of a running pod.
  void Linger() { release_.lingers = true; }
  void TurnUnready() { release_.warm_up = Duration::max(); }

  const Release& release() const { return release_; }
  bool deleted() const { return quitting_; }
  bool gone() const { return sidecar_->ended(); }
  bool IsReady() const;
  // The shards whose command runs and passes the check.
  std::set<std::int32_t> Working() const;
  int starts() const { return starts_; }  // of commands
  int kills() const { return kills_; }    // of commands that did not stop

 private:
  struct Command {
    std::int32_t shard = 0;
    std::optional<TrueTime> started = std::nullopt;
    TrueTime start_at{0};
    Duration back_off{0};
    bool told = false;  // to stop
  };

  TrueTime now() const { return cluster_->queue.now(); }
  Instant instant() const { return {now(), now()}; }
  bool IsHealthy() const;
  void StartContainer();
  void EndContainer();
  void Join();
  void Follow();
  void Update(const group::Reply& reply);
  void Tick();
  void Run(const std::string& grant, Command* command);
  void Report(const std::string& grant, std::optional<WorkerTrial> trial);

  Release release_;
  std::optional<exec::ShardTrial> trial_;    // while the container runs
  std::map<std::string, Command> commands_;  // by grant
  std::optional<TrueTime> works_since_;
  std::set<std::string> dying_;  // lost grants whose commands still run
  TrueTime kill_at_{0};          // the end of the grace period
  Duration container_back_off_{0};
  int starts_ = 0;
  int kills_ = 0;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_WORKER_POD_H_
