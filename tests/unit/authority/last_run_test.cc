#include "sidecar/authority/last_run.h"

#include <gtest/gtest.h>

#include <compare>
#include <cstddef>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include "sidecar/authority/run_id.h"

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

TEST(ImportLastRun, RecordsEachIdAndMarksTheLowerOnesAsUnknown) {
  const RunLog log = WithRuns(
      {Ended("bill-9")}, ImportLastRun({"by-hand", "bill-3 ship-7"}, "", {}));
  for (const char* id : {"by-hand", "bill-3", "ship-7"}) {
    EXPECT_TRUE(WasDone(id, log)) << id;
    EXPECT_EQ(MarkAbove(id, log), std::nullopt) << id;
  }
  EXPECT_EQ(MarkAbove("bill-2", log), "bill-3");
  EXPECT_EQ(MarkAbove("bill-03", log), "bill-3");
  EXPECT_EQ(MarkAbove("bill-4", log), std::nullopt);
  for (const std::string& line : log) EXPECT_TRUE(IsRunLine(line)) << line;
}

TEST(ImportLastRun, ReadsNoMoreSeriesThanThatReleaseWrote) {
  const RunLog log =
      ImportLastRun({"a1", "a1 b1 c1 d1 e1 f1 g1 h1 i1"}, "", {});
  EXPECT_TRUE(WasDone("h1", log));
  EXPECT_FALSE(WasDone("i1", log));
}

TEST(ImportLastRun, LeavesOutWhatThisReleaseExported) {
  const RunLog log = WithRuns({Ended("bill-3"), Ended("by-hand")}, {});
  const LastRun last = ExportLastRun(log, {});
  EXPECT_EQ(ImportLastRun(last, Fingerprint(last), log), log);
  EXPECT_EQ(ImportLastRun(last, "", log).size(), log.size() + 2) << "marks";
}

TEST(ImportLastRun, ReplacesAFailedAttemptAndNothingElse) {
  const RunLog log = ImportLastRun({"earlier", "bill-3"}, "",
                                   WithRuns({Ended("bill-3", 1)}, {"hashed"}));
  for (const char* id : {"earlier", "bill-3", "hashed"}) {
    EXPECT_TRUE(WasDone(id, log)) << id;
  }
}

TEST(ImportLastRun, DoesNotBringBackAForgottenRun) {
  const LastRun last{"bill-3", "bill-3"};
  const RunLog log = WithoutRun("bill-3", ImportLastRun(last, "", {}));
  EXPECT_FALSE(WasDone("bill-3", ImportLastRun(last, "", log)));
}

TEST(ImportLastRun, KeepsOneMarkForEachOfTheNewestSeries) {
  RunLog log = ImportLastRun({"b-5", "b-5"}, "", {"mark b-3"});
  EXPECT_EQ(log, (RunLog{"b-5", "mark b-5"}));
  for (std::size_t n = 1; n <= kMaxRunMarks; ++n) {
    EXPECT_EQ(MarkAbove("b-1", log), "b-5");
    log = ImportLastRun({std::string(n, 'x') + "1", ""}, "", log);
  }
  EXPECT_EQ(MarkAbove("b-1", log), std::nullopt);
}

TEST(ImportLastRun, IgnoresInvalidIds) {
  EXPECT_EQ(ImportLastRun({"a b", "  c\n"}, "", {}), RunLog{});
}

TEST(ExportLastRun, HasTheLastSuccessAndTheHighestOfEachSeries) {
  const RunLog log = WithRuns({Ended("b-1"), Ended("s-1"), Ended("b-5"),
                               Ended("b-4"), Ended("by-hand"), Ended("b-6", 1)},
                              {"monthly-2", "mark old-3"});
  EXPECT_EQ(ExportLastRun(log, {"", "monthly-2 forgotten-1"}),
            (LastRun{"by-hand", "b-5 s-1 monthly-2 old-3"}));
  EXPECT_EQ(ExportLastRun(log, {"monthly-2", ""}).id, "monthly-2");
  EXPECT_EQ(ExportLastRun({}, {}), LastRun{});
}

TEST(ExportLastRun, HasNoMoreSeriesThanItsReaderAccepts) {
  RunLog log;
  for (char kind = 'a'; kind <= 'j'; ++kind) {
    log = WithRuns({Ended({kind, '1'})}, log);
  }
  EXPECT_EQ(ExportLastRun(log, {}).order, "j1 i1 h1 g1 f1 e1 d1 c1");
}

}  // namespace
}  // namespace tenure
