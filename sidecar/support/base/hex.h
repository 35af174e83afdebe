// These functions write bytes and numbers as hexadecimal digits. Names in
// Leases and in databases are made of them, so a caller must never change its
// case.
//
// Thread safety: the functions are pure.
#ifndef TENURE_BASE_HEX_H_
#define TENURE_BASE_HEX_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace tenure {

// Both return two digits for each byte.
std::string LowerHex(std::span<const unsigned char> bytes);
std::string UpperHex(std::string_view bytes);

// Returns the last `digits` digits of `number`, with leading zeros.
std::string LowerHex(std::uint64_t number, std::size_t digits);

}  // namespace tenure

#endif  // TENURE_BASE_HEX_H_
