// The query part of a request target.
//
// Thread safety: pure functions.
#ifndef TENURE_HTTP_QUERY_H_
#define TENURE_HTTP_QUERY_H_

#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::http {

// The value of `name` in `query` ("a=1&b=2"), decoded; nothing if it is not
// there. Errors: kInvalidArgument if it is there twice, or broken escapes.
Result<std::optional<std::string>> QueryValue(std::string_view query,
                                              std::string_view name);

// Whether `name` asks for yes: "true", "1" or no value at all. Absent, "false"
// and "0" are no. Errors: kInvalidArgument for anything else.
Result<bool> QueryFlag(std::string_view query, std::string_view name);

// Names in `query` that are not in `known` ("a, b"), separated in the same way;
// "" if there is none. Fit for a message: cut after 200 bytes, and what is no
// letter, digit, '-', '_' or '.' is '?'.
std::string UnknownNames(std::string_view query, std::string_view known);

}  // namespace tenure::http

#endif  // TENURE_HTTP_QUERY_H_
