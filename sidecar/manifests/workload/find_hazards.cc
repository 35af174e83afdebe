#include "sidecar/manifests/workload/find_hazards.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/completions.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/programs.h"
#include "sidecar/manifests/workload/run_ids.h"
#include "sidecar/manifests/workload/schedules.h"
#include "sidecar/manifests/workload/short_timeouts.h"
#include "sidecar/manifests/workload/side_effects.h"
#include "sidecar/manifests/workload/standbys.h"
#include "sidecar/manifests/workload/start_check.h"
#include "sidecar/manifests/workload/trial_needs.h"
#include "sidecar/manifests/workload/unguarded_work.h"

namespace tenure::workload {

std::vector<Hazard> FindHazards(const Subject& subject) {
  const Node& pod = subject.pod;
  std::vector<Hazard> found;
  for (const std::vector<Hazard>& more :
       {FindUnguardedWork(pod, subject.processes),
        FindStartHazards(subject.processes, pod),
        FindShortTimeouts(subject.processes, pod), FindRunIdHazards(subject),
        FindScheduleHazards(subject), FindSharedGroupWork(subject),
        FindStandbyHazards(subject), FindSideEffects(subject)}) {
    found.insert(found.end(), more.begin(), more.end());
  }
  const std::set<std::string> accepted = AcceptedHazards(pod);
  for (const std::string& name : accepted) {
    if (std::ranges::count(HazardTable(), name, &HazardSpec::name) > 0) {
      continue;
    }
    found.push_back(MakeHazard(
        "unknown-hazard",
        std::string("metadata.annotations[") + kAcceptAnnotation + "]",
        {Quoted(name)}));
  }
  for (Hazard& one : found) one.field.insert(0, subject.FieldPrefix());
  if (auto shared = FindSharedRunId(subject.object, subject.template_path,
                                    subject.processes)) {
    found.push_back(*std::move(shared));
  }
  if (auto parallel = FindParallelAskingJob(subject)) {
    found.push_back(*std::move(parallel));
  }
  for (Hazard& one : FindTrialHazards(subject)) found.push_back(std::move(one));
  for (Hazard& one : found) one.accepted = accepted.contains(one.name);
  return found;
}

}  // namespace tenure::workload
