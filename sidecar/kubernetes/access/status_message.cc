#include "sidecar/kubernetes/access/status_message.h"

#include <cstddef>
#include <nlohmann/json.hpp>

#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::access {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxMessage = 500;
constexpr std::size_t kMaxExcerpt = 120;

}  // namespace

bool SaysNotFound(std::string_view body) {
  const json status = http::JsonOrNull(body);
  return http::TextMember(status, "kind") == "Status" &&
         http::TextMember(status, "reason") == "NotFound";
}

std::string StatusMessage(std::string_view body) {
  if (body.empty()) return "an empty answer";
  const json status = http::JsonOrNull(body);
  const std::string message = http::TextMember(status, "message");
  const std::string reason = http::TextMember(status, "reason");
  if (message.empty() && reason.empty()) return OneLine(body, kMaxExcerpt);
  if (message.empty()) return OneLine(reason, kMaxMessage);
  if (reason.empty()) return OneLine(message, kMaxMessage);
  return OneLine(message, kMaxMessage) + " (" + OneLine(reason, 60) + ")";
}

}  // namespace tenure::access
