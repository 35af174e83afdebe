// RevisionMemory: what one sidecar has learned of its pod's revision. The Lease
// names only one proven revision and the last pod on trial. So old pods stay
// ready by their memory, and a new pod gets an attempt of its own.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_REVISION_MEMORY_H_
#define TENURE_AUTHORITY_POLICY_REVISION_MEMORY_H_

#include <optional>
#include <string>
#include <utility>

#include "sidecar/core/authority/policy/revisions_text.h"

namespace tenure {

class RevisionMemory {
 public:
  RevisionMemory(std::string revision, std::string pod)
      : revision_(std::move(revision)), pod_(std::move(pod)) {}

  void OnRecord(const StoredRevisions& stored);
  void OnProof() { standing_ = Standing::kProven; }

  bool untried() const { return standing_ == Standing::kUntried; }
  bool failed() const { return standing_ == Standing::kFailed; }
  bool proven() const { return !untried() && !failed(); }
  // Whether its last term failed, or has no verdict yet.
  bool failed_last() const {
    return failed() || standing_ == Standing::kRecovering;
  }

 private:
  enum class Standing {
    kUntried,
    kFailed,      // it has led without a proof, or has lost that
    kProven,      // also after the Lease has named a later one
    kRecovering,  // proven, but its last term failed
  };

  const std::string revision_;
  const std::string pod_;
  std::optional<std::string> tried_in_;  // by the last record
  Standing standing_ = Standing::kUntried;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_REVISION_MEMORY_H_
