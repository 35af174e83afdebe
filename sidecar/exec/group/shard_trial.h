// ShardTrial: whether a worker with --trial-timeout may be ready. It may once
// one of its shards has stayed healthy for a lease duration, and while no shard
// is due to it.
//
// Values in, values out: no clock, no I/O.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_GROUP_SHARD_TRIAL_H_
#define TENURE_EXEC_GROUP_SHARD_TRIAL_H_

#include <map>

#include "sidecar/base/deadline.h"
#include "sidecar/base/instant.h"
#include "sidecar/exec/group/grant_response.h"

namespace tenure::exec {

class ShardTrial {
 public:
  // Any response to a request to join, and a list of this worker's shards.
  void OnJoinResponse(const GrantResponse& response);
  void OnList(const GrantResponse& list);
  void OnStarted(int shard, const Instant& now);
  // A command that succeeds and is restarted stays healthy.
  void OnFailed(int shard);

  bool IsReady(const Instant& now);
  // How long until time alone changes that.
  Duration NextDeadline(const Instant& now) const;

 private:
  std::map<int, Deadline> proven_at_;  // by shard
  Duration lease_duration_{0};
  bool none_due_ = false;
  bool failed_ = false;
  bool proven_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SHARD_TRIAL_H_
