// The annotation tenure.dev/revisions, with one fact on each line:
//
//   leader GENERATION REVISION untried|trial|failed|proven
//   request REVISION
//   proven REVISION
//   tried REVISION POD
//   unready GENERATION COUNT
//   healthy GENERATION SECONDS
//
// Thread safety: values and pure functions.
#ifndef TENURE_AUTHORITY_POLICY_REVISIONS_TEXT_H_
#define TENURE_AUTHORITY_POLICY_REVISIONS_TEXT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/authority/kernel/lease_record.h"

namespace tenure {

inline constexpr std::size_t kMaxRevisions = 8;  // in each list

enum class RevisionState { kUntried, kTrial, kFailed, kProven };
const char* RevisionStateName(RevisionState state);

struct StoredRevisions {
  // The last holder, if it has trials.
  struct Leader {
    std::string generation;
    std::string revision;
    RevisionState state = RevisionState::kTrial;

    friend bool operator==(const Leader&, const Leader&) = default;
  };
  // A revision that has led without proving itself, and the last pod to try it.
  struct Tried {
    std::string revision;
    std::string pod;
  };

  // A term, and a number that describes it.
  struct Term {
    std::string generation;
    int number = 0;

    friend bool operator==(const Term&, const Term&) = default;
  };

  bool Leads(std::string_view revision, RevisionState state) const {
    return leader && leader->revision == revision && leader->state == state;
  }
  // The pod in the entry for `revision`, or "".
  std::string_view TriedIn(std::string_view revision) const;

  std::optional<Leader> leader;
  std::string request;  // the revision that has asked `leader` for the lease
  // Only 0.5.0 writes more than one of each.
  std::vector<std::string> proven;
  std::vector<Tried> tried;
  // The last term that ran out of its timeout, and how many did in a row.
  std::optional<Term> unready;
  // The last term that passed a proof, and the seconds of its start.
  std::optional<Term> healthy;
};

// Whether `text` could be the value of a pod's label, and is not empty.
bool IsRevision(std::string_view text);

std::string RevisionsText(const StoredRevisions& revisions);
// Skips the lines that it cannot read. Other holders keep the annotation, so a
// leader of another generation is left out, with the request to it.
StoredRevisions ReadRevisions(const LeaseRecord& record);

// Whether the holder has run out of its timeout, and is still not ready.
bool HolderIsUnready(const LeaseRecord& record);

// The pod in which `revision` has failed; "" if there is none, or if the
// revision is on trial.
std::string FailedPod(const LeaseRecord& record, std::string_view revision);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_REVISIONS_TEXT_H_
