#include "sidecar/manifests/inject/removed_fields.h"

#include <cstddef>
#include <string_view>

#include "sidecar/manifests/workload/pod_fields.h"

namespace tenure::inject {

void MarkRemovedFields(const yaml::Node& before, yaml::Node* after) {
  if (before == *after) return;
  if (before.IsMap() && after->IsMap()) {
    for (std::size_t i = 0; i < before.keys.size(); ++i) {
      MarkRemovedFields(before.items[i], &after->Ensure(before.keys[i].text));
    }
  } else if (before.IsList() && after->IsList()) {
    for (yaml::Node& item : after->items) {
      const std::string_view name = item.TextAt("name");
      const yaml::Node* earlier = Named(before.items, name);
      // Our containers differ only by the API server's defaults.
      if (earlier == nullptr || name.empty() ||
          workload::HasReservedName(item)) {
        continue;
      }
      MarkRemovedFields(*earlier, &item);
    }
  }
}

}  // namespace tenure::inject
