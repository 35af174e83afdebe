#include "sidecar/support/yaml/number.h"

#include <charconv>
#include <string_view>
#include <system_error>
#include <utility>

#include "sidecar/support/base/text.h"

namespace tenure::yaml {

YamlDigits ReadYamlDigits(std::string text) {
  if (text.starts_with('_')) return {};
  std::erase(text, '_');
  YamlDigits number;
  if (text.starts_with('-')) number.sign = -1;
  if (text.starts_with('-') || text.starts_with('+')) text.erase(0, 1);
  if (text.empty() || (!IsDigit(text[0]) && text[0] != '.')) return {};
  std::string_view digits = text;
  int base = text.starts_with('0') ? 8 : 10;
  for (const auto& [prefix, radix] :
       {std::pair{"0x", 16}, std::pair{"0o", 8}, std::pair{"0b", 2}}) {
    if (!StartsWithIgnoringCase(text, prefix)) continue;
    digits.remove_prefix(2);
    base = radix;
  }
  number.whole = ReadNumber<std::uint64_t>(digits, base);
  double real = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, real);
  if (read.ec == std::errc{} && read.ptr == end) number.real = real;
  return number;
}

}  // namespace tenure::yaml
