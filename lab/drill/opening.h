// What drills have in common: how they begin, how a lease changes hands, and
// what they say of it.
//
// Thread safety: the main thread of a process that has no other: it forks.
// What does not come about throws DrillEnded.
#ifndef TENURE_LAB_DRILL_OPENING_H_
#define TENURE_LAB_DRILL_OPENING_H_

#include <cstdint>
#include <functional>
#include <string>

#include "lab/drill/contender.h"
#include "lab/drill/drill_rig.h"
#include "sidecar/support/base/instant.h"

namespace tenure::drill {

struct StartOptions {
  bool relayed = false;      // contenders reach the API server through relays
  bool step_clocks = false;  // their wall clocks can be stepped
  // The first to start need not wait for an absent Lease: nobody was there.
  bool take_absent = true;
};

// Who held the lease when everything began.
struct FirstHolder {
  Contender* contender = nullptr;
  std::int64_t generation = 0;
  std::string identity;
  Duration lease_duration{0};  // for how long a dead holder is waited for
};

// One contender after another; until one of them holds, has written, and all
// others stand by.
FirstHolder StartContenders(DrillRig* rig, const StartOptions& casting);

// As it is now: the lease may have changed hands on a busy machine.
FirstHolder PresentHolder(DrillRig* rig);

// Until somebody has written under a generation above `generation`.
void AwaitSuccessor(DrillRig* rig, const FirstHolder& first);

// Until a lease duration has passed since `from`: no claim of before stands.
void AwaitExpiry(DrillRig* rig, const FirstHolder& first, Duration from);

// Until nothing is left of the first holder's writer.
void AwaitStopped(DrillRig* rig, const FirstHolder& first);

// A write of the first holder that was held up; its id.
std::string LateWrite(DrillRig* rig, const FirstHolder& first);

// Where the wall clock of a contender is set, if it can be stepped.
void StepClock(DrillRig* rig, const std::string& who,
               const std::string& offset);

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_OPENING_H_
