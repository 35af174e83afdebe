#include "sidecar/support/http/query.h"

#include <cstddef>

#include "sidecar/support/base/text.h"

namespace tenure::http {
namespace {

bool IsListed(std::string_view name, std::string_view known) {
  while (!known.empty()) {
    if (TakeUntil(&known, ", ") == name) return true;
  }
  return false;
}

}  // namespace

std::string UnknownNames(std::string_view query, std::string_view known) {
  constexpr std::size_t kMost = 200;
  std::string unknown;
  while (!query.empty() && unknown.size() < kMost) {
    const std::string_view pair = TakeUntil(&query, "&");
    const std::string_view name = pair.substr(0, pair.find('='));
    if (pair.empty() || IsListed(name, known)) continue;
    if (!unknown.empty()) unknown += ", ";
    for (const char c : name.empty() ? pair : name) {
      unknown += IsNameCharacter(c) ? c : '?';
    }
  }
  return unknown.substr(0, kMost);
}

Result<std::optional<std::string>> QueryValue(std::string_view query,
                                              std::string_view name) {
  std::optional<std::string> found;
  while (!query.empty()) {
    std::string_view pair = TakeUntil(&query, "&");
    if (TakeUntil(&pair, "=") != name) continue;
    if (found.has_value()) {
      return Fail(
          ErrorCode::kInvalidArgument,
          "expected one " + std::string(name) + " in the query, found several");
    }
    found = QueryDecoded(pair);
    if (!found) {
      return Fail(ErrorCode::kInvalidArgument,
                  "expected two hexadecimal digits after each % in the query");
    }
  }
  return found;
}

Result<bool> QueryFlag(std::string_view query, std::string_view name) {
  const Result<std::optional<std::string>> value = QueryValue(query, name);
  if (!value) return std::unexpected(value.error());
  if (!value->has_value() || **value == "false" || **value == "0") return false;
  if (**value == "true" || **value == "1" || (*value)->empty()) return true;
  return Fail(ErrorCode::kInvalidArgument,
              "expected " + std::string(name) + "=true or " +
                  std::string(name) + "=false, found \"" + **value + "\"");
}

}  // namespace tenure::http
