#include "sidecar/support/yaml/tree_builder.h"

#include <algorithm>
#include <string_view>

#include "sidecar/support/base/text.h"

namespace tenure::yaml {
namespace {

bool HasKeyWithPrefix(const Node& node, std::string_view prefix) {
  return std::ranges::any_of(
             node.keys,
             [&](const Node& key) { return key.text.starts_with(prefix); }) ||
         std::ranges::any_of(node.items, [&](const Node& item) {
           return HasKeyWithPrefix(item, prefix);
         });
}

}  // namespace

bool TreeBuilder::Scalar(Node scalar, std::size_t anchor) {
  return Charge(scalar, open_.size()) && Place(std::move(scalar), anchor);
}

bool TreeBuilder::Alias(std::size_t anchor) {
  const auto found = anchors_.find(anchor);
  if (found == anchors_.end()) {
    return Refuse("an alias is inside its own anchor; remove it");
  }
  return Charge(found->second, open_.size()) && Place(found->second, 0);
}

bool TreeBuilder::Open(Node collection, std::size_t anchor) {
  if (!Charge(collection, open_.size())) return false;
  Frame& frame = open_.emplace_back();
  frame.node = std::move(collection);
  frame.anchor = anchor;
  return true;
}

bool TreeBuilder::Close() {
  Frame frame = std::move(open_.back());
  open_.pop_back();
  frame.node.keys.shrink_to_fit();
  frame.node.items.shrink_to_fit();
  return Place(std::move(frame.node), frame.anchor);
}

bool TreeBuilder::Refuse(std::string problem) {
  problem_ = std::move(problem);
  return false;
}

bool TreeBuilder::Charge(const Node& node, std::size_t depth) {
  if (depth > kMaxDepth) {
    return Refuse("expected at most 100 levels of nesting, found more");
  }
  const std::size_t bytes = node.text.size() + node.tag.size();
  usage_->values += 1;
  usage_->bytes += bytes;
  if (usage_->values > options_.max_values ||
      usage_->bytes > options_.max_bytes) {
    return Refuse("expected at most " + std::to_string(options_.max_values) +
                  " values and " + std::to_string(options_.max_bytes >> 20U) +
                  " MiB with aliases expanded, found more; split the input");
  }
  const auto charge = [&](const Node& child) {
    return Charge(child, depth + 1);
  };
  return std::ranges::all_of(node.keys, charge) &&
         std::ranges::all_of(node.items, charge);
}

bool TreeBuilder::Place(Node node, std::size_t anchor) {
  if (anchor != 0) {
    if (!Charge(node, 0)) return false;
    anchors_[anchor] = node;
  }
  if (open_.empty()) {
    root_ = std::move(node);
    return true;
  }
  Frame& frame = open_.back();
  if (frame.node.IsList()) {
    frame.node.Append(std::move(node));
    return true;
  }
  frame.has_key = !frame.has_key;
  if (frame.has_key) {
    if (options_.strict && !node.IsString() && !node.unquoted) {
      return Refuse("expected a string as a key, found " + node.Description() +
                    (node.IsMap() ? "; render templates first" : ""));
    }
    frame.key = std::move(node);
    return true;
  }
  if (!options_.merge_keys) {
    frame.node.keys.push_back(std::move(frame.key));
    frame.node.items.push_back(std::move(node));
    return true;
  }
  if (!frame.key.unquoted || frame.key.text != "<<") {
    return Put(std::move(frame.key), std::move(node), false);
  }
  if (!node.IsList()) return Merge(std::move(node));
  // In a list of sources the first one wins.
  for (; !node.items.empty(); node.items.pop_back()) {
    if (!Merge(std::move(node.items.back()))) return false;
  }
  return true;
}

bool TreeBuilder::Merge(Node source) {
  if (!source.IsMap()) {
    // Not its description, because the value may be a secret.
    return Refuse(
        "expected mappings after the merge key <<, found something else; "
        "correct the file");
  }
  for (std::size_t i = 0; i < source.keys.size(); ++i) {
    if (!Put(std::move(source.keys[i]), std::move(source.items[i]), true)) {
      return false;
    }
  }
  return true;
}

// The later value wins, even if it comes from a merge key.
bool TreeBuilder::Put(Node key, Node value, bool merged) {
  Frame& frame = open_.back();
  const auto [found, added] = frame.slots.try_emplace(
      {key.text, key.type}, Slot{frame.node.items.size(), merged});
  if (added) {
    frame.node.keys.push_back(std::move(key));
    frame.node.items.push_back(std::move(value));
    return true;
  }
  // Overriding a merged value is intended. Losing an explicit annotation would
  // leave the workload unguarded.
  Node& earlier = frame.node.items[found->second.index];
  const std::string_view prefix = options_.protected_prefix;
  if (!prefix.empty() && !found->second.merged &&
      (key.text.starts_with(prefix) || HasKeyWithPrefix(earlier, prefix)) &&
      earlier != value) {
    return Refuse("the key \"" + OneLine(key.text, 80) +
                  "\" is set twice, and the second value would discard a " +
                  std::string(prefix.substr(0, prefix.find('/'))) +
                  " annotation; combine them");
  }
  found->second.merged = merged;
  earlier = std::move(value);
  return true;
}

}  // namespace tenure::yaml
