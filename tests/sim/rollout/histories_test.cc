// Seeded rollouts. TENURE_SIM_SEEDS: how many, from TENURE_SIM_FIRST on;
// TENURE_ROLLOUT_SEED: just that one, with its timeline.
#include <gtest/gtest.h>

#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/rollout/history.h"
#include "tests/sim/sweep.h"

namespace tenure::sim::rollout {
namespace {

TEST(RolloutHistories, KeepEveryProperty) {
  const std::int64_t only = Setting("TENURE_ROLLOUT_SEED", -1);
  const std::int64_t first = only >= 0 ? only : Setting("TENURE_SIM_FIRST", 1);
  const std::int64_t count = only >= 0 ? 1 : Setting("TENURE_SIM_SEEDS", 200);
  std::map<std::string, std::vector<std::int64_t>> seeds_by_property;
  int failed = 0;
  int judged = 0;
  std::map<std::string, std::vector<std::int64_t>> seeds_by_excuse;
  std::map<std::string, std::vector<std::int64_t>> seeds_by_known_failure;
  for (std::int64_t seed = first; seed < first + count; ++seed) {
    const Outcome outcome = RunHistory(static_cast<std::uint64_t>(seed));
    judged += outcome.twin_finished ? 1 : 0;
    if (!outcome.excuse.empty())
      seeds_by_excuse[outcome.excuse].push_back(seed);
    if (!outcome.known_failure.empty())
      seeds_by_known_failure[outcome.known_failure].push_back(seed);
    for (const auto& [property, how] : outcome.violations)
      seeds_by_property[property].push_back(seed);
    const bool first_failure = !outcome.violations.empty() && ++failed == 1;
    if (first_failure || only >= 0)
      std::fputs(outcome.timeline.c_str(), stdout);
  }
  std::printf("%d of %d rollouts broke a property; the twin finished %d\n",
              failed, static_cast<int>(count), judged);
  for (const auto& [excuse, seeds] : seeds_by_excuse) {
    std::printf("  %zu excused, first seed %d: %s\n", seeds.size(),
                static_cast<int>(seeds.front()), excuse.c_str());
  }
  if (!seeds_by_known_failure.empty()) {
    RecordProperty("known_failure",
                   testing::PrintToString(seeds_by_known_failure));
  }
  for (const auto& [property, seeds] : seeds_by_property) {
    ADD_FAILURE() << property << " fails for " << seeds.size() << " seeds "
                  << testing::PrintToString(seeds)
                  << "\nrepeat with: TENURE_ROLLOUT_SEED=" << seeds.front()
                  << " make sim";
  }
}

TEST(RolloutHistories, DependOnTheSeedAlone) {
  EXPECT_EQ(RunHistory(1).timeline, RunHistory(1).timeline);
  EXPECT_NE(RunHistory(1).timeline, RunHistory(2).timeline);
}

}  // namespace
}  // namespace tenure::sim::rollout
