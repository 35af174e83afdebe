// A seeded history of releases and faults, which ends with a good release. It
// adds one property to those of properties.h:
//
// stalled  After the faults, that rollout completes, either unaided or once the
//          pods that report a failed trial are deleted.
//
// Thread safety: pure functions.
#ifndef TENURE_TESTS_SIM_ROLLOUT_HISTORY_H_
#define TENURE_TESTS_SIM_ROLLOUT_HISTORY_H_

#include <cstdint>
#include <map>
#include <string>

namespace tenure::sim::rollout {

struct Outcome {
  std::map<std::string, std::string> violations;
  bool aided = false;
  std::string timeline;
};

Outcome RunHistory(std::uint64_t seed);

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_HISTORY_H_
