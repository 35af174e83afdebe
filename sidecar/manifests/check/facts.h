// Facts: what `tenure check` found out about a cluster. An error in place of a
// value says why it could not be found out.
//
// Thread safety: values.
#ifndef TENURE_CHECK_FACTS_H_
#define TENURE_CHECK_FACTS_H_

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/manifests/check/plain_workloads.h"
#include "sidecar/manifests/check/pod_trial.h"
#include "sidecar/manifests/check/surroundings.h"
#include "sidecar/manifests/check/workload.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::check {

// Minor versions of Kubernetes 1.
inline constexpr int kOldestMinor = 29;
inline constexpr int kSidecarsAlwaysOnMinor = 33;

struct ServerVersion {
  int minor = 0;
  std::string text;  // "v1.34.3-gke.1"
};

// The names of the chart's admission policies.
struct InstalledPolicies {
  // A Kustomize namePrefix or nameSuffix may have extended the name.
  bool Has(const std::string& policy) const {
    return std::ranges::any_of(
        names, [&](const std::string& name) { return name.contains(policy); });
  }

  std::set<std::string> names;
  std::set<std::string> bound;  // those that a binding refers to
};

// The objects that use Tenure. With errors, the list is incomplete.
struct Listing {
  std::vector<Workload> items;
  std::vector<Error> errors;
};

struct GuardFacts {
  // Whether the policy denied a dry run. nullopt: no Lease to try it on.
  std::optional<bool> denies;
  std::vector<ObjectName> exempt;  // Leases with tenure.dev/unguard
};

inline constexpr char kScopePolicy[] = "tenure-group-scope";

// A write by a service account that the scope policy may deny.
struct ScopedWrite {
  enum class Target : std::uint8_t { kLease, kGroup };

  ObjectName account;
  Target target = Target::kLease;
  ObjectName object;  // the lease or group

  friend auto operator<=>(const ScopedWrite&, const ScopedWrite&) = default;
};

// The shard workers of one revision.
struct Workers {
  bool proven = false;      // any of them
  std::string failing_pod;  // one that marks a shard; "" if none does
};

struct Facts {
  ServerVersion version;
  std::string name_space;  // the selected one, where dry runs are sent
  bool all_namespaces = false;
  bool namespace_missing = false;

  Result<bool> native_sidecars = false;
  Result<bool> has_crd = false;
  Result<InstalledPolicies> policies;
  // Whether a dry run got a sidecar: in `name_space`, and in each namespace
  // with a workload that needs injection.
  std::map<std::string, Result<bool>> injects;
  Result<bool> validates = false;
  Result<GuardFacts> guard;

  // The Leases that have tenure.dev/revisions.
  std::map<ObjectName, LeaseRecord> trials;
  // By group and revision.
  std::map<std::pair<ObjectName, std::string>, Workers> workers;

  Listing controllers;
  Listing pods;
  PlainWorkloads plain;
  Surroundings surroundings;
  std::map<std::pair<std::string, ObjectName>, PodTrial> pod_trials;  // by kind
  // Why some of `surroundings` or `pod_trials` is missing.
  std::vector<Error> unobserved;
  std::optional<WallTime> now;  // by the API server's clock
  // For each account and each permission of the listed objects.
  std::map<ObjectName, Result<bool>> account_exists;
  std::map<Permission, Result<bool>> allowed;
  // Whether the scope policy denies it, for accounts whose Role covers every
  // Lease of a namespace.
  std::map<ScopedWrite, Result<bool>> scope_denies;
  // For each lease whose Tenure has a minGeneration above the --min-generation
  // of a listed object: whether the object's account may read that Tenure.
  std::map<Permission, Result<bool>> reads_minimum;
  Result<std::map<ObjectName, std::int64_t>> min_generations;  // by Tenure
  std::map<ObjectName, SharedSettings> shared_settings;        // by Tenure
};

}  // namespace tenure::check

#endif  // TENURE_CHECK_FACTS_H_
