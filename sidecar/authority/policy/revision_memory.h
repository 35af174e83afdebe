// RevisionMemory: what one sidecar has learned of its pod's revision from the
// Lease. It applies rules 4 to 6 of trials.h.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_REVISION_MEMORY_H_
#define TENURE_AUTHORITY_POLICY_REVISION_MEMORY_H_

#include <optional>
#include <string>
#include <utility>

#include "sidecar/authority/policy/revisions_text.h"

namespace tenure {

class RevisionMemory {
 public:
  RevisionMemory(std::string revision, std::string pod)
      : revision_(std::move(revision)), pod_(std::move(pod)) {}

  void OnRecord(const StoredRevisions& stored);
  void OnProof() { standing_ = Standing::kProven; }
  // A term of the revision has begun or ended without a proof.
  void OnUnprovenTerm();

  bool untried() const { return standing_ == Standing::kUntried; }
  bool proven() const {
    return standing_ == Standing::kProven || standing_ == Standing::kRecovering;
  }
  // Whether its last term failed, or has no verdict yet.
  bool failed_last() const {
    return !untried() && standing_ != Standing::kProven;
  }
  // Whether it has failed without a proof, and no other revision has too.
  bool blamed() const {
    return standing_ == Standing::kFailed || standing_ == Standing::kRejected;
  }

 private:
  enum class Standing {
    kUntried,
    kFailed,      // and no holder has passed a proof since
    kExcused,     // the same, and another revision has failed too
    kRejected,    // another revision has worked since
    kProven,      // also after the Lease has named a later one
    kRecovering,  // proven, but its last term failed
  };

  void OnChange(const StoredRevisions& before, const StoredRevisions& after);

  const std::string revision_;
  const std::string pod_;
  std::optional<StoredRevisions> last_;
  Standing standing_ = Standing::kUntried;
  bool had_second_chance_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_REVISION_MEMORY_H_
