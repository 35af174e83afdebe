// World: a cluster, and the pods that have ever run in it.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_WORLD_H_
#define TENURE_TESTS_GROUP_SIM_WORLD_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "tests/group_sim/applications.h"

namespace tenure::group_sim {

struct World : Cluster {
  explicit World(std::uint64_t seed, Versions versions = Versions::kCounted,
                 std::size_t page_size = 200)
      : Cluster(seed, versions, page_size) {}

  Sidecar* AddSidecar(const SidecarSettings& settings = {}) {
    return &sidecars.emplace_back(this, settings);
  }
  Locker* AddLocker(Sidecar* sidecar, Locker::Habits habits) {
    return &lockers.emplace_back(this, sidecar, std::move(habits));
  }
  Worker* AddWorker(Sidecar* sidecar, std::int32_t shards, Duration stop_time) {
    return &workers.emplace_back(this, sidecar, shards, stop_time);
  }
  void Run(Duration length) { queue.RunUntil(queue.now() + length); }

  // Fails unless `pods` workers share all shards, and differ by one at most.
  void CheckShares(int shards, int pods);
  void PrintWrites() const;

  std::deque<Sidecar> sidecars;
  std::deque<Locker> lockers;
  std::deque<Worker> workers;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_WORLD_H_
