#include "sidecar/support/yaml/node.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <map>

#include "sidecar/support/base/check.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/number.h"

namespace tenure::yaml {
namespace {

constexpr char kTrueWords[] = " y Y yes Yes YES on On ON true True TRUE ";
constexpr char kFalseWords[] = " n N no No NO off Off OFF false False FALSE ";

// `words` begins and ends with a space.
bool IsOneOf(const std::string& text, std::string_view words) {
  return text.size() <= 5 && !text.contains(' ') &&
         words.contains(" " + text + " ");
}

// The value of an unquoted scalar that kubectl reads as a finite number.
std::optional<double> NumberValue(const std::string& text) {
  const YamlDigits number = ReadYamlDigits(text);
  if (number.whole) return number.sign * static_cast<double>(*number.whole);
  if (number.real) return number.sign * *number.real;
  return std::nullopt;
}

bool SameMembers(const Node& left, const Node& right) {
  if (left.keys == right.keys) return left.items == right.items;
  const auto by_key = [](const Node& mapping) {
    std::map<std::pair<std::string_view, Node::Type>, const Node*> members;
    for (std::size_t i = 0; i < mapping.keys.size(); ++i) {
      members[{mapping.keys[i].text, mapping.keys[i].type}] = &mapping.items[i];
    }
    return members;
  };
  return std::ranges::equal(
      by_key(left), by_key(right), [](const auto& a, const auto& b) {
        return a.first == b.first && *a.second == *b.second;
      });
}

}  // namespace

Node Node::String(std::string text) {
  Node node;
  node.type = Type::kString;
  node.text = std::move(text);
  return node;
}

Node Node::Number(std::int64_t number) {
  return Unquoted(std::to_string(number));
}

Node Node::Unquoted(std::string text) {
  if (text.empty() || IsOneOf(text, " ~ null Null NULL ")) return {};
  Node node = String(std::move(text));
  node.unquoted = true;
  if (IsOneOf(node.text, kTrueWords) || IsOneOf(node.text, kFalseWords)) {
    node.type = Type::kBoolean;
  } else if (NumberValue(node.text) ||
             IsOneOf(node.text,
                     " .nan .NaN .NAN .inf .Inf .INF"
                     " +.inf +.Inf +.INF -.inf -.Inf -.INF ")) {
    node.type = Type::kNumber;
  }
  return node;
}

Node Node::List(std::vector<Node> items) {
  Node node;
  node.type = Type::kList;
  node.items = std::move(items);
  return node;
}

Node Node::Strings(const std::vector<std::string>& texts) {
  Node node = List();
  for (const std::string& one : texts) node.Append(String(one));
  return node;
}

Node Node::Map(
    std::initializer_list<std::pair<std::string_view, Node>> members) {
  Node node;
  node.type = Type::kMap;
  for (const auto& [key, value] : members) node.Set(key, value);
  return node;
}

const Node* Node::Find(std::string_view key) const {
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (keys[i].text == key) return &items[i];
  }
  return nullptr;
}

Node* Node::Find(std::string_view key) {
  const auto found = std::ranges::find(keys, key, &Node::text);
  if (found == keys.end()) return nullptr;
  return &items[static_cast<std::size_t>(found - keys.begin())];
}

const Node* Node::At(std::string_view path) const {
  const Node* node = this;
  while (node != nullptr && !path.empty()) {
    node = node->Find(TakeUntil(&path, "."));
  }
  return node;
}

Node* Node::At(std::string_view path) {
  Node* node = this;
  while (node != nullptr && !path.empty()) {
    node = node->Find(TakeUntil(&path, "."));
  }
  return node;
}

std::string_view Node::TextAt(std::string_view path) const {
  const Node* node = At(path);
  if (node == nullptr || !node->IsString()) return "";
  return node->text;
}

std::optional<std::int64_t> Node::Integer() const {
  if (type != Type::kNumber) return std::nullopt;
  const std::optional<double> value = NumberValue(text);
  if (!value || std::abs(*value) > 1e15 || *value != std::floor(*value)) {
    return std::nullopt;
  }
  return static_cast<std::int64_t>(*value);
}

std::optional<bool> Node::Boolean() const {
  if (type != Type::kBoolean) return std::nullopt;
  return IsOneOf(text, kTrueWords);
}

Node& Node::Ensure(std::string_view key) {
  CHECK(IsNull() || IsMap());
  type = Type::kMap;
  if (Node* found = Find(key)) return *found;
  keys.push_back(String(std::string(key)));
  return items.emplace_back();
}

Node& Node::Set(std::string_view key, Node value) {
  return Ensure(key) = std::move(value);
}

void Node::Append(Node item) {
  CHECK(IsNull() || IsList());
  type = Type::kList;
  items.push_back(std::move(item));
}

void Node::Erase(std::string_view key) {
  const auto found = std::ranges::find(keys, key, &Node::text);
  if (found == keys.end()) return;
  items.erase(items.begin() + (found - keys.begin()));
  keys.erase(found);
}

std::string Node::Description() const {
  switch (type) {
    case Type::kNull:
      return "nothing";
    case Type::kBoolean:
      return "the boolean " + text;
    case Type::kNumber:
      return "the number " + OneLine(text, 40);
    case Type::kString:
      return "a string";
    case Type::kTagged:
      return "a value with the tag " + OneLine(tag, 40);
    case Type::kList:
      return "a list";
    case Type::kMap:
    case Type::kWritten:
      break;
  }
  return "a mapping";
}

bool Node::operator==(const Node& other) const {
  if (type != other.type || text != other.text || tag != other.tag ||
      items.size() != other.items.size()) {
    return false;
  }
  return IsMap() ? SameMembers(*this, other) : items == other.items;
}

std::span<const Node> Items(const Node& node, std::string_view path) {
  const Node* list = node.At(path);
  if (list == nullptr || !list->IsList()) return {};
  return list->items;
}

const Node* Named(std::span<const Node> items, std::string_view name) {
  for (const Node& item : items) {
    if (item.TextAt("name") == name) return &item;
  }
  return nullptr;
}

bool Has(const Node& node, std::string_view path) {
  const Node* field = node.At(path);
  return field != nullptr && !field->IsNull();
}

}  // namespace tenure::yaml
