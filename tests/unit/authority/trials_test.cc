#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/authority/policy/revisions_text.h"
#include "sidecar/base/prng.h"
#include "tests/unit/authority/rollout_bench.h"

namespace tenure {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::FieldsAre;
using testing::HasSubstr;
using testing::StartsWith;

constexpr Program kCrashes{.ready_after = Duration::max(),
                           .exits_after = Duration{0}};
constexpr Program kNeverReady{.ready_after = Duration::max()};

class Rollout : public testing::Test, public RolloutBench {
 protected:
  void Install(int replicas = 2) {
    for (int i = 1; i <= replicas; ++i) Add("a" + std::to_string(i));
    Pass(seconds(20));
    ASSERT_EQ(starts, "a");
    leaderless = Duration{0};
  }
  std::string Warnings(const std::string& name) const {
    std::string text;
    for (const Warning& one : pods.at(name).core.Snapshot().warnings)
      text += one.message;
    return text;
  }
};

TEST_F(Rollout, StandbysAreReadyOnceTheLeaderWasHealthyForALeaseDuration) {
  Add("a1", {.ready_after = seconds(3)});
  Add("a2");
  Pass(seconds(17));
  EXPECT_THAT(Of("a2"), FieldsAre("a", "trial", false, ""));
  EXPECT_FALSE(Of("a1").ready);
  Pass(seconds(2));
  EXPECT_THAT(Of("a2"), FieldsAre("a", "proven", true, ""));
  notes = 0;
  Pass(minutes(1));
  EXPECT_EQ(notes, 0);
}

TEST_F(Rollout, AGoodRevisionChangesTheLeaderOnceAndWaitsForTheOldCommand) {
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
  Add("a3");  // recreated in mid-rollout
  Pass(minutes(2));
  EXPECT_TRUE(Of("a3").ready);
  EXPECT_EQ(starts, "ab");
  EXPECT_LE(leaderless, kTick * 2);
}

TEST_F(Rollout, BehindAServiceATrialAwaitsTheOtherContainersAndThenServes) {
  Install();
  Pod& pod = Add("b1", {}, /*has_service=*/true);
  Pass(seconds(30));
  EXPECT_THAT(Of("b1"), FieldsAre("b", "untried", false, ""));
  Step(&pod, ContainersReady{});
  Pass(seconds(4));
  EXPECT_THAT(Of("b1"), FieldsAre("b", "trial", true, ""));
}

TEST_F(Rollout, ACrashingRevisionGetsOneTrialAndAnOldPodLeadsAgain) {
  Install(1);
  Step(&Add("b1", kCrashes, /*has_service=*/true), ContainersReady{});
  Add("b2", kCrashes);
  Pass(minutes(1));
  Add("b3", kCrashes);  // a scale-up
  Pass(minutes(1));
  EXPECT_EQ(starts, "aba");
  EXPECT_LE(leaderless, seconds(2));
  for (const char* name : {"b1", "b2", "b3"}) {
    EXPECT_THAT(Of(name), FieldsAre("b", "failed", false, ""));
    EXPECT_THAT(Warnings(name),
                HasSubstr("Revision b has failed its trial in pod b"));
  }
  EXPECT_EQ(Warnings("a1"), "");
}

TEST_F(Rollout, ARevisionThatIsNeverReadyLeadsForTheTimeout) {
  Install();
  Pod& pod = Add("b1", kNeverReady, /*has_service=*/true);
  pod.program.stops_in = seconds(1);
  Step(&pod, ContainersReady{});
  PassUntil([&] { return Leader() == "b1"; });
  Pass(kTimeout - seconds(1));
  EXPECT_EQ(Leader(), "b1");
  Pass(seconds(1) + kTick * 2);
  EXPECT_THAT(Of("b1"), FieldsAre("b", "failed", false, HasSubstr("request")));
  Pass(seconds(2));
  EXPECT_THAT(Leader(), StartsWith("a"));
  Pass(minutes(1));
  EXPECT_EQ(starts, "aba");
}

TEST_F(Rollout, ACommandThatIsReadyJustInTimeMayFinishItsProof) {
  Install();
  Add("b1", {.ready_after = kTimeout - seconds(1)});
  Pass(minutes(2));
  EXPECT_EQ(starts, "ab");
  EXPECT_EQ(Of("b1").state, "proven");
}

TEST_F(Rollout, WithoutAnOldPodASlowCommandIsNotInterrupted) {
  Add("a1", {.ready_after = minutes(2)});
  Add("a2");
  Pass(minutes(1));
  EXPECT_EQ(Of("a2").state, "failed");
  Pass(minutes(2));
  EXPECT_EQ(starts, "a");
  EXPECT_TRUE(Of("a2").ready);
  EXPECT_EQ(Warnings("a2"), "");
}

TEST_F(Rollout, OnlyThePodThatReplacesTheFailedOneTriesAgain) {
  Install();
  Add("b1", kCrashes);
  Pass(kTick);
  Add("b2", kCrashes).exec_from = Now() + seconds(10);
  Pass(minutes(1));
  pods.at("b1").deleted = true;
  Pass(minutes(1));
  EXPECT_EQ(starts, "aba");
  pods.at("b2").program = {};  // The cause is gone.
  Add("b3");
  Pass(minutes(1));
  EXPECT_EQ(starts, "abab");
  EXPECT_TRUE(Of("b2").ready);
}

TEST_F(Rollout, ARollbackIsNotDisturbedByThePodsThatItRemoves) {
  Install();
  Add("b1", kCrashes);
  Pass(minutes(1));
  Add("b2", kCrashes);
  Pass(minutes(1));
  pods.at("b1").deleted = true;
  Pass(seconds(4));
  pods.at("b2").deleted = true;
  Pass(minutes(1));
  EXPECT_EQ(starts, "aba");
  EXPECT_THAT(server.lease()->revisions,
              testing::EndsWith(" a proven\nproven a"));
}

TEST_F(Rollout, AFailedRevisionTakesALeaseThatStaysFreeAndGivesItBack) {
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

TEST_F(Rollout, AFailedRevisionThatRecoversAsTheHolderIsProven) {
  Install(1);
  Add("b1", kCrashes);
  Pass(minutes(1));
  pods.at("b1").program = {.ready_after = seconds(10)};
  pods.at("a1").deleted = true;
  Pass(seconds(7));
  Add("a2");
  Pass(minutes(2));
  EXPECT_EQ(starts, "abab");
  EXPECT_EQ(Of("b1").state, "proven");
}

TEST_F(Rollout, APodThatIsCutOffInItsTrialHasFailed) {
  Install();
  Add("b1");
  Pass(seconds(8));
  Add("b2");
  Pass(seconds(1));
  pods.at("b1").cut_off = true;
  Pass(minutes(2));
  EXPECT_EQ(starts, "aba");
  EXPECT_EQ(Of("b2").state, "failed");
}

TEST_F(Rollout, ARequestIsGrantedOnlyOnce) {
  Install();
  pods.at("a1").program.stops_in = seconds(5);
  Pod& pod = Add("b1");
  PassUntil([&] { return !Of("a1").stop.empty(); });
  Step(&pod, SetContention{false});  // as if its acquisitions were refused
  Pass(minutes(2));
  EXPECT_EQ(starts, "aa");
}

TEST_F(Rollout, ALaterRevisionWaitsForTheTrialUnderWay) {
  Install();
  Add("b1");
  Pass(seconds(5));
  Add("c1");
  Pass(seconds(10));
  EXPECT_EQ(Leader(), "b1");
  Pass(minutes(1));
  EXPECT_EQ(starts, "abc");
}

TEST_F(Rollout, ASidecarThatHoldsBeforeItsContainerStartsHasNotHadItsTrial) {
  Add("b1").exec_from = Now() + minutes(1);
  Pass(seconds(5));
  Add("a1");
  Pass(seconds(50));
  EXPECT_EQ(Of("b1").state, "untried");
  Pass(minutes(1));
  EXPECT_EQ(starts, "ab");
}

TEST_F(Rollout, BesideAHolderWithoutTrialsStandbysAreReadyUnlessTheyFailed) {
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
  EXPECT_THAT(Of("A2"), FieldsAre("", "", false, ""));
}

TEST_F(Rollout, AnOperatorsHandoverInterruptsNoCommand) {
  Install();
  server.EditByHand(
      [](LeaseRecord* lease) { lease->hand_over = *lease->generation; });
  Pass(minutes(1));
  EXPECT_EQ(starts, "a");
}

TEST_F(Rollout, AProofOutlivesTheLeaseAndTheListIsBounded) {
  Install();
  for (char revision = 'b'; revision <= 'k'; ++revision) {
    Add({revision, '1'});
    Pass(seconds(20));
    std::erase_if(pods, [&](const auto& one) {
      return one.first[0] != 'a' && one.first[0] != revision;
    });
  }
  EXPECT_EQ(ReadRevisions(*server.lease()).proven.size(), kMaxRevisions);
  EXPECT_EQ(starts, "abcdefghijk");
  server.Delete();
  Pass(minutes(2));
  EXPECT_EQ(starts.size(), 12U);
  EXPECT_TRUE(Of("a2").ready);
}

TEST_F(Rollout, AFailedRevisionWhoseContainerIsDownGivesTheLeaseBack) {
  Install(1);
  Pod& pod = Add("b1", kCrashes, /*has_service=*/true);
  Step(&pod, ContainersReady{});
  Pass(minutes(1));
  pod.exec_from = Duration::max();
  Step(&pod, ExecLeft{"exec"});
  pods.at("a1").deleted = true;
  Pass(seconds(10));
  EXPECT_THAT(server.lease()->holder, StartsWith("b1"));
  EXPECT_THAT(Of("b1"), FieldsAre("b", "failed", false, ""));
  Add("a2");
  Pass(seconds(5));
  EXPECT_EQ(Leader(), "a2");
}

TEST_F(Rollout, APodThatShutsDownInItsTrialRemovesOnlyItsOwnEntry) {
  Install();
  Add("b1", kCrashes);
  Pass(minutes(1));
  Pod& pod = Add("c1");
  PassUntil([&] { return Leader() == "c1"; });
  Step(&pod, Drain{});
  Pass(seconds(3));
  EXPECT_THAT(server.lease()->revisions,
              testing::EndsWith(" c trial\nproven a\ntried b b1"));
}

TEST_F(Rollout, ALeaseThatIsTakenInATrialFailsIt) {
  Add("a1");
  Pass(seconds(5));
  server.EditByHand([](LeaseRecord* lease) { lease->holder = "other"; });
  Pass(seconds(3));
  EXPECT_THAT(Of("a1"), FieldsAre("a", "failed", false, ""));
}

// Pods of good and bad revisions come and go at random, beside one good pod.
TEST(RandomRollouts, EndWithAHealthyLeaderThatStays) {
  for (std::uint64_t seed = 0; seed < 8; ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    RolloutBench bench;
    bench.Add("a0");
    bench.Pass(seconds(20));
    const std::map<char, Program> programs{
        {'a', {}},
        {'b', kCrashes},
        {'c', kNeverReady},
        {'d', {.ready_after = seconds(5), .stops_in = seconds(3)}},
        {'e', {.exits_after = seconds(7)}}};
    for (int step = 1; step <= 12; ++step) {
      const char revision = static_cast<char>('a' + random.Below(5));
      bench.Add(revision + std::to_string(step), programs.at(revision));
      auto victim = std::next(
          bench.pods.begin(),
          static_cast<std::ptrdiff_t>(random.Below(bench.pods.size())));
      victim->second.deleted |= victim->first != "a0" && random.Below(2) == 0;
      bench.Pass(seconds(random.Below(20)));
    }
    bench.Pass(minutes(2));
    const std::string starts = bench.starts;
    bench.Pass(minutes(2));
    EXPECT_EQ(bench.starts, starts);
    EXPECT_THAT(bench.Leader(),
                testing::AnyOf(StartsWith("a"), StartsWith("d")));
    for (const auto& [name, pod] : bench.pods) {
      if (name[0] != 'a' && name[0] != 'd') {
        EXPECT_FALSE(bench.Of(name).ready) << name;
      }
    }
  }
}

}  // namespace
}  // namespace tenure
