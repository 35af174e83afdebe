#include "sidecar/yaml/unicode.h"

#include <array>
#include <cstddef>

namespace tenure::yaml {
namespace {

// By the number of continuation bytes.
constexpr std::array<char32_t, 4> kLeadBits = {0, 0xc0, 0xe0, 0xf0};
constexpr std::array<char32_t, 4> kSmallest = {0, 0x80, 0x800, 0x10000};

bool IsSurrogate(char32_t unit) { return unit >= 0xd800 && unit <= 0xdfff; }

char32_t ByteAt(std::string_view text, std::size_t index) {
  return static_cast<unsigned char>(text[index]);
}

std::string FromUtf16(std::string_view bytes, bool big_endian) {
  const auto unit_at = [&](std::size_t i) -> char32_t {
    if (i + 1 >= bytes.size()) return kReplacementCharacter;
    return ByteAt(bytes, big_endian ? i : i + 1) << 8U |
           ByteAt(bytes, big_endian ? i + 1 : i);
  };
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    char32_t character = unit_at(i);
    if (character >> 10U == 0x36 && unit_at(i + 2) >> 10U == 0x37) {
      i += 2;
      character =
          0x10000 + ((character & 0x3ffU) << 10U | (unit_at(i) & 0x3ffU));
    }
    AppendCharacter(IsSurrogate(character) ? kReplacementCharacter : character,
                    &text);
  }
  return text;
}

std::string FromUtf32(std::string_view bytes, bool big_endian) {
  std::string text;
  for (std::size_t i = 0; i + 3 < bytes.size(); i += 4) {
    char32_t character = 0;
    for (std::size_t j = 0; j < 4; ++j) {
      character = character << 8U | ByteAt(bytes, i + (big_endian ? j : 3 - j));
    }
    const bool valid = character <= 0x10ffff && !IsSurrogate(character);
    AppendCharacter(valid ? character : kReplacementCharacter, &text);
  }
  return text;
}

}  // namespace

std::optional<char32_t> TakeCharacter(std::string_view* text) {
  const char32_t lead = ByteAt(*text, 0);
  text->remove_prefix(1);
  if (lead < 0x80) return lead;
  std::size_t more = 3;
  while (lead < kLeadBits[more]) --more;
  if (more == 0 || more > text->size()) return std::nullopt;
  char32_t character = lead - kLeadBits[more];
  for (std::size_t i = 0; i < more; ++i) {
    if (ByteAt(*text, i) >> 6U != 2) return std::nullopt;
    character = character << 6U | (ByteAt(*text, i) & 0x3fU);
  }
  if (character < kSmallest[more] || character > 0x10ffff ||
      IsSurrogate(character)) {
    return std::nullopt;
  }
  text->remove_prefix(more);
  return character;
}

void AppendCharacter(char32_t character, std::string* text) {
  std::size_t more = 3;
  while (character < kSmallest[more]) --more;
  text->push_back(static_cast<char>(kLeadBits[more] | character >> (6 * more)));
  for (; more > 0; --more) {
    text->push_back(
        static_cast<char>(0x80U | (character >> (6 * (more - 1)) & 0x3fU)));
  }
}

std::string ValidUtf8(std::string_view text) {
  std::string valid;
  valid.reserve(text.size());
  while (!text.empty()) {
    AppendCharacter(TakeCharacter(&text).value_or(kReplacementCharacter),
                    &valid);
  }
  return valid;
}

std::string WithoutByteOrderMark(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe")) return FromUtf16(bytes.substr(2), false);
  if (bytes.starts_with("\xfe\xff")) return FromUtf16(bytes.substr(2), true);
  if (bytes.starts_with("\xef\xbb\xbf")) bytes.remove_prefix(3);
  return std::string(bytes);
}

std::string AsUtf8(std::string_view bytes) {
  const auto zero = [&](std::size_t i) {
    return i < bytes.size() && bytes[i] == '\0';
  };
  if ((zero(0) && zero(1)) || (zero(2) && zero(3))) {
    return WithoutByteOrderMark(FromUtf32(bytes, zero(0)));
  }
  if (zero(0) || zero(1)) return FromUtf16(bytes, zero(0));
  return WithoutByteOrderMark(bytes);
}

}  // namespace tenure::yaml
