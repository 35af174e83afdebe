// Faults after a proof, and faults that all revisions share.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/authority/policy/revisions_text.h"
#include "tests/unit/authority/rollout_bench.h"

namespace tenure {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;

class Recovery : public Rollouts {};

TEST_F(Recovery, ARevisionTriesAgainIfTheOldOneCrashedToo) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  SetProgram('a', kCrashes);
  Pass(seconds(20));
  SetProgram('a', {});
  pods.at("b1").exec_from = Now() + seconds(10);
  SetProgram('b', {});
  Pass(minutes(1));
  EXPECT_EQ(Leader(), "b1");
  EXPECT_TRUE(Of("a1").ready && Of("a2").ready && Of("b1").ready);
}

TEST_F(Recovery, ARevisionTriesAgainIfTheOldOneStartedLateButOnlyOnce) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  SetProgram('a', {.ready_after = seconds(8)});
  PassUntil([&] { return starts == "abab"; });
  SetProgram('a', {.ready_after = seconds(28)});
  Pass(minutes(10));
  EXPECT_EQ(starts, "ababa");
}

TEST_F(Recovery, ARevisionDoesNotGoLastOnceTheOldOneHasCrashedToo) {
  Install(3);
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  SetProgram('a', kCrashes);
  PassUntil([&] { return starts == "aba"; });
  SetProgram('b', {});
  Pass(seconds(12));
  EXPECT_EQ(Leader(), "b1");
}

TEST_F(Recovery, AHolderWithoutWorkReturnsAfterAnOutageToRelease) {
  Install();
  Pod& holder = pods.at(Leader());
  for (auto& [name, pod] : pods) pod.cut_off = true;
  Pass(seconds(30));
  holder.exec_from = Duration::max();
  Pass(seconds(30));
  for (auto& [name, pod] : pods) pod.cut_off = false;
  Pass(seconds(5));
  EXPECT_NE(Leader(), "");
}

TEST_F(Recovery, ALaterCrashOfTheOldRevisionExcusesNothing) {
  Install();
  Add("b1", kCrashes);
  Pass(minutes(1));
  pods.at(Leader()).program.exits_after = Duration{0};
  Pass(kTick);
  SetProgram('a', {});
  Pass(seconds(2));
  EXPECT_TRUE(Of("a1").ready && Of("a2").ready);
  Pass(minutes(2));
  EXPECT_EQ(starts, "abaa");
}

TEST_F(Recovery, ANewRevisionThatCrashesAfterItsProofLosesIt) {
  Install();
  Add("b1", {.exits_after = seconds(25)});
  Add("b2", {.exits_after = seconds(25)});
  Pass(seconds(22));
  EXPECT_TRUE(Of("b1").ready && Of("b2").ready);
  Pass(seconds(10));
  EXPECT_FALSE(Of("b1").ready || Of("b2").ready);
  Pass(minutes(2));
  EXPECT_EQ(Leader()[0], 'a');
  EXPECT_THAT(FailedPod(*server.lease(), "b"), testing::StartsWith("b"));
}

TEST_F(Recovery, AnOlderProofOutlastsACrash) {
  Install(1);
  Add("b1", {.exits_after = minutes(11)});
  Pass(minutes(12));
  EXPECT_EQ(starts, "aba");
  EXPECT_TRUE(Of("b1").ready);
}

TEST_F(Recovery, ACommandThatSucceedsWhileReadyProvesItsRevision) {
  Install();
  Add("b1", {.exits_after = seconds(1), .exit_code = 0});
  Add("c1",
      {.ready_after = seconds(2), .exits_after = seconds(1), .exit_code = 0})
      .exec_from = Now() + seconds(30);
  Pass(minutes(1));
  EXPECT_EQ(Of("b1").state, "proven");
  EXPECT_EQ(Of("c1").state, "failed");
}

TEST_F(Recovery, AProvenCommandMaySucceedBeforeItsCheckPasses) {
  Install(1);
  SetProgram(
      'a',
      {.ready_after = minutes(9), .exits_after = seconds(1), .exit_code = 0});
  Pass(minutes(1));
  EXPECT_THAT(server.lease()->revisions, HasSubstr(" a proven"));
}

TEST_F(Recovery, AnUnreadyLeaderGivesWayAndTheTimeoutDoubles) {
  Install(3);
  const std::string first = Leader();
  SetProgram('a', kNeverReady);
  Pass(kTimeout - seconds(1));
  EXPECT_EQ(Leader(), first);
  PassUntil([&] { return HolderIsUnready(*server.lease()); });
  EXPECT_TRUE(Of(first).unready);
  PassUntil([&] { return !Of(first).stop.empty() || Leader() != first; });
  Pass(seconds(55));
  EXPECT_EQ(starts, "aa");
  Pass(seconds(8));
  EXPECT_EQ(starts, "aaa");
  Pass(seconds(110));
  EXPECT_EQ(starts, "aaa");
  SetProgram('a', {});
  Pass(minutes(5));
  EXPECT_EQ(starts, "aaa");
  EXPECT_FALSE(ReadRevisions(*server.lease()).unready);
}

TEST_F(Recovery, AShortUnreadinessOfAnOldLeaderChangesNothing) {
  Install();
  for (int i = 0; i < 5; ++i) {
    SetProgram('a', kNeverReady);
    Pass(kTimeout - seconds(5));
    SetProgram('a', {});
    Pass(seconds(2));
  }
  EXPECT_EQ(starts, "a");
}

TEST_F(Recovery, AFailedRevisionGetsItsTurnIfNoOldPodBecomesReady) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  SetProgram('a', kNeverReady);
  Pass(seconds(1));
  SetProgram('b', {});
  Pass(kTimeout * 3 + seconds(30));
  EXPECT_EQ(starts, "abaab");
  EXPECT_TRUE(Of("a1").ready && Of("a2").ready && Of("b1").ready);
}

TEST_F(Recovery, TwoUnreadyRevisionsDoNotKeepAThirdOneWaiting) {
  Add("a1", kNeverReady);
  Pass(seconds(1));
  Add("b1", kNeverReady);
  Pass(kTimeout * 4);
  Add("c1", kCrashes);
  PassUntil([&] { return starts.ends_with('c'); });
  SetProgram('c', {});
  Pass(kTimeout * 8);
  EXPECT_EQ(Leader(), "c1");
}

TEST_F(Recovery, TheTimeoutIsThatOfTheStartupProbeOrTwoMinutes) {
  Add("a1", {}, false, Duration{0});
  Pass(seconds(20));
  Add("b1", {.ready_after = Duration::max(), .start_limit = seconds(10)}, false,
      Duration{0});
  Pass(minutes(1));
  EXPECT_EQ(starts, "aba");
  Add("c1", kNeverReady, false, Duration{0});
  Pass(seconds(118));
  EXPECT_EQ(Leader(), "c1");
  Pass(seconds(8));
  EXPECT_EQ(Leader(), "a1");
}

TEST_F(Recovery, AProgramThatAlwaysStartsSlowlyGetsMoreThanTwoMinutes) {
  const Program slow{.ready_after = minutes(3), .start_limit = minutes(2)};
  Add("a1", slow, false, Duration{0});
  Pass(minutes(4));
  Add("b1", slow, false, Duration{0});
  Pass(minutes(4));
  EXPECT_EQ(starts, "ab");
  EXPECT_EQ(Of("b1").state, "proven");
}

}  // namespace
}  // namespace tenure
