// The kinds of objects that contain a pod or a pod template.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_KINDS_H_
#define TENURE_WORKLOAD_KINDS_H_

#include <span>
#include <string_view>

#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

struct Kind {
  std::string_view api_version;
  std::string_view name;
  std::string_view template_path;  // "" for a Pod
  // The plural in its URL. "": `tenure check` checks only its pods.
  std::string_view resource;
  bool makes_jobs = false;
  bool custom = false;  // it needs a CRD, and --pod-template
};

std::span<const Kind> Kinds();

// Null if it is not known.
const Kind* FindKind(std::string_view name);

// Whether the restart policy lets the pod end.
bool RunsToCompletion(const yaml::Node& pod);

// Whether the pods get the labels of a Job. For an unknown kind this is assumed
// if they may end, which only a Job's controller expects.
bool MakesJobPods(std::string_view kind, const yaml::Node& pod);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_KINDS_H_
