// Compares the digests of a few seeds with those in a file.
#ifndef TENURE_TESTS_GROUP_SIM_GOLDEN_DIGESTS_H_
#define TENURE_TESTS_GROUP_SIM_GOLDEN_DIGESTS_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>

#include "tests/group_sim/random_run.h"
#include "tests/sim/conditions.h"

namespace tenure::group_sim {

inline void ExpectGoldenDigests(
    const std::string& path,
    const std::function<RunResult(std::uint64_t)>& run) {
  std::ostringstream found;
  for (std::uint64_t i = 1; i <= 6; ++i) {
    const std::uint64_t seed = sim::SearchSeed(i);
    found << seed << " " << run(seed).digest << "\n";
  }
  if (std::getenv("TENURE_REWRITE_GOLDEN") != nullptr) {
    std::ofstream(path) << found.str();
  }
  std::ostringstream kept;
  kept << std::ifstream(path).rdbuf();
  EXPECT_EQ(found.str(), kept.str())
      << "behaviour has changed; if that is intended, run this test with "
         "TENURE_REWRITE_GOLDEN=1";
}

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_GOLDEN_DIGESTS_H_
