// Manifests for the tests of `tenure inject`, and ways to look at its results.
#ifndef TENURE_TESTS_UNIT_INJECT_MANIFESTS_H_
#define TENURE_TESTS_UNIT_INJECT_MANIFESTS_H_

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "sidecar/manifests/inject/inject.h"
#include "sidecar/support/yaml/parse.h"

namespace tenure::inject {

using yaml::Literal;

inline Options DefaultOptions() {
  Options options;
  options.image = "tenure:1";
  return options;
}

// For manifests that leave out the gate and the service account.
inline Options TestOptions() {
  Options options = DefaultOptions();
  options.accepted = {"missing-gate", "application-token", "default-account"};
  return options;
}

// The arguments are the insides of flow mappings.
inline std::string PodText(
    const std::string& annotations,
    const std::string& spec = "containers: [{name: app, command: [/app]}]") {
  return "apiVersion: v1\nkind: Pod\nmetadata: {name: p, annotations: {" +
         annotations + "}}\nspec: {" + spec + "}\n";
}

inline std::string Output(const std::string& text,
                          const Options& options = TestOptions()) {
  const Result<Injected> result = Inject({{"in.yaml", text}}, options);
  if (!result) ADD_FAILURE() << result.error().message;
  return result ? result->text : "";
}

inline std::string Refusal(const std::string& text,
                           const Options& options = TestOptions()) {
  const Result<Injected> result = Inject({{"in.yaml", text}}, options);
  return result ? "accepted" : result.error().message;
}

inline std::vector<std::string> WarningsOf(const std::string& text) {
  return Inject({{"in", text}}, TestOptions()).value().warnings;
}

inline std::vector<Node> Roots(const std::string& text) {
  std::vector<Node> roots;
  for (Document& document :
       ReadDocuments({{"out.yaml", text}}).value_or(std::vector<Document>{})) {
    if (!document.root.IsNull()) roots.push_back(std::move(document.root));
  }
  return roots;
}

inline std::string Repeated(const std::string& text, std::size_t count) {
  std::string all;
  for (; count > 0; --count) all += text;
  return all;
}

inline constexpr char kLease[] = "tenure.dev/lease: a";
inline constexpr char kExec[] = "tenure.dev/lease: a, tenure.dev/exec: app";

}  // namespace tenure::inject

#endif  // TENURE_TESTS_UNIT_INJECT_MANIFESTS_H_
