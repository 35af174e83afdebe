// Turns a file's bytes into UTF-8, and UTF-8 into characters.
//
// Thread safety: pure functions.
#ifndef TENURE_YAML_UNICODE_H_
#define TENURE_YAML_UNICODE_H_

#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::yaml {

// Removes the first character from `text`. If that is not valid UTF-8, it
// removes one byte and returns nothing. REQUIRES: `text` is not empty.
std::optional<char32_t> TakeCharacter(std::string_view* text);

void AppendCharacter(char32_t character, std::string* text);

// Drops what is not a whole character, such as the end of a text that was cut.
std::string ValidUtf8(std::string_view text);

// The text of a file in UTF-8, or in UTF-16 with a byte order mark, without
// that mark. Errors: kInvalidArgument, with `name`, the line and the column.
Result<std::string> DecodeFile(const std::string& name, std::string_view bytes);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_UNICODE_H_
