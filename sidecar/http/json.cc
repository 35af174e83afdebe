#include "sidecar/http/json.h"

#include <nlohmann/json.hpp>
#include <string>

#include "sidecar/base/text.h"

namespace tenure::http {
namespace {

using nlohmann::json;

// Whether brackets outside strings are nested deeper than `limit`. One look at
// each byte.
bool IsDeeperThan(int limit, std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') in_string = !in_string;
    if (in_string) {
      if (c == '\\') ++i;  // what it escapes may be a quote
      continue;
    }
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (depth > limit) return true;
  }
  return false;
}

}  // namespace

Result<void> WithinJsonLimits(std::string_view text) {
  if (text.size() > kMaxJsonBytes) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected at most " + std::to_string(kMaxJsonBytes) +
                    " bytes of JSON, found " + std::to_string(text.size()));
  }
  if (IsDeeperThan(kMaxJsonDepth, text)) {
    return Fail(ErrorCode::kInvalidArgument, "expected JSON nested at most " +
                                                 std::to_string(kMaxJsonDepth) +
                                                 " deep, found deeper");
  }
  return {};
}

Result<json> ParseJson(std::string_view text) {
  const Result<void> limits = WithinJsonLimits(text);
  if (!limits) return std::unexpected(limits.error());
  try {
    // Neither with a callback nor into an ordered_json: both take a time that
    // grows with the square of the length.
    return json::parse(text);
  } catch (const json::exception& error) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected JSON, found \"" + OneLine(text, 60) + "\" (" +
                    OneLine(error.what(), 120) + ")");
  }
}

json JsonOrNull(std::string_view text) {
  Result<json> parsed = ParseJson(text);
  return parsed ? *std::move(parsed) : json();
}

const json& Member(const json& object, std::string_view key) {
  static const json kNull;
  const auto found = object.find(key);
  return found == object.end() ? kNull : *found;
}

std::string TextMember(const json& object, std::string_view key) {
  const json& member = Member(object, key);
  return member.is_string() ? member.get<std::string>() : "";
}

std::string JsonText(const json& value, int indent) {
  return value.dump(indent, ' ', false, json::error_handler_t::replace);
}

std::string OrderedJsonText(const nlohmann::ordered_json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace tenure::http
