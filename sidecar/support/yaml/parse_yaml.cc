// Uses yaml-cpp's events. Its node type shares aliased values, and looks keys
// up in linear time.
#include <yaml-cpp/anchor.h>
#include <yaml-cpp/emitterstyle.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/support/base/check.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/line_ends.h"
#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/scalar_repair.h"
#include "sidecar/support/yaml/tree_builder.h"

namespace tenure::yaml {
namespace {

using ErrorKind = ParseError::Kind;

Position PositionOf(const YAML::Mark& mark) {
  return {static_cast<std::uint32_t>(std::max(mark.line, 0)),
          static_cast<std::uint32_t>(std::max(mark.column, 0))};
}

Node ScalarNode(const std::string& tag, std::string value) {
  if (tag == "?") return Node::Unquoted(std::move(value));
  if (tag == "tag:yaml.org,2002:merge") return Node::Unquoted("<<");
  Node node = Node::String(std::move(value));
  // With any other tag, kubectl reads a string.
  for (const std::string_view name :
       {"!!binary", "!!bool", "!!float", "!!int", "!!null", "!!timestamp"}) {
    if (tag.size() < 2 ||
        tag != "tag:yaml.org,2002:" + std::string(name.substr(2))) {
      continue;
    }
    node.type = Node::Type::kTagged;
    node.tag = name;
  }
  return node;
}

class YamlEvents : public YAML::EventHandler {
 public:
  YamlEvents(std::string_view text, bool strict, TreeBuilder* builder)
      : text_(text), strict_(strict), builder_(builder) {}

  // Where each document began.
  const std::vector<YAML::Mark>& starts() const { return starts_; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    mark_ = starts_.emplace_back(mark);
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Check(mark, builder_->Scalar(Placed(Node(), mark), anchor));
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Check(mark, builder_->Alias(anchor));
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag,
                YAML::anchor_t anchor, const std::string& value) override {
    const std::string_view source = text_.substr(
        std::min(static_cast<std::size_t>(mark.pos), text_.size()));
    Node node = ScalarNode(tag, RepairedScalar(value, source, tag == "?"));
    Check(mark, builder_->Scalar(Placed(std::move(node), mark), anchor));
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& /*tag*/,
                       YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    Check(mark, builder_->Open(Placed(Node::List(), mark), anchor));
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& /*tag*/,
                  YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    Check(mark, builder_->Open(Placed(Node::Map(), mark), anchor));
  }
  // kubectl ends the name at any other character.
  void OnAnchor(const YAML::Mark& mark, const std::string& name) override {
    if (!strict_ || std::ranges::all_of(name, IsNameCharacter)) return;
    throw YAML::ParserException(
        mark, "an anchor's name may have only letters, digits, - and _");
  }
  void OnSequenceEnd() override { Check(mark_, builder_->Close()); }
  void OnMapEnd() override { Check(mark_, builder_->Close()); }

 private:
  static Node Placed(Node node, const YAML::Mark& mark) {
    node.position = PositionOf(mark);
    return node;
  }

  // Only an exception stops the parser.
  void Check(const YAML::Mark& mark, bool accepted) {
    mark_ = mark;
    if (!accepted) throw YAML::ParserException(mark, builder_->problem());
  }

  std::string_view text_;
  bool strict_;
  TreeBuilder* builder_;
  YAML::Mark mark_;
  std::vector<YAML::Mark> starts_;
};

std::optional<ParseError> CheckCharacters(std::string_view text,
                                          const ParseOptions& options) {
  constexpr std::string_view kPunctuation = ",:[]{}?&*!|>'\"";
  Position position;
  std::size_t punctuation = 0;
  char previous = '\n';
  for (const char c : text) {
    // kubectl refuses these, and yaml-cpp takes some for the end of the input.
    if (options.strict && static_cast<unsigned char>(c) < 0x20 && !IsSpace(c)) {
      return ParseError{ErrorKind::kRefused, position,
                        "found a control character; remove it"};
    }
    if (kPunctuation.contains(c) || (previous == '-' && IsSpace(c))) {
      ++punctuation;
    }
    if (punctuation > options.max_punctuation) {
      return ParseError{
          ErrorKind::kRefused, position,
          "expected at most " + std::to_string(options.max_punctuation) +
              " YAML punctuation marks in a document, found more; split it"};
    }
    if (c == '\n') ++position.line;
    previous = c;
  }
  return std::nullopt;
}

}  // namespace

Parsed ParseYaml(std::string_view text, const ParseOptions& options,
                 Usage* usage) {
  // yaml-cpp would skip it, but not count it in positions.
  while (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  std::string lines(text);
  // kubectl ends the last line of a manifest, which shows in a block scalar.
  if (options.strict && !lines.ends_with('\n')) lines += '\n';
  lines = PreparedYaml(std::move(lines));
  if (auto error = CheckCharacters(lines, options)) {
    return std::unexpected(*std::move(error));
  }
  TreeBuilder builder(options, usage);
  YamlEvents events(lines, options.strict, &builder);
  try {
    std::istringstream stream(WithFinalColonsHidden(lines));
    YAML::Parser parser(stream);
    parser.HandleNextDocument(events);
    Node root = builder.TakeRoot();
    if (options.ignore_later_documents || !parser.HandleNextDocument(events)) {
      return root;
    }
    // Before a comma, for example, yaml-cpp finds empty documents without end.
    const YAML::Mark& second = events.starts().back();
    const bool stuck = second.pos == events.starts().front().pos;
    return std::unexpected(
        ParseError{stuck ? ErrorKind::kNoDocument : ErrorKind::kSecondDocument,
                   PositionOf(second), ""});
  } catch (const YAML::Exception& error) {
    const bool syntax = builder.problem().empty();
    return std::unexpected(
        ParseError{syntax ? ErrorKind::kSyntax : ErrorKind::kRefused,
                   PositionOf(error.mark),
                   syntax ? OneLine(error.msg, 80) : builder.problem()});
  }
}

std::string SyntaxProblem(const ParseError& error) {
  const std::string& said = error.message;
  if (said == YAML::ErrorMsg::END_OF_SEQ_FLOW) return "a list that no ] ends";
  if (said == YAML::ErrorMsg::END_OF_MAP_FLOW) {
    return "a mapping that no } ends";
  }
  if (said == YAML::ErrorMsg::EOF_IN_SCALAR) {
    return "a quote that is not closed";
  }
  return "what its parser calls \"" + said + "\"";
}

Node Literal(std::string_view yaml) {
  Parsed parsed = ParseYaml(yaml);
  CHECK(parsed.has_value());
  return *std::move(parsed);
}

}  // namespace tenure::yaml
