// Rollout: what a Lease tells people of its workload's trials.
//
// Thread safety: values and a pure function.
#ifndef TENURE_AUTHORITY_ROLLOUT_H_
#define TENURE_AUTHORITY_ROLLOUT_H_

#include <string>
#include <vector>

namespace tenure {

struct LeaseRecord;

// What to do about a Rollout::Failure, without a full stop.
inline constexpr char kAdviceForFailure[] =
    "Only a crash within two minutes is retried, three times. Roll back or "
    "deploy a fix, then "
    "delete the pods of that revision that remain. For one more attempt, only "
    "delete them";
inline constexpr char kAdviceForCopy[] =
    "Give each workload its own tenure.dev/lease, or let them share it by "
    "adding --trial-timeout=0 to tenure.dev/flags";

struct Rollout {
  struct Failure {
    std::string revision;
    std::string pod;
    bool copy = false;  // the lease belongs to another workload

    friend bool operator==(const Failure&, const Failure&) = default;
  };

  // Of the holder. Both are empty without one, or if it has no trials.
  std::string revision;
  // A RevisionStateName, "unready" once the holder has long been that,
  // or "recovering" for a failed holder of the proven revision.
  std::string state;
  // The revisions whose rollout has stalled, the newest first.
  std::vector<Failure> failed;

  friend bool operator==(const Rollout&, const Rollout&) = default;
};

Rollout RolloutOf(const LeaseRecord& record);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_ROLLOUT_H_
