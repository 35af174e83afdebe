// Uses the event interface, so TreeBuilder's limits apply while parsing and
// numbers keep their spelling.
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/tree_builder.h"

namespace tenure::yaml {
namespace {

class JsonEvents : public nlohmann::json::json_sax_t {
 public:
  explicit JsonEvents(TreeBuilder* builder) : builder_(builder) {}

  bool null() override { return builder_->Scalar(Node()); }
  bool boolean(bool value) override {
    return builder_->Scalar(Node::Unquoted(value ? "true" : "false"));
  }
  bool number_integer(std::int64_t value) override {
    return builder_->Scalar(Node::Number(value));
  }
  bool number_unsigned(std::uint64_t value) override {
    return builder_->Scalar(Node::Unquoted(std::to_string(value)));
  }
  bool number_float(double /*value*/, const std::string& text) override {
    Node number = Node::Unquoted(text);
    number.type = Node::Type::kNumber;  // even if it underflows
    return builder_->Scalar(std::move(number));
  }
  bool string(std::string& text) override {
    return builder_->Scalar(Node::String(text));
  }
  bool key(std::string& text) override { return string(text); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_object(std::size_t /*size*/) override {
    return builder_->Open(Node::Map());
  }
  bool start_array(std::size_t /*size*/) override {
    return builder_->Open(Node::List());
  }
  bool end_object() override { return builder_->Close(); }
  bool end_array() override { return builder_->Close(); }
  bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    return false;
  }

 private:
  TreeBuilder* builder_;
};

}  // namespace

Parsed ParseJson(std::string_view text, const ParseOptions& options,
                 Usage* usage) {
  TreeBuilder builder(options, usage);
  JsonEvents events(&builder);
  if (nlohmann::json::sax_parse(text, &events)) return builder.TakeRoot();
  using Kind = ParseError::Kind;
  const bool syntax = builder.problem().empty();
  return std::unexpected(ParseError{
      syntax ? Kind::kSyntax : Kind::kRefused, {}, builder.problem()});
}

}  // namespace tenure::yaml
