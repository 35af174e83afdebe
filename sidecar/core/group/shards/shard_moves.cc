#include "sidecar/core/group/shards/shard_moves.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace tenure::group {
namespace {

using std::chrono::seconds;

// The turns of all pods but one. They leave time for the moves between them.
constexpr Duration kAllTurns = seconds(270);
// With the usual restarts, it ends at the sixth failure.
constexpr Duration kShortestStay = seconds(40);
constexpr Duration kLongestStay = seconds(200);
// The average time between the ends of turns in one pod. While no shard runs, a
// move is unlikely to help, and this applies to the whole group.
constexpr Duration kBetweenTurnEnds = seconds(5);
// Shards that fail together are restarted together, up to this far apart.
constexpr Duration kBurstOfTurnEnds = seconds(30);

}  // namespace

void ShardMoves::Observe(std::span<const PlannedShard> shards,
                         std::span<const PlannedWorker> workers,
                         const std::vector<std::string>& identities, Time now) {
  std::vector<Work> work(workers.size());
  for (std::int32_t number = 0; const PlannedShard& shard : shards) {
    if (shard.owner >= 0) {
      const auto owner = static_cast<std::size_t>(shard.owner);
      ++work[owner].held;
      if (workers[owner].Marks(number)) ++work[owner].failing;
    }
    ++number;
  }
  for (std::size_t index = 0; index < work.size(); ++index) {
    Work& one = work[index];
    one.identity = identities[index];
    if (one.held == one.failing) continue;
    const auto before = std::ranges::find(work_, one.identity, &Work::identity);
    one.runs_since = one.works_since = now;
    if (before == work_.end()) continue;
    one.runs_since = std::min(before->runs_since, now);
    if (one.failing > before->failing) continue;
    one.works_since = std::min(before->works_since, now);
  }
  work_ = std::move(work);
  shards_ = static_cast<int>(shards.size());
}

bool ShardMoves::Leaves(const ShardHealth::Relapse& relapse,
                        std::span<const PlannedWorker> workers, int self,
                        int next, int kept, Time now) {
  const int count = static_cast<int>(workers.size());
  bool any_room = false;
  bool any_runs = false;
  for (std::size_t index = 0; index < workers.size(); ++index) {
    const PlannedWorker& worker = workers[index];
    const bool works = work_[index].works_since <= now - relapse.onset;
    any_runs |= work_[index].runs_since <= now - relapse.onset;
    if (std::cmp_equal(index, self) || worker.IsFullWith(work_[index].held)) {
      continue;
    }
    any_room = true;
    if (worker.Marks(relapse.shard)) continue;
    const bool lacks_share = worker.marked.empty() && kept > shards_ / count &&
                             work_[index].held < std::max(shards_ / count, 1);
    if (works || lacks_share) return true;
  }
  if (!any_room) return false;
  // Otherwise a pod that has just joined would get the turn of every shard.
  const int equal = (shards_ + count - 1) / count;
  if (!any_runs &&
      work_[static_cast<std::size_t>(next)].held > std::max(kept, equal)) {
    return false;
  }
  // A pod that holds nothing may be the only one that is healthy by now.
  const bool untried = !any_runs && kept > 1 &&
                       std::ranges::find(work_, 0, &Work::held) != work_.end();
  const Duration turn = untried ? kShortestStay
                                : std::clamp(kAllTurns / (count - 1),
                                             kShortestStay, kLongestStay);
  if (relapse.next <= relapse.since + turn || now < next_turn_end_) {
    return false;
  }
  next_turn_end_ = std::max(next_turn_end_, now - kBurstOfTurnEnds) +
                   kBetweenTurnEnds * (any_runs ? 1 : count);
  return true;
}

}  // namespace tenure::group
