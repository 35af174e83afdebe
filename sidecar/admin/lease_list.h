// LeaseList: the Leases of a namespace as `tenure list` shows them.
//
// Thread safety: pure functions.
#ifndef TENURE_ADMIN_LEASE_LIST_H_
#define TENURE_ADMIN_LEASE_LIST_H_

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/kubernetes/kube/lease_client.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// By this machine's clock, which may differ from the holder's, so this is only
// a hint.
bool Renews(std::optional<WallTime> renewed, std::int32_t duration_seconds,
            WallTime now);

// "45s", "12m", "7h", "30d", as kubectl writes ages.
std::string AgeText(std::optional<WallTime> since, WallTime now);

// "" for a Lease that belongs to no group.
std::string GroupOfLease(const nlohmann::json& lease);

// Whether a Tenure sidecar has ever written it, or a person paused it. The
// Leases of groups are left to `tenure locks`.
bool IsTenures(const LeaseRecord& record);

// A table with a line for each. `now` tells how long ago a holder renewed.
std::string LeaseTable(const std::vector<kube::NamedLease>& leases,
                       bool with_namespace, WallTime now);
// What to do, in a line for each failed revision.
std::vector<std::string> RolloutAdvice(
    const std::vector<kube::NamedLease>& leases);
// {"leases": [...]}
std::string LeasesJson(const std::vector<kube::NamedLease>& leases,
                       WallTime now);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_LEASE_LIST_H_
