#include "sidecar/core/status/error_json.h"

#include <nlohmann/json.hpp>

#include "sidecar/support/http/json.h"

namespace tenure::status {

std::string ErrorJson(std::string_view text, std::string_view reason) {
  if (reason.empty()) return http::JsonText({{"error", text}});
  return http::JsonText({{"error", text}, {"reason", reason}});
}

std::string ReadError(std::string_view body) {
  std::string text = http::TextMember(http::JsonOrNull(body), "error");
  if (!text.empty()) return text;
  return std::string(body.substr(0, body.find('\n')));
}

bool SidecarHasOnlyGroup(std::string_view body) {
  return http::TextMember(http::JsonOrNull(body), "reason") == kOnlyGroupReason;
}

}  // namespace tenure::status
