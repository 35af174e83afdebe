// A completed run is recorded by a renewal: a compare-and-swap.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sidecar/core/authority/kernel/work_registry.h"
#include "sidecar/core/authority/policy/run_recorder.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::seconds;
using Bench = AuthorityBench;

// "bill-21 0, bill-20 3": ids and exit codes.
std::string Recorded(const RunLog& log) {
  std::string text;
  for (const FinishedRun& run : KnownRuns(log)) {
    text +=
        (text.empty() ? "" : ", ") + run.id + " " + std::to_string(run.code);
  }
  return text;
}

TEST(Runs, AreRecordedAtOnceAndStay) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  EXPECT_EQ(ReplyCode(bench.Step(RecordRun{generation, "bill-20"})),
            std::nullopt);
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  EXPECT_TRUE(bench.core.Snapshot().runs.empty());
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.core.Snapshot().runs), "bill-20 0");
  EXPECT_EQ(bench.Ask().generation, generation);
  bench.Run(seconds(2));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  EXPECT_FALSE(bench.request->write.runs);
  bench.Deliver();
  bench.Step(GiveUp{generation});
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.server.lease()->runs), "bill-20 0");
}

TEST(Runs, AreNotStartedAgainWhileTheirSuccessIsBeingWritten) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(RecordRun{generation, "bill-20"});
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation, {"bill-20", "exec"}})),
            ErrorCode::kUnavailable);
}

TEST(Runs, WaitForTheRequestInFlight) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Run(seconds(2));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  bench.Step(RecordRun{generation, "bill-20"});
  bench.Deliver();
  EXPECT_TRUE(bench.core.Snapshot().runs.empty());
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.core.Snapshot().runs), "bill-20 0");
}

TEST(Runs, AreWrittenAgainUntilTheRecordShowsThem) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(RecordRun{generation, "bill-20"});
  bench.FailWith(ErrorCode::kThrottled);
  bench.Run(seconds(4));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  EXPECT_EQ(Recorded(*bench.request->write.runs), "bill-20 0");
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.core.Snapshot().runs), "bill-20 0");
}

TEST(Runs, AreWrittenAgainAtOnceAfterAConflict) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.server.EditByHand([](LeaseRecord* record) { record->wanted = "b"; });
  bench.Step(RecordRun{generation, "bill-20"});
  bench.RunAnswering(seconds(0));
  EXPECT_EQ(Recorded(bench.server.lease()->runs), "bill-20 0");
}

TEST(Runs, OfALostAnswerAreSettledByReading) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(RecordRun{generation, "bill-20"});
  (void)bench.Apply();
  bench.FailWith(ErrorCode::kOutcomeUnknown);
  bench.Run(seconds(4));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRead);
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.core.Snapshot().runs), "bill-20 0");
  bench.Run(seconds(4));
  EXPECT_FALSE(bench.request->write.runs);
}

TEST(Runs, AreRefusedOutsideTheirTerm) {
  Bench bench;
  EXPECT_EQ(ReplyCode(bench.Step(RecordRun{5, "bill-20"})),
            ErrorCode::kConflict);
  const std::int64_t generation = bench.Acquire();
  EXPECT_EQ(ReplyCode(bench.Step(RecordRun{generation - 1, "bill-20"})),
            ErrorCode::kConflict);
  EXPECT_EQ(ReplyCode(bench.Step(RecordRun{generation, "a b"})),
            ErrorCode::kInvalidArgument);
  EXPECT_FALSE(bench.request);
  bench.Step(RecordRun{generation, "bill-20"});
  EXPECT_EQ(ReplyCode(bench.Step(RecordRun{generation, "bill-20"})),
            std::nullopt);
  bench.Deliver();
  EXPECT_EQ(ReplyCode(bench.Step(RecordRun{generation, "bill-20"})),
            std::nullopt);
  EXPECT_FALSE(bench.request);
}

TEST(Runs, OfALostTermAreNotWrittenInTheNext) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(RecordRun{generation, "bill-20"});
  bench.FailWith(ErrorCode::kNotSent);
  bench.Step(RaiseFloor{generation});
  while (bench.Told() != Certainty::kHeld) {
    if (bench.request) {
      EXPECT_FALSE(bench.request->write.runs);
      bench.Deliver();
    }
    bench.Run(seconds(1));
  }
  EXPECT_TRUE(bench.core.Snapshot().runs.empty());
}

TEST(Runs, ThatAreRepeatedAreRecordedAgain) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(RecordRun{generation, "bill-9"});
  bench.Deliver();
  const RunLog once = bench.core.Snapshot().runs;
  bench.Pass(seconds(1));
  bench.Step(RecordRun{generation, "bill-9", true});
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.core.Snapshot().runs), "bill-9 0");
  EXPECT_NE(bench.core.Snapshot().runs, once);
}

// What a person took out meanwhile stays out.
TEST(Runs, AreAddedToWhatIsRecordedWhenTheyAreWritten) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(RecordRun{generation, "bill-19"});
  bench.Deliver();
  const WorkRun run{"bill-20", "a"};
  bench.Step(StartWork{generation, run});
  bench.Step(FinishWork{generation, run, true, 3});
  bench.server.EditByHand([](LeaseRecord* lease) { lease->runs.clear(); });
  for (int i = 0; i < 5; ++i) {
    bench.Run(seconds(1));
    while (bench.request) bench.Deliver(Duration{0});
  }
  EXPECT_EQ(Recorded(bench.server.lease()->runs), "bill-20 3");
}

TEST(Runs, ThatAreBeingRecordedDoNotStartAgain) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  const WorkRun run{"bill-20", "a"};
  bench.Step(StartWork{generation, run});
  bench.Step(RecordRun{generation, "bill-20"});
  bench.Step(FinishWork{generation, run, true, 137});
  const WorkRun again{"bill-20", "b"};
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation, again})),
            ErrorCode::kUnavailable);
  bench.Deliver();
  // On purpose, then.
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation, again})), std::nullopt);
}

// More than are listed: two dozen may end together.
TEST(Runs, ThatEndTogetherAreAllRecorded) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  for (int n = 0; n < 40; ++n) {
    bench.Step(RecordRun{generation, "bill-" + std::to_string(n)});
  }
  while (bench.request) bench.Deliver();
  for (int n = 0; n < 40; ++n) {
    EXPECT_TRUE(
        WasDone("bill-" + std::to_string(n), bench.server.lease()->runs))
        << n;
  }
  bench.Run(seconds(2));
  ASSERT_EQ(bench.InFlight(), RequestKind::kRenew);
  EXPECT_FALSE(bench.request->write.runs) << "nothing is left to record";
}

TEST(Runs, ThatWaitToBeRecordedAreBounded) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  for (std::size_t n = 0; n < kMostNewRuns + 9; ++n) {
    bench.Step(RecordRun{generation, "bill-" + std::to_string(n)});
  }
  bench.Deliver();  // the first alone
  EXPECT_EQ(bench.request->write.runs->back().size(),
            8 + 10 * (1 + kMostNewRuns - kMaxRunsKept));
}

// An admission policy may remove annotations that it does not know.
TEST(Runs, ThatTheServerDoesNotKeepAreWarnedOf) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(RecordRun{generation, "bill-20"});
  const auto strip = [](LeaseRecord* lease) { lease->runs.clear(); };
  sim::Answer answer = bench.Apply();
  strip(&answer->record);
  bench.Answer(answer);
  ASSERT_EQ(bench.core.Snapshot().warnings.size(), 1U);
  EXPECT_STREQ(bench.core.Snapshot().warnings[0].reason, "runsNotKept");
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
  bench.Run(seconds(2));
  bench.Deliver();
  EXPECT_TRUE(bench.core.Snapshot().warnings.empty());
  EXPECT_TRUE(WasDone("bill-20", bench.server.lease()->runs));
}

TEST(Runs, ThatFailedAreNotedWithTheNextWriteAlsoIfThatIsTheRelease) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  const WorkRun run{"bill-20", "a"};
  bench.Step(StartWork{generation, run});
  bench.Step(FinishWork{generation, run, true, 3});
  EXPECT_FALSE(bench.request);
  bench.Step(GiveUp{generation});
  ASSERT_EQ(bench.InFlight(), RequestKind::kRelease);
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.server.lease()->runs), "bill-20 3");
}

TEST(Runs, ThatWereStoppedAreNotedButWorkWithoutAnIdIsNot) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  for (const WorkRun& run : {WorkRun{"bill-20", "a"}, WorkRun{"", "b"}}) {
    bench.Step(StartWork{generation, run});
    bench.Step(FinishWork{generation, run, false, 143});
  }
  bench.Step(GiveUp{generation});
  bench.Deliver();
  EXPECT_EQ(bench.server.lease()->runs.size(), 1U);
  EXPECT_EQ(Recorded(bench.server.lease()->runs), "bill-20 143");
}

TEST(Runs, ThatFailedAreNotedInTheirOwnTermAlone) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  const WorkRun first{"bill-20", "a"};
  const WorkRun second{"bill-21", "b"};
  bench.Step(StartWork{generation, first});
  bench.Step(StartWork{generation, second});
  bench.Step(RaiseFloor{generation});
  bench.Step(FinishWork{generation, first, true, 3});
  while (bench.Told() != Certainty::kHeld) {
    if (bench.request) bench.Deliver();
    bench.Run(seconds(1));
  }
  bench.Step(FinishWork{generation, second, true, 3});
  bench.Step(GiveUp{bench.Ask().generation});
  while (bench.request) bench.Deliver();
  EXPECT_TRUE(bench.server.lease()->runs.empty());
}

// The guard may have been killed between its record and its last word.
TEST(Runs, ThatWereDoneStayDoneWhateverFailsAfterwards) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  const WorkRun run{"bill-20", "a"};
  bench.Step(StartWork{generation, run});
  bench.Step(RecordRun{generation, "bill-20"});
  bench.Step(FinishWork{generation, run, true, 137});
  bench.Deliver();
  EXPECT_EQ(Recorded(bench.core.Snapshot().runs), "bill-20 0");
}

TEST(Runs, OfOneIdTheSecondWaitsForTheFirst) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  const WorkRun first{"bill-20", "a"};
  const WorkRun second{"bill-20", "b"};
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation, first})), std::nullopt);
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation, second})),
            ErrorCode::kConflict);
  EXPECT_EQ(bench.core.Snapshot().work_running, 1);
  EXPECT_EQ(bench.core.Snapshot().runs_under_way,
            std::vector<std::string>{"bill-20"});
  EXPECT_EQ(ReplyCode(bench.Step(FinishWork{generation, first})), std::nullopt);
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation, second})), std::nullopt);
}

TEST(Runs, UnderWayAreBoundedAndTheOneTooManyChangesNothing) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  const auto start = [&](std::size_t n) {
    return ReplyCode(bench.Step(
        StartWork{generation, WorkRun{"bill-" + std::to_string(n), "a"}}));
  };
  for (std::size_t n = 0; n < WorkRegistry::kMaxRuns; ++n) {
    ASSERT_EQ(start(n), std::nullopt) << n;
  }
  EXPECT_EQ(start(WorkRegistry::kMaxRuns), ErrorCode::kUnavailable);
  EXPECT_EQ(bench.core.Snapshot().work_running, WorkRegistry::kMaxRuns);
}

// Passes in steps of a second, with an answer to whatever is asked meanwhile.
void Pass(Bench* bench, Duration by) {
  for (Duration gone{0}; gone < by; gone += seconds(1)) {
    bench->Run(seconds(1));
    if (bench->request) bench->Deliver(Duration{0});
  }
}

// Its wrapper died without a word, and what it had started by its deadline.
TEST(Runs, ThatNobodyKeepsForALeaseDurationAreNoLongerUnderWay) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  const WorkRun run{"bill-20", "a"};
  bench.Step(StartWork{generation, run});
  Pass(&bench, seconds(10));
  bench.Step(KeepRun{run});
  Pass(&bench, seconds(14));
  EXPECT_EQ(bench.core.Snapshot().runs_under_way.size(), 1U);
  // 15 s and the drift allowance.
  Pass(&bench, seconds(2));
  EXPECT_TRUE(bench.core.Snapshot().runs_under_way.empty());
  EXPECT_EQ(bench.core.Snapshot().work_running, 0);
}

TEST(GuardedWork, OfAWrapperThatWasKilledDoesNotKeepTheLease) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation, WorkRun{"", "a"}});
  bench.Step(Drain{});
  Pass(&bench, seconds(14));
  EXPECT_EQ(ReplyCode(bench.Step(GiveUp{generation})), ErrorCode::kConflict);
  EXPECT_EQ(bench.Ask().generation, generation);
  Pass(&bench, seconds(3));
  EXPECT_EQ(bench.core.Snapshot().work_running, 0);
  EXPECT_TRUE(bench.core.Snapshot().finished);
  EXPECT_TRUE(bench.server.lease()->holder.empty());
}

TEST(GuardedWork, RegisteredByHandKeepsTheLeaseUntilItIsDone) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  bench.Step(Drain{});
  Pass(&bench, seconds(60));
  EXPECT_EQ(bench.Ask().generation, generation);
  EXPECT_EQ(ReplyCode(bench.Step(FinishWork{generation})), std::nullopt);
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
}

}  // namespace
}  // namespace tenure
