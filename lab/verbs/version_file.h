// VersionFile: keeps the resource versions of `tenure dev`, and with them the
// generations, rising from one run to the next. The file has one number, which
// no version of any run has exceeded. It never comes from the clock, because a
// database that had seen such a generation would refuse a cluster's holders.
//
// Thread safety: one thread at a time. Processes may share the file.
// Invariants: the stored number never falls.
#ifndef TENURE_LAB_VERBS_VERSION_FILE_H_
#define TENURE_LAB_VERBS_VERSION_FILE_H_

#include <cstdint>
#include <string>

#include "sidecar/support/base/error.h"

namespace tenure::verbs {

class VersionFile {
 public:
  // One write covers this many versions, so a restart skips at most as many.
  static constexpr std::uint64_t kBlock = 100;

  // `state_folder` is the user's, or "" if there is none. Fails only for a
  // damaged file. If the file cannot be used, this warns on stderr.
  static Result<VersionFile> Open(const std::string& state_folder);

  // The version to count on from.
  std::uint64_t first() const { return first_; }

  // Call this before anybody sees `version`. It warns of the first failure.
  void Cover(std::uint64_t version);

 private:
  // Raises the stored number to a block above `version`; with 0, it first
  // reads first() from the file. Errors: kInvalidArgument for a damaged file.
  Result<void> Reserve(std::uint64_t version);
  void Warn(const Error& error);

  std::string folder_;
  std::uint64_t first_ = 1;
  std::uint64_t covered_ = 0;
  bool warned_ = false;
};

}  // namespace tenure::verbs

#endif  // TENURE_LAB_VERBS_VERSION_FILE_H_
