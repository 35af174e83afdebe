// Tells the programs of guarded containers apart, and finds those that would
// take each other's shards or firings.
//
// Thread safety: values and pure functions.
#ifndef TENURE_WORKLOAD_PROGRAMS_H_
#define TENURE_WORKLOAD_PROGRAMS_H_

#include <compare>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

// The image's name, and the command without `tenure exec`. Another
// registry, tag or digest gives the same program, as a canary has it.
using Program = std::vector<std::string>;
Program ProgramOf(const yaml::Node& container);
// With the variables, from which one program often learns its queue or tenant.
Program ConfiguredProgramOf(const yaml::Node& container);

// A group's shards, or one of its scheduled jobs. Each suits only one program.
struct GroupWork {
  const char* HazardName() const;

  std::string name_space;  // "": the pod's own
  std::string group;
  std::string key;  // "" for the shards

  friend auto operator<=>(const GroupWork&, const GroupWork&) = default;
};

struct GroupWorker {
  // The hazard of sharing its work with another container or workload.
  Hazard SharesWith(std::string_view other) const;

  GroupWork work;
  std::string container;
  std::string path;  // within the pod
  Program program;
};

// Omits work whose name the manifest does not show.
std::vector<GroupWorker> GroupWorkersOf(const Subject& subject);

// Among the containers of one pod. The fields are paths within the pod.
std::vector<Hazard> FindSharedGroupWork(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_PROGRAMS_H_
