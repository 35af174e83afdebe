#include "sidecar/support/yaml/write.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/unicode.h"

namespace tenure::yaml {
namespace {

constexpr char32_t kReplacementCharacter = 0xfffd;

// YAML allows 1024 characters before the colon, unless the key follows "? ".
constexpr std::size_t kMaxImplicitKey = 1000;

// YAML forbids these characters or takes them for line breaks, or a terminal
// would hide them.
bool NeedsEscape(char32_t c) {
  if (c < 0x7f) return c < 0x20;
  std::string text;
  AppendCharacter(c, &text);
  return OneLine(text, text.size()) != text || c == 0xfffe || c == 0xffff;
}

// Valid in both YAML and JSON.
std::string DoubleQuoted(std::string_view text) {
  std::string quoted = "\"";
  while (!text.empty()) {
    const char32_t c = TakeCharacter(&text).value_or(kReplacementCharacter);
    if (c == '\n' || c == '\t') {
      quoted += c == '\n' ? "\\n" : "\\t";
    } else if (NeedsEscape(c)) {
      quoted += "\\u" + LowerHex(c, 4);
    } else {
      if (c == '"' || c == '\\') quoted += '\\';
      AppendCharacter(c, &quoted);
    }
  }
  return quoted + '"';
}

bool CanOmitQuotes(const Node& scalar) {
  const std::string& text = scalar.text;
  if (text.empty() || text.ends_with(':') || text.starts_with("---") ||
      text.starts_with("...") || text == "-" || text == "=") {
    return false;
  }
  const bool harmless = std::ranges::all_of(text, [](char c) {
    return IsNameCharacter(c) || std::string_view("/:+=%").contains(c);
  });
  if (!harmless || text.starts_with(':') || text.starts_with('%')) return false;
  return scalar.unquoted ||
         ((IsLowerCase(LowerCase(text[0])) || text[0] == '/') &&
          Node::Unquoted(text).IsString());
}

std::string JsonScalar(const Node& node) {
  return node.IsString() ? DoubleQuoted(node.text) : WriteScalar(node);
}

// Scripts stay readable as block scalars. Only the simple cases are written so,
// and only where the indentation does not outgrow the text.
bool FitsBlockScalar(const Node& scalar, std::size_t indent) {
  std::string_view text = scalar.text;
  const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n'));
  if (!scalar.IsString() || lines == 0 || lines * indent > 8 * text.size() ||
      IsSpace(text.front()) || text.ends_with("\n\n") || text.ends_with(' ') ||
      text.contains(" \n")) {
    return false;
  }
  while (!text.empty()) {
    const char32_t c = TakeCharacter(&text).value_or(0);
    if (c != '\n' && NeedsEscape(c)) return false;
  }
  return true;
}

void AppendBlockScalar(std::string_view text, std::size_t indent,
                       std::string* out) {
  *out += text.ends_with('\n') ? "|\n" : "|-\n";
  while (!text.empty()) {
    const std::string_view line = TakeUntil(&text, "\n");
    if (!line.empty()) out->append(indent, ' ').append(line);
    *out += '\n';
  }
}

void AppendWritten(std::string_view text, std::size_t indent,
                   std::string* out) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (i > 0 && text[i - 1] == '\n' && text[i] != '\n')
      out->append(indent, ' ');
    *out += text[i];
  }
}

// The first line is already indented.
void AppendYaml(const Node& node, std::size_t indent, std::string* out) {
  if (node.type == Node::Type::kWritten)
    return AppendWritten(node.text, indent, out);
  if (node.items.empty()) {
    if (indent > 0 && FitsBlockScalar(node, indent)) {
      AppendBlockScalar(node.text, indent, out);
    } else {
      out->append(WriteScalar(node)).push_back('\n');
    }
    return;
  }
  for (std::size_t i = 0; i < node.items.size(); ++i) {
    const Node& item = node.items[i];
    if (i > 0) out->append(indent, ' ');
    if (node.IsList()) {
      *out += "- ";
      AppendYaml(item, indent + 2, out);
      continue;
    }
    const std::string key = WriteScalar(node.keys[i]);
    if (key.size() > kMaxImplicitKey) {
      out->append("? ").append(key).append("\n").append(indent, ' ');
    } else {
      *out += key;
    }
    const bool nested = !item.items.empty();
    const std::size_t inner = nested && item.IsList() ? indent : indent + 2;
    out->append(nested ? ":\n" : ": ").append(nested ? inner : 0, ' ');
    AppendYaml(item, inner, out);
  }
}

void AppendReport(const Node& collection, std::size_t indent,
                  std::string* out) {
  for (std::size_t i = 0; i < collection.items.size(); ++i) {
    const Node& item = collection.items[i];
    out->append(indent, ' ');
    *out += collection.IsList() ? "-" : WriteScalar(collection.keys[i]) + ":";
    if (item.items.empty()) {
      out->append(" ").append(JsonScalar(item)).push_back('\n');
    } else {
      *out += '\n';
      AppendReport(item, indent + 2, out);
    }
  }
}

void AppendJson(const Node& node, std::size_t indent, std::string* out) {
  if (node.type == Node::Type::kWritten)
    return AppendWritten(node.text, indent, out);
  if (node.items.empty()) {
    *out += JsonScalar(node);
    return;
  }
  *out += node.IsList() ? '[' : '{';
  for (std::size_t i = 0; i < node.items.size(); ++i) {
    out->append(i > 0 ? ",\n" : "\n").append(indent + 2, ' ');
    if (node.IsMap()) out->append(DoubleQuoted(node.keys[i].text)).append(": ");
    AppendJson(node.items[i], indent + 2, out);
  }
  out->append("\n").append(indent, ' ').push_back(node.IsList() ? ']' : '}');
}

}  // namespace

std::string WriteScalar(const Node& node) {
  if (node.IsNull()) return "null";
  if (node.IsList()) return "[]";
  if (node.IsMap()) return "{}";
  if (node.type == Node::Type::kTagged) {
    return std::string(node.tag) + " " + DoubleQuoted(node.text);
  }
  if (!node.IsString() || CanOmitQuotes(node)) return node.text;
  return DoubleQuoted(node.text);
}

std::string WriteYaml(const Node& node, Style style) {
  std::string text;
  if (style == Style::kReport && !node.items.empty()) {
    AppendReport(node, 0, &text);
  } else {
    AppendYaml(node, 0, &text);
  }
  return text;
}

Node Written(std::string text) {
  text.shrink_to_fit();
  Node node = Node::String(std::move(text));
  node.type = Node::Type::kWritten;
  return node;
}

std::string WriteJson(const Node& node) {
  std::string text;
  AppendJson(node, 0, &text);
  return text;
}

}  // namespace tenure::yaml
