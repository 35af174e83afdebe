// Splits files into documents as kubectl does, and joins them again.
//
// Thread safety: pure functions.
// Invariants: a document that has no replacement is written as it was read.
#ifndef TENURE_INJECT_DOCUMENTS_H_
#define TENURE_INJECT_DOCUMENTS_H_

#include <string>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

struct InputFile {
  std::string name;  // for messages
  std::string bytes;
};

struct Document {
  std::string place;      // for messages: "app.yaml:12: document 2"
  std::string separator;  // the line with ---, or the space between JSON values
  std::string text;
  bool json = false;
  Node root;  // null if the document is empty
  // The objects to write instead of `text`; empty if nothing changed.
  std::vector<Node> replacement;
};

// Errors: kInvalidArgument, with the file, line and document.
Result<std::vector<Document>> ReadDocuments(
    const std::vector<InputFile>& files);

// Errors: kInvalidArgument, if a document cannot be rewritten faithfully.
Result<std::string> WriteDocuments(std::vector<Document> documents);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_DOCUMENTS_H_
