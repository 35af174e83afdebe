#include "sidecar/manifests/inject/marker.h"

#include <set>

#include "sidecar/manifests/inject/documents.h"

namespace tenure::inject {
namespace {

// The input has no null among the items of a list, so each was a marker.
void RemoveNullItems(Node* object) {
  Node* items = object->Find("items");
  if (items == nullptr || !items->IsList() ||
      !object->TextAt("kind").ends_with("List")) {
    return;
  }
  std::erase_if(items->items, [](const Node& item) { return item.IsNull(); });
  for (Node& item : items->items) RemoveNullItems(&item);
}

}  // namespace

bool IsMarker(const Workload& object) {
  return object.Group() == "tenure.dev" && object.kind == "NeedsTenureInject";
}

void RemoveMarkers(std::span<const Object* const> markers) {
  std::set<Document*> documents;
  for (const Object* marker : markers) {
    *marker->node = Node();
    documents.insert(marker->document);
  }
  for (Document* document : documents) {
    RemoveNullItems(&document->root);
    if (!document->root.IsNull()) continue;
    document->separator.clear();
    document->text.clear();
  }
}

}  // namespace tenure::inject
