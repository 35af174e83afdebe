// Seeded rollouts. TENURE_SIM_SEEDS: how many, from TENURE_SIM_FIRST on;
// TENURE_ROLLOUT_SEED: just that one, with its timeline.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <print>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/rollout/history.h"
#include "tests/sim/sweep.h"

namespace tenure::sim::rollout {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using SeedsByName = std::map<std::string, std::vector<std::int64_t>>;

void Print(const char* verdict, const SeedsByName& seeds_by_reason) {
  for (const auto& [reason, seeds] : seeds_by_reason) {
    std::println("  {} {}, first seed {}: {}", seeds.size(), verdict,
                 seeds.front(), reason);
  }
}

TEST(RolloutHistories, KeepEveryProperty) {
  const std::int64_t only = Setting("TENURE_ROLLOUT_SEED", -1);
  const std::int64_t first = only >= 0 ? only : Setting("TENURE_SIM_FIRST", 1);
  const std::int64_t count = only >= 0 ? 1 : Setting("TENURE_SIM_SEEDS", 200);
  SeedsByName violated;
  SeedsByName excused;
  SeedsByName known;
  int failed = 0;
  int judged = 0;
  for (std::int64_t seed = first; seed < first + count; ++seed) {
    const auto [findings, twin_finished, timeline] =
        RunHistory(static_cast<std::uint64_t>(seed));
    judged += twin_finished ? 1 : 0;
    for (const auto& excuse : findings.excuses) excused[excuse].push_back(seed);
    for (const auto& fault : findings.known_failures)
      known[fault].push_back(seed);
    for (const auto& [property, how] : findings.violations)
      violated[property].push_back(seed);
    const bool first_failure = !findings.violations.empty() && ++failed == 1;
    if (first_failure || only >= 0) std::print("{}", timeline);
  }
  std::println("{} of {} rollouts broke a property; the twin finished {}",
               failed, count, judged);
  Print("excused", excused);
  Print("failed in a known way", known);
  if (!known.empty())
    RecordProperty("known_failure", testing::PrintToString(known));
  for (const auto& [property, seeds] : violated) {
    ADD_FAILURE() << property << " fails for " << seeds.size() << " seeds "
                  << testing::PrintToString(seeds)
                  << "\nrepeat with: TENURE_ROLLOUT_SEED=" << seeds.front()
                  << " make sim";
  }
}

Findings FindingsOf(std::uint64_t seed) {
  Outcome outcome = RunHistory(seed);
  EXPECT_THAT(outcome.findings.violations, IsEmpty()) << outcome.timeline;
  return std::move(outcome.findings);
}

// These are too rare for a short run. If one no longer shows, find another seed
// with `make verify PARTS=rollout-sim`, or delete its branch of the oracle.
TEST(RolloutHistories, StillShowEachRareExcuse) {
  EXPECT_THAT(FindingsOf(4767).excuses, Contains(HasSubstr("dependency")));
  EXPECT_THAT(FindingsOf(16019).excuses, Contains(HasSubstr("attempt short")));
  EXPECT_THAT(FindingsOf(17131).excuses, Contains(HasSubstr("two minutes")));
}

TEST(RolloutHistories, StillShowEachKnownFailure) {
  EXPECT_THAT(FindingsOf(9896).known_failures, Contains(HasSubstr("standby")));
  EXPECT_THAT(FindingsOf(12700).known_failures, Contains(HasSubstr("retries")));
  RecordProperty("known_failure", "rollout seeds 9896 and 12700");
}

TEST(RolloutHistories, DependOnTheSeedAlone) {
  EXPECT_EQ(RunHistory(1).timeline, RunHistory(1).timeline);
  EXPECT_NE(RunHistory(1).timeline, RunHistory(2).timeline);
}

}  // namespace
}  // namespace tenure::sim::rollout
