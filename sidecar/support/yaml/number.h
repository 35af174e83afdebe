// Numbers in unquoted YAML scalars, as kubectl reads them (YAML 1.1).
//
// Thread safety: pure functions.
#ifndef TENURE_YAML_NUMBER_H_
#define TENURE_YAML_NUMBER_H_

#include <cstdint>
#include <optional>
#include <string>

namespace tenure::yaml {

// `whole` and `real` are two readings of the digits, without the sign. Neither
// is set if the scalar is no finite number.
struct YamlDigits {
  int sign = 1;
  std::optional<std::uint64_t> whole;  // in the base that its prefix names
  std::optional<double> real;          // as a decimal
};

YamlDigits ReadYamlDigits(std::string text);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_NUMBER_H_
