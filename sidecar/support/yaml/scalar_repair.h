// Corrects the scalars that yaml-cpp decodes differently from kubectl.
//
// Thread safety: pure functions.
#ifndef TENURE_YAML_SCALAR_REPAIR_H_
#define TENURE_YAML_SCALAR_REPAIR_H_

#include <string>
#include <string_view>

namespace tenure::yaml {

// In [echo, done:] kubectl reads the string "done:", and yaml-cpp a mapping.
// This replaces such colons by a byte that RepairedScalar turns back; positions
// do not change. REQUIRES: `text` is valid UTF-8.
std::string WithFinalColonsHidden(std::string text);

// `value` is yaml-cpp's result for the scalar at the start of `source`, which
// may begin with its anchor and tag. REQUIRES: `source` is valid UTF-8, with
// line feeds only. May throw YAML::Exception.
std::string RepairedScalar(std::string value, std::string_view source,
                           bool unquoted);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_SCALAR_REPAIR_H_
