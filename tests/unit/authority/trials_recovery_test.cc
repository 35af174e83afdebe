// Faults after a proof, the limits of retries, and copies of a workload.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "sidecar/core/authority/policy/revisions_text.h"
#include "tests/unit/authority/rollout_bench.h"

namespace tenure {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;

class Recovery : public Rollouts {};

TEST_F(Recovery, NoRetryIsSpentWhileTheOldRevisionCrashesToo) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  SetProgram('a', kCrashes);
  Pass(minutes(8));
  SetProgram('a', {});
  SetProgram('b', {});
  Pass(seconds(45));
  EXPECT_EQ(Leader(), "b1");
}

TEST_F(Recovery, AnAttemptOfMoreThanTwoMinutesIsTheLast) {
  Install();
  Add("b1", {.ready_after = Duration::max(), .exits_after = seconds(115)},
      false, minutes(10));
  PassUntil([&] { return starts == "aba"; });
  pods.at("b1").program.exits_after = seconds(125);
  Pass(minutes(25));
  EXPECT_EQ(starts, "ababa");
}

TEST_F(Recovery, ThePodsRememberTheCountThatAHolderDrops) {
  Install();
  Add("b1", kCrashes);
  for (int i = 0; i < 90; ++i) {
    Pass(seconds(10));
    server.EditByHand([](LeaseRecord* lease) {
      StoredRevisions stored = ReadRevisions(*lease);
      stored.retries.reset();
      lease->revisions = RevisionsText(stored);
    });
  }
  EXPECT_EQ(starts, "ababababa");
}

TEST_F(Recovery, ContainersRestartBeforeTheLastRetryAlone) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return Of("b1").restart; });
  EXPECT_EQ(starts, "abababa");
  Pass(seconds(49));
  EXPECT_EQ(starts, "abababa");
  Pass(seconds(8));
  EXPECT_EQ(starts, "ababababa");
  EXPECT_FALSE(Of("b1").restart);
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

TEST_F(Recovery, ANewRevisionThatCrashesAfterItsProofLosesIt) {
  Install();
  Add("b1", {.exits_after = seconds(25)});
  Add("b2", {.exits_after = seconds(25)});
  Pass(seconds(22));
  EXPECT_TRUE(Of("b1").ready && Of("b2").ready);
  Pass(seconds(10));
  EXPECT_FALSE(Of("b1").ready || Of("b2").ready);
  Pass(minutes(20));
  EXPECT_EQ(std::ranges::count(starts, 'a'), 5);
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

TEST_F(Recovery, AnUnreadyProvenLeaderIsNamedAndYieldsOnlyToAFix) {
  Install(3);
  const std::string first = Leader();
  SetProgram('a', kNeverReady);
  Pass(seconds(175));
  EXPECT_FALSE(HolderIsUnready(*server.lease()));
  Pass(seconds(10));
  EXPECT_TRUE(HolderIsUnready(*server.lease()) && Of(first).unready);
  Pass(minutes(20));
  EXPECT_EQ(starts, "a");
  Add("b1");
  Pass(seconds(4));
  EXPECT_EQ(Leader(), "b1");
  EXPECT_FALSE(HolderIsUnready(*server.lease()));
}

TEST_F(Recovery, ACrashIsTriedAgainIfTheOldLeaderNeverBecomesReady) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  SetProgram('a', kNeverReady);
  Pass(seconds(1));
  SetProgram('b', {});
  Pass(minutes(9));
  EXPECT_EQ(starts, "aba");
  Pass(minutes(2));
  EXPECT_EQ(starts, "abab");
}

TEST_F(Recovery, AnOldPodThatHasCrashedWaitsForTheTimeoutOfAFailedHolder) {
  Install(1);
  Add("b1", kNeverReady);
  Pass(minutes(1));
  SetProgram('a', kCrashes);
  Pass(kTick);
  pods.at("a1").exec_from = Now() + seconds(10);
  SetProgram('a', {});
  PassUntil([&] { return Leader() == "b1"; });
  Pass(kTimeout - seconds(1));
  EXPECT_EQ(Leader(), "b1");
  Pass(seconds(6));
  EXPECT_EQ(Leader(), "a1");
}

TEST_F(Recovery, TheTimeoutIsTenMinutesAfterTheStartLimit) {
  Install();
  Add("b1", {.ready_after = Duration::max(), .start_limit = minutes(5)}, false,
      Duration{0});
  Pass(minutes(15));
  EXPECT_EQ(starts, "ab");
  Pass(seconds(8));
  EXPECT_EQ(starts, "aba");
}

class Copies : public Rollouts {
 protected:
  Copies() {
    Add("app-a1");
    Pass(seconds(20));
    Add("copy-c1");
    Pass(minutes(15));
  }
};

TEST_F(Copies, DisplaceNobodyAndSayWhy) {
  EXPECT_EQ(starts, "a");
  EXPECT_FALSE(Of("copy-c1").ready);
  EXPECT_THAT(Warnings("copy-c1"), HasSubstr("belongs to the workload app."));
  const Rollout::Failure copy{"c", "copy-c1", true};
  EXPECT_THAT(RolloutOf(*server.lease()).failed, testing::ElementsAre(copy));
  Add("app-b1");
  Pass(minutes(15));
  EXPECT_EQ(starts, "ab");
  EXPECT_THAT(RolloutOf(*server.lease()).failed, testing::ElementsAre(copy));
}

TEST_F(Copies, GiveTheLeaseBackToAnOwnerThatWasAway) {
  pods.at("app-a1").deleted = true;
  Pass(minutes(9));
  EXPECT_EQ(Leader(), "copy-c1");
  Add("app-a2");
  Pass(seconds(4));
  EXPECT_EQ(Leader(), "app-a2");
  Pass(minutes(15));
  EXPECT_EQ(starts, "aca");
  EXPECT_FALSE(Of("copy-c1").ready);
}

TEST_F(Copies, BecomeTheOwnerAfterARename) {
  pods.at("app-a1").deleted = true;
  Pass(seconds(25));
  EXPECT_TRUE(Of("copy-c1").ready);
  Pass(minutes(10));
  Add("app-a2");
  Pass(minutes(1));
  EXPECT_EQ(starts, "ac");
}

}  // namespace
}  // namespace tenure
