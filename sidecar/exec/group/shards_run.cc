#include "sidecar/exec/group/shards_run.h"

#include <sys/wait.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/exec/group/grant_link.h"
#include "sidecar/exec/group/grant_waiter.h"
#include "sidecar/exec/group/shard_processes.h"
#include "sidecar/exec/group/shard_results.h"
#include "sidecar/exec/group/shard_table.h"
#include "sidecar/exec/group/shard_trial.h"
#include "sidecar/exec/group/unlocker.h"
#include "sidecar/exec/process/claim.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/exec/process/trial_files.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;

// From one request for the list to the next, so that changes come in batches.
constexpr Duration kBetweenLists = milliseconds(50);
constexpr Duration kKillOrphansAgain = milliseconds(10);

// Either waits to join (waiter_), follows the worker's list (worker_), or
// unlocks what it has left. Only the exit waits for the last processes.
class WorkerClaim : public Claim {
 public:
  WorkerClaim(ExecOptions* options, int shards, Supervisor* supervisor)
      : options_(*options),
        shards_(shards),
        supervisor_(*supervisor),
        link_(options->control_socket),
        unlocker_(options->control_socket),
        results_(options->control_socket),
        processes_(options),
        trial_(options->trial && options->trial->checked) {
    if (options->trial) trial_files_.emplace(options->probe_state->path());
    Join(options->waiting);
  }

  void Send() override {
    const Instant now = Supervisor::Now();
    unlocker_.Send(now);
    results_.Send(now);
    if (waiter_) {
      if (const auto wait = waiter_->TakeRequest(now)) {
        link_.Acquire("/v1/join?shards=" + std::to_string(shards_), wait, now);
      }
    } else if (worker_ && !link_.busy() && next_list_.Passed(now)) {
      link_.Query("/v1/shards", worker_->grant, renew_by_.Remaining(now), now);
    }
  }

  std::vector<int> fds() const override {
    std::vector<int> all = unlocker_.fds();
    all.insert(all.end(), {link_.fd(), results_.fd()});
    return all;
  }

  Duration NextDeadline(const Instant& now) const override {
    Duration next =
        std::min({link_.NextDeadline(now), unlocker_.NextDeadline(now),
                  results_.NextDeadline(now), table_.NextDeadline(now)});
    if (trial_files_) next = std::min(next, trial_.NextDeadline(now));
    if (waiter_) next = std::min(next, waiter_->NextDeadline(now));
    if (worker_ && !link_.busy()) {
      next = std::min(next, next_list_.Remaining(now));
    }
    return killed_.empty() ? next : std::min(next, kKillOrphansAgain);
  }

  void Receive() override {
    const Instant now = Supervisor::Now();
    if (const std::string why = unlocker_.Receive(now); !why.empty()) {
      supervisor_.Say(
          "could not unlock, so the shards are free only after a lease "
          "duration: " +
          why);
    }
    results_.Receive(now);
    const std::optional<GrantResponse> response = link_.Receive(now);
    if (!response) return;
    return waiter_ ? OnJoinResponse(*response, now) : OnList(*response, now);
  }

  void Act() override {
    const Instant now = Supervisor::Now();
    ShardProcesses::ResumeStopped(Living());
    if (!killed_.empty() && processes_.KillOrphans(Living())) {
      for (const pid_t pid : std::exchange(killed_, {})) {
        OnShardEnd(pid, kExitOwnFailure, /*killed=*/true);
      }
    }
    CarryOut(table_.Decide(now), now);
    UpdateProbeState(now);
    if (trial_files_) FollowTrial(now);
    if (waiter_) ActJoining(now);
    if (waiter_ || worker_ || !unlocker_.idle()) return;
    if (!exit_code_) {
      WaiterOptions again = options_.waiting;
      again.timeout.reset();
      again.outwaits_denial = true;
      Join(again);
    } else if (table_.empty()) {
      supervisor_.Exit(*exit_code_);
    }
  }

  void OnSignal(int signal, bool stops) override {
    if (stops) stop_signals_.insert(signal);
    if (stops && waiter_) {
      waiter_->OnSignal(signal);
    } else if (stops && !exit_code_) {
      Stop(kExitOk, signal);
    } else if (signal != SIGCONT) {
      for (const pid_t pid : Living()) ::kill(pid, signal);
    }
  }

  void OnSidecarEnd(int code) override {
    waiter_.reset();
    Stop(code, SIGTERM);
    LeaveGroup();
  }

  void OnChildEnd(pid_t pid, int status) override {
    if (std::ranges::count(Living(), pid) == 0) return;
    if (WIFEXITED(status)) {
      return OnShardEnd(pid, WEXITSTATUS(status), /*killed=*/false);
    }
    killed_.insert(pid);
  }

 private:
  void Join(const WaiterOptions& waiting) {
    waiter_.emplace(waiting,
                    "a share of " + std::to_string(shards_) + " shards",
                    Supervisor::Now());
  }

  void ActJoining(const Instant& now) {
    if (const auto end = waiter_->Decide(now)) {
      supervisor_.Say(end->message);
      Stop(end->exit_code, SIGTERM);
      link_.Cancel();
      waiter_.reset();
    } else if (const auto line = waiter_->TakeLine(now)) {
      supervisor_.Say(*line);
    }
  }

  void OnJoinResponse(const GrantResponse& response, const Instant& now) {
    trial_.OnJoinResponse(response);
    if (response.status != 200) return waiter_->OnRefusal(response, now);
    waiter_.reset();
    worker_ = Worker{response.grant.id, response.group, shards_};
    renew_by_ = Deadline{};
    valid_until_ = response.valid_until();
    if (!stop_signals_.empty()) Stop(kExitOk, SIGTERM);
  }

  void OnList(const GrantResponse& response, const Instant& now) {
    next_list_ = Deadline{response.asked, kBetweenLists};
    if (response.status == 200) {
      renew_by_ = response.renew_by();
      valid_until_ = response.valid_until();
      draining_ = response.grant.draining;
      trial_.OnList(response);
      if (exit_code_ && response.shards.empty()) return LeaveGroup();
      return table_.OnList(response.shards, renew_by_);
    }
    const bool nothing_to_keep = exit_code_ && table_.processes().empty();
    if (response.status / 100 != 4 && !valid_until_.Passed(now) &&
        !nothing_to_keep) {
      return;
    }
    if (!exit_code_ && !draining_) {
      supervisor_.Say("this pod has lost its shards, and joins again: " +
                      response.error);
    }
    LeaveGroup();
  }

  void LeaveGroup() {
    link_.Cancel();
    results_.Cancel();
    if (worker_) unlocker_.Add(worker_->grant);
    worker_.reset();
    draining_ = false;
    table_.OnList({}, Deadline{});
    trial_.OnLeft();
  }

  // Drains all shards, and exits afterwards.
  void Stop(int code, int signal) {
    if (exit_code_) return;
    exit_code_ = code;
    for (const pid_t pid : table_.StopAll()) Signal(pid, signal);
    if (worker_) unlocker_.Add(worker_->grant);
  }

  // The number of a killed supervisor may be another process's.
  void Signal(pid_t pid, int signal) const {
    if (!killed_.contains(pid)) ::kill(pid, signal);
  }

  std::vector<pid_t> Living() const {
    std::vector<pid_t> all = table_.processes();
    std::erase_if(all, [this](pid_t pid) { return killed_.contains(pid); });
    return all;
  }

  void CarryOut(const ShardOrders& orders, const Instant& now) {
    for (const pid_t pid : orders.stop) Signal(pid, SIGTERM);
    for (const std::string& grant : orders.unlock) unlocker_.Add(grant);
    for (const Grant& shard : orders.blocked) {
      NotStarted(shard,
                 "its earlier command has not ended, so no new one can start");
    }
    for (const Grant& shard : orders.start) {
      const Result<pid_t> pid = processes_.Start(*worker_, shard, [this] {
        link_.Cancel();
        unlocker_.Cancel();
        results_.Cancel();
      });
      trial_.OnStarted(shard.id, now);
      if (!pid) NotStarted(shard, pid.error().message);
      table_.OnStarted(shard.id, pid.value_or(0), now);
    }
  }

  void NotStarted(const Grant& shard, const std::string& why) {
    Say(shard.shard, why);
    trial_.OnFailed(shard.id, Supervisor::Now());
    results_.Add({shard.id, kExitOwnFailure});
  }

  void FollowTrial(const Instant& now) {
    if (works_) {
      const CheckResults checks = trial_files_->Results(works_since_);
      if (checks.ready)
        trial_.OnHealth(*checks.ready, options_.trial->StartLimit(checks), now);
    }
    if (const auto state = trial_.Advance(now); state && worker_) {
      results_.Add({worker_->grant, kExitOk, state});
      if (state == WorkerTrial::kUnready) {
        supervisor_.Say("this pod has been unready for " +
                        TimeText(trial_.timeout()) +
                        ", so its shards may move; a startupProbe allows a "
                        "slower start");
      }
    }
    if (trial_.needs_restart() && !exit_code_) {
      supervisor_.Say(
          "no shard has worked in this pod or its revision; exiting, so that "
          "the next try has a fresh container");
      Stop(last_failure_, SIGTERM);
    }
    trial_files_->SetGate(trial_.Gate());
  }

  // For probes, the work runs while any shard has a process.
  void UpdateProbeState(const Instant& now) {
    if (!options_.probe_state) return;
    const bool works = !table_.processes().empty();
    if (std::exchange(works_, works) == works) return;
    if (!works && exit_code_) return options_.probe_state->MarkEnded();
    if (!works) return options_.probe_state->MarkWaiting();
    works_since_ = now;
    if (const auto ok = options_.probe_state->MarkStarted(now); !ok) {
      supervisor_.Say(ok.error().message);
      Stop(kExitOwnFailure, SIGTERM);
    }
  }

  void OnShardEnd(pid_t pid, int code, bool killed) {
    const ShardEnd end = *table_.OnEnded(pid, killed, Supervisor::Now());
    const ShardOutcome outcome = processes_.TakeOutcome(pid);
    const int shard = end.grant.shard;
    if (code != kExitOk && !end.told_to_stop &&
        outcome != ShardOutcome::kInterrupted) {
      trial_.OnFailed(end.grant.id, Supervisor::Now());
      last_failure_ = code;
    }
    const std::string ended = "the command ended with " + std::to_string(code);
    if (killed) {
      Say(shard, "its supervisor was killed, and the command with it");
    } else if (end.restart_in && outcome == ShardOutcome::kCannotStart) {
      // Other pods may have a command that works.
      Say(shard, "the command cannot be run; giving up all shards");
      Stop(code, SIGTERM);
    } else if (end.restart_in) {
      Say(shard, ended + "; restarting it in " + TimeText(*end.restart_in));
      if (outcome == ShardOutcome::kRan) results_.Add({end.grant.id, code});
    }
    // kExitNotInTime: the shard was drained before its command could start.
    const bool clean = code == kExitOk || code == kExitNotInTime ||
                       code == kExitSignal + SIGTERM ||
                       stop_signals_.contains(code - kExitSignal);
    if (clean || !end.told_to_stop) return;
    if (!killed) Say(shard, ended + " when it was told to stop");
    if (exit_code_ == kExitOk) exit_code_ = code;
  }

  void Say(int shard, const std::string& text) {
    supervisor_.Say("shard " + std::to_string(shard) + ": " + text);
  }

  const ExecOptions& options_;
  const int shards_;
  Supervisor& supervisor_;
  GrantLink link_;
  Unlocker unlocker_;
  ShardResults results_;
  ShardProcesses processes_;
  ShardTable table_;
  ShardTrial trial_;
  std::optional<TrialFiles> trial_files_;  // if it takes part in trials
  std::optional<GrantWaiter> waiter_;
  std::optional<Worker> worker_;
  Deadline next_list_;
  Deadline renew_by_;  // of the worker grant
  Deadline valid_until_;
  bool draining_ = false;
  bool works_ = false;  // as the probe state says
  Instant works_since_;
  std::set<pid_t> killed_;  // supervisors whose descendants may still live
  std::set<int> stop_signals_;
  int last_failure_ = kExitOwnFailure;  // the exit code of a shard
  std::optional<int> exit_code_;        // once all shards are unlocked
};

}  // namespace

int RunShards(ExecOptions* options, int shards) {
  Supervisor supervisor(*options);
  WorkerClaim claim(options, shards, &supervisor);
  return supervisor.Run(&claim);
}

}  // namespace tenure::exec
