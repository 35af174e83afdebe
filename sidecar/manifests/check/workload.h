// Workload: how a pod, or the pod template of a controller, uses Tenure.
//
// Thread safety: values and pure functions.
#ifndef TENURE_CHECK_WORKLOAD_H_
#define TENURE_CHECK_WORKLOAD_H_

#include <compare>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/manifests/check/obstacle.h"
#include "sidecar/manifests/check/shared_settings.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/neighbors.h"
#include "sidecar/support/base/instant.h"

namespace tenure::check {

struct ObjectName {
  std::string name_space;
  std::string name;

  friend auto operator<=>(const ObjectName&, const ObjectName&) = default;
};

// An RBAC permission that a service account needs.
struct Permission {
  ObjectName account;
  std::string resource;  // "leases", "pods" or "tenures"
  ObjectName object;     // an empty name means every object of the namespace
  std::string verb;

  friend auto operator<=>(const Permission&, const Permission&) = default;
};

struct Workload {
  enum class Rollout : std::uint8_t {
    kFine,
    kOverdue,
    kWithoutDeadline,  // under way, and only its pods show whether it is
                       // stalled
  };

  std::string kind;  // "Pod", "Deployment", ...
  ObjectName object;
  ObjectName account;
  bool has_controller = false;
  std::string helm_release;  // empty unless Helm manages the object

  bool annotated = false;  // the pod has tenure.dev/lease or tenure.dev/group
  // It has a sidecar, or holds its lease with `tenure exec --direct`.
  bool has_sidecar = false;
  // Containers that tenure.dev/exec names and that do not run `tenure exec`.
  std::vector<std::string> unwrapped;
  bool gated = false;  // by tenure.dev/inject
  // Why a container of Tenure's cannot start, such as "ImagePullBackOff".
  std::string start_failure;
  // Why its controller cannot create a pod, as the API server said it.
  std::string creation_failure;
  // Why its flags or annotations can never start; empty if they can.
  std::string cannot_start;
  std::vector<workload::Hazard> hazards;
  workload::Outline outline;
  Rollout rollout = Rollout::kFine;
  std::optional<WallTime> created;
  // Of a pod.
  std::string controller;  // as its Title
  std::string owner;       // see WorkloadOf
  bool terminating = false;
  std::optional<WallTime> unready_since;
  std::optional<Obstacle> obstacle;

  std::string trial_pod;          // see TrialPod
  bool never_had_pod = false;     // a Job, none of whose pods has ended
  bool only_failed_pods = false;  // a Job, none of whose pods is ready
  // An annotation that resembles one of Tenure's, and the one it resembles.
  std::string misspelt;
  std::string intended;

  // The --min-generation for each of its leases; 0 if it has none.
  std::map<ObjectName, std::int64_t> min_generations;
  SharedSettings settings;  // of its sidecar

  std::vector<ObjectName> groups;  // an empty name is not known
  std::vector<std::string> locks;  // the keys of each `tenure exec --lock`

  std::vector<Permission> permissions;
  // Why `permissions` is incomplete; empty if it is complete.
  std::string unknown_leases;

  // "Deployment shop/ledger"
  std::string Title() const {
    return kind + " " + object.name_space + "/" + object.name;
  }
  // Tenure's annotations are present, but not where they take effect.
  bool Misplaced() const { return !annotated && !has_sidecar; }
  // Its commands would run without the lease.
  bool Unguarded() const {
    return annotated && (!has_sidecar || !unwrapped.empty());
  }
  bool NeedsInjection() const { return gated || Unguarded(); }
};

// nullopt for objects that do not mention Tenure, and for finished pods and
// Jobs. Accepts any JSON value. REQUIRES: workload::FindKind knows `kind`.
std::optional<Workload> ReadWorkload(const std::string& kind,
                                     const nlohmann::json& object);

// Only the name and the outline, for an object that ReadWorkload leaves out.
Workload ReadPlainWorkload(const std::string& kind,
                           const nlohmann::json& object);

// The Title of the object's controller, or for a pod of a Deployment or Rollout
// of that workload; "" if there is none.
std::string WorkloadOf(const nlohmann::json& object);

}  // namespace tenure::check

#endif  // TENURE_CHECK_WORKLOAD_H_
