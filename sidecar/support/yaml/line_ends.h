// YAML text, prepared so that yaml-cpp reads it as kubectl's parser does.
//
// Thread safety: pure functions.
#ifndef TENURE_YAML_LINE_ENDS_H_
#define TENURE_YAML_LINE_ENDS_H_

#include <string>

namespace tenure::yaml {

// Lines may end in CR, NEL, LS or PS, and a text that ends inside a quoted
// scalar is a syntax error. Line numbers do not change.
std::string PreparedYaml(std::string text);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_LINE_ENDS_H_
