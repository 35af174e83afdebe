// Properties: what must hold in every rollout, judged from the truth about the
// pods, never from a sidecar's opinion.
//
// overlap     No two commands run at once.
// idle        While a pod can work, no command runs for at most 10 s, after the
//             take-over wait for a holder that died.
// unready     While an old pod can work, a command of an unproven revision that
//             is not ready stops within 15 s of its timeout.
// drained     No command starts in a container that a hook has changed.
// early       No command gets requests before its check has passed.
// bad         No pod becomes available with a revision that cannot pass its
//             proof, unless a probe can miss the gap between two commands of
//             one container. One that dies within minReadySeconds never
//             replaces the last old pod that can work, unless it overlaps
//             another rollout, or a lost node or API server precedes its crash.
// interrupts  A bad revision stops a working leader three times for each
//             time it is deployed, and once more for each of its sidecars. A
//             stop during which its node or the API server fails is the
//             fault's.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_PROPERTIES_H_
#define TENURE_TESTS_SIM_ROLLOUT_PROPERTIES_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "sidecar/core/authority/policy/revisions_text.h"
#include "tests/sim/rollout/controller.h"
#include "tests/sim/rollout/stage.h"

namespace tenure::sim::rollout {

class Properties {
 public:
  Properties(Stage* stage, const Controller* controller)
      : stage_(*stage), controller_(*controller) {}

  // Call it after every tick.
  void Judge();
  void Violate(const std::string& property, const std::string& how);

  // The first of each property.
  const std::map<std::string, std::string>& violations() const {
    return violations_;
  }
  // An open fault of the product that has shown; "" if none.
  const std::string& known_failure() const { return known_failure_; }
  int Interruptions(int revision) { return interruptions_[revision]; }
  // Which limit of trials the revision has reached; "" if none.
  std::string Excuse(int revision) const;

 private:
  struct Seen {
    TrueTime able_since = kNever;
    int starts = 0;
    bool displaced = false;
    bool worked = false;
  };
  // The starts of a revision.
  struct Attempts {
    int ended = 0;  // which another revision's command followed
    TrueTime first = kNever;
    TrueTime last{0};
    bool timed_out = false;
    bool crashed_late = false;
  };
  // A working leader's, from a revision's request to the next command's start.
  struct Interruption {
    const Pod* leader;
    int revision;
  };

  StoredRevisions Stored() const;
  void Follow(const Pod& pod);
  void JudgeInterruption(const Pod& leader);
  void FollowRollout();
  void JudgeIdleness(TrueTime able_since);
  void JudgeCommand(const Pod& pod);
  void JudgeUnready(const Pod& pod);
  void JudgeBadRelease();

  Stage& stage_;
  const Controller& controller_;
  std::map<std::string, std::string> violations_;
  std::map<const Pod*, Seen> seen_;
  std::map<int, int> interruptions_;  // by revision
  std::optional<Interruption> interruption_;
  std::set<int> lost_count_;  // a pod has started without its retries' count
  std::string known_failure_;
  std::map<int, Attempts> attempts_;
  std::set<int> proven_;
  TrueTime last_ran_{0};
  bool holder_died_ = false;  // since then
  // Of the last command.
  int last_revision_ = -1;
  TrueTime started_{0};
  TrueTime last_worked_{0};  // or `started_`
  TrueTime works_since_ = kNever;
  // Of the last rollout.
  int target_ = -1;
  bool in_rollout_ = false;
  bool target_has_crashed_ = false;
  bool may_replace_all_ = false;
  bool had_fallback_ = false;  // an available old pod that can work
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_PROPERTIES_H_
