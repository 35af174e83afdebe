// ShardTrial: whether a worker may be ready, and when it tells the sidecar that
// its shards are not. group/shards/shard_health.h decides whether they move.
//
// A worker is proven once one of its shards has run for the proof without
// failing, while the container's check passed. It loses the proof if a shard
// fails and no other has run that long, or if the check fails for the timeout.
// It may be ready while it is proven, and while no shard is due to it.
//
// Values in, values out: no clock, no I/O.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_GROUP_SHARD_TRIAL_H_
#define TENURE_EXEC_GROUP_SHARD_TRIAL_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/exec/group/grant_response.h"

namespace tenure::exec {

class ShardTrial {
 public:
  // `start_limit`: see CommandTrial.
  explicit ShardTrial(Duration start_limit) : start_limit_(start_limit) {}

  // Any response to a request to join, and a list of this worker's shards.
  void OnJoinResponse(const GrantResponse& response);
  void OnList(const GrantResponse& list);
  void OnLeft() { shards_.clear(); }  // the group
  void OnStarted(const std::string& grant, const Instant& now);
  // A command that succeeds and is restarted has not failed.
  void OnFailed(const std::string& grant, const Instant& now);
  // The result of the container's check. It counts until the next one, or until
  // the worker has no shards.
  void OnHealth(bool healthy, const Instant& now);

  // The reports that are due.
  std::vector<ShardResult> TakeUnready(const Instant& now);
  bool IsReady(const Instant& now);
  // How long until time alone changes either.
  Duration NextDeadline(const Instant& now) const;
  // Whether a shard has been unready for the timeout, and still is.
  bool timed_out() const { return timed_out_; }
  Duration timeout() const { return stated_timeout_.value_or(start_limit_); }

 private:
  struct Shard {
    Instant unready_since;              // unless the worker is healthy
    std::optional<Instant> runs_since;  // without failing
    Duration reported{0};               // as its time of being unready
  };

  bool HasTrials() const { return stated_timeout_ != Duration{0}; }
  bool IsHealthy() const { return start_limit_ == Duration{0} || healthy_; }
  Duration ProofIn(const Instant& now) const;
  Duration ReportIn(const Shard& shard, const Instant& now) const;

  const Duration start_limit_;
  std::optional<Duration> stated_timeout_;
  Duration proof_{0};
  std::map<std::string, Shard> shards_;  // by grant
  bool healthy_ = false;
  bool timed_out_ = false;
  bool none_due_ = false;
  bool failed_ = false;
  bool proven_ = false;
  bool was_proven_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SHARD_TRIAL_H_
