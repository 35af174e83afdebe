// Node: a YAML or JSON value, typed as kubectl types it. Aliases are already
// expanded, so a change to one node never shows in another.
//
// Thread safety: a value.
// Invariants: a scalar keeps its spelling (0123, no, 1e3). A mapping keeps the
// order of its keys, and `keys[i]` belongs to `items[i]`.
#ifndef TENURE_YAML_NODE_H_
#define TENURE_YAML_NODE_H_

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tenure::yaml {

// Within the parsed text, from 0.
struct Position {
  std::uint32_t line = 0;
  std::uint32_t column = 0;
};

struct Node {
  enum class Type : std::uint8_t {
    kNull,
    kBoolean,
    kNumber,
    kString,
    kTagged,  // a scalar with a tag other than !!str, such as !!binary
    kList,
    kMap,
    kWritten,  // a collection as the text that its writer gave; see write.h
  };

  static Node String(std::string text);
  static Node Number(std::int64_t number);
  // A YAML scalar without quotes, resolved by the rules of YAML 1.1.
  static Node Unquoted(std::string text);
  static Node List(std::vector<Node> items = {});
  static Node Strings(const std::vector<std::string>& texts);
  static Node Map(
      std::initializer_list<std::pair<std::string_view, Node>> members = {});

  bool IsNull() const { return type == Type::kNull; }
  bool IsString() const { return type == Type::kString; }
  bool IsList() const { return type == Type::kList; }
  bool IsMap() const { return type == Type::kMap; }
  // Neither null nor a collection.
  bool IsScalar() const { return type > Type::kNull && type < Type::kList; }

  // The member, or null if it is missing or this is not a mapping.
  const Node* Find(std::string_view key) const;
  Node* Find(std::string_view key);
  // The same for a path such as "spec.template". "" is this node.
  const Node* At(std::string_view path) const;
  Node* At(std::string_view path);
  // The string at `path`, or "" if there is none.
  std::string_view TextAt(std::string_view path) const;
  std::optional<std::int64_t> Integer() const;
  std::optional<bool> Boolean() const;

  // Both turn null into the collection. REQUIRES: null, or that collection.
  Node& Set(std::string_view key, Node value);
  void Append(Node item);
  // The member, added as null if it is missing.
  Node& Ensure(std::string_view key);
  void Erase(std::string_view key);

  // For messages: "a list", "the number 12".
  std::string Description() const;

  // Ignores positions, the order of keys, and whether a string has quotes.
  bool operator==(const Node& other) const;

  Type type = Type::kNull;
  bool unquoted = false;
  Position position;
  std::string text;
  std::string_view tag;  // a constant
  std::vector<Node> keys;
  std::vector<Node> items;
};

// The items of the list at `path`; none if there is no list.
std::span<const Node> Items(const Node& node, std::string_view path);

// The item with that `name`, or null.
const Node* Named(std::span<const Node> items, std::string_view name);

// Whether the field is there and not null.
bool Has(const Node& node, std::string_view path);

}  // namespace tenure::yaml

#endif  // TENURE_YAML_NODE_H_
