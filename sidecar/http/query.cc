#include "sidecar/http/query.h"

#include <algorithm>
#include <cstddef>

#include "sidecar/base/text.h"

namespace tenure::http {
namespace {

bool IsListed(std::string_view name, std::string_view known) {
  while (!known.empty()) {
    const std::size_t comma = std::min(known.find(','), known.size());
    if (known.substr(0, comma) == name) return true;
    known.remove_prefix(std::min(comma + 2, known.size()));
  }
  return false;
}

bool IsPlain(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
}

}  // namespace

std::string UnknownNames(std::string_view query, std::string_view known) {
  constexpr std::size_t kMost = 200;
  std::string unknown;
  while (!query.empty() && unknown.size() < kMost) {
    const std::size_t end = std::min(query.find('&'), query.size());
    const std::string_view pair = query.substr(0, end);
    const std::string_view name = pair.substr(0, pair.find('='));
    query.remove_prefix(std::min(end + 1, query.size()));
    if (pair.empty() || IsListed(name, known)) continue;
    if (!unknown.empty()) unknown += ", ";
    for (const char c : name.empty() ? pair : name) {
      unknown += IsPlain(c) ? c : '?';
    }
  }
  return unknown.substr(0, kMost);
}

Result<std::optional<std::string>> QueryValue(std::string_view query,
                                              std::string_view name) {
  std::optional<std::string> found;
  while (!query.empty()) {
    const std::size_t end = query.find('&');
    const std::string_view pair = query.substr(0, end);
    query = end == std::string_view::npos ? std::string_view{}
                                          : query.substr(end + 1);
    const std::size_t equals = pair.find('=');
    if (pair.substr(0, equals) != name) continue;
    if (found.has_value()) {
      return Fail(
          ErrorCode::kInvalidArgument,
          "expected one " + std::string(name) + " in the query, found several");
    }
    found = QueryDecoded(
        equals == std::string_view::npos ? "" : pair.substr(equals + 1));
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
