// Bytes as hexadecimal digits.
//
// Thread safety: a pure function.
#ifndef TENURE_FENCE_HEX_TEXT_H_
#define TENURE_FENCE_HEX_TEXT_H_

#include <string>
#include <string_view>

namespace tenure::fence {

// Two upper-case digits for each byte.
inline std::string HexText(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text += {kDigits[byte / 16U], kDigits[byte % 16U]};
  }
  return text;
}

}  // namespace tenure::fence

#endif  // TENURE_FENCE_HEX_TEXT_H_
