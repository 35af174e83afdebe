// The conditions of real deployments, which both simulations add to their
// faults. Only seeds from kFirstSeedWithConditions have any, so a change to a
// condition leaves the history of every lower seed as it is.
//
// Thread safety: values.
#ifndef TENURE_TESTS_SIM_CONDITIONS_H_
#define TENURE_TESTS_SIM_CONDITIONS_H_

#include <array>
#include <chrono>
#include <cstdint>

#include "tests/sim/chance.h"
#include "tests/sim/node_clock.h"

namespace tenure::sim {

enum class Condition : std::uint8_t {
  kOldRecords,      // The records are months old, and the list of runs is full.
  kLongWork,        // Work lasts longer than an outage of the API server.
  kDependencyDown,  // Work fails in all pods at once, and then recovers.
  kFarPod,          // One pod is further from the API server.
  kPassing403,      // All pods lose their permissions for a while.
  kRollout,         // The pods are replaced one by one while they work.
  kShortTimeout,    // Pods give up and exit before a lease duration has passed.
};
inline constexpr std::array kConditionNames{
    "oldRecords", "longWork", "dependencyDown", "farPod",
    "passing403", "rollout",  "shortTimeout"};
// How often each condition took effect.
using ConditionCounts = std::array<std::int64_t, kConditionNames.size()>;

inline constexpr std::uint64_t kFirstSeedWithConditions = 1'000'000'000;
// The far pod's extra delay in each direction.
inline constexpr Duration kFarPodDelay = std::chrono::milliseconds(10);

// The seed of a search's run number `run`. Every third one has conditions.
constexpr std::uint64_t SearchSeed(std::uint64_t run) {
  return run % 3 == 0 ? kFirstSeedWithConditions + run / 3 : run;
}

inline bool HasCondition(std::uint64_t seed, Condition condition) {
  Chance chance(seed * 64 + static_cast<std::uint64_t>(condition));
  return seed >= kFirstSeedWithConditions && chance.Permille(350);
}

// When old records were written: 90 days before the simulation begins.
inline WallTime MonthsAgo() {
  return {NodeClock({}, {}).At({}).wall.since_epoch - std::chrono::days(90)};
}

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_CONDITIONS_H_
