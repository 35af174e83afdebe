#include "sidecar/kubernetes/access/yaml_values.h"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <new>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/kubernetes/access/credential_text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/yaml/number.h"
#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/unicode.h"

namespace tenure::access {
namespace {

// Null if `text` is not a number.
nlohmann::json YamlNumber(const std::string& text) {
  const yaml::YamlDigits number = yaml::ReadYamlDigits(text);
  const int sign = number.sign;
  if (number.whole && std::in_range<std::int64_t>(*number.whole)) {
    return sign * static_cast<std::int64_t>(*number.whole);
  }
  if (!number.real) return nullptr;
  const double real = *number.real;
  // Go writes 1.0 as 1, which a plugin can read into an integer.
  if (real < 1e18 && real == std::floor(real))
    return sign * static_cast<std::int64_t>(real);
  return sign * real;
}

nlohmann::json JsonValue(const yaml::Node& node) {
  if (node.IsNull()) return nullptr;
  if (node.IsMap()) {
    nlohmann::json object = nlohmann::json::object();
    for (std::size_t i = 0; i < node.keys.size(); ++i) {
      object[ScalarText(node.keys[i])] = JsonValue(node.items[i]);
    }
    return object;
  }
  if (node.IsList()) {
    nlohmann::json array = nlohmann::json::array();
    for (const yaml::Node& item : node.items) array.push_back(JsonValue(item));
    return array;
  }
  if (node.unquoted || node.tag == "!!bool" || node.tag == "!!int" ||
      node.tag == "!!float") {
    if (const auto flag = yaml::Node::Unquoted(node.text).Boolean()) {
      return *flag;
    }
    nlohmann::json number = YamlNumber(node.text);
    if (!number.is_null()) return number;
  }
  return ScalarText(node);
}

}  // namespace

Result<yaml::Node> LoadYaml(const std::string& text, const std::string& file) {
  const auto refused = [&](const std::string& why) {
    return Fail(ErrorCode::kInvalidArgument, file + why);
  };
  yaml::ParseOptions options;
  options.max_values = 1'000'000;
  options.max_bytes = std::size_t{32} << 20;
  // A cluster with its user and context has about 30.
  options.max_punctuation = 250'000;
  options.strict = false;
  options.ignore_later_documents = true;
  try {
    const Result<std::string> decoded = yaml::DecodeFile(file, text);
    if (!decoded) return std::unexpected(decoded.error());
    yaml::Parsed root = yaml::ParseYaml(*decoded, options);
    if (root) return *std::move(root);
    const yaml::ParseError& error = root.error();
    if (error.kind == yaml::ParseError::Kind::kRefused) {
      return refused(": " + error.message);
    }
    // The parser's own message may quote a secret.
    return refused(":" + std::to_string(error.position.line + 1) + ":" +
                   std::to_string(error.position.column + 1) +
                   ": expected a kubeconfig in YAML, found a syntax error; "
                   "correct the file");
  } catch (const std::bad_alloc&) {
    return refused(": not enough memory to read it; split the file");
  }
}

std::string ScalarText(const yaml::Node& scalar) {
  if (scalar.tag != "!!binary") return scalar.text;
  return DecodeBase64(scalar.text, "").value_or(scalar.text);
}

std::string YamlAsJson(const yaml::Node& node) {
  return http::JsonText(JsonValue(node));
}

}  // namespace tenure::access
