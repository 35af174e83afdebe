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
//             Old pods that only lack their dependency excuse it.
// interrupts  A bad revision stops a working leader three times for each
//             time it is deployed, and once more for each of its sidecars. A
//             stop during which its node or the API server fails excuses one
//             more.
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

struct Findings {
  std::map<std::string, std::string> violations;  // the first of each property
  // What would have been violations: documented limits, and open faults.
  std::set<std::string> excuses;
  std::set<std::string> known_failures;
};

class Properties {
 public:
  Properties(Stage* stage, const Controller* controller)
      : stage_(*stage), controller_(*controller) {}

  // Call it after every tick.
  void Judge();
  void Violate(const std::string& property, const std::string& how);

  // The first of each property.
  const std::map<std::string, std::string>& violations() const {
    return findings_.violations;
  }
  Findings& findings() { return findings_; }
  int Interruptions(int revision) { return interruptions_[revision]; }
  // Which limit of trials the revision has reached; "" if none.
  std::string Excuse(int revision) const;

 private:
  struct Seen {
    TrueTime able_since = kNever;
    int starts = 0;
    bool displaced = false;
    bool worked = false;
    bool ran = false;
  };
  // The starts of a revision.
  struct Attempts {
    int ended = 0;  // which another revision's command followed
    TrueTime first = kNever;
    TrueTime last{0};
    TrueTime last_on_trial{0};
    bool timed_out = false;
    bool crashed_late = false;  // but within ten minutes of its trial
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
  Findings findings_;
  std::map<const Pod*, Seen> seen_;
  std::map<int, int> interruptions_;  // by revision
  std::optional<Interruption> interruption_;
  std::map<int, int> cut_short_;    // by a dead node or an outage
  std::map<int, int> lost_counts_;  // pods that did not learn of its retries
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
