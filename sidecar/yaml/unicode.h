// The Unicode encodings of YAML files.
//
// Thread safety: pure functions.
#ifndef TENURE_YAML_UNICODE_H_
#define TENURE_YAML_UNICODE_H_

#include <optional>
#include <string>
#include <string_view>

namespace tenure::yaml {

inline constexpr char32_t kReplacementCharacter = 0xfffd;

// Removes the first character from `text`. If that is not valid UTF-8, it
// removes one byte and returns nothing. REQUIRES: `text` is not empty.
std::optional<char32_t> TakeCharacter(std::string_view* text);

void AppendCharacter(char32_t character, std::string* text);

// Each invalid byte becomes U+FFFD.
std::string ValidUtf8(std::string_view text);

// As kubectl decodes a file: removes a byte order mark, and converts UTF-16
// that has one to UTF-8.
std::string WithoutByteOrderMark(std::string_view bytes);

// The same for every encoding of the YAML standard: also UTF-32, and text
// without a mark whose first character is ASCII.
std::string AsUtf8(std::string_view bytes);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_UNICODE_H_
