// One seeded run: pods lock and share shards under random faults. Then the
// faults end, and the group has to recover, survive a death, and clean up.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_RANDOM_RUN_H_
#define TENURE_TESTS_GROUP_SIM_RANDOM_RUN_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace tenure::group_sim {

// Without TENURE_GROUP_SEEDS.
inline constexpr std::uint64_t kDefaultSeeds = 30;

struct RunResult {
  std::vector<std::string> violations;
  std::map<std::string, std::int64_t> counts;
  std::uint64_t digest = 0;  // see output_digest.h
};

// `faults_only` leaves out the recovery. TENURE_SIM_TRACE=1 prints the faults
// and the writes.
RunResult RandomRun(std::uint64_t seed, bool faults_only = false);

// The value of an environment variable.
std::uint64_t NumberIn(const char* variable, std::uint64_t otherwise);

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_RANDOM_RUN_H_
