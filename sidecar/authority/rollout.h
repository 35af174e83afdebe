// Rollout: what a Lease tells people of its workload's trials.
//
// Thread safety: values and a pure function.
#ifndef TENURE_AUTHORITY_ROLLOUT_H_
#define TENURE_AUTHORITY_ROLLOUT_H_

#include <string>
#include <vector>

namespace tenure {

struct LeaseRecord;

struct Rollout {
  struct Failure {
    std::string revision;
    std::string pod;

    friend bool operator==(const Failure&, const Failure&) = default;
  };

  // Of the holder. Both are empty without one, or if it has no trials.
  std::string revision;
  // A RevisionStateName, "unready" once the holder has run out of its timeout,
  // or "recovering" for a failed holder of the proven revision.
  std::string state;
  // The revisions whose rollout has stalled, the newest first.
  std::vector<Failure> failed;

  friend bool operator==(const Rollout&, const Rollout&) = default;
};

Rollout RolloutOf(const LeaseRecord& record);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_ROLLOUT_H_
