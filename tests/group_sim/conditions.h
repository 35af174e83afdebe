// The conditions of real deployments (tests/sim/conditions.h) in a group.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_CONDITIONS_H_
#define TENURE_TESTS_GROUP_SIM_CONDITIONS_H_

#include <string>

#include "tests/group_sim/world.h"

namespace tenure::group_sim {

// Fills a Lease of runs with months-old successes, one for each of many keys
// that begin with `prefix`. REQUIRES: that Lease does not exist.
void FillRuns(World* world, const std::string& prefix);

// Leaves an expired hold as 0.1.0 stored it, without the mark of its end.
void LeaveUnmarkedHold(World* world, const std::string& key);

// Leaves what pods left months ago: a dead member with its lock on `key`, and
// the expired holds of pods that ended cleanly.
void LeaveOldLocks(World* world, const std::string& key);

// Cuts all pods off for `length`. Work under a lock goes on for longer.
void WorkThroughOutage(World* world, Duration length);

// Makes the work of every lock and shard fail for `length`.
void FailDependency(World* world, Duration length);

// Answers all requests with 403 for `length`. Open watches go on.
void Forbid(World* world, Duration length);

// Starts a pod that asks for one job and then exits, as that of a CronJob does.
Sidecar* StartJobPod(World* world, const Job& job,
                     const SidecarSettings& settings = {});

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_CONDITIONS_H_
