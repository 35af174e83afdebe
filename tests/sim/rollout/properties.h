// Properties: what must hold in every rollout, judged from the truth about the
// pods, never from a sidecar's opinion.
//
// overlap     No two commands run at once.
// idle        While a pod can work, no command runs for at most 10 s, after the
//             take-over wait for a holder that died.
// unready     While a pod can work, a command that is not ready stops within
//             15 s of its timeout, doubled for each unready one before it. Only
//             a proven revision replaces its own pod.
// vain        While a pod can work, no pod that cannot starts more than twice,
//             unless a command works for its proof in between. A start that a
//             new revision cuts short does not count.
// bad         No pod becomes available with a revision that cannot pass its
//             proof, unless a probe can miss the gap between two commands of
//             one container. One that dies within minReadySeconds never
//             replaces the last old pod that can work, unless it overlaps
//             another rollout, or a lost node or API server precedes its crash.
// interrupts  A bad revision stops a working leader at most twice for each of
//             its sidecars. A leader that has run out of its timeout counts
//             once it has worked again for long enough to show it.
//
// `idle`, `unready` and `vain` together bound the time without work.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_PROPERTIES_H_
#define TENURE_TESTS_SIM_ROLLOUT_PROPERTIES_H_

#include <map>
#include <set>
#include <string>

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
  int Interruptions(int revision) { return interruptions_[revision]; }

 private:
  struct Seen {
    TrueTime able_since = kNever;
    int starts = 0;
    bool displaced = false;
    bool worked = false;
  };

  void Follow(const Pod& pod);
  void FollowRollout();
  void JudgeIdleness(TrueTime able_since);
  void JudgeCommand(const Pod& pod, TrueTime able_since);
  TrueTime ReplaceableSince(const Pod& pod);
  void OnStart(const Pod& pod, bool another_can_work);
  void JudgeBadRelease();

  Stage& stage_;
  const Controller& controller_;
  std::map<std::string, std::string> violations_;
  std::map<const Pod*, Seen> seen_;
  std::map<int, int> interruptions_;  // by revision
  std::map<const Pod*, int> in_vain_;
  std::set<int> proven_;
  TrueTime last_ran_{0};
  bool holder_died_ = false;  // since then
  // Of the last command.
  TrueTime started_{0};
  TrueTime unready_since_ = kNever;
  TrueTime works_since_ = kNever;
  bool timed_out_ = false;
  int unready_before_ = 0;
  Duration longest_start_{0};
  // Of the last rollout.
  int target_ = -1;
  bool in_rollout_ = false;
  bool target_has_crashed_ = false;
  bool may_replace_all_ = false;
  bool had_fallback_ = false;  // an available old pod that can work
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_PROPERTIES_H_
