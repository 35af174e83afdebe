// Results that arrive after another pod has listed their attempt as
// interrupted.
#include <gtest/gtest.h>

#include "tests/unit/group/job_rules_scene.h"

namespace tenure::group {
namespace {

class LateJobResult : public JobRules {
 protected:
  // Begins an attempt whose lock is gone 10 s later, and returns its result.
  JobResult CutOff(Ending outcome, WallTime start) {
    Turn(start);
    JobResult late = Ended(outcome, start);
    Turn({start.since_epoch + 10s});
    return late;
  }
};

TEST_F(LateJobResult, AFailureRevivesNoFiringThatHasEnded) {
  spec_.resumes = 0;
  spec_.retries = 1;
  EndAttempt(CutOff(Ending::kFailed, At(0s)), spec_, &record_);
  EXPECT_EQ(record_.results.at(0).outcome, Ending::kFailed);
  EXPECT_EQ(Due(), At(24h));
}

TEST_F(LateJobResult, AFailureLeavesARunningResume) {
  const JobResult late = CutOff(Ending::kFailed, At(0s));
  Turn(At(40s));
  EndAttempt(late, spec_, &record_);
  EXPECT_TRUE(IsRunning(record_));
}

TEST_F(LateJobResult, ASuccessLeavesTheResumeOfTheNextFiring) {
  const JobResult late = CutOff(Ending::kSucceeded, At(0s));
  CutOff(Ending::kFailed, At(24h));
  EndAttempt(late, spec_, &record_);
  EXPECT_EQ(Due(), At(24h + 40s));
}

TEST_F(LateJobResult, ASuccessLeavesTheRetryOfAnotherRequestedRun) {
  spec_.resumes = 0;
  spec_.retries = 1;
  record_.requested = At(-48h);
  const JobResult late = CutOff(Ending::kSucceeded, At(-2h));
  record_.requested = At(-24h);
  Turn(At(-1h));
  End(Ending::kFailed, At(-1h));
  EndAttempt(late, spec_, &record_);
  EXPECT_EQ(Turn(At(-1h + 30s)), At(-24h));
}

// The operator's clock is ahead, so the run begins before the firing.
TEST_F(LateJobResult, ARequestedRunDoesNotStandForTheFiringOfItsTime) {
  record_.requested = At(0h);
  const JobResult late = CutOff(Ending::kSucceeded, At(-10s));
  End(Ending::kInterrupted, At(5s));
  EndAttempt(late, spec_, &record_);
  EXPECT_FALSE(IsRepeated(record_, late));
  EXPECT_EQ(Due(), At(35s));
}

TEST_F(LateJobResult, AResumeThatHasEndedIsARepeatAndAWithdrawnOneIsNot) {
  const JobResult late = CutOff(Ending::kSucceeded, At(0s));
  Turn(At(40s));
  WithdrawAttempt("pod:3", &record_);
  EXPECT_FALSE(IsRepeated(record_, late));
  Turn(At(50s));
  End(Ending::kSucceeded, At(60s));
  EXPECT_TRUE(IsRepeated(record_, late));
}

}  // namespace
}  // namespace tenure::group
