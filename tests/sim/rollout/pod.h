// Pod: a native sidecar, and a guarded container under the kubelet. It runs the
// production rules of `tenure exec` and of the wrapped probes, and models the
// processes and files around them.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_POD_H_
#define TENURE_TESTS_SIM_ROLLOUT_POD_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/exec/lease/lease_trial.h"
#include "sidecar/exec/probe/probe_check.h"
#include "sidecar/exec/process/command_trial.h"
#include "sidecar/exec/process/probe_state.h"
#include "tests/sim/rollout/program.h"
#include "tests/sim/rollout/sidecar.h"
#include "tests/sim/rollout/stage.h"

namespace tenure::sim::rollout {

class Pod {
 public:
  Pod(Stage* stage, std::string name, int revision);

  // One round of the kubelet and the program.
  void Tick();

  void Delete();
  // The node dies. Kubernetes notices after 40 s, and removes the pod later.
  void Lose(Duration removed_after);
  // All of its processes die, and start again after `down`.
  void Reboot(Duration down);
  // The container dies, and cannot start for this long.
  void BlockContainer(Duration time);
  // The command fails its readiness check for this long, or until it stops.
  void Hang(Duration time);

  const std::string& name() const { return name_; }
  int revision() const { return revision_; }
  // As Kubernetes sees it.
  bool terminating() const { return deleted_; }
  bool gone() const { return now() >= gone_at_; }
  bool ready() const { return ready_since_ != kNever; }
  TrueTime ready_since() const { return ready_since_; }
  bool Available() const;

  // The truth. It can work if its exec would start, or has started, a command
  // that becomes ready and does not crash.
  bool lost() const { return lost_; }
  // No kubelet reports on it, so its readiness may be out of date.
  bool unreachable() const { return lost_ || sidecar_starts_at_ != kNever; }
  bool blocked() const { return now() < blocked_until_; }
  bool HasSidecar(const std::string& identity) const;
  bool runs() const { return command_.has_value(); }
  bool Works() const { return runs() && command_->program.Works(); }
  // These five are about the command that runs. A failure ends it now or soon.
  bool PassesChecks() const;
  bool Fails() const;
  bool GetsRequestsEarly() const;
  Duration StartTook() const;  // up to the end of its probes' allowances
  bool drained() const {
    return container_.drained && command_->phase == Phase::kRunning;
  }
  bool CanWork() const;
  bool ReportsRevisionAs(std::string_view state) const;
  int starts() const { return starts_; }
  // Whether this container has run a command before the current one.
  bool runs_again() const { return runs() && starts_ > earlier_starts_ + 1; }
  // Whether the sidecar has told the command to stop.
  bool displaced() const { return runs() && trial_->displaced(); }

 private:
  using Phase = exec::CommandState::Phase;
  struct Command {
    Program program;
    std::int64_t generation = 0;
    TrueTime started{0};
    Phase phase = Phase::kRunning;
    TrueTime hook_ends = kNever;
    TrueTime own_check_at = kNever;
    probe::ProbeHistory history{};  // NOLINT(readability-redundant-member-init)
    bool told_to_stop = false;      // by the kubelet
    bool lost_lease = false;
    bool missed_startup = false;
  };

  TrueTime now() const { return stage_.now(); }
  Sidecar& sidecar() { return sidecars_.back(); }
  void Log(const std::string& what) { stage_.Log(name_, what); }

  void RunKubelet();
  bool Passes(const probe::WrappedProbe& probe);
  void ProbeLiveness();
  void SetReady(bool ready);
  void KillContainer();
  void EndContainer();
  void KillAll();

  void BeginWaiting();
  void ReportHealth();
  void Poll();
  void StartCommand(std::int64_t generation);
  void RunCommand();
  void StopCommand(bool with_hook);
  void EndCommand(int code);

  Stage& stage_;
  const std::string name_;
  const int revision_;
  std::deque<Sidecar> sidecars_;  // the last one may be alive
  // As injection sets them up.
  const probe::WrappedProbe readiness_;
  const probe::WrappedProbe liveness_;
  const exec::CommandTrial settings_;

  bool deleted_ = false;
  bool lost_ = false;
  TrueTime gone_at_ = kNever;
  TrueTime ready_since_ = kNever;
  TrueTime sidecar_starts_at_;
  Container container_;
  TrueTime blocked_until_{0};
  TrueTime probe_at_{0};
  TrueTime liveness_at_{0};
  int liveness_failures_ = 0;

  WorkRun exec_;
  int execs_ = 0;
  TrueTime poll_at_{0};
  std::optional<exec::LeaseTrial> trial_;
  // A file, which outlasts the container.
  exec::ReadinessGate gate_ = exec::ReadinessGate::kClosed;
  std::optional<Command> command_;
  int starts_ = 0;
  int earlier_starts_ = 0;  // in earlier containers
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_POD_H_
