// ShardResults: tells the sidecar how the commands of shards have ended, so
// that it can move a shard that keeps failing in this pod, and how the worker's
// trial goes.
//
// Thread safety: one thread at a time.
// Invariants: the sidecar counts failures in a row, so results are sent in
// order and at most once. Errors are ignored: a result is only a hint.
#ifndef TENURE_EXEC_GROUP_SHARD_RESULTS_H_
#define TENURE_EXEC_GROUP_SHARD_RESULTS_H_

#include <deque>
#include <string>

#include "sidecar/exec/group/grant_link.h"
#include "sidecar/exec/group/grant_response.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class ShardResults {
 public:
  explicit ShardResults(const std::string& control_socket)
      : link_(control_socket) {}

  // While the sidecar does not answer, results beyond a limit are dropped.
  void Add(ShardResult result);

  void Send(const Instant& now);
  int fd() const { return link_.fd(); }
  Duration NextDeadline(const Instant& now) const {
    return link_.NextDeadline(now);
  }
  void Receive(const Instant& now) { link_.Receive(now); }
  // Drops all results and closes the connection.
  void Cancel();

 private:
  GrantLink link_;
  std::deque<ShardResult> queue_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SHARD_RESULTS_H_
