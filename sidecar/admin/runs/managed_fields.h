// Reads times from an object's managedFields, where the API server notes when
// each client last changed it.
//
// Thread safety: pure functions.
#ifndef TENURE_ADMIN_RUNS_MANAGED_FIELDS_H_
#define TENURE_ADMIN_RUNS_MANAGED_FIELDS_H_

#include <initializer_list>
#include <nlohmann/json_fwd.hpp>
#include <optional>

#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// The field at `path`, such as {"f:spec", "f:suspend"}, has not changed after
// this time. An empty path means the whole object. Accepts any JSON value.
std::optional<WallTime> UnchangedSince(const nlohmann::json& object,
                                       std::initializer_list<const char*> path);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_MANAGED_FIELDS_H_
