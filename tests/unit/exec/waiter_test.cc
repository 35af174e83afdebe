#include "sidecar/exec/lease/waiter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <optional>

#include "sidecar/exec/process/stop_signals.h"
#include "sidecar/support/base/prng.h"
#include "tests/unit/exec/boot_instant.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

status::LeaseStatus HeldHere() {
  status::LeaseStatus report;
  report.certainty = Certainty::kHeld;
  report.generation = 7;
  report.to_renew_by = seconds(2);
  report.to_valid_until = seconds(3);
  return report;
}

status::LeaseStatus HeldElsewhere() {
  status::LeaseStatus report;
  report.certainty = Certainty::kStandby;
  report.holder = "pod-b_1_2";
  report.holder_generation = 12;
  report.take_over = milliseconds(15'150);
  return report;
}

Waiter NewWaiter(std::optional<Duration> timeout) {
  return Waiter(WaiterOptions{timeout, 75, "", seconds(10)}, At(Duration{0}));
}

TEST(Waiter, SaysThatAnotherStartOfTheRunIsUnderWay) {
  Waiter waiter(WaiterOptions{seconds(5), 75, "b-20", seconds(10)},
                At(Duration{0}));
  status::LeaseStatus busy = HeldHere();
  busy.runs_under_way = {"b-19", "b-20"};
  waiter.OnReport(busy);
  const auto end = waiter.Decide(At(seconds(5)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 75);
  EXPECT_THAT(end->message, HasSubstr("run b-20 is under way"));
}

TEST(Waiter, GivesUpAtTheTimeoutAndSaysWhoHolds) {
  Waiter waiter = NewWaiter(seconds(20));
  waiter.OnReport(HeldElsewhere());
  EXPECT_TRUE(waiter.TakeLine(At(seconds(1))));
  EXPECT_FALSE(waiter.Decide(At(seconds(20) - Duration{1})));
  EXPECT_EQ(waiter.NextDeadline(At(seconds(18))), seconds(2));
  const auto end = waiter.Decide(At(seconds(20)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 75);
  EXPECT_THAT(end->message,
              AllOf(HasSubstr("after 20 s"), HasSubstr("held by pod-b,"),
                    HasSubstr("generation 12"), Not(HasSubstr("longer"))));
}

TEST(Waiter, SaysIfTheTimeoutCouldNeverTakeOverFromADeadHolder) {
  Waiter waiter = NewWaiter(seconds(15));
  waiter.OnReport(HeldElsewhere());
  EXPECT_THAT(waiter.Decide(At(seconds(15)))->message,
              AllOf(HasSubstr("holder has died"), HasSubstr("15.15 s"),
                    HasSubstr("longer --timeout")));
  status::LeaseStatus free = HeldElsewhere();
  free.holder.clear();
  waiter.OnReport(free);
  EXPECT_THAT(waiter.Decide(At(seconds(15)))->message,
              AllOf(Not(HasSubstr("holder has died")), HasSubstr("15.15 s")));
  free.refusal = "the generation is too high";
  waiter.OnReport(free);
  EXPECT_THAT(waiter.Decide(At(seconds(15)))->message,
              Not(HasSubstr("longer --timeout")));
}

TEST(Waiter, WithoutATimeoutItWaitsOn) {
  Waiter waiter = NewWaiter(std::nullopt);
  waiter.OnReport(HeldElsewhere());
  EXPECT_FALSE(waiter.Decide(At(std::chrono::hours(24))));
}

TEST(Waiter, ATryCallsAHolderIdleOnlyIfItWasSeenToRenew) {
  const auto message = [](std::optional<Duration> silent) {
    status::LeaseStatus report = HeldElsewhere();
    report.holder_activity = "idle";
    report.holder_silent = silent;
    Waiter waiter = NewWaiter(seconds(0));
    waiter.OnReport(report);
    return waiter.Decide(At(seconds(0))).value().message;
  };
  EXPECT_THAT(message(seconds(1)), testing::ContainsRegex("idle.*--skip-if"));
  EXPECT_THAT(message({}), AllOf(Not(HasSubstr("idle")), HasSubstr("dead")));
  EXPECT_EQ(message(seconds(10)), message({}));
}

TEST(Waiter, WithATimeoutOf0ItDoesNotWaitForWhoeverHolds) {
  Waiter taken = NewWaiter(Duration{0});
  EXPECT_FALSE(taken.Decide(At(Duration{0})));
  status::LeaseStatus report = HeldElsewhere();
  report.holder_silent = seconds(1);
  taken.OnReport(report);
  const auto end = taken.Decide(At(Duration{0}));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 75);
  EXPECT_EQ(end->message,
            "the lease is not available: held by pod-b, generation 12; omit "
            "--timeout to wait");
  Waiter held = NewWaiter(Duration{0});
  held.OnReport(HeldHere());
  EXPECT_FALSE(held.Decide(At(Duration{0})));
}

TEST(Waiter, WithATimeoutOf0ItGivesTheSidecarFiveSecondsToTakeAFreeLease) {
  Waiter waiter = NewWaiter(Duration{0});
  status::LeaseStatus free = HeldElsewhere();
  free.holder.clear();
  waiter.OnReport(free);
  EXPECT_FALSE(waiter.Decide(At(seconds(5) - Duration{1})));
  EXPECT_EQ(waiter.Decide(At(seconds(5)))->exit_code, 75);
  EXPECT_EQ(NewWaiter(Duration{0}).Decide(At(seconds(5)))->exit_code, 69);
}

TEST(Waiter, ASidecarThatNobodyReachesIsWaitedForUntilTheTimeout) {
  Waiter waiter = NewWaiter(std::chrono::minutes(2));
  waiter.OnUnreachable("nobody there", At(seconds(1)));
  EXPECT_FALSE(waiter.Decide(At(seconds(119))));
  EXPECT_EQ(waiter.Decide(At(seconds(120)))->exit_code, 69);
}

TEST(Waiter, ASidecarThatNobodyReachesIs69AfterAWhileOrAtTheTimeout) {
  Waiter without = NewWaiter(std::nullopt);
  without.OnUnreachable("nobody there", At(seconds(1)));
  without.OnUnreachable("nobody there", At(seconds(5)));
  EXPECT_FALSE(without.Decide(At(seconds(11) - Duration{1})));
  const auto end = without.Decide(At(seconds(11)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 69);
  EXPECT_EQ(end->message, "nobody there");
  Waiter with = NewWaiter(seconds(2));
  with.OnUnreachable("nobody there", At(seconds(1)));
  EXPECT_EQ(with.Decide(At(seconds(2)))->exit_code, 69);
}

TEST(Waiter, ASidecarThatAnswersAgainIsReached) {
  Waiter waiter = NewWaiter(std::nullopt);
  waiter.OnUnreachable("nobody there", At(seconds(1)));
  waiter.OnReport(HeldElsewhere());
  EXPECT_FALSE(waiter.Decide(At(seconds(60))));
}

TEST(Waiter, ASidecarThatIsSilentIs69AtTheTimeoutAsWell) {
  const auto end = NewWaiter(seconds(1)).Decide(At(seconds(1)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 69);
  EXPECT_THAT(end->message, HasSubstr("did not answer within 1 s"));
}

TEST(Waiter, ATimeoutTooShortForAnAnswerSaysNothingOfTheSidecar) {
  const auto end = NewWaiter(milliseconds(2)).Decide(At(milliseconds(2)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 75);
  EXPECT_THAT(end->message, HasSubstr("has not answered"));
}

TEST(Waiter, SaysWhatIsInTheWay) {
  Waiter waiter = NewWaiter(seconds(1));
  status::LeaseStatus report = HeldElsewhere();
  report.refusal = "set minGeneration\x1b[2J";
  waiter.OnReport(report);
  EXPECT_THAT(waiter.Decide(At(seconds(1)))->message,
              HasSubstr("set minGeneration?[2J"));
  waiter.OnReport(HeldHere());
  waiter.OnWorkRefused("too many works");
  EXPECT_THAT(waiter.Decide(At(seconds(1)))->message,
              HasSubstr("too many works"));
}

TEST(Waiter, NamesAnApiServerThatDoesNotAnswerAndAdvisesNoPatience) {
  Waiter waiter = NewWaiter(seconds(2));
  status::LeaseStatus report = HeldElsewhere();
  report.certainty = Certainty::kUncertain;
  report.reason = "unsettled";
  report.server_error = "connecting to 127.0.0.1:9: Connection refused";
  waiter.OnReport(report);
  EXPECT_EQ(waiter.Decide(At(seconds(2)))->message,
            "timed out after 2 s: no answer from the API server: connecting to "
            "127.0.0.1:9: Connection refused");
}

TEST(Waiter, AQuestionThatIsRefusedEndsTheWaitAtOnce) {
  Waiter refused = NewWaiter(std::nullopt);
  refused.OnRefused("no lease \"c\" in this sidecar");
  EXPECT_EQ(refused.Decide(At(Duration{0}))->exit_code, 64);
}

status::LeaseStatus Forbidden(Duration asked) {
  status::LeaseStatus report = HeldElsewhere();
  report.asked = At(asked);
  report.lease = "job";
  report.refusal = "not allowed to get leases; a Role needs this rule";
  report.refusal_reason = "forbidden";
  return report;
}

// The watch shows our own acquisition before its answer arrives.
TEST(Waiter, WithATimeoutOf0ItIsNotHeldUpByItsOwnName) {
  Waiter waiter = NewWaiter(Duration{0});
  status::LeaseStatus report = HeldElsewhere();
  report.identity = report.holder;
  waiter.OnReport(report);
  EXPECT_FALSE(waiter.Decide(At(Duration{0})));
}

TEST(Waiter, WhatIsForbiddenMayBePermittedInAWhile) {
  Waiter waiter = NewWaiter(std::nullopt);
  waiter.OnReport(Forbidden(seconds(1)));
  waiter.OnReport(Forbidden(seconds(9)));
  EXPECT_FALSE(waiter.Decide(At(seconds(11) - Duration{1})));
  const auto end = waiter.Decide(At(seconds(11)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 77);
  EXPECT_THAT(end->message, HasSubstr("a Role needs this rule"));
  waiter.OnReport(HeldElsewhere());
  EXPECT_FALSE(waiter.Decide(At(seconds(11))));
}

TEST(Waiter, WhatIsForbiddenIsWaitedForUntilTheTimeout) {
  Waiter waiter = NewWaiter(seconds(60));
  waiter.OnReport(Forbidden(seconds(1)));
  EXPECT_FALSE(waiter.Decide(At(seconds(59))));
  EXPECT_EQ(waiter.Decide(At(seconds(60)))->exit_code, 77);
}

TEST(Waiter, SaysAfterASecondAndThenEachMinuteWhatItWaitsFor) {
  Waiter waiter = NewWaiter(std::nullopt);
  status::LeaseStatus report = HeldElsewhere();
  report.lease = "job";
  waiter.OnReport(report);
  EXPECT_FALSE(waiter.TakeLine(At(seconds(1) - Duration{1})));
  EXPECT_EQ(waiter.NextDeadline(At(Duration{0})), seconds(1));
  EXPECT_EQ(waiter.TakeLine(At(seconds(1))),
            "waiting for lease job: held by pod-b, generation 12; if that "
            "one has died, it is free after 16 s at the latest");
  EXPECT_FALSE(waiter.TakeLine(At(seconds(61) - Duration{1})));
  report.holder.clear();
  waiter.OnReport(report);
  EXPECT_EQ(waiter.TakeLine(At(seconds(61))),
            "still waiting after 61 s for lease job: nobody holds it; it is "
            "free after 16 s at the latest");
}

TEST(Waiter, SaysOnceAtOnceWhyTheSidecarCannotTakeTheLease) {
  Waiter waiter = NewWaiter(std::nullopt);
  waiter.OnReport(HeldElsewhere());
  EXPECT_TRUE(waiter.TakeLine(At(seconds(1))));
  waiter.OnReport(Forbidden(seconds(2)));
  EXPECT_EQ(waiter.TakeLine(At(seconds(2))),
            "still waiting after 2 s for lease job: this sidecar cannot take "
            "it: not allowed to get leases; giving up after 10 s");
  waiter.OnReport(Forbidden(seconds(3)));
  EXPECT_FALSE(waiter.TakeLine(At(seconds(3))));
}

TEST(Waiter, SaysWhereASidecarIsExpectedThatDoesNotAnswer) {
  Waiter waiter = NewWaiter(std::nullopt);
  waiter.OnUnreachable("nobody answers at /s", At(Duration{0}));
  EXPECT_EQ(waiter.TakeLine(At(seconds(1))),
            "waiting for the lease: nobody answers at /s");
}

Waiter NewOnce() {
  return Waiter(WaiterOptions{std::nullopt, 75, "bill-20", seconds(10)},
                At(Duration{0}));
}

TEST(Waiter, ARunThatIsRecordedEndsTheWaitWellWhoeverHolds) {
  Waiter waiter = NewOnce();
  status::LeaseStatus report = HeldElsewhere();
  report.runs = {"bill-20 now pod-a 0"};
  waiter.OnReport(report);
  const auto end = waiter.Decide(At(Duration{0}));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 0);
  EXPECT_THAT(end->message, HasSubstr("recorded as done"));
}

TEST(Waiter, ARunThatIsRecordedIsRepeatedOnPurposeAlone) {
  status::LeaseStatus report = HeldHere();
  report.runs = {"bill-20 now pod-a 0"};
  WaiterOptions again{std::nullopt, 75, "bill-20", seconds(10)};
  again.rerun = true;
  Waiter repeated(again, At(Duration{0}));
  repeated.OnReport(report);
  EXPECT_FALSE(repeated.Decide(At(Duration{0})));
  Waiter older = NewOnce();
  report.runs = {"bill-21 now pod-a 0"};
  older.OnReport(report);
  EXPECT_FALSE(older.Decide(At(Duration{0})));
}

TEST(Waiter, OfSlotsNoneRecordsForTheOthersSoNothingRunsOnce) {
  status::LeaseStatus report = HeldHere();
  report.slot = true;
  Waiter once = NewOnce();
  once.OnReport(report);
  EXPECT_EQ(once.Decide(At(Duration{0}))->exit_code, 64);
  EXPECT_THAT(once.Decide(At(Duration{0}))->message, HasSubstr("slots"));
  Waiter any = NewWaiter(std::nullopt);
  any.OnReport(report);
  EXPECT_FALSE(any.Decide(At(Duration{0})));
}

TEST(Waiter, AStopSignalEndsTheWaitAndOthersDoNot) {
  Waiter waiter = NewWaiter(std::nullopt);
  waiter.OnReport(HeldHere());
  for (const int signal : {SIGUSR1, SIGUSR2, SIGWINCH, SIGCONT}) {
    EXPECT_FALSE((StopSignals{{}, {}, true}.Stops(signal, false)));
  }
  waiter.OnSignal(SIGTERM);
  EXPECT_EQ(waiter.Decide(At(Duration{0}))->exit_code, 143);
}

TEST(EnclosingExecs, ArePassedOnUnchanged) {
  Prng random(22);
  std::vector<Enclosing> all;
  for (int depth = 0; depth < 50; ++depth) {
    const std::string word = std::to_string(random.Next());
    all.push_back(
        {"job", "pod_" + word, word, word.substr(0, random.Next() % 3)});
    const std::vector<Enclosing> read = ReadEnclosing(EnclosingText(all));
    ASSERT_EQ(read.size(), all.size());
    EXPECT_EQ(read.back().by, word);
    EXPECT_EQ(read.back().once, all.back().once);
  }
}

TEST(Waiter, ASidecarOfOnesOwnIsWaitedForUntilTheTimeout) {
  WaiterOptions options{seconds(60), 75, "", seconds(10), true};
  Waiter waiter(options, At(Duration{0}));
  waiter.OnUnreachable("no such file", At(seconds(1)));
  EXPECT_FALSE(waiter.Decide(At(seconds(59))));
  EXPECT_TRUE(waiter.TakeLine(At(seconds(59))));
  EXPECT_EQ(waiter.NextDeadline(At(seconds(59))), seconds(1));
  const auto end = waiter.Decide(At(seconds(60)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 75);
  EXPECT_THAT(end->message, HasSubstr("still starting"));
}

TEST(Waiter, TellsHowMuchOfItsTimeIsLeft) {
  EXPECT_EQ(NewWaiter(seconds(5)).TimeLeft(At(seconds(2))), seconds(3));
  EXPECT_EQ(NewWaiter(seconds(5)).TimeLeft(At(seconds(7))), Duration{0});
  EXPECT_EQ(NewWaiter(std::nullopt).TimeLeft(At(seconds(2))), Duration::max());
  EXPECT_EQ(NewWaiter(Duration{0}).TimeLeft(At(seconds(2))), Duration::max());
}

}  // namespace
}  // namespace tenure::exec
