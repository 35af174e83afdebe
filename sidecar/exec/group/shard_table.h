// ShardTable: decides, for each shard of this pod, when its process starts,
// when it is told to stop, and when its grant is unlocked.
//
// Values in, values out: no clock, no I/O.
//
// Thread safety: one thread at a time.
// Invariants: a shard has at most one process. A grant is unlocked only while
// it has none, and never gets one afterwards.
#ifndef TENURE_EXEC_GROUP_SHARD_TABLE_H_
#define TENURE_EXEC_GROUP_SHARD_TABLE_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/exec/group/grant_response.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

struct ShardOrders {
  std::vector<Grant> start;  // answer each with OnStarted
  std::vector<pid_t> stop;   // send SIGTERM
  std::vector<std::string> unlock;
  // Due to start, but the process of an earlier grant has not ended.
  std::vector<Grant> blocked;
};

struct ShardEnd {
  Grant grant;
  bool told_to_stop = false;
  std::optional<Duration> restart_in;  // none: it is not restarted
};

class ShardTable {
 public:
  // The sidecar's list. No process starts after `valid`, and shards that the
  // list lacks are lost.
  void OnList(const std::vector<Grant>& shards, const Deadline& valid);
  // `pid` is 0 if no process could be started, which is retried.
  void OnStarted(const std::string& grant, pid_t pid, const Instant& now);
  // Nothing is left of that process and its descendants. `killed`: it may have
  // unlocked its grant. Nothing if `pid` is no shard's.
  std::optional<ShardEnd> OnEnded(pid_t pid, bool killed, const Instant& now);
  // Starts nothing any more, and unlocks each shard when its process has ended.
  // Returns the processes that had not been told to stop.
  std::vector<pid_t> StopAll();

  ShardOrders Decide(const Instant& now);
  Duration NextDeadline(const Instant& now) const;

  std::vector<pid_t> processes() const;
  bool empty() const { return entries_.empty(); }

 private:
  struct Entry {
    Grant grant;
    pid_t pid = 0;
    bool listed = true;
    bool retired = false;  // it gets no further process
    bool told = false;     // to stop
    Deadline due;          // of the next start, or of the next unlock
    Instant started;
    Duration back_off{0};
  };

  static void BackOff(Entry* entry, const Instant& now);
  bool HasProcess(int shard) const;

  std::map<std::string, Entry> entries_;  // by grant
  Deadline valid_;
  bool stopping_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SHARD_TABLE_H_
