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
using testing::FieldsAre;
using testing::HasSubstr;
using testing::StartsWith;

TEST_F(Rollouts, StandbysAreReadyOnceTheLeaderWasHealthyForTheProof) {
  Add("a1", {.ready_after = seconds(3)});
  Add("a2");
  Pass(seconds(17));
  EXPECT_THAT(Of("a2"), FieldsAre("a", "trial", false, "", false, false));
  EXPECT_FALSE(Of("a1").ready);
  Pass(seconds(2));
  EXPECT_THAT(Of("a2"), FieldsAre("a", "proven", true, "", false, false));
  notes = 0;
  Pass(minutes(1));
  EXPECT_EQ(notes, 0);
}

TEST_F(Rollouts, AGoodRevisionChangesTheLeaderOnceAndWaitsForTheOldCommand) {
  Install();
  pods.at("a1").program.stops_in = seconds(25);
  Add("b1");
  Add("b2");
  Pass(seconds(20));
  EXPECT_EQ(Of("a1").stop, "revision b has requested the lease");
  Pod& old = pods.at("a1");
  Step(&old, StartWork{old.generation, {"", "late"}});
  EXPECT_EQ(old.core.Snapshot().work_running, 1);
  EXPECT_EQ(starts, "a");
  Pass(seconds(30));
  EXPECT_TRUE(Of("b1").ready && Of("b2").ready && Of("a1").ready);
  pods.at("a1").deleted = true;
  Pass(minutes(2));
  EXPECT_EQ(starts, "ab");
  EXPECT_LE(leaderless, kTick * 2);
}

TEST_F(Rollouts, BehindAServiceATrialAwaitsTheOtherContainersAndThenServes) {
  Install();
  Pod& pod = Add("b1", {}, /*has_service=*/true);
  Pass(seconds(30));
  EXPECT_THAT(Of("b1"), FieldsAre("b", "untried", false, "", false, false));
  Step(&pod, ContainersReady{});
  Pass(seconds(4));
  EXPECT_THAT(Of("b1"), FieldsAre("b", "trial", true, "", false, false));
}

TEST_F(Rollouts, ACrashingRevisionGetsFourAttemptsAndAnOldPodLeadsAgain) {
  Install(1);
  Step(&Add("b1", kCrashes, /*has_service=*/true), ContainersReady{});
  Add("b2", kCrashes);
  for (const int healthy : {30, 90, 240}) {
    PassUntil([&] { return starts.size() > 1 && Leader() == "a1"; });
    const Duration began = Now();
    PassUntil([&] { return Leader() != "a1"; });
    EXPECT_GE(Now() - began, seconds(healthy));
    EXPECT_LE(Now() - began, seconds(healthy + 5));
  }
  Pass(minutes(25));
  EXPECT_EQ(starts, "ababababa");
  EXPECT_LE(leaderless, seconds(4));
  for (const char* name : {"b1", "b2"}) {
    EXPECT_THAT(Of(name), FieldsAre("b", "failed", false, "", false, false));
    EXPECT_THAT(Warnings(name), HasSubstr("Revision b has failed its trial"));
  }
  EXPECT_EQ(Warnings("a1"), "");
}

TEST_F(Rollouts, ARevisionThatIsNeverReadyLeadsForTheTimeout) {
  Install();
  Pod& pod = Add("b1", kNeverReady, /*has_service=*/true);
  pod.program.stops_in = seconds(1);
  Step(&pod, ContainersReady{});
  PassUntil([&] { return Leader() == "b1"; });
  Pass(kTimeout - seconds(1));
  EXPECT_EQ(Leader(), "b1");
  Pass(seconds(1) + kTick * 2);
  EXPECT_THAT(Of("b1"), FieldsAre("b", "failed", false, HasSubstr("request"),
                                  true, false));
  Pass(seconds(2));
  EXPECT_THAT(Leader(), StartsWith("a"));
  Pass(minutes(1));
  EXPECT_EQ(starts, "aba");
}

TEST_F(Rollouts, ACommandThatIsReadyJustInTimeMayFinishItsProof) {
  Install();
  Add("b1", {.ready_after = kTimeout - seconds(1)});
  Pass(minutes(2));
  EXPECT_EQ(starts, "ab");
  EXPECT_EQ(Of("b1").state, "proven");
}

TEST_F(Rollouts, WithoutAnOldPodASlowCommandIsNotInterrupted) {
  Add("a1", {.ready_after = minutes(2)});
  Add("a2");
  Pass(minutes(1));
  EXPECT_EQ(Of("a2").state, "failed");
  Pass(minutes(2));
  EXPECT_EQ(starts, "a");
  EXPECT_TRUE(Of("a2").ready);
  EXPECT_EQ(Warnings("a2"), "");
}

TEST_F(Rollouts, AContainerThatRestartsAtOnceGetsNoSecondStartInItsTrial) {
  Install(1);
  Pod& pod = Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  pods.at("a1").cut_off = true;
  Pass(kTick);
  pod.exec_from = Now();
  Pass(seconds(2));
  EXPECT_EQ(starts, "ab");
}

TEST_F(Rollouts, ANewPodAddsOneAttempt) {
  Install();
  Add("b1", kCrashes);
  Pass(minutes(1));
  Add("b2", kCrashes);
  Pass(minutes(10));
  EXPECT_EQ(std::ranges::count(starts, 'b'), 5);
  pods.at("b1").deleted = pods.at("b2").deleted = true;
  Pass(seconds(5));
  EXPECT_THAT(ReadRevisions(*server.lease()).tried, testing::IsEmpty());
  Add("b3", kCrashes);
  Pass(minutes(15));
  EXPECT_EQ(std::ranges::count(starts, 'b'), 6);
}

TEST_F(Rollouts, APodThatStartsRightAfterAnAttemptSharesIt) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "aba"; });
  Add("b2", kCrashes);
  Pass(seconds(25));
  EXPECT_EQ(starts, "aba");
}

TEST_F(Rollouts, AFailedRevisionTakesALeaseThatStaysFreeAndGivesItBack) {
  Install(1);
  Add("b1", kNeverReady);
  Pass(minutes(1));
  pods.at("a1").deleted = true;
  Pass(seconds(4));
  EXPECT_EQ(Leader(), "");
  Pass(seconds(2));
  EXPECT_EQ(Leader(), "b1");
  Add("a2");
  Pass(minutes(2));
  EXPECT_EQ(starts, "ababa");
}

TEST_F(Rollouts, AFailedRevisionThatRecoversAsTheHolderIsProven) {
  Install(1);
  Add("b1", kCrashes);
  Pass(seconds(20));
  pods.at("b1").program = {.ready_after = seconds(10)};
  pods.at("a1").deleted = true;
  Pass(minutes(1));
  EXPECT_EQ(starts, "abab");
  EXPECT_THAT(Of("b1"), FieldsAre("b", "proven", true, "", false, false));
}

TEST_F(Rollouts, ThePodThatReplacesALostOneTriesAgain) {
  Install();
  Add("b1");
  Pass(seconds(8));
  pods.erase("b1");
  Pass(minutes(2));
  EXPECT_EQ(starts, "aba");
  Add("b2");
  Pass(minutes(1));
  EXPECT_EQ(Leader(), "b2");
}

TEST_F(Rollouts, ARestartedSidecarDoesNotTryAgain) {
  Install();
  Add("b1", kCrashes);
  Pass(minutes(8));
  pods.erase("b1");
  Add("b1", kCrashes);
  Pass(minutes(15));
  EXPECT_EQ(starts, "ababababa");
}

TEST_F(Rollouts, ATrialGoesOnAfterAnOutage) {
  Install();
  Add("b1");
  Pass(seconds(8));
  for (auto& [name, pod] : pods) pod.cut_off = true;
  Pass(seconds(30));
  for (auto& [name, pod] : pods) pod.cut_off = false;
  Pass(minutes(1));
  EXPECT_EQ(starts, "abb");
  EXPECT_EQ(Of("b1").state, "proven");
}

TEST_F(Rollouts, APodThatContinuesTheTrialOfALostOneSpendsNoRetry) {
  Install();
  Add("b1");
  Pass(seconds(8));
  Add("b2");
  Pass(seconds(1));
  for (const char* lost : {"a1", "a2", "b1"}) pods.erase(lost);
  PassUntil([&] { return Leader() == "b2"; });
  EXPECT_EQ(Of("b2").state, "trial");
  EXPECT_FALSE(server.lease()->revisions.contains("retries"));
}

TEST_F(Rollouts, ARevisionWhoseCommandNeverStartedHasNotFailed) {
  Install();
  pods.at("a1").program.stops_in = seconds(5);
  Pod& pod = Add("b1");
  PassUntil([&] { return !Of("a1").stop.empty(); });
  pod.cut_off = true;
  Pass(seconds(20));
  pod.cut_off = false;
  EXPECT_EQ(starts, "aa");
  PassUntil([&] {
    EXPECT_NE(Of("b1").state, "failed");
    return Leader() == "b1";
  });
}

TEST_F(Rollouts, AFixDisplacesATrialAndItsRetriesWait) {
  Install();
  Add("b1", kNeverReady);
  Pass(seconds(5));
  Add("c1");
  Pass(seconds(4));
  EXPECT_EQ(Leader(), "c1");
  Pass(minutes(9));
  EXPECT_EQ(starts, "abc");
}

TEST_F(Rollouts, APodWithoutWorkDoesNotTakeTheLease) {
  Install();
  Add("b1", kCrashes);
  PassUntil([&] { return starts == "ab"; });
  for (const char* name : {"a1", "a2"}) {
    pods.at(name).exec_from = Duration::max();
    Step(&pods.at(name), ExecLeft{"exec"});
  }
  Pass(kTick);
  pods.at("b1").program = {};
  Pass(minutes(1));
  EXPECT_EQ(starts, "abb");
  EXPECT_LE(leaderless, seconds(6));
}

TEST_F(Rollouts, AnInitContainerThatHoldsTheLeaseIsNotOnTrial) {
  Pod& pod = Add("a1");
  pod.exec_from = Now() + minutes(1);
  for (int i = 0; i < 10; ++i) {
    Step(&pod, KeepRun{{"", "init"}});
    Pass(seconds(5));
  }
  EXPECT_THAT(server.lease()->revisions, testing::EndsWith(" a untried"));
  Pass(seconds(15));
  EXPECT_EQ(Of("a1").state, "trial");
}

TEST_F(Rollouts, BesideAHolderWithoutTrialsStandbysAreReadyUnlessTheyFailed) {
  Add("A1");
  Pass(seconds(5));
  Add("b1", kCrashes);
  Pass(minutes(1));
  EXPECT_TRUE(Of("b1").ready);
  pods.at("A1").deleted = true;
  Pass(seconds(1));
  Add("A2");
  Pass(minutes(1));
  EXPECT_EQ(starts, "AbA");
  EXPECT_FALSE(Of("b1").ready);
  EXPECT_THAT(Of("A2"), FieldsAre("", "", false, "", false, false));
}

TEST_F(Rollouts, AnOperatorsHandoverInterruptsNoCommand) {
  Install();
  server.EditByHand(
      [](LeaseRecord* lease) { lease->hand_over = *lease->generation; });
  Pass(minutes(1));
  EXPECT_EQ(starts, "a");
}

TEST_F(Rollouts, TheLeaseNamesOneProofSoARollbackLeadsAtOnce) {
  Install();
  Add("b1");
  Add("b2");
  Pass(seconds(30));
  std::erase_if(pods, [](const auto& one) { return one.first[0] == 'a'; });
  EXPECT_THAT(ReadRevisions(*server.lease()).proven, testing::ElementsAre("b"));
  Add("a3");
  Pass(seconds(4));
  EXPECT_EQ(Leader(), "a3");
  Pass(seconds(20));
  server.Delete();
  Pass(minutes(2));
  EXPECT_TRUE(Of("a3").ready && Of("b1").ready && Of("b2").ready);
}

TEST_F(Rollouts, APodThatShutsDownInItsTrialRemovesItsEntry) {
  Install();
  Pod& pod = Add("b1");
  PassUntil([&] { return Leader() == "b1"; });
  Step(&pod, Drain{});
  Pass(seconds(3));
  EXPECT_THAT(server.lease()->revisions,
              testing::EndsWith(" b trial\nproven a"));
}

TEST_F(Rollouts, AFailedHolderThatShutsDownLeavesNoEntryEither) {
  Install(1);
  Add("b1", kNeverReady);
  PassUntil([&] { return Leader() == "b1"; });
  pods.at("a1").exec_from = Duration::max();
  Pass(kTimeout + seconds(5));
  ASSERT_EQ(FailedPod(*server.lease(), "b"), "b1");
  pods.at("a1").exec_from = Now() + seconds(1);
  pods.at("b1").deleted = true;
  PassUntil([&] { return Leader() == "a1"; });
  EXPECT_EQ(FailedPod(*server.lease(), "b"), "");
}

TEST_F(Rollouts, AHolderServesOnceItsCommandIsReadyOrWithoutTrials) {
  const Pod& pod = Add("a1", {.ready_after = seconds(5)});
  Pass(seconds(3));
  EXPECT_FALSE(pod.core.Snapshot().serves);
  Pass(seconds(5));
  EXPECT_TRUE(pod.core.Snapshot().serves);
  EXPECT_TRUE(Add("B1", kNeverReady).core.Snapshot().serves);
}

TEST_F(Rollouts, ALeaseThatIsTakenInATrialFailsIt) {
  Add("a1");
  Pass(seconds(5));
  server.EditByHand([](LeaseRecord* lease) { lease->holder = "other"; });
  Pass(seconds(3));
  EXPECT_THAT(Of("a1"), FieldsAre("a", "failed", false, "", false, false));
}

}  // namespace
}  // namespace tenure
