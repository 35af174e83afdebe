// JSON: all that comes from outside is parsed here. Size and depth are checked
// first, so that no input can use up the stack or the time of a renewal.
//
// Thread safety: pure functions.
#ifndef TENURE_HTTP_JSON_H_
#define TENURE_HTTP_JSON_H_

#include <cstddef>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::http {

inline constexpr std::size_t kMaxJsonBytes = std::size_t{1} << 20;
inline constexpr int kMaxJsonDepth = 64;

// The limits alone. Errors: kInvalidArgument.
Result<void> WithinJsonLimits(std::string_view text);

// Of two equal keys the last counts, as in Go. Errors: kInvalidArgument; the
// message quotes a part of `text`.
Result<nlohmann::json> ParseJson(std::string_view text);

// The same, with null in place of an error.
nlohmann::json JsonOrNull(std::string_view text);

// `object[key]`; null if that is missing, or `object` is no object.
const nlohmann::json& Member(const nlohmann::json& object,
                             std::string_view key);

// The same if it is a string; else "".
std::string TextMember(const nlohmann::json& object, std::string_view key);

// On one line, unless `indent` is given. Bytes that are no UTF-8 are replaced.
std::string JsonText(const nlohmann::json& value, int indent = -1);
std::string OrderedJsonText(const nlohmann::ordered_json& value);

// For large objects of which little is wanted: their members, unparsed.
//
// The key without its quotes but with its escapes, and the value as written.
using OnMember =
    std::function<void(std::string_view key, std::string_view value)>;

// Linear in `text`, at any depth. False: `text` is no object, and what was told
// of it means nothing. A value may still be no JSON; whoever parses it finds
// out.
bool ForEachRawMember(std::string_view text, const OnMember& on_member);

// Empty if `text` is no object, or has no such member.
std::string_view RawMember(std::string_view text, std::string_view key);

}  // namespace tenure::http

#endif  // TENURE_HTTP_JSON_H_
