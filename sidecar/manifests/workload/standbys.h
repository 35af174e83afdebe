// What becomes of a workload while `tenure exec` holds back the command on its
// standbys.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_STANDBYS_H_
#define TENURE_WORKLOAD_STANDBYS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::workload {

// What a guarded command waits for.
struct Claim {
  std::string name_space;           // "": the pod's own
  std::vector<std::string> leases;  // that it needs, and only one pod can hold
  // How many pods can run the command at once; nullopt if that is not known.
  std::optional<std::int64_t> holders;
};
Claim ClaimOf(const Subject& subject, const Process& exec);

// How many pods can be ready at once; nullopt if standbys may be ready too.
std::optional<std::int64_t> MostReadyPods(const Subject& subject);

// Whether more pods are ready, or certainly will be, than can run the command.
bool HasReadyStandbys(const Subject& subject);

// Whether the old pod of a single replica stays ready while a new one is tried.
bool HasReadyStandbyInTrials(const Subject& subject);

// Whether the controller never replaces the last old pod, if no more than
// `most_ready` pods become ready.
bool RolloutStalls(const Subject& subject, std::int64_t most_ready);

// A number, or a percentage of `total`, as in maxUnavailable. `value` may be
// null. Returns nullopt for anything else.
enum class Rounding : std::uint8_t { kDown, kUp };
std::optional<std::int64_t> ScaledCount(const yaml::Node* value,
                                        std::int64_t total, Rounding rounding);

// Whether a sidecar sets the label tenure.dev/role, or may do so.
bool MayLabelPod(const Subject& subject);

// The fields are paths within the pod. A Service can change the remedy of the
// first, so neighbors.h reports it.
std::optional<Hazard> FindUnreadyStandbys(const Subject& subject);
std::vector<Hazard> FindStandbyHazards(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_STANDBYS_H_
