#include "sidecar/group/shard_plan.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <tuple>
#include <utility>

namespace tenure::group {
namespace {

struct Worker {
  const ShardNumbers* failing = nullptr;
  int held = 0;
  int health = 0;  // shards that it runs well, less those that it avoids

  bool broken() const { return health < 0; }
  bool Fails(std::int32_t shard) const {
    return std::ranges::binary_search(*failing, shard);
  }
};

// Workers that hold most keep the remainder.
std::int32_t QuotaOf(const Worker& self, const std::vector<Worker>& workers,
                     int shards) {
  const bool all_broken = std::ranges::all_of(workers, &Worker::broken);
  if (self.broken() && !all_broken) return self.held;
  int sharers = 1;
  int rank = 0;
  for (const Worker& other : workers) {
    if (&other == &self) continue;
    if (other.broken() && !all_broken) {
      shards -= other.held;
      continue;
    }
    ++sharers;
    if (other.held > self.held || (other.held == self.held && &other < &self)) {
      ++rank;
    }
  }
  return shards / sharers + (rank < shards % sharers ? 1 : 0);
}

}  // namespace

ShardPlan PlanShards(std::span<const int> owners,
                     std::span<const ShardNumbers> failing, int self) {
  std::vector<Worker> workers;
  std::vector<std::size_t> fails_at(owners.size());  // so many workers
  for (const ShardNumbers& shards : failing) {
    workers.push_back({&shards});
    for (const std::int32_t shard : shards) {
      ++fails_at[static_cast<std::size_t>(shard)];
    }
  }
  const auto avoids = [&](const Worker& worker, std::int32_t shard) {
    return worker.Fails(shard) &&
           fails_at[static_cast<std::size_t>(shard)] < workers.size();
  };
  for (std::int32_t shard = 0; const int owner : owners) {
    if (owner >= 0) {
      Worker& worker = workers[static_cast<std::size_t>(owner)];
      ++worker.held;
      if (!worker.Fails(shard)) ++worker.health;
    }
    ++shard;
  }
  for (Worker& worker : workers) {
    for (const std::int32_t shard : *worker.failing) {
      if (avoids(worker, shard)) --worker.health;
    }
  }
  const Worker& own = workers[static_cast<std::size_t>(self)];
  ShardPlan plan;
  plan.quota = QuotaOf(own, workers, static_cast<int>(owners.size()));
  for (std::int32_t shard = 0; std::cmp_less(shard, owners.size()); ++shard) {
    const auto index = static_cast<std::size_t>(shard);
    if (fails_at[index] > 0) plan.pinned.push_back(shard);
    if (avoids(own, shard)) plan.avoid.push_back(shard);
    const auto unfit = [&](const Worker& worker) {
      return std::tuple(avoids(worker, shard), worker.broken(), worker.held);
    };
    if (owners[index] == kFreeShard) {
      Worker& best = *std::ranges::min_element(workers, std::less{}, unfit);
      ++best.held;
      if (&best == &own) plan.take.push_back(shard);
    } else if (owners[index] == self && avoids(own, shard) &&
               std::ranges::any_of(workers, [&](const Worker& worker) {
                 return !worker.broken() && !worker.Fails(shard);
               })) {
      plan.give.push_back(shard);
    }
  }
  return plan;
}

}  // namespace tenure::group
