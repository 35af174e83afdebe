#include "sidecar/support/yaml/unicode.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <boost/locale/encoding_utf.hpp>
#include <boost/locale/utf.hpp>
#include <cstddef>
#include <expected>
#include <iterator>

namespace tenure::yaml {
namespace {

namespace utf = boost::locale::utf;

constexpr char kEndsEarly[] = "the file ends in the middle of a character";

// `before` is the text that precedes the problem.
std::unexpected<Error> NotText(const std::string& name, std::string_view before,
                               const char* problem) {
  const auto line = std::ranges::count(before, '\n') + 1;
  before.remove_prefix(before.rfind('\n') + 1);
  const auto column =
      std::ranges::count_if(before, utf::utf_traits<char>::is_lead) + 1;
  return Fail(ErrorCode::kInvalidArgument,
              name + ":" + std::to_string(line) + ":" + std::to_string(column) +
                  ": " + problem + "; save the file as UTF-8");
}

// Like utf_to_utf, which would not tell where it stopped.
template <typename Unit>
Result<std::string> ToUtf8(const std::string& name,
                           std::basic_string_view<Unit> units,
                           const char* if_illegal) {
  std::string text;
  text.reserve(units.size());
  for (auto next = units.begin(); next != units.end();) {
    const utf::code_point c = utf::utf_traits<Unit>::decode(next, units.end());
    if (c == utf::illegal) return NotText(name, text, if_illegal);
    if (c == utf::incomplete) return NotText(name, text, kEndsEarly);
    // YAML and JSON forbid it, and yaml-cpp would guess an encoding from it.
    if (c == 0) {
      return NotText(name, text,
                     "found a zero byte, as in UTF-32 or in UTF-16 without a "
                     "byte order mark");
    }
    AppendCharacter(c, &text);
  }
  return text;
}

}  // namespace

std::optional<char32_t> TakeCharacter(std::string_view* text) {
  const auto* next = text->begin();
  const utf::code_point c = utf::utf_traits<char>::decode(next, text->end());
  if (!utf::is_valid_codepoint(c)) {
    text->remove_prefix(1);
    return std::nullopt;
  }
  *text = {next, text->end()};
  return c;
}

void AppendCharacter(char32_t character, std::string* text) {
  utf::utf_traits<char>::encode(character, std::back_inserter(*text));
}

std::string ValidUtf8(std::string_view text) {
  return boost::locale::conv::utf_to_utf<char>(text.begin(), text.end());
}

Result<std::string> DecodeFile(const std::string& name,
                               std::string_view bytes) {
  const bool big_endian = bytes.starts_with("\xfe\xff");
  if (!big_endian && !bytes.starts_with("\xff\xfe")) {
    if (bytes.starts_with("\xef\xbb\xbf")) bytes.remove_prefix(3);
    return ToUtf8(name, bytes,
                  "found bytes that are not UTF-8, as in Windows-1252");
  }
  const auto* const data = reinterpret_cast<const unsigned char*>(bytes.data());
  std::u16string units;
  for (std::size_t i = 2; i + 1 < bytes.size(); i += 2) {
    units.push_back(big_endian ? boost::endian::load_big_u16(data + i)
                               : boost::endian::load_little_u16(data + i));
  }
  Result<std::string> text = ToUtf8<char16_t>(
      name, units, "found half a surrogate pair, which is not valid UTF-16");
  if (text && bytes.size() % 2 != 0) return NotText(name, *text, kEndsEarly);
  return text;
}

}  // namespace tenure::yaml
