// What the name of a pod tells about its workload. A Lease keeps nothing else
// about a pod, and the workload may have been deleted.
//
// Thread safety: values and pure functions.
#ifndef TENURE_ADMIN_RUNS_POD_NAMES_H_
#define TENURE_ADMIN_RUNS_POD_NAMES_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/instant.h"

namespace tenure::admin {

enum class PodKind {
  kJob,      // or a DaemonSet's, whose names look the same
  kReplica,  // of a Deployment or a StatefulSet
  kOther,
};
PodKind KindOfPod(std::string_view pod);

// A Job's pod is named JOB[-INDEX]-RANDOM. Returns JOB for both readings.
std::vector<std::string> JobNamesOfPod(std::string_view pod);
// Kubernetes cuts a long JOB. Returns what is left of it, or "" if it is whole.
std::string CutJobName(std::string_view pod);

// A Job whose name has the form CRONJOB-MINUTES, counted from 1970.
struct ScheduledJob {
  // Whether it can have run at `time`. A date such as 20270105 has as many
  // digits, but is a minute in 2008.
  bool IsNear(WallTime time) const;

  std::string cronjob;
  // They differ if the last digits were cut off.
  WallTime earliest;
  WallTime latest;
};
// By the name of the pod, or else by the id of its run, which may be empty.
std::optional<ScheduledJob> ScheduledJobOf(std::string_view pod,
                                           std::string_view id);

// The default id of a run is JOB[:UID][:INDEX].
inline std::string JobNameOfId(std::string_view id) {
  return std::string(id.substr(0, id.find(':')));
}

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_POD_NAMES_H_
