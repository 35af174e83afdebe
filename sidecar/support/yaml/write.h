// Writes a Node as YAML or JSON. yaml-cpp's emitter is not used, because it
// drops the quotes of strings such as "no" and "0123".
//
// Thread safety: pure functions.
// Invariants: a scalar that was read without quotes is written with the same
// spelling. Any other string is quoted unless every YAML version reads it as a
// string.
#ifndef TENURE_YAML_WRITE_H_
#define TENURE_YAML_WRITE_H_

#include <cstdint>
#include <string>

#include "sidecar/support/yaml/node.h"

namespace tenure::yaml {

enum class Style : std::uint8_t {
  kManifest,  // as kubectl prints objects
  // For -o yaml: every string value has quotes and one line, lists are
  // indented, and a collection in a list begins on a line of its own.
  kReport,
};

// Block style, with a final newline.
std::string WriteYaml(const Node& node, Style style = Style::kManifest);

// One value, for a line that the caller writes. REQUIRES: `node` has no items.
std::string WriteScalar(const Node& node);

// A stand-in for a collection, in a fraction of its memory. It can only be
// written, in the format of `text`, alone or as the item of a list.
Node Written(std::string text);

// Indented, without a final newline. REQUIRES: the numbers and booleans are
// spelled as in JSON, and no scalar has a tag.
std::string WriteJson(const Node& node);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_WRITE_H_
