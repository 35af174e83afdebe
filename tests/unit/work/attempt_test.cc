#include "sidecar/core/work/attempt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

namespace tenure::work {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::FieldsAre;
using testing::HasSubstr;
using enum Command::Kind;
using Kind = Outcome::Kind;

class AttemptTest : public testing::Test {
 protected:
  AttemptTest() {
    status_.identity = "pod-a_uid_1";
    status_.lease_duration = seconds(15);
    Begin();
  }

  void Begin(const work::Run& run = {"bill"}, const Policy& policy = {}) {
    attempt_.emplace(run, policy);
    Renew();
  }
  void Renew(std::int64_t generation = 7) {
    status_.asked = now_;
    status_.certainty = Certainty::kHeld;
    status_.generation = status_.holder_generation = generation;
    status_.to_renew_by = seconds(10);
    status_.to_valid_until = seconds(15);
  }
  Command Step(Duration later = {}) {
    now_ = {now_.boot + later, now_.raw + later};
    return attempt_->Step(ViewOf(status_, now_));
  }
  Command Answer(Reply reply = Reply::kAccepted) {
    attempt_->OnReply(now_, reply, "the error");
    EXPECT_EQ(attempt_->NextDeadline(now_), Duration{0});
    return Step();
  }
  Command Work(End end = End::kSucceeded) {
    EXPECT_THAT(Step(), FieldsAre(kRegister, 7));
    EXPECT_THAT(Answer(), FieldsAre(kStart, 7));
    EXPECT_EQ(attempt_->NextDeadline(now_), Duration::max());
    attempt_->Finish(ViewOf(status_, now_), end);
    return Step();
  }
  Kind outcome() const { return attempt_->outcome().kind; }

  Instant now_{seconds(100), seconds(100)};
  status::LeaseStatus status_;
  std::optional<Attempt> attempt_;
};

TEST_F(AttemptTest, WaitsWhileAnythingIsInTheWay) {
  EXPECT_EQ(Step(seconds(10)).kind, kNone);
  Renew();
  status_.draining = true;
  EXPECT_EQ(Step().kind, kNone);
  status_.draining = false;
  status_.runs_under_way = {"ship", "bill"};
  EXPECT_EQ(Step().kind, kNone);
  status_.runs_under_way = {"ship"};
  status_.wanted_by = "pod-b";
  EXPECT_EQ(Step().kind, kRegister);
  EXPECT_EQ(Step().kind, kNone);
}

TEST_F(AttemptTest, NamesItsRunAndTheCommandThatAwaitsAReply) {
  EXPECT_EQ(attempt_->run().id, "bill");
  Step();
  EXPECT_EQ(attempt_->pending(), kRegister);
  EXPECT_EQ(Answer().kind, kStart);
  EXPECT_EQ(attempt_->pending(), kNone);
}

TEST_F(AttemptTest, OnlyARunWaitsWhileRenewalsFail) {
  status_.server_error = "no route to host";
  EXPECT_EQ(Step().kind, kNone);
  Begin({});
  EXPECT_EQ(Work().kind, kUnregister);
  EXPECT_EQ(outcome(), Kind::kSucceeded);
}

TEST_F(AttemptTest, ARunThatWasDoneDuringItsRegistrationDoesNotStart) {
  Step();
  status_.runs = {"bill now pod-a 0"};
  EXPECT_EQ(Answer().kind, kUnregister);
  EXPECT_EQ(outcome(), Kind::kAlreadyDone);
}

TEST_F(AttemptTest, NoWorkStartsUnderARegistrationThatMayBeUndone) {
  Step();
  Step(seconds(10));
  EXPECT_EQ(Answer().kind, kUnregister);
  Renew();
  EXPECT_EQ(Answer(Reply::kTryAgain).kind, kNone);
  EXPECT_EQ(Step(milliseconds(50)).kind, kUnregister);
  EXPECT_EQ(Answer().kind, kRegister);
}

TEST_F(AttemptTest, ARunStaysRegisteredUntilTheLeaseShowsIt) {
  EXPECT_THAT(Work(), FieldsAre(kRecord, 7));
  status_.runs = {"ship now pod-a 0", "bill earlier pod-a 1"};
  EXPECT_EQ(Answer().kind, kNone);
  status_.runs = {"bill now pod-a 0"};
  EXPECT_THAT(Step(), FieldsAre(kUnregister, 7));
  Answer();
  EXPECT_EQ(attempt_->phase(), Phase::kFinished);
  EXPECT_EQ(outcome(), Kind::kSucceeded);
}

TEST_F(AttemptTest, ARunOfWhichOnlyTheHashIsLeftIsRecorded) {
  Work();
  for (std::size_t n = 0; n <= kMaxRunsKept; ++n) {
    const std::string id = n == 0 ? "bill" : "ship-" + std::to_string(n);
    status_.runs = WithRuns({{id, "now", "pod-a", 0}}, status_.runs);
  }
  EXPECT_EQ(Answer().kind, kUnregister);
  EXPECT_EQ(outcome(), Kind::kSucceeded);
}

TEST_F(AttemptTest, ARerunWaitsForARecordOfItsOwn) {
  status_.runs = {"bill yesterday pod-b 0"};
  Begin({"bill", true});
  EXPECT_EQ(Work().kind, kRecord);
  EXPECT_EQ(Answer().kind, kNone);
  status_.runs = {"bill now pod-a 0"};
  EXPECT_EQ(Step().kind, kUnregister);
  EXPECT_EQ(outcome(), Kind::kSucceeded);
}

TEST_F(AttemptTest, ARunThatFailedOrWasLostIsNotRecorded) {
  EXPECT_EQ(Work(End::kFailed).kind, kUnregister);
  EXPECT_EQ(outcome(), Kind::kFailed);
  Begin({"bill"}, {.hold_at_least = seconds(5)});
  EXPECT_EQ(Work(End::kLost).kind, kUnregister);
  EXPECT_EQ(outcome(), Kind::kLost);
}

TEST_F(AttemptTest, EachLaterTermIsAskedToRecordEvenWhileItIsUncertain) {
  Work();
  Answer();
  EXPECT_EQ(Step(seconds(38)).kind, kNone);
  Renew(9);
  status_.certainty = Certainty::kUncertain;
  status_.generation = 0;
  EXPECT_THAT(Step(), FieldsAre(kRecord, 9));
  status_.runs = {"bill now pod-b 0"};
  EXPECT_THAT(Answer(), FieldsAre(kUnregister, 7));
  EXPECT_THAT(attempt_->outcome(), FieldsAre(Kind::kRepeated, "pod-b"));
}

TEST_F(AttemptTest,
       RecordingEndsAfterFiveLeaseDurationsAndAtLeastThirtySeconds) {
  for (const auto& [duration, limit] : {std::pair{15, 75}, {3, 30}}) {
    status_.lease_duration = seconds(duration);
    Begin();
    Work();
    Answer();
    EXPECT_EQ(attempt_->NextDeadline(now_), seconds(limit));
    EXPECT_EQ(Step(seconds(limit) - Duration{1}).kind, kNone);
    EXPECT_EQ(Step(Duration{1}).kind, kUnregister);
    EXPECT_THAT(attempt_->outcome(),
                FieldsAre(Kind::kUnrecorded, HasSubstr("no longer held")));
  }
}

TEST_F(AttemptTest, ARejectedRecordIsFinal) {
  Work();
  Answer(Reply::kRejected);
  EXPECT_THAT(attempt_->outcome(), FieldsAre(Kind::kUnrecorded, "the error"));
  EXPECT_EQ(Step(milliseconds(50)).kind, kUnregister);
}

TEST_F(AttemptTest, ALateRejectionDoesNotChangeTheOutcome) {
  Work();
  status_.runs = {"bill now pod-a 0"};
  EXPECT_EQ(Step().kind, kNone);
  Answer(Reply::kRejected);
  EXPECT_EQ(outcome(), Kind::kSucceeded);
}

TEST_F(AttemptTest, ASignalLeavesTwoSecondsForTheRecordAndNoneForTheHold) {
  Begin({"bill"}, {.hold_at_least = seconds(9)});
  Work();
  attempt_->Hurry(now_);
  Step(milliseconds(1990));
  attempt_->Hurry(now_);
  EXPECT_EQ(Answer(Reply::kTryAgain).kind, kNone);
  EXPECT_EQ(attempt_->NextDeadline(now_), milliseconds(10));
  EXPECT_EQ(Step(milliseconds(50)).kind, kUnregister);
  EXPECT_THAT(attempt_->outcome(),
              FieldsAre(Kind::kUnrecorded, HasSubstr("does not show it")));
}

TEST_F(AttemptTest, AHoldCountsFromTheRegistrationAndEndsWithTheTerm) {
  Begin({}, {.hold_at_least = seconds(20)});
  EXPECT_EQ(Work(End::kFailed).kind, kNone);
  EXPECT_EQ(attempt_->NextDeadline(now_), seconds(15));
  Step(seconds(9));
  Renew();
  EXPECT_EQ(Step(seconds(11) - Duration{1}).kind, kNone);
  EXPECT_EQ(Step(Duration{1}).kind, kUnregister);
  Begin({}, {.hold_at_least = seconds(20)});
  Work();
  Renew(8);
  EXPECT_EQ(Step().kind, kUnregister);
}

TEST_F(AttemptTest, OnlyACallerOutsideTheSidecarGivesUpUnregistering) {
  for (const bool outside : {false, true}) {
    Begin({}, {.outlives_sidecar = outside});
    Work();
    Step(seconds(2) - Duration{1});
    EXPECT_EQ(attempt_->phase(), Phase::kFinishing);
    Step(Duration{1});
    EXPECT_EQ(attempt_->phase() == Phase::kFinished, outside);
    EXPECT_TRUE(attempt_->registered());
  }
}

}  // namespace
}  // namespace tenure::work
