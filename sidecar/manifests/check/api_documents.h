// The bodies of the requests of `tenure check`, and what their responses mean.
//
// The Read functions for dry runs return nullopt if the response proves
// nothing, for example because RBAC or an unrelated policy denied the request.
//
// Thread safety: pure functions.
#ifndef TENURE_CHECK_API_DOCUMENTS_H_
#define TENURE_CHECK_API_DOCUMENTS_H_

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/manifests/check/facts.h"
#include "sidecar/manifests/check/workload.h"

namespace tenure::check {

// Of /version.
std::optional<ServerVersion> ReadServerVersion(std::string_view body);

// These two pods are invalid on purpose. The API server validates an object
// after mutating admission and before validating admission, so its list of
// errors shows what became of the pod, and no quota, Pod Security level or
// missing Lease permission can hide that.
std::string NativeSidecarProbe();
std::optional<bool> ReadNativeSidecarProbe(std::string_view body);
std::string InjectionProbe();
std::optional<bool> ReadInjectionProbe(std::string_view body);

// A valid pod that the policy tenure-check must deny.
std::string ValidationProbe();
// A merge patch of a guarded Lease that the policy tenure-guard must deny.
std::string GuardProbe();
// A Lease to create as the account, as a dry run.
std::string ScopeProbe(const ScopedWrite& write);
// Whether `policy` denied the request.
std::optional<bool> ReadDenial(const std::string& policy, unsigned status,
                               std::string_view body);

// A LocalSubjectAccessReview for the namespace of the permission's object.
std::string AccessReview(const Permission& permission);
std::optional<bool> ReadAccessReview(std::string_view body);

ObjectName NameOf(const nlohmann::json& object);
std::string PolicyOfBinding(const nlohmann::json& binding);
// 0 if the Tenure sets none.
std::int64_t MinGenerationOf(const nlohmann::json& tenure);
bool IsExemptFromGuard(const nlohmann::json& lease);

}  // namespace tenure::check

#endif  // TENURE_CHECK_API_DOCUMENTS_H_
