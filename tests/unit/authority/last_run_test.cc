#include "sidecar/core/authority/last_run.h"

#include <gtest/gtest.h>

#include <compare>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include "sidecar/core/authority/run_id.h"

namespace tenure {
namespace {

FinishedRun Ended(const std::string& id, int code = 0) {
  return {id, "2026-12-23T02:00:00.000000Z", "pod-a", code};
}

TEST(CompareRunIds, ComparesOnlyIdsThatDifferInNothingButNumbers) {
  EXPECT_EQ(CompareRunIds("b-9x", "b-10x"), std::strong_ordering::less);
  EXPECT_EQ(CompareRunIds("b-03", "b-3"), std::strong_ordering::equal);
  EXPECT_EQ(CompareRunIds(std::string(99, '9'), std::string(99, '8')),
            std::strong_ordering::greater);
  for (const char* other : {"a-1", "b-", "b-1-1", "b-1x", ""}) {
    EXPECT_EQ(CompareRunIds("b-1", other), std::nullopt) << other;
  }
  EXPECT_EQ(CompareRunIds("migrate", "migrate"), std::nullopt);
}

TEST(CompareRunIds, OrdersLikeTheNumbersInThem) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    const auto id = [&random](auto numbers) {
      return "bill:" + std::to_string(numbers.first) + "-" +
             std::string(random() % 3, '0') + std::to_string(numbers.second);
    };
    const std::pair a{random() % 12, random() % 120};
    const std::pair b{random() % 12, random() % 120};
    EXPECT_EQ(CompareRunIds(id(a), id(b)), a <=> b) << "seed " << seed;
  }
}

TEST(LastRunOf, HasTheLastSuccessAndTheHighestOfEachSeries) {
  const RunLog log = WithRuns({Ended("b-1"), Ended("s-1"), Ended("b-5"),
                               Ended("b-4"), Ended("by-hand"), Ended("b-6", 1)},
                              {"monthly-2", "mark old-3"});
  EXPECT_EQ(LastRunOf(log), (LastRun{"by-hand", "b-5 s-1"}));
  EXPECT_EQ(LastRunOf({"b-2", "b-3"}), (LastRun{"b-2", "b-3"}));
  EXPECT_EQ(LastRunOf({}), LastRun{});
}

TEST(LastRunOf, HasTheEightNewestSeries) {
  RunLog log;
  for (char kind = 'a'; kind <= 'j'; ++kind) {
    log = WithRuns({Ended({kind, '1'})}, log);
  }
  EXPECT_EQ(LastRunOf(log).order, "j1 i1 h1 g1 f1 e1 d1 c1");
}

}  // namespace
}  // namespace tenure
