#include "sidecar/admin/runs/managed_fields.h"

#include <algorithm>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <optional>

#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {

std::optional<WallTime> UnchangedSince(
    const nlohmann::json& object, std::initializer_list<const char*> path) {
  std::optional<WallTime> newest;
  for (const nlohmann::json& entry :
       http::Member(http::Member(object, "metadata"), "managedFields")) {
    const nlohmann::json* field = &http::Member(entry, "fieldsV1");
    for (const char* key : path) field = &http::Member(*field, key);
    if (field->is_object()) {
      newest = std::max(newest, kube::TimeIn(entry, "time"));
    }
  }
  return newest;
}

}  // namespace tenure::admin
