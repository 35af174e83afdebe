#include "sidecar/core/authority/kernel/work_registry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace tenure {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Verdict = WorkRegistry::Verdict;

constexpr Duration kSilence = seconds(15);

Instant Later(Duration elapsed) {
  return Instant{std::chrono::hours(3) + elapsed, elapsed};
}

TEST(WorkRegistry, TakesOneRunOfAnIdUntilItsWorkIsDone) {
  WorkRegistry registry(kSilence);
  const WorkRun run{"bill-20", "a"};
  EXPECT_EQ(registry.Start(7, run, Later(seconds(0))), Verdict::kTaken);
  EXPECT_EQ(registry.Start(7, {"bill-20", "b"}, Later(seconds(1))),
            Verdict::kRunUnderWay);
  EXPECT_EQ(registry.running(), 1);
  EXPECT_EQ(registry.Start(7, {"bill-21", "c"}, Later(seconds(1))),
            Verdict::kTaken);
  EXPECT_EQ(registry.Start(7, {}, Later(seconds(1))), Verdict::kTaken);
  EXPECT_THAT(registry.Runs(), ElementsAre("bill-20", "bill-21"));
  EXPECT_TRUE(registry.Finish(7, run));
  EXPECT_THAT(registry.Runs(), ElementsAre("bill-21"));
  EXPECT_EQ(registry.Start(8, {"bill-20", "b"}, Later(seconds(2))),
            Verdict::kTaken);
}

TEST(WorkRegistry, WorkIsBounded) {
  WorkRegistry registry(kSilence);
  for (int i = 0; i < WorkRegistry::kMaxRunning; ++i) {
    ASSERT_EQ(registry.Start(7, {}, Later(seconds(0))), Verdict::kTaken) << i;
  }
  EXPECT_EQ(registry.Start(7, {}, Later(seconds(0))), Verdict::kFull);
  EXPECT_EQ(registry.running(), WorkRegistry::kMaxRunning);
}

TEST(WorkRegistry, AnotherTermDoesNotMakeASecondRunOfAnId) {
  WorkRegistry registry(kSilence);
  registry.Start(7, {"bill-20", "a"}, Later(seconds(0)));
  EXPECT_EQ(registry.Start(8, {"bill-20", "b"}, Later(seconds(1))),
            Verdict::kRunUnderWay);
}

TEST(WorkRegistry, ForgetsTheWorkOfAGuardThatWasSilent) {
  WorkRegistry registry(kSilence);
  const WorkRun once{"bill-20", "a"};
  const WorkRun other{"", "b"};
  EXPECT_EQ(registry.ForgetsIn(Later(seconds(0))), Duration::max());
  registry.Start(7, once, Later(seconds(0)));
  registry.Start(7, other, Later(seconds(0)));
  EXPECT_EQ(registry.ForgetsIn(Later(seconds(4))), seconds(11));
  registry.Keep({"", "a"}, Later(seconds(10)));
  registry.ForgetSilent(Later(seconds(15) - Duration{1}));
  EXPECT_EQ(registry.running(), 2);
  registry.ForgetSilent(Later(seconds(15)));
  EXPECT_EQ(registry.running(), 1);
  EXPECT_THAT(registry.Runs(), ElementsAre("bill-20"));
  registry.ForgetSilent(Later(seconds(25)));
  EXPECT_THAT(registry.Runs(), IsEmpty());
  EXPECT_EQ(registry.running(), 0);
}

TEST(WorkRegistry, WorkRegisteredByHandStaysUntilItIsDone) {
  WorkRegistry registry(kSilence);
  registry.Start(7, {}, Later(seconds(0)));
  registry.Start(7, {"", "a"}, Later(seconds(0)));
  EXPECT_FALSE(registry.Finish(8, {}));
  registry.ForgetSilent(Later(std::chrono::hours(1)));
  EXPECT_EQ(registry.running(), 1);
  EXPECT_EQ(registry.ForgetsIn(Later(std::chrono::hours(1))), Duration::max());
  EXPECT_TRUE(registry.Finish(7, {}));
  EXPECT_EQ(registry.running(), 0);
  EXPECT_FALSE(registry.Finish(7, {}));
}

// What a person says is done is not what a guard still watches over.
TEST(WorkRegistry, NobodyButItsGuardEndsGuardedWork) {
  WorkRegistry registry(kSilence);
  registry.Start(7, {"", "a"}, Later(seconds(0)));
  EXPECT_FALSE(registry.Finish(7, {}));
  EXPECT_TRUE(registry.Finish(7, {"", "b"}));
  EXPECT_EQ(registry.running(), 1);
  EXPECT_TRUE(registry.Finish(7, {"", "a"}));
  EXPECT_EQ(registry.running(), 0);
}

// The first answer was lost on its way; the server gives that one back.
TEST(WorkRegistry, OneGuardMayRegisterTwiceAndEndsOneByOne) {
  WorkRegistry registry(kSilence);
  registry.Start(7, {"", "a"}, Later(seconds(0)));
  registry.Start(7, {"", "a"}, Later(seconds(1)));
  EXPECT_TRUE(registry.Finish(7, {"", "a"}));
  EXPECT_EQ(registry.running(), 1);
}

TEST(WorkRegistry, ByTheClockThatWentLeast) {
  WorkRegistry registry(kSilence);
  registry.Start(7, {"bill-20", "a"}, Instant{seconds(100), seconds(50)});
  const Instant now{seconds(200), seconds(60)};
  EXPECT_EQ(registry.ForgetsIn(now), seconds(5));
  registry.ForgetSilent(now);
  EXPECT_THAT(registry.Runs(), ElementsAre("bill-20"));
}

// It was stopped for so long that another began: what it says is of its own.
TEST(WorkRegistry, OneThatWasForgottenDoesNotEndItsFollower) {
  WorkRegistry registry(kSilence);
  const WorkRun first{"bill-20", "a"};
  registry.Start(7, first, Later(seconds(0)));
  registry.ForgetSilent(Later(kSilence));
  registry.Start(7, {"bill-20", "b"}, Later(kSilence));
  EXPECT_TRUE(registry.Finish(7, first));
  EXPECT_EQ(registry.Start(7, {"bill-20", "c"}, Later(kSilence)),
            Verdict::kRunUnderWay);
}

TEST(WorkRegistry, RunsUnderWayAreBounded) {
  WorkRegistry registry(kSilence);
  for (std::size_t i = 0; i < WorkRegistry::kMaxRuns; ++i) {
    ASSERT_EQ(
        registry.Start(7, {"r" + std::to_string(i), "a"}, Later(seconds(0))),
        Verdict::kTaken);
  }
  EXPECT_EQ(registry.Start(7, {"one-more", "a"}, Later(seconds(0))),
            Verdict::kRunsFull);
  EXPECT_EQ(registry.Start(7, {}, Later(seconds(0))), Verdict::kTaken);
}

// After a standstill of the machine those who guard work come a little later.
TEST(WorkRegistry, SparesForAMomentThoseThatWereSilent) {
  WorkRegistry work(std::chrono::seconds(10));
  const auto at = [](int second) {
    return Instant{std::chrono::seconds(100 + second),
                   std::chrono::seconds(100 + second)};
  };
  work.Start(1, WorkRun{"", "silent"}, at(0));
  work.Start(1, WorkRun{"", "heard"}, at(19));
  work.Spare(at(20), std::chrono::seconds(2));
  work.ForgetSilent(at(21));
  work.ForgetSilent(Instant{at(21).boot, at(99).raw});
  work.ForgetSilent(Instant{at(99).boot, at(21).raw});
  EXPECT_EQ(work.running(), 2);
  work.ForgetSilent(at(22));
  EXPECT_EQ(work.running(), 1);
}

TEST(WorkRegistry, EndsTheWorkOfTheGuardThatSaysSo) {
  WorkRegistry work(std::chrono::seconds(10));
  work.Start(1, WorkRun{"", "first"}, Instant{});
  work.Start(1, WorkRun{"two", "second"}, Instant{});
  work.Finish(1, WorkRun{"two", "second"});
  EXPECT_TRUE(work.Runs().empty());
  EXPECT_EQ(work.running(), 1);
  work.Finish(2, WorkRun{"", "first"});
  EXPECT_EQ(work.running(), 1) << "of another generation";
}

}  // namespace
}  // namespace tenure
