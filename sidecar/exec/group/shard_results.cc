#include "sidecar/exec/group/shard_results.h"

#include <utility>

namespace tenure::exec {

void ShardResults::Add(ShardResult result) {
  if (std::cmp_less(queue_.size(), kMostShards)) {
    queue_.push_back(std::move(result));
  }
}

void ShardResults::Send(const Instant& now) {
  if (link_.busy() || queue_.empty()) return;
  link_.ReportResult(queue_.front(), now);
  queue_.pop_front();
}

void ShardResults::Cancel() {
  queue_.clear();
  link_.Cancel();
}

}  // namespace tenure::exec
