// Runs by key: S22.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sidecar/core/group/earlier_runs.h"
#include "tests/unit/group/run_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

using S22Run = RunScene;

TEST_F(S22Run, IsReadUnderItsLockAndStoredBeforeTheUnlock) {
  const Reply first = Once("1", "r1").value();
  EXPECT_THAT(TakeSent(), ElementsAre("create g.lock.a", "read g.runs.10",
                                      "create g.runs.10"));
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kRecorded);
  EXPECT_THAT(Stored(),
              ElementsAre(KeyRun{"a", "r1", now.wall, first.facts.holder, 0}));
  TakeSent();
  Once("2", "r2");
  Unlock("2");
  EXPECT_THAT(TakeSent(), ElementsAre("create g.lock.a", "read g.runs.10",
                                      "update g.runs.10", "delete g.lock.a"));
}

TEST_F(S22Run, IsSkippedOnlyForItsKeyAndOnlyAfterASuccess) {
  Once("1", "r1");
  EXPECT_EQ(Unlock("1", 3).value().outcome, Outcome::kOk);
  EXPECT_EQ(Stored().at(0).code, 3);
  EXPECT_EQ(Once("2", "r1").value().outcome, Outcome::kOk);
  Unlock("2");
  EXPECT_EQ(Once("3", "r1").value().outcome, Outcome::kDone);
  EXPECT_FALSE(Has("g.lock.a"));
  EXPECT_EQ(Once("4", "r1", "a2").value().outcome, Outcome::kOk);
  EXPECT_EQ(Once("5", "r1", "7").value().outcome, Outcome::kOk);
  EXPECT_TRUE(Has("g.runs.7"));
}

TEST_F(S22Run, IsNotJudgedByAReadFromBeforeItsLock) {
  Once("0", "r0");
  Unlock("0");
  Withhold("read");
  Once("1", "r1", "a2");
  const Request read = TakeWithheld();
  const Response stale{read.id, server.Apply(read)};
  RecordElsewhere("r2", 0);
  const auto& reply = Once("2", "r2");
  Give(stale);
  EXPECT_EQ(reply.value().outcome, Outcome::kDone);
}

TEST_F(S22Run, DoesNotStartUnlessItCanBeStored) {
  Withhold("create g.runs");
  const auto& reply = Once("1", "r1");
  Fail(ErrorCode::kForbidden);
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(S22Run, DoesNotStartOrOverwriteWhatItCannotDecode) {
  Object lease = LeaseOf(kRunsOfA, "");
  lease.runs_unreadable = true;
  Put(lease);
  EXPECT_THAT(Once("1", "r1").value().error, HasSubstr("cannot be decoded"));
}

TEST_F(S22Run, DoesNotStartWhileTheMemberIsUncertain) {
  renews = false;
  Pass(9s);
  Withhold("create g.runs");
  const auto& reply = Once("1", "r1");
  Pass(1s);
  Serve();
  EXPECT_FALSE(reply || Has("g.lock.a"));
  renews = true;
  Renew();
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(S22Run, SurvivesAFailedRead) {
  Withhold("read");
  const auto& reply = Once("1", "r1");
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(500ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(S22Run, ThatAnotherCallerHasCompletedTooIsReported) {
  Once("1", "r1");
  RecordElsewhere("r1", 0);
  const Reply reply = Unlock("1").value();
  EXPECT_EQ(reply.outcome, Outcome::kRepeated);
  EXPECT_THAT(reply.error, HasSubstr("x has also completed it"));
  EXPECT_EQ(stats().runs_repeated, 1);
}

TEST_F(S22Run, AFailureNeverReplacesASuccess) {
  Once("1", "r1");
  RecordElsewhere("r1", 0);
  EXPECT_EQ(Unlock("1", 1).value().outcome, Outcome::kOk);
  EXPECT_EQ(Stored().at(0).code, 0);
}

TEST_F(S22Run, ALostResponseIsNoRepeat) {
  Once("1", "r1");
  Withhold("update");
  const auto& query = Query("1", 2s);
  const auto& reply = Unlock("1");
  EXPECT_EQ(query.value().outcome, Outcome::kLost);
  EXPECT_EQ(Unlock("1", 137).value().outcome, Outcome::kOk);
  std::ignore = server.Apply(withheld.front());
  BeginNewTerm();
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(500ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
}

TEST_F(S22Run, ALostResponseIsNoRepeatAfterItsRowBecameADigest) {
  Once("1", "r1");
  Withhold("update");
  const auto& reply = Unlock("1");
  Object lease = withheld.front().object;
  lease.runs = {{}, DigestOf("a", "r1", now.wall), {}};
  server.Store(lease);
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(1500ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
  const Reply skipped = Once("2", "r1").value();
  EXPECT_EQ(skipped.outcome, Outcome::kDone);
  EXPECT_EQ(skipped.ended_ago, 1500ms);
}

TEST_F(S22Run, ADigestThatItDidNotWriteIsARepeat) {
  Once("1", "r1");
  Records().earlier = DigestOf("a", "r1", now.wall);
  Once("2", "r1", "a2");
  EXPECT_THAT(Unlock("1").value().error, HasSubstr("another caller has also"));
}

TEST_F(S22Run, RunsThatEndTogetherShareAWrite) {
  for (const char* key : {"a1", "a2", "a3", "a4"}) Once(key, "r1", key);
  Withhold("update");
  TakeSent();
  for (const char* key : {"a1", "a2", "a3"}) Unlock(key);
  Serve();
  EXPECT_THAT(TakeSent(), Contains("update g.runs.10").Times(2));
  EXPECT_EQ(Stored().size(), 3U);
}

TEST_F(S22Run, ThatCannotBeStoredSaysSoAfterThirtySeconds) {
  for (const bool answered : {false, true}) {
    Once("1", answered ? "r2" : "r1");
    Withhold("update");
    const auto& reply = Unlock("1");
    if (answered) {
      const Request update = TakeWithheld();
      Withhold("read");
      Give(Response{update.id, Found{{LeaseOf(kRunsOfA, "")}, 0, ""}});
    }
    Pass(29s);
    EXPECT_FALSE(reply);
    Pass(1s);
    EXPECT_EQ(reply.value().outcome, Outcome::kUnrecorded);
    EXPECT_EQ(reply.value().error.contains("webhook"), answered);
    Fail(ErrorCode::kNotFound);
    Pass(2s);
  }
}

TEST_F(S22Run, AFailureDelaysTheUnlockForASecondAtMost) {
  Once("1", "r1");
  Withhold("update");
  const auto& reply = Unlock("1", 1);
  Pass(1s);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  EXPECT_TRUE(Has("g.lock.a"));
  Fail(ErrorCode::kOutcomeUnknown);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(S22Run, WhoseGrantIsLostIsNotRecordedAsDone) {
  Once("1", "r1");
  Once("2", "r1", "a2");
  BeginNewTerm();
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kOk);
  EXPECT_THAT(Stored(), IsEmpty());
  Unlock("2", 1);
  EXPECT_EQ(Stored().at(0).code, 1);
}

TEST_F(S22Run, WhoseCallerLeavesBeforeItStartsIsNotRecorded) {
  Withhold("create g.runs");
  Once("1", "r1");
  Unlock("1", 137);
  Serve();
  EXPECT_THAT(Stored(), IsEmpty());
}

TEST_F(S22Run, LapsesOnlyIfItsCallerAskedOrNeverQueried) {
  Once("1", "r1", "a1", Lapse::kYes);
  Once("2", "r1", "a2", Lapse::kUntilQueried);
  Once("3", "r1", "a3", Lapse::kUntilQueried);
  Query("1");
  Query("3");
  Pass(1min);
  EXPECT_FALSE(Has("g.lock.a1") || Has("g.lock.a2"));
  EXPECT_EQ(Stored().at(0).code, 137);
  EXPECT_TRUE(Has("g.lock.a3"));
  BeginNewTerm();
  EXPECT_FALSE(Has("g.lock.a3"));
}

TEST_F(S22Run, IsBusyWhileItsKeyIs) {
  Lock("1", "a");
  EXPECT_EQ(Once("2", "r1").value().outcome, Outcome::kBusy);
}

TEST_F(S22Run, MayEndJustAsAPauseDoes) {
  Withhold("read");
  Once("1", "r1");
  Fail(ErrorCode::kThrottled, 3s);
  Pass(2999ms);
  now.instant.boot += 1ms;
  now.instant.raw += 1ms;
  TakeSent();
  Give(Drain{});
  EXPECT_THAT(TakeSent(), ElementsAre("delete g.lock.a"));
}

TEST_F(S22Run, WaitsOutRetryAfter) {
  Once("1", "r1");
  Once("2", "r1", "a2");
  Withhold("create");
  Lock("3", "b");
  Fail(ErrorCode::kThrottled, 10s);
  const auto& reply = Unlock("1");
  Unlock("2", 1);
  EXPECT_EQ(RunUntilSent("update g.runs.10"), 10s);
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
}

TEST_F(S22Run, WaitsOutRetryAfterBeforeItTestsItsPermission) {
  Withhold("read");
  const auto& reply = Once("1", "r1");
  const Request read = TakeWithheld();
  Withhold("create g.lock");
  Lock("2", "b");
  Fail(ErrorCode::kThrottled, 3s);
  Give(Response{read.id, server.Apply(read)});
  EXPECT_EQ(RunUntilSent("create g.runs.10"), 3s);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(S22Run, AConflictOfACreateShowsNoPermissionToUpdate) {
  Withhold("create g.runs");
  const auto& reply = Once("1", "r1");
  const Request create = TakeWithheld();
  Put(LeaseOf(kRunsOfA, ""));
  Withhold("update");
  Give(Response{create.id, server.Apply(create)});
  ASSERT_FALSE(reply);
  Fail(ErrorCode::kForbidden);
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
}

TEST_F(S22Run, IsWrittenAgainIfItsWriteWasLost) {
  Once("1", "r1");
  Withhold("update");
  const auto& reply = Unlock("1");
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(500ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
  EXPECT_EQ(Stored().size(), 1U);
}

TEST_F(S22Run, AnotherCallersRowIsARepeatEvenAfterALostWrite) {
  Once("1", "r1");
  Withhold("update");
  const auto& reply = Unlock("1");
  RecordElsewhere("r1", 0);
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(500ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kRepeated);
}

TEST(RunRecords, AreEmptyOnlyWithoutRowsDigestsAndLostAttempts) {
  const KeyRuns rows{{"a", "r1", {}, "x", 1}};
  EXPECT_TRUE(RunRecords{}.empty());
  EXPECT_FALSE((RunRecords{rows, "", {}}.empty()));
  EXPECT_FALSE((RunRecords{{}, DigestOf("a", "r1", {}), {}}.empty()));
  EXPECT_FALSE((RunRecords{{}, "", rows}.empty()));
}

TEST_F(S22Run, ARepeatedUnlockWaitsForFiveLeaseDurationsInAll) {
  Once("1", "r1");
  Withhold("update");
  for (const Duration wait : {30s, 30s, 15s}) {
    const auto& reply = Unlock("1");
    Pass(wait - 1ms);
    EXPECT_FALSE(reply);
    Pass(1ms);
    EXPECT_EQ(reply.value().outcome, Outcome::kUnrecorded);
    EXPECT_EQ(reply.value().recording, wait == 30s);
    EXPECT_EQ(Has("g.lock.a"), wait == 30s);
  }
}

TEST_F(S22Run, ARepeatedUnlockGetsTheVerdictOnOneOfTheLastRuns) {
  Once("1", "r1");
  Withhold("update");
  const auto& broken = Unlock("1");
  const auto& repeated = Unlock("1");
  EXPECT_TRUE(broken.value().recording);
  EXPECT_EQ(Unlock("1", 137).value().outcome, Outcome::kOk);
  Serve();
  EXPECT_EQ(repeated.value().outcome, Outcome::kRecorded);
  EXPECT_EQ(Unlock("1", 137).value().outcome, Outcome::kOk);
  for (int i = 0; i < 128; ++i) {
    ASSERT_EQ(Unlock("1").value().outcome, Outcome::kRecorded);
    Once("2", std::to_string(i));
    Unlock("2");
  }
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kOk);
}

TEST_F(S22Run, IsRefusedByASidecarThatIsEnding) {
  Give(Drain{});
  EXPECT_EQ(Once("1", "r1").value().outcome, Outcome::kDraining);
}

}  // namespace
}  // namespace tenure::group
