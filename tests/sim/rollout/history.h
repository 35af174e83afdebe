// A seeded history of releases and faults, which ends with a good release. It
// adds one property to those of properties.h:
//
// stalled  If the plain twin finishes that release, so does this rollout,
//          unaided. The timeout and the limits of the retries excuse it; then
//          it finishes once the pods that report a failed trial are deleted.
//          A program that exits on purpose may keep its own pods unavailable,
//          and an ordered StatefulSet needs its broken old pods deleted.
//          One replica that stalls on a proven standby is a known failure; it
//          finishes once that pod is deleted.
//
// Thread safety: pure functions.
#ifndef TENURE_TESTS_SIM_ROLLOUT_HISTORY_H_
#define TENURE_TESTS_SIM_ROLLOUT_HISTORY_H_

#include <cstdint>
#include <string>

#include "tests/sim/rollout/properties.h"

namespace tenure::sim::rollout {

struct Outcome {
  Findings findings;
  bool twin_finished = false;
  std::string timeline;
};

Outcome RunHistory(std::uint64_t seed);

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_HISTORY_H_
