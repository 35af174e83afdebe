// Request: a pod's annotations, read and checked.
//
// Thread safety: values and pure functions.
#ifndef TENURE_INJECT_REQUEST_H_
#define TENURE_INJECT_REQUEST_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/inject/options.h"
#include "sidecar/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

struct ExecRequest {
  std::vector<std::string> flags;
  std::vector<std::string> command;  // for a container that has none
  bool direct = false;               // it holds a lease without the sidecar
  bool shards = false;               // it has --shards
  bool names_leases = false;  // `flags` begins with an added --lease and value
};

struct Request {
  // The values by name, without the prefix. In `exec` and `control`, "true" is
  // replaced by the container that it means. With a group, `control` is set.
  std::map<std::string, std::string> annotations;

  std::vector<std::string> sidecar_arguments;
  std::map<std::string, ExecRequest> exec;  // by container
  std::set<std::string> controllers;        // named by `exec` or `control`
  // The other container that `exec: "true"` could have meant, or "".
  std::string passed_over;
  bool wrap_probes = true;
  bool standby_ready = false;
  std::string user = "65532";  // or "auto"
  Node resources;

  // What the pod needs permission for: the Leases of the sidecar and of `exec
  // --direct`, with each slot, by namespace. "" is the pod's own namespace.
  std::map<std::string, std::set<std::string>> leases;
  // The namespaces of its groups, in the same form.
  std::set<std::string> group_namespaces;
  bool label_pod = false;
};

// `pod` is a pod or pod template. Returns nothing if it asks for neither a
// lease nor a group. An error begins with the path of the field within `pod`.
Result<std::optional<Request>> ReadRequest(const Node& pod,
                                           const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_REQUEST_H_
