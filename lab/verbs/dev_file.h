// The kubeconfig that `tenure dev` writes: it takes the place of one written
// by an earlier `tenure dev`, and of nothing else unless forced, for people
// keep the only copy of credentials in such files.
//
// Thread safety: pure functions, but for the files.
#ifndef TENURE_LAB_VERBS_DEV_FILE_H_
#define TENURE_LAB_VERBS_DEV_FILE_H_

#include <string>

#include "sidecar/support/base/error.h"

namespace tenure::verbs {

// Succeeds if `path` is absent, was written by `tenure dev`, or is a regular
// file and `force` is set. Error: kUnavailable, saying what to do.
Result<void> CheckReplaceable(const std::string& path, bool force);

// Calls CheckReplaceable, then atomically writes our marker line and `text` to
// `path`, with mode 0600.
Result<void> WriteDevFile(const std::string& path, const std::string& text,
                          bool force);

}  // namespace tenure::verbs

#endif  // TENURE_LAB_VERBS_DEV_FILE_H_
