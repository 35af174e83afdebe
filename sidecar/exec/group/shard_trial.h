// ShardTrial: whether a worker may be ready, and what it tells the sidecar
// about its trial. group/shards/shard_plan.h decides which shards it gets.
//
// A worker is proven once one of its shards has run for the proof without
// failing, counted from the first pass of the container's check, and the check
// passes. It loses the proof only if a shard fails and no other has run that
// long. It may be ready while any worker of its revision is proven, and while
// no shard is due to it.
//
// Values in, values out: no clock, no I/O.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_GROUP_SHARD_TRIAL_H_
#define TENURE_EXEC_GROUP_SHARD_TRIAL_H_

#include <map>
#include <optional>
#include <string>

#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/process/command_trial.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/worker_trial.h"

namespace tenure::exec {

class ShardTrial {
 public:
  // `checked`: the container has a startup or readiness check.
  explicit ShardTrial(bool checked) : checked_(checked) {}

  // Any response to a request to join, and a list of this worker's shards.
  void OnJoinResponse(const GrantResponse& response);
  void OnList(const GrantResponse& list);
  void OnLeft() { OnNoShards(); }  // the group
  void OnStarted(const std::string& grant, const Instant& now);
  // A command that succeeds and is restarted has not failed.
  void OnFailed(const std::string& grant, const Instant& now);
  // The result of the container's check. It counts until the next one, or until
  // the worker has no shards. `start_limit`: from the start of the work to the
  // end of its startup probe or liveness delay. The timeout begins after that.
  void OnHealth(bool healthy, Duration start_limit, const Instant& now);

  // Call this before the following three. Returns what the sidecar has to be
  // told, if anything.
  std::optional<WorkerTrial> Advance(const Instant& now);
  ReadinessGate Gate() const;
  bool IsReady() const { return Gate() != ReadinessGate::kClosed; }
  // How long until time alone changes the state.
  Duration NextDeadline(const Instant& now) const;
  // Its failing shards have left, and no worker of its revision works. A fresh
  // container may do better, because it reads its Secrets again.
  bool needs_restart() const { return needs_restart_; }
  Duration timeout() const { return timeout_; }

 private:
  void OnNoShards();
  bool HasTrials() const { return timeout_ != Duration{0}; }
  bool IsHealthy() const { return !checked_ || healthy_; }
  Duration ProofIn(const Instant& now) const;
  Duration TimeoutIn(const Instant& now) const;

  const bool checked_;
  Duration timeout_ = Duration::max();
  Duration proof_{0};
  Duration start_limit_{0};
  // By grant: since when its command has run without failing.
  std::map<std::string, std::optional<Instant>> shards_;
  Instant started_;        // the first of `shards_`
  Instant unready_since_;  // unless the worker is healthy
  WorkerTrial state_ = WorkerTrial::kPending;
  std::optional<WorkerTrial> told_;    // none: the sidecar has not asked
  std::optional<Instant> first_pass_;  // of the check
  bool healthy_ = false;
  bool none_due_ = false;
  bool revision_proven_ = false;  // by another worker
  bool failed_ = false;           // since its last proof
  bool needs_restart_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SHARD_TRIAL_H_
