#include "sidecar/support/base/hex.h"

namespace tenure {
namespace {

constexpr std::string_view kLowerDigits = "0123456789abcdef";
constexpr std::string_view kUpperDigits = "0123456789ABCDEF";

std::string Digits(std::uint64_t number, std::size_t count,
                   std::string_view alphabet) {
  std::string text(count, '0');
  for (; count > 0; number /= 16) text[--count] = alphabet[number % 16];
  return text;
}

}  // namespace

std::string LowerHex(std::span<const unsigned char> bytes) {
  std::string text;
  for (const unsigned char byte : bytes) text += Digits(byte, 2, kLowerDigits);
  return text;
}

std::string UpperHex(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) {
    text += Digits(static_cast<unsigned char>(byte), 2, kUpperDigits);
  }
  return text;
}

std::string LowerHex(std::uint64_t number, std::size_t digits) {
  return Digits(number, digits, kLowerDigits);
}

}  // namespace tenure
