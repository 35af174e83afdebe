// What a member logs and counts for each write to a job's record.
#include "sidecar/core/group/jobs/job_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/group/job_rules_scene.h"
#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::HasSubstr;

class JobLog : public JobRules {
 protected:
  // The lines for a write with the changes since the last call.
  std::string Logged() {
    LogResults(AddedResults(std::exchange(written_, record_), record_), record_,
               &context_);
    std::string lines;
    for (const Notice& notice : std::exchange(context_.out.notices, {})) {
      lines += notice.detail + "\n";
    }
    return lines;
  }

  Context context_{TestOptions()};
  JobRecord written_;
};

TEST_F(JobLog, AFailureOfARequestedRunSaysWhetherARetryFollows) {
  spec_.retries = 1;
  record_.paused = true;
  record_.requested = At(-48h);
  Turn(At(0s));
  End(Ending::kFailed, At(0s));
  EXPECT_THAT(Logged(), HasSubstr("next attempt is at 2024-10-04T00:00:30Z"));
  Turn(At(30s));
  End(Ending::kFailed, At(30s));
  EXPECT_THAT(Logged(), HasSubstr("no further attempt"));
}

TEST_F(JobLog, AFiringThatFailsDuringAPauseIsPromisedNoRetry) {
  spec_.retries = 1;
  Turn(At(0s));
  record_.paused = true;
  End(Ending::kFailed, At(1s));
  EXPECT_THAT(Logged(), HasSubstr("no further attempt"));
}

TEST_F(JobLog, TheNextFiringIsNotReportedAsAResume) {
  Turn(At(0h));
  Turn(At(24h));
  EXPECT_THAT(Logged(), HasSubstr("no further attempt"));
}

TEST_F(JobLog, ALateFailureSaysThatItsResumeHasBegun) {
  Turn(At(0s));
  const JobResult late = Ended(Ending::kFailed, At(1s));
  Turn(At(10s));
  EXPECT_THAT(Logged(), HasSubstr("next attempt is at 2024-10-04T00:00:40Z"));
  Turn(At(40s));
  EndAttempt(late, spec_, &record_);
  EXPECT_THAT(Logged(), HasSubstr("its next attempt has begun"));
}

TEST_F(JobLog, AGapThatGrowsCountsOnlyItsNewMisses) {
  Turn(At(2h));
  Logged();
  Turn(At(50h));
  EXPECT_THAT(Logged(), HasSubstr("k: 2, the last of them"));
  EXPECT_EQ(context_.stats.firings_missed, 3);
}

TEST_F(JobLog, MissesThatWereNotStoredAreNotCounted) {
  Turn(At(2h));
  const JobRecord stored = record_;
  Turn(At(50h));
  LogResults(AddedResults(stored, record_), stored, &context_);
  EXPECT_EQ(context_.stats.firings_missed, 0);
}

// An edit lists the firing, and so does an old pod after a requested run.
TEST_F(JobLog, AMissThatBeginsTwoGapsIsCountedOnce) {
  const cron::JobSpec other = Every("7h");
  record_.requested = At(-48h);
  Turn({&other, At(1s), false}, At(1s));
  End(Ending::kSucceeded, At(48h));
  Logged();
  Turn(At(48h));
  Logged();
  EXPECT_EQ(context_.stats.firings_missed, 2);
  EXPECT_EQ(Logged(), "");
  EXPECT_EQ(context_.stats.firings_missed, 2);
}

TEST_F(JobLog, AShorterGapFromTheSameFiringAddsNoMiss) {
  const cron::JobSpec second = Every("7m");
  const cron::JobSpec third = Every("11m");
  Turn({&second, At(2h), false}, At(2h));
  record_.requested = At(-48h);
  Turn({&third, At(3h), false}, At(3h));
  End(Ending::kSucceeded, At(3h));
  Logged();
  Turn(At(3h));
  ASSERT_EQ(record_.results.at(0).missed, 1);
  EXPECT_EQ(Logged(), "");
  EXPECT_EQ(Logged(), "");
  EXPECT_EQ(context_.stats.firings_missed, 2);
}

}  // namespace
}  // namespace tenure::group
