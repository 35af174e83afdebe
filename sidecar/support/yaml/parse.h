// Parses one YAML or JSON document into a Node. Manifests, kubeconfigs and the
// settings file all use it.
//
// Thread safety: pure functions.
#ifndef TENURE_YAML_PARSE_H_
#define TENURE_YAML_PARSE_H_

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "sidecar/support/yaml/node.h"

namespace tenure::yaml {

inline constexpr std::size_t kMaxDepth = 100;

struct ParseOptions {
  // With aliases expanded, for all documents that share a Usage.
  std::size_t max_values = 2'000'000;
  std::size_t max_bytes = std::size_t{64} << 20;
  // For each document. yaml-cpp may keep a token for each of them in memory.
  std::size_t max_punctuation = 1'000'000;
  // As kubectl does: resolve `<<`, and let the last of repeated keys win.
  // Otherwise a mapping has every key as it is written.
  bool merge_keys = true;
  // A repeated key that would discard a key with this prefix is an error.
  std::string_view protected_prefix;
  // Refuse control characters, keys that are no scalars, and anchor names that
  // kubectl would read differently.
  bool strict = true;
  bool ignore_later_documents = false;
};

struct Usage {
  std::size_t values = 0;
  std::size_t bytes = 0;
};

struct ParseError {
  enum class Kind : std::uint8_t {
    kSyntax,  // `message` is the parser's, and may quote the text
    kSecondDocument,
    kNoDocument,  // no document can begin with this text
    kRefused,     // a limit or an option was broken
  };

  Kind kind = Kind::kSyntax;
  Position position;
  std::string message;
};

using Parsed = std::expected<Node, ParseError>;

// An empty document is null. `text` is from DecodeFile. `usage` may be null.
Parsed ParseYaml(std::string_view text, const ParseOptions& options = {},
                 Usage* usage = nullptr);
Parsed ParseJson(std::string_view text, const ParseOptions& options = {},
                 Usage* usage = nullptr);

// For a syntax error, in plain words: "a quote that is not closed".
std::string SyntaxProblem(const ParseError& error);

// For YAML that is a part of this program. REQUIRES: it is valid.
Node Literal(std::string_view yaml);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_PARSE_H_
