// When a pod takes its turn at a job that other pods serve, too.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sidecar/core/group/jobs/job_rules.h"
#include "tests/unit/group/job_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;

class ReplicatedJob : public ScheduledJob {
 protected:
  ReplicatedJob() {
    Declare("1");
    AddMember("other");
  }

  void ListResult(JobResult::Outcome outcome, const std::string& holder) {
    JobRecord record = Record();
    JobResult& result = *record.results.emplace(record.results.begin());
    result.outcome = outcome;
    result.holder = holder;
    Edit(record);
  }
  Duration DelayOfTheTurn() {
    Pass(59s);
    return RunUntilSent("create g.lock.a") - 1s;
  }
  void LetOtherLock() {
    Pass(59s);
    Put(LeaseOf("g.lock.a", "other"));
    Pass(1s);
  }
  void StoreAttemptOf(const std::string& holder) {
    JobRecord record = Record();
    TakeTurn({&spec_, record.since, true}, now.wall, holder, &record);
    Edit(record);
    TakeSent();
  }
  void StoreScheduleOf(const std::string& holder) {
    JobRecord record = Record();
    record.schedule = "@yearly";
    record.stored_by = holder;
    record.next = record.owed = WallIn(5000h);
    Edit(record);
  }
  void LoseTheWatch() {
    Withhold("list");
    Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  }
};

TEST_F(ReplicatedJob, ThePodOfTheLastSuccessTriesAtOnceEvenAfterMisses) {
  ListResult(JobResult::Outcome::kSucceeded, "me:1");
  ListResult(JobResult::Outcome::kMissed, "");
  EXPECT_EQ(DelayOfTheTurn(), 0s);
}

TEST_F(ReplicatedJob, OtherPodsLeaveItAHeadStart) {
  ListResult(JobResult::Outcome::kSucceeded, "me:1");
  ListResult(JobResult::Outcome::kSucceeded, "me2:1");
  const Duration delay = DelayOfTheTurn();
  EXPECT_GE(delay, 200ms);
  EXPECT_LT(delay, 300ms);
}

TEST_F(ReplicatedJob, ThePodOfTheLastFailureWaitsLongest) {
  ListResult(JobResult::Outcome::kFailed, "me:1");
  EXPECT_EQ(DelayOfTheTurn(), 500ms);
}

TEST_F(ReplicatedJob, PodsDoNotCreateARecordAllAtOnce) {
  Declare("2", "b");
  const Duration delay = RunUntilSent("create g.job.b");
  EXPECT_GE(delay, 200ms);
  EXPECT_LT(delay, 300ms);
}

TEST_F(ReplicatedJob, AnotherPodsAttemptCostsNoRequestUntilItsLockIsGone) {
  LetOtherLock();
  StoreAttemptOf("other:1");
  Pass(20s);
  EXPECT_THAT(TakeSent(), IsEmpty());
  Erase("g.lock.a");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
}

TEST_F(ReplicatedJob, WithoutTheWatchAPodAsksWhetherTheAttemptStillRuns) {
  LetOtherLock();
  StoreAttemptOf("other:1");
  LoseTheWatch();
  Pass(2s);
  EXPECT_THAT(TakeSent(), Contains("read g.lock.a"));
}

TEST_F(ReplicatedJob, APodQueuesBehindALockThatIsNotThatOfTheAttempt) {
  LetOtherLock();
  StoreAttemptOf("dead:1");
  Pass(2s);
  EXPECT_TRUE(Has("g.wait.a.me"));
}

TEST_F(ReplicatedJob, APodQueuesBehindALockThatCannotBeDecoded) {
  LetOtherLock();
  StoreAttemptOf("other:1");
  Put(LeaseOf("g.lock.a", ""));
  Pass(2s);
  EXPECT_TRUE(Has("g.wait.a.me"));
}

TEST_F(ReplicatedJob, APodLeavesTheQueueWhenAnotherBeginsTheFiring) {
  LetOtherLock();
  Pass(2s);
  EXPECT_TRUE(Has("g.wait.a.me"));
  StoreAttemptOf("other:1");
  EXPECT_FALSE(Has("g.wait.a.me"));
}

TEST_F(ReplicatedJob, ANewScheduleIsStoredWithoutAWarning) {
  Unlock("1");
  Pass(2min);
  TakeNotices();
  SetSchedule("@every 1h");
  Declare("2");
  EXPECT_THAT(TakeNotices(), ElementsAre("Declared a schedule"));
  Pass(1s);
  EXPECT_EQ(Record().schedule, "@every 1h");
}

TEST_F(ReplicatedJob, APodHasLeftEvenIfOneOfItsLocksRemains) {
  Put(LeaseOf("g.lock.b", "gone"));
  StoreScheduleOf("gone:1");
  Pass(1s);
  EXPECT_EQ(Record().schedule, "@every 1m");
}

TEST_F(ReplicatedJob, AStaleViewDoesNotShowThatAPodHasLeft) {
  StoreScheduleOf("gone:1");
  LoseTheWatch();
  Pass(5s);
  EXPECT_EQ(Record().schedule, "@yearly");
  Serve();
  EXPECT_EQ(Record().schedule, "@every 1m");
}

}  // namespace
}  // namespace tenure::group
