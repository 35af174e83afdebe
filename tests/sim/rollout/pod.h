// Pod: a native sidecar, and a guarded container under the kubelet. It models
// `tenure exec` (exec/lease), the wrapped probes (probe/command_probe.cc) and
// the program.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_POD_H_
#define TENURE_TESTS_SIM_ROLLOUT_POD_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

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
  bool HasSidecar(const std::string& identity) const;
  bool runs() const { return command_.has_value(); }
  bool Works() const;
  bool CanWork() const;
  bool ReportsFailedTrial() const;
  int starts() const { return starts_; }
  // Whether this container has run a command before the current one.
  bool runs_again() const { return runs() && starts_ > earlier_starts_ + 1; }
  // Whether the sidecar has told the command to stop.
  bool displaced() const { return runs() && command_->stop == Stop::kSidecar; }

 private:
  enum class Stop { kNone, kSidecar, kLostLease, kFailedProbe, kDeletion };
  struct Command {
    std::int64_t generation = 0;
    TrueTime started{0};
    TrueTime ready_at = kNever;
    TrueTime exits_at = kNever;
    TrueTime hangs_until{0};
    bool crashes = false;
    bool started_up = false;  // it has passed a probe
    bool healthy = false;     // it has passed the last one
    Stop stop = Stop::kNone;
  };

  TrueTime now() const { return stage_.now(); }
  Sidecar& sidecar() { return sidecars_.back(); }
  void Log(const std::string& what) { stage_.Log(name_, what); }
  bool CrashesAtStart() const;

  void RunKubelet();
  void Probe();
  void SetReady(bool ready);
  void EndContainer();
  void KillAll();

  void BeginWaiting();
  void Poll();
  void StartCommand(std::int64_t generation);
  void RunCommand();
  void StopCommand(Stop why);
  void EndCommand(int code);

  Stage& stage_;
  const std::string name_;
  const int revision_;
  std::deque<Sidecar> sidecars_;  // the last one may be alive

  bool deleted_ = false;
  bool lost_ = false;
  TrueTime gone_at_ = kNever;
  TrueTime ready_since_ = kNever;
  TrueTime sidecar_starts_at_;
  TrueTime container_starts_at_ = kNever;
  TrueTime container_started_ = kNever;  // kNever: it does not run
  TrueTime blocked_until_{0};
  TrueTime probe_at_{0};
  Duration back_off_{0};

  WorkRun exec_;
  int execs_ = 0;
  TrueTime poll_at_{0};
  bool gate_open_ = false;  // a file, which outlasts the container
  bool proven_ = false;
  std::optional<Command> command_;
  int starts_ = 0;
  int earlier_starts_ = 0;  // in earlier containers
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_POD_H_
