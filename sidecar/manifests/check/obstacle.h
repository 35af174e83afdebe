// Obstacle: what a pod's status shows to keep it from running or from ending.
//
// Thread safety: values and pure functions.
#ifndef TENURE_CHECK_OBSTACLE_H_
#define TENURE_CHECK_OBSTACLE_H_

#include <chrono>
#include <optional>
#include <string>

#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/base/instant.h"

namespace tenure::check {

// A younger pod may still be starting, or waiting for a new Lease.
inline constexpr Duration kSettlingTime = std::chrono::minutes(2);
// The default of a Deployment. It leaves time for a new node or a large image.
inline constexpr Duration kProgressDeadline = std::chrono::minutes(10);

struct Obstacle {
  std::string cause;
  Duration patience;  // for so long, a healthy pod may look the same
  bool stops_work = true;
  // The container whose log explains it.
  std::optional<std::string> log = std::nullopt;
};

std::optional<Obstacle> FindObstacle(const workload::Subject& pod);

}  // namespace tenure::check

#endif  // TENURE_CHECK_OBSTACLE_H_
