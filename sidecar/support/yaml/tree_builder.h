// TreeBuilder: turns a parser's events into a Node. It enforces the limits, and
// resolves aliases, merge keys and repeated keys as kubectl does.
//
// Thread safety: one thread at a time.
// Invariants: every copy is counted against the limits before it is made.
#ifndef TENURE_YAML_TREE_BUILDER_H_
#define TENURE_YAML_TREE_BUILDER_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/yaml/node.h"
#include "sidecar/support/yaml/parse.h"

namespace tenure::yaml {

// Each event returns false if the document is refused; problem() says why. No
// event may follow then. An `anchor` of 0 means none.
class TreeBuilder {
 public:
  // `usage` may be null.
  TreeBuilder(const ParseOptions& options, Usage* usage)
      : options_(options), usage_(usage != nullptr ? usage : &own_usage_) {}
  TreeBuilder(const TreeBuilder&) = delete;
  TreeBuilder& operator=(const TreeBuilder&) = delete;

  bool Scalar(Node scalar, std::size_t anchor = 0);
  bool Alias(std::size_t anchor);
  // `collection` is an empty list or mapping.
  bool Open(Node collection, std::size_t anchor = 0);
  bool Close();

  const std::string& problem() const { return problem_; }
  Node TakeRoot() { return std::move(root_); }

 private:
  struct Slot {
    std::size_t index;
    bool merged;
  };
  struct Frame {
    Node node;
    std::size_t anchor = 0;
    bool has_key = false;
    Node key;
    std::map<std::pair<std::string, Node::Type>, Slot> slots;
  };

  bool Refuse(std::string problem);
  bool Charge(const Node& node, std::size_t depth);
  bool Place(Node node, std::size_t anchor);
  bool Merge(Node source);
  bool Put(Node key, Node value, bool merged);

  const ParseOptions options_;
  Usage own_usage_;
  Usage* const usage_;
  std::vector<Frame> open_;
  std::map<std::size_t, Node> anchors_;
  Node root_;
  std::string problem_;
};

}  // namespace tenure::yaml

#endif  // TENURE_YAML_TREE_BUILDER_H_
