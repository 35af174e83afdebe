// The values of a kubeconfig or of a credential plugin's output, with the
// meaning that kubectl gives them.
//
// Thread safety: pure functions.
#ifndef TENURE_ACCESS_YAML_VALUES_H_
#define TENURE_ACCESS_YAML_VALUES_H_

#include <string>

#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::access {

// The first document. Errors: kInvalidArgument; the message names `file` and
// quotes none of `text`.
Result<yaml::Node> LoadYaml(const std::string& text, const std::string& file);

// The text of a scalar, decoded if it is tagged !!binary.
std::string ScalarText(const yaml::Node& scalar);

// The JSON text into which kubectl would convert `node`.
std::string YamlAsJson(const yaml::Node& node);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_YAML_VALUES_H_
