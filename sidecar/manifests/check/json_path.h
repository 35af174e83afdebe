// Access to nested members of API objects. Private to sidecar/manifests/check,
// because it includes nlohmann/json.
//
// Thread safety: pure functions.
#ifndef TENURE_CHECK_JSON_PATH_H_
#define TENURE_CHECK_JSON_PATH_H_

#include <initializer_list>
#include <nlohmann/json.hpp>
#include <span>
#include <string_view>

#include "sidecar/support/http/json.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::check {

// null if a member on the way is missing.
inline const nlohmann::json& At(const nlohmann::json& object,
                                std::initializer_list<std::string_view> path) {
  const nlohmann::json* at = &object;
  for (const std::string_view key : path) at = &http::Member(*at, key);
  return *at;
}

// Empty if the member is no array.
inline std::span<const nlohmann::json> Items(
    const nlohmann::json& object,
    std::initializer_list<std::string_view> path) {
  const auto* const array =
      At(object, path).get_ptr<const nlohmann::json::array_t*>();
  if (array == nullptr) return {};
  return *array;
}

// Whether its status has that condition as "True".
inline bool HasCondition(const nlohmann::json& object, std::string_view type) {
  for (const nlohmann::json& one : Items(object, {"status", "conditions"})) {
    if (http::TextMember(one, "type") != type) continue;
    return http::TextMember(one, "status") == "True";
  }
  return false;
}

// The same value, for the rules that `tenure inject` shares.
yaml::Node NodeOf(const nlohmann::json& value);

}  // namespace tenure::check

#endif  // TENURE_CHECK_JSON_PATH_H_
