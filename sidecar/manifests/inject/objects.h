// The Kubernetes objects in documents, including the items of lists, and which
// of them the command line selects or skips.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_OBJECTS_H_
#define TENURE_INJECT_OBJECTS_H_

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "sidecar/manifests/inject/documents.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/inject/workload.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

struct Object {
  Document* document = nullptr;
  Node* node = nullptr;   // within the document's root
  std::string item;       // "items[2]", if it is in a list
  std::size_t index = 0;  // among all objects
  Workload workload;
  // From the command line, in the order in which they apply.
  std::vector<workload::Annotation> annotations;
  bool gets_own_account = false;
  bool selected = false;
  bool skipped = false;
  bool takes_accept_flag = false;

  // "app.yaml:12: document 2 (Deployment/web): "
  std::string Place() const;
  std::string NamespaceOr(const std::string& fallback) const;
  // Null if the object has no pod, or is skipped.
  const Node* PodAnnotations() const;
  bool AsksForInjection() const;
  // Whether the command line annotates it, or could do so without a change.
  bool IsNamedByFlags() const { return selected || !annotations.empty(); }
};

// The namespace of the objects that name none; "" if it is not known.
std::string DefaultNamespace(std::span<const Object> objects,
                             const Options& options);

// The result points into `documents`. Errors: a document that is no object, and
// a selector that matches nothing or is ambiguous.
Result<std::vector<Object>> FindObjects(std::vector<Document>* documents,
                                        const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_OBJECTS_H_
