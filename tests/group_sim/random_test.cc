// Random runs with faults: the product breaks no guarantee, and each seeded bug
// breaks one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/time.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>

#include "sidecar/core/group/canary.h"
#include "tests/group_sim/golden_digests.h"
#include "tests/group_sim/random_run.h"
#include "tests/sim/conditions.h"

namespace tenure::group_sim {
namespace {

using group::Canary;

// A step that never returns ends the process, and names the seed. The limit is
// on processor time, so load does not matter.
RunResult RunWithWatchdog(std::uint64_t seed, bool faults_only) {
  static std::string message;
  message = "seed " + std::to_string(seed) + " loops for ever\n";
  std::ignore = std::signal(SIGVTALRM, [](int) {
    std::ignore = write(STDERR_FILENO, message.data(), message.size());
    std::abort();
  });
  itimerval limit{{}, {60, 0}};
  setitimer(ITIMER_VIRTUAL, &limit, nullptr);
  RunResult result = RandomRun(seed, faults_only);
  limit = {};
  setitimer(ITIMER_VIRTUAL, &limit, nullptr);
  return result;
}

TEST(GroupSim, EveryGuaranteeHoldsUnderFaults) {
  const std::uint64_t only = NumberIn("TENURE_GROUP_SEED", 0);
  const std::uint64_t runs =
      only != 0 ? 1 : NumberIn("TENURE_GROUP_SEEDS", kDefaultSeeds);
  std::map<std::string, std::int64_t> totals;
  int failed = 0;
  for (std::uint64_t i = 1; i <= runs && failed < 10; ++i) {
    const std::uint64_t seed = only != 0 ? only : sim::SearchSeed(i);
    const RunResult result = RunWithWatchdog(seed, false);
    for (const auto& [what, count] : result.counts) totals[what] += count;
    if (result.violations.empty()) continue;
    ++failed;
    ADD_FAILURE() << "TENURE_GROUP_SEED=" << seed << " "
                  << testing::PrintToString(result.violations);
  }
  std::cout << runs << " runs:";
  for (const auto& [what, count] : totals)
    std::cout << " " << what << "=" << count;
  std::cout << "\n";
  std::cout << "replies judged: " << totals["replyJudged"]
            << "; excused after a restore: " << totals["replyExcused"]
            << ", of which for an erased record: "
            << totals["erasedGrantExcused"] << "\n";
  if (runs < 100 || failed > 0) return;
  EXPECT_LT(totals["replyExcused"], totals["replyJudged"] / 10);
  for (const char* const what :
       {"lockGranted", "lockKept", "lockBusy", "lockLost", "shardGranted",
        "termLost", "watchExpired", "replayedLater", "countChanged",
        "holdEnded", "runRecorded", "runSkipped", "rollback", "quotaFull",
        "runOutlastedLoss", "farLock", "farRun", "farShard", "shardFailed"}) {
    EXPECT_GE(totals[what], 10) << what;
  }
  for (const char* const condition : sim::kConditionNames) {
    EXPECT_GE(totals[condition], 3) << condition << " hardly ever took effect";
  }
}

TEST(GroupSim, SeedsGiveTheirRecordedOutput) {
  ExpectGoldenDigests(TENURE_SOURCE_DIR "/tests/group_sim/lock_digests.txt",
                      [](std::uint64_t seed) { return RandomRun(seed); });
}

struct SeededBug {
  const char* name;
  Canary canary;
  const char* checker;
};

class GroupCanary : public testing::TestWithParam<SeededBug> {
 protected:
  void TearDown() override { group::released_canary = Canary::kNone; }
};

TEST_P(GroupCanary, IsCaught) {
  group::released_canary = GetParam().canary;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    for (const std::string& found : RunWithWatchdog(seed, true).violations) {
      if (!found.starts_with(GetParam().checker)) continue;
      std::cout << "seed " << seed << ", " << found << "\n";
      return;
    }
  }
  FAIL() << "no run noticed it";
}

INSTANTIATE_TEST_SUITE_P(
    Of, GroupCanary,
    testing::Values(
        SeededBug{"GrantOutlivesTerm", Canary::kGrantOutlivesTerm, "record"},
        SeededBug{"AnswerInLaterTerm", Canary::kAnswerInLaterTerm, "record"},
        SeededBug{"AdoptsRecord", Canary::kAdoptsRecord, "record"},
        SeededBug{"GenerationOfMember", Canary::kGenerationOfMember,
                  "generation"},
        SeededBug{"LapsesEarly", Canary::kLapsesEarly, "record"},
        SeededBug{"DeletesByName", Canary::kDeletesByName, "record"},
        SeededBug{"TrustsTheWatch", Canary::kTrustsTheWatch, "record"},
        SeededBug{"WaitsOwnDuration", Canary::kWaitsOwnDuration, "record"},
        SeededBug{"AbsentIsDead", Canary::kAbsentIsDead, "record"},
        SeededBug{"ExpiresLaterRecords", Canary::kExpiresLaterRecords,
                  "record"},
        SeededBug{"SkipsShardCheck", Canary::kSkipsShardCheck, "count"},
        SeededBug{"EndsWhileHeld", Canary::kEndsWhileHeld, "record"},
        SeededBug{"RunTrustsCache", Canary::kRunTrustsCache, "once"},
        SeededBug{"RecordsWithoutProof", Canary::kRecordsWithoutProof, "proof"},
        SeededBug{"IgnoresRollback", Canary::kIgnoresRollback, "generation"}),
    [](const auto& bug) { return std::string(bug.param.name); });

}  // namespace
}  // namespace tenure::group_sim
