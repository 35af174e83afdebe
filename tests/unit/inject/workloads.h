// Deployments and Services for the tests of `tenure inject`.
#ifndef TENURE_TESTS_UNIT_INJECT_WORKLOADS_H_
#define TENURE_TESTS_UNIT_INJECT_WORKLOADS_H_

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/write.h"
#include "tests/unit/inject/manifests.h"

namespace tenure::inject {

inline constexpr char kNotes[] = "spec.template.metadata.annotations";
inline constexpr char kAffinity[] = "spec.template.spec.affinity";
inline constexpr char kVolumes[] = "spec.template.spec.volumes";

// Each edit is a path and its new value.
using Edits = std::vector<std::pair<std::string, std::string>>;

inline std::string Edited(const std::string& text, const Edits& edits) {
  Node object = Literal(text);
  for (const auto& [path, value] : edits) {
    Node* field = &object;
    for (const std::string& key : Split(path, '.')) field = &field->Ensure(key);
    *field = Literal(value);
  }
  return "---\n" + WriteYaml(object);
}

inline std::string Deployment(const Edits& edits = {}) {
  return Edited(
      "{apiVersion: apps/v1, kind: Deployment, metadata: {name: w}, spec: "
      "{selector: {matchLabels: {app: w}}, template: {metadata: {labels: {app: "
      "w}, annotations: {tenure.dev/lease: a, tenure.dev/exec: app}}, spec: "
      "{serviceAccountName: w, containers: [{name: app, command: [/app]}]}}}}",
      edits);
}

inline std::string WithFlags(const std::string& flags) {
  return Deployment({{kNotes, std::string("{") + kExec +
                                  ", tenure.dev/flags: " + flags + "}"}});
}

inline std::string Service(const Edits& edits = {}) {
  return Edited(
      "{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {selector: "
      "{app: w}, ports: [{port: 80}]}}",
      edits);
}

// The field of the first object of that kind; null if there is none.
inline Node Field(const Injected& result, const char* kind, const char* path) {
  for (const Node& root : Roots(result.text)) {
    if (root.TextAt("kind") != kind) continue;
    return Has(root, path) ? *root.At(path) : Node();
  }
  ADD_FAILURE() << "no " << kind;
  return {};
}

inline Injected Injection(const std::string& text,
                          const Options& options = TestOptions()) {
  const Result<Injected> result = Inject({{"in.yaml", text}}, options);
  if (!result) ADD_FAILURE() << result.error().message;
  return result.value_or(Injected{});
}

}  // namespace tenure::inject

#endif  // TENURE_TESTS_UNIT_INJECT_WORKLOADS_H_
