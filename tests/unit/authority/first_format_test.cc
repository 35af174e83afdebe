#include "sidecar/core/authority/first_format.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <string>

#include "sidecar/core/authority/last_run.h"
#include "sidecar/core/authority/run_id.h"

namespace tenure {
namespace {

FinishedRun Finished(const std::string& id, int code = 0) {
  return {id, "2026-12-23T02:00:00.000000Z", "pod-a", code};
}

TEST(ImportLastRun, RecordsEachIdAndMarksTheLowerOnesAsUnknown) {
  const RunLog log =
      WithRuns({Finished("bill-9")},
               ImportLastRun({"by-hand", "bill-3 ship-7"}, "", {}));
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

TEST(ImportLastRun, LeavesOutWhatALaterReleaseCopiedFromTheLog) {
  const RunLog log = WithRuns({Finished("bill-3"), Finished("by-hand")}, {});
  const LastRun last{"by-hand", "bill-3"};
  const std::string copied = RunHash("bill-3") + " " + RunHash("by-hand");
  EXPECT_EQ(ImportLastRun(last, copied, log), log);
  EXPECT_EQ(ImportLastRun(last, "", log).size(), log.size() + 2) << "marks";
}

TEST(ImportLastRun, KeepsTheLastRunTheNewest) {
  EXPECT_EQ(LastRunOf(ImportLastRun({"a-1", "a-1 b-1"}, "", {})).id, "a-1");
}

TEST(ImportLastRun, ReplacesAFailedAttemptAndNothingElse) {
  const RunLog log = ImportLastRun(
      {"earlier", "bill-3"}, "", WithRuns({Finished("bill-3", 1)}, {"hashed"}));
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

}  // namespace
}  // namespace tenure
