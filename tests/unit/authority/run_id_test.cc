#include "sidecar/core/authority/run_id.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace tenure {
namespace {

TEST(RunId, TwoStartsOfOneRunAreToldApart) {
  const WorkRun one = NewWorkRun("bill-20", Entropy{1, 2});
  EXPECT_EQ(one.id, "bill-20");
  EXPECT_EQ(one, NewWorkRun("bill-20", Entropy{1, 2}));
  EXPECT_NE(one, NewWorkRun("bill-20", Entropy{1, 3}));
  EXPECT_NE(one, NewWorkRun("bill-20", Entropy{12, 2}));
  EXPECT_EQ(NewWorkRun("", Entropy{1, 2}), (WorkRun{"", one.by}));
}

FinishedRun Done(const std::string& id, int code = 0) {
  return {id, "2026-12-23T02:00:00.000000Z", "pod-a", code};
}

// bill-0 up to bill-`count` less one.
RunLog Nights(std::size_t count) {
  RunLog log;
  for (std::size_t night = 0; night < count; ++night) {
    log = WithRuns({Done("bill-" + std::to_string(night))}, log);
  }
  return log;
}

TEST(RunLog, ShowsTheNewestRunsAndKnowsManyMore) {
  const RunLog log = Nights(kMaxRunsKept + 2);
  EXPECT_EQ(log.front(), "bill-17 2026-12-23T02:00:00.000000Z pod-a 0");
  EXPECT_EQ(KnownRuns(log).size(), kMaxRunsKept);
  EXPECT_EQ(log.size(), kMaxRunsKept + 1);
  for (int night = 0; night < 18; ++night) {
    EXPECT_TRUE(WasDone("bill-" + std::to_string(night), log)) << night;
  }
  for (const char* other :
       {"bill-18", "bill-01", "ship-1", "bill-", "earlier"}) {
    EXPECT_FALSE(WasDone(other, log)) << other;
  }
  EXPECT_FALSE(WasDone("bill-1", RunLog{}));
}

TEST(RunLog, RemembersADoneRunUntilFiveHundredLaterOnesWereDone) {
  const std::size_t most = kMaxRunsKept + kMaxRunsRemembered;
  EXPECT_TRUE(WasDone("bill-0", Nights(most)));
  const RunLog full = Nights(most + 1);
  EXPECT_FALSE(WasDone("bill-0", full));
  EXPECT_TRUE(WasDone("bill-1", full));
  EXPECT_EQ(full.back().size(), 8 + 10 * kMaxRunsRemembered);
}

TEST(RunLog, KeepsTheTimeOfTheNewestSuccessThroughManyFailures) {
  RunLog log = Nights(2);
  for (int n = 0; n < 40; ++n) {
    log = WithRuns({Done("x-" + std::to_string(n), 1)}, log);
  }
  EXPECT_EQ(KnownRuns(log).size(), kMaxRunsKept);
  EXPECT_EQ(KnownRuns(log).back(), Done("bill-1"));
  log = WithRuns({Done("bill-2")}, log);
  EXPECT_EQ(KnownRuns(log).back(), Done("x-25", 1));
  EXPECT_TRUE(WasDone("bill-0", log) && WasDone("bill-1", log));
  EXPECT_FALSE(WasDone("x-0", log));
}

TEST(RunLog, AFrequentKindOfRunDoesNotPushOutARareOne) {
  std::vector<FinishedRun> runs = {Done("monthly:10"), Done("monthly:11")};
  for (int n = 0; n < 600; ++n) runs.push_back(Done("h-" + std::to_string(n)));
  const RunLog log = WithRuns(runs, {});
  EXPECT_TRUE(WasDone("monthly:10", log));
  EXPECT_TRUE(WasDone("monthly:11", log));
  EXPECT_FALSE(WasDone("h-73", log));
  EXPECT_TRUE(WasDone("h-74", log));
}

TEST(RunLog, KindsThatAreNoLongerUsedDoNotPushOutRecentRuns) {
  std::vector<FinishedRun> runs;
  for (char first = 'a'; first <= 'z'; ++first) {
    for (char second = 'a'; second <= 'z'; ++second) {
      runs.push_back(Done(std::string{first, second} + ":2026-11"));
    }
  }
  RunLog log = WithRuns(runs, {});
  for (std::size_t n = 0; n < kProtectedRuns; ++n) {
    log = WithRuns({Done("bill-" + std::to_string(n))}, log);
  }
  for (std::size_t n = 0; n < kProtectedRuns; ++n) {
    EXPECT_TRUE(WasDone("bill-" + std::to_string(n), log)) << n;
  }
}

// Whatever numbers are in their names, and however many jobs share a lease.
TEST(RunLog, TellsApartWhatDiffersInAnything) {
  RunLog log;
  for (int day = 1; day <= 20; ++day) {
    for (const char* job : {"tenant-7:", "tenant-19:", "alpha:", "beta:"}) {
      const std::string id = job + std::to_string(day) + ".12.2026";
      EXPECT_FALSE(WasDone(id, log)) << id;
      log = WithRuns({Done(id)}, log);
      EXPECT_TRUE(WasDone(id, log)) << id;
    }
  }
  EXPECT_TRUE(WasDone("alpha:1.12.2026", log));
  EXPECT_FALSE(WasDone("alpha:01.12.2026", log));
}

TEST(RunLog, ARunThatFailedIsDoneWhenItSucceeds) {
  RunLog log = WithRuns({Done("bill-20", 3)}, {});
  EXPECT_FALSE(WasDone("bill-20", log));
  log = WithRuns({Done("bill-20")}, log);
  EXPECT_TRUE(WasDone("bill-20", log));
  EXPECT_EQ(KnownRuns(log).size(), 1U);
}

TEST(RunLog, OfTheFailedOnlyTheNewestAreKept) {
  RunLog log = WithRuns({Done("bill-90", 3)}, {});
  for (std::size_t n = 0; n < kMaxRunsKept; ++n) {
    log = WithRuns({Done("ship-" + std::to_string(n))}, log);
  }
  EXPECT_EQ(log.size(), kMaxRunsKept);
  EXPECT_FALSE(WasDone("bill-90", log));
}

TEST(RunLog, ForgetsByName) {
  const RunLog log = Nights(kMaxRunsKept + 2);
  for (const char* id : {"bill-9", "bill-1"}) {
    EXPECT_FALSE(WasDone(id, WithoutRun(id, log))) << id;
    EXPECT_TRUE(WasDone("bill-0", WithoutRun(id, log))) << id;
  }
  EXPECT_EQ(WithoutRun("bill-18", log), log);
}

TEST(RunLog, KeepsWhatEarlierBuildsWrote) {
  const RunLog log = {"bill-7 2026-12-23T02:00:00.000000Z pod-a 0", "bill-3"};
  EXPECT_TRUE(WasDone("bill-3", log));
  const RunLog later = WithRuns({Done("bill-8")}, log);
  EXPECT_EQ(later.size(), 3U);
  EXPECT_TRUE(WasDone("bill-3", later));
  EXPECT_FALSE(WasDone("bill-3", WithoutRun("bill-3", log)));
  EXPECT_EQ(WithoutRun("bill-4", log), log);
}

TEST(RunLog, HasLinesOfItsOwn) {
  EXPECT_TRUE(IsRunLine("bill-3")) << "as earlier builds wrote it";
  for (const std::string& line : Nights(kMaxRunsKept + 2)) {
    EXPECT_TRUE(IsRunLine(line));
  }
  for (const char* line :
       {"", "a b", "a b c x", "a b c 1x", "a b c 0 d", "a\x7f b c 0",
        "a b c 0\r", "earlier ", "earlier 1234567", "mark ", "mark a b"}) {
    EXPECT_FALSE(IsRunLine(line)) << line;
  }
}

TEST(RunLog, ChangesKeepWhatOthersRecordedMeanwhile) {
  const RunLog others =
      WithRuns({Done("ship-1")}, WithRuns({Done("bill-19")}, {}));
  EXPECT_EQ(KnownRuns(WithRuns({Done("bill-20")}, others)),
            (std::vector{Done("bill-20"), Done("ship-1"), Done("bill-19")}));
}

TEST(RunId, MustBePrintableAndShort) {
  EXPECT_TRUE(CheckRunId("billing:2026-11-29"));
  EXPECT_TRUE(CheckRunId("!~"));
  EXPECT_TRUE(CheckRunId(std::string(253, 'x')));
  for (const std::string& id :
       {std::string(), std::string(254, 'x'), std::string("a b"),
        std::string("a\n"), std::string("a\x7f"), std::string("a\0b", 3),
        std::string("\xc3\xa9")}) {
    EXPECT_FALSE(CheckRunId(id)) << id;
  }
}

}  // namespace
}  // namespace tenure
