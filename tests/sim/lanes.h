// The requests of a history, by the process and lease that sent them.
#ifndef TENURE_TESTS_SIM_LANES_H_
#define TENURE_TESTS_SIM_LANES_H_

#include <map>
#include <tuple>
#include <vector>

#include "tests/sim/history.h"

namespace tenure::sim {

using Lane = std::tuple<int, int, int>;  // node, lease, process

inline std::map<Lane, std::vector<const Sent*>> ByLane(const History& history) {
  std::map<Lane, std::vector<const Sent*>> lanes;
  for (const Sent& sent : history.sent) {
    lanes[{sent.node, sent.lease, sent.process}].push_back(&sent);
  }
  return lanes;
}

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_LANES_H_
