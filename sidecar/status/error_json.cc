#include "sidecar/status/error_json.h"

#include <nlohmann/json.hpp>

#include "sidecar/base/json_limits.h"

namespace tenure::status {

using nlohmann::json;

std::string ErrorJson(std::string_view text) {
  return json{{"error", text}}.dump(-1, ' ', false,
                                    json::error_handler_t::replace);
}

std::string ReadError(std::string_view body) {
  const json document =
      WithinJsonLimits(body) ? json::parse(body, nullptr, false) : json();
  const auto error = document.find("error");
  std::string text = error != document.end() && error->is_string()
                         ? error->get<std::string>()
                         : "";
  if (!text.empty()) return text;
  return std::string(body.substr(0, body.find('\n')));
}

}  // namespace tenure::status
