#include "sidecar/manifests/check/json_path.h"

#include <string>

namespace tenure::check {

yaml::Node NodeOf(const nlohmann::json& value) {
  if (value.is_string()) return yaml::Node::String(value.get<std::string>());
  if (!value.is_structured())
    return yaml::Node::Unquoted(http::JsonText(value));
  yaml::Node node = value.is_object() ? yaml::Node::Map() : yaml::Node::List();
  for (auto at = value.begin(); at != value.end(); ++at) {
    if (value.is_object()) node.keys.push_back(yaml::Node::String(at.key()));
    node.items.push_back(NodeOf(*at));
  }
  return node;
}

}  // namespace tenure::check
