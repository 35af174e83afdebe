// The annotation tenure.dev/revisions, with one fact on each line:
//
//   leader GENERATION REVISION untried|trial|failed|proven
//   request REVISION
//   proven REVISION
//   tried REVISION POD
//   retries REVISION COUNT
//   owner WORKLOAD            unless it is the leader's
//   unready GENERATION [1]    with a number: it has run out of its timeout
//   healthy GENERATION 0      it has passed a proof; the number is not read
//
// Thread safety: values and pure functions.
#ifndef TENURE_AUTHORITY_POLICY_REVISIONS_TEXT_H_
#define TENURE_AUTHORITY_POLICY_REVISIONS_TEXT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/authority/kernel/lease_record.h"

namespace tenure {

inline constexpr std::size_t kMaxRevisions = 8;  // in each list

enum class RevisionState { kUntried, kTrial, kFailed, kProven };
const char* RevisionStateName(RevisionState state);

// The name of the Deployment, StatefulSet or DaemonSet that has named a pod, or
// as much of it as the pod's name keeps. It points into `pod`.
std::string_view WorkloadOf(std::string_view pod, std::string_view revision);

struct StoredRevisions {
  // The last holder, if it has trials.
  struct Leader {
    std::string generation;
    std::string revision;
    RevisionState state = RevisionState::kTrial;
    bool healthy = false;
    bool unready = false;
    bool timed_out = false;
    // From the Lease's write mark.
    std::string pod{};  // NOLINT(readability-redundant-member-init)

    std::string_view workload() const { return WorkloadOf(pod, revision); }
  };
  // A revision that has led without proving itself, and the last pod to try it.
  struct Tried {
    std::string revision;
    std::string pod;
  };
  struct Retries {
    std::string revision;
    int used = 0;
  };

  bool Leads(std::string_view revision, RevisionState state) const {
    return leader && leader->revision == revision && leader->state == state;
  }
  // The pod in the entry for `revision`, or "".
  std::string_view TriedIn(std::string_view revision) const;
  // The workload that the lease belongs to; "" if none is known.
  std::string Owner() const;
  // Whether `workload` is neither that one nor the leader's.
  bool IsCopy(std::string_view workload) const {
    return leader && leader->workload() != workload && Owner() != workload;
  }

  std::optional<Leader> leader;
  std::string request;  // the revision that has asked `leader` for the lease
  // Only 0.5.0 writes more than one of each.
  std::vector<std::string> proven;
  std::vector<Tried> tried;
  std::optional<Retries> retries;  // of the last revision on trial
  std::string owner;
};

// Whether `text` could be the value of a pod's label, and is not empty.
bool IsRevision(std::string_view text);

std::string RevisionsText(const StoredRevisions& revisions);
// Skips the lines that it cannot read. Other holders keep the annotation, so a
// leader of another generation is left out, with the request to it.
StoredRevisions ReadRevisions(const LeaseRecord& record);

// Whether the holder has long been unready, and still is.
bool HolderIsUnready(const LeaseRecord& record);

// The pod in which `revision` has failed; "" if there is none, or if the
// revision is on trial.
std::string FailedPod(const LeaseRecord& record, std::string_view revision);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_REVISIONS_TEXT_H_
