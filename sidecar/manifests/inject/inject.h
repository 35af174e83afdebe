// `tenure inject` without its I/O: manifests in, manifests out.
//
// Thread safety: pure functions.
// Invariants: an object with a Tenure pod annotation is injected, skipped on
// request, or an error. Nothing else in the input changes, except that markers
// are removed, and that the Services of a leader may get its label.
#ifndef TENURE_INJECT_INJECT_H_
#define TENURE_INJECT_INJECT_H_

#include <string>
#include <vector>

#include "sidecar/manifests/inject/documents.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/support/base/error.h"

namespace tenure::inject {

struct Injected {
  std::string text;
  std::vector<std::string> warnings;
  std::vector<std::string> notes;  // what changed beside the pods
};

// Errors: kInvalidArgument, with a line for each cause that names the file, the
// document and the field. That includes the causes that a remedy would reveal.
Result<Injected> Inject(const std::vector<InputFile>& files,
                        const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_INJECT_H_
