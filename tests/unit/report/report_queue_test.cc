#include "sidecar/daemon/report/report_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace tenure::report {
namespace {

using std::chrono::seconds;
using ReportKind = Report::Kind;
using Verdict = ReportQueue::Verdict;

constexpr Duration kNever = Duration::max();

Instant Later(Duration time) { return {time, time}; }

// It remembers the last report taken, so that a test can respond to it.
class TestQueue : public ReportQueue {
 public:
  TestQueue() : ReportQueue(1) {}

  std::optional<Report> Take(const Instant& now) {
    std::optional<Report> report = ReportQueue::Take(now);
    if (report) taken_ = *report;
    return report;
  }
  Verdict Answered(int status, Duration retry_after, const Instant& now) {
    return OnResponse(taken_, status, retry_after, now);
  }

 private:
  Report taken_;
};

Report OneAttempt(int id, const std::string& lease = "a") {
  Report report{.kind = ReportKind::kAttempts, .lease = lease};
  report.attempts.emplace_back().id = std::to_string(id);
  return report;
}

Report Status(std::int64_t generation, const std::string& lease = "a") {
  Report report{.kind = ReportKind::kStatus, .lease = lease};
  report.status.emplace();
  report.status->generation = generation;
  return report;
}

Report NumberedEvent(int number, ReportKind kind = ReportKind::kPodEvent) {
  Report report{.kind = kind};
  report.event = Event{"LeaseLost", true, std::to_string(number), {}};
  return report;
}

TEST(ReportQueue, KeepsTheNewestStatusOfEachLease) {
  TestQueue queue;
  queue.Put(Status(1));
  queue.Put(Status(5, "b"));
  queue.Put(Status(2));
  EXPECT_EQ(queue.Take(Later(seconds(1)))->status->generation, 2);
  EXPECT_FALSE(queue.Take(Later(seconds(1))));  // one at a time
  EXPECT_EQ(queue.Answered(200, {}, Later(seconds(1))), Verdict::kDelivered);
  EXPECT_EQ(queue.Take(Later(seconds(1)))->status->generation, 5);
}

TEST(ReportQueue, AStatusThatFailedGivesWayToANewerOne) {
  TestQueue queue;
  queue.Put(Status(1));
  ASSERT_TRUE(queue.Take(Later(seconds(1))));
  queue.Put(Status(2));
  EXPECT_EQ(queue.Answered(0, {}, Later(seconds(1))), Verdict::kAgain);
  EXPECT_EQ(queue.Take(Later(seconds(3)))->status->generation, 2);
  queue.Answered(200, {}, Later(seconds(3)));
  EXPECT_EQ(queue.DueIn(Later(seconds(3))), kNever);
}

TEST(ReportQueue, KeepsTheNewestEventsInTheirOrder) {
  TestQueue queue;
  const int more = static_cast<int>(ReportQueue::kMostEvents) + 3;
  for (int i = 0; i < more; ++i) queue.Put(NumberedEvent(i));
  for (int i = 3; i < more; ++i) {
    const std::optional<Report> report = queue.Take(Later(seconds(1)));
    ASSERT_TRUE(report);
    EXPECT_EQ(report->event->note, std::to_string(i));
    queue.Answered(201, {}, Later(seconds(1)));
  }
  EXPECT_FALSE(queue.Take(Later(seconds(1))));
}

TEST(ReportQueue, BacksOffWhileTheServerDoesNotAnswerAndGoesOnAfter) {
  TestQueue queue;
  queue.Put(Status(1));
  Duration now = seconds(1);
  Duration longest{0};
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(queue.Take(Later(now))) << i;
    EXPECT_EQ(queue.Answered(i % 2 == 0 ? 0 : 503, {}, Later(now)),
              Verdict::kAgain);
    const Duration wait = queue.DueIn(Later(now));
    EXPECT_GE(wait, backoff::kReport.first);
    EXPECT_LE(wait, 2 * backoff::kReport.longest);
    EXPECT_TRUE(queue.Idle(Topic::kTenure,
                           Later(now)));  // nothing to wait for at an exit
    longest = std::max(longest, wait);
    now += wait;
  }
  EXPECT_GE(longest, backoff::kReport.longest);
  ASSERT_TRUE(queue.Take(Later(now)));
  EXPECT_EQ(queue.Answered(200, {}, Later(now)), Verdict::kDelivered);
}

TEST(ReportQueue, WaitsAsLongAsAThrottlingServerAsks) {
  TestQueue queue;
  queue.Put(Status(1));
  ASSERT_TRUE(queue.Take(Later(seconds(1))));
  EXPECT_EQ(queue.Answered(429, seconds(30), Later(seconds(1))),
            Verdict::kAgain);
  EXPECT_EQ(queue.DueIn(Later(seconds(1))), seconds(30));
}

TEST(ReportQueue, MakesATenureThatIsMissingAndThenWritesItsStatus) {
  TestQueue queue;
  queue.Put(Status(1));
  const Instant now = Later(seconds(1));
  EXPECT_FALSE(queue.Take(now)->prepare);
  EXPECT_EQ(queue.Answered(404, {}, now), Verdict::kAgain);
  EXPECT_TRUE(queue.Take(now)->prepare);
  EXPECT_EQ(queue.Answered(201, {}, now), Verdict::kAgain);
  EXPECT_FALSE(queue.Take(now)->prepare);
  EXPECT_EQ(queue.Answered(200, {}, now), Verdict::kDelivered);
}

// A job that ends at once leaves little time to report.
TEST(ReportQueue, ATenureThatWasMissingIsMadeBeforeTheFirstStatusIsTried) {
  TestQueue queue;
  const Instant now = Later(seconds(1));
  queue.Put({.kind = ReportKind::kReadTenure, .lease = "a"});
  ASSERT_TRUE(queue.Take(now));
  EXPECT_EQ(queue.Answered(404, {}, now), Verdict::kDropped);
  queue.Put(Status(1));
  EXPECT_TRUE(queue.Take(now)->prepare);
  EXPECT_EQ(queue.Answered(201, {}, now), Verdict::kAgain);
  EXPECT_FALSE(queue.Take(now)->prepare);
  EXPECT_EQ(queue.Answered(200, {}, now), Verdict::kDelivered);
  queue.Put(Status(2));
  EXPECT_FALSE(queue.Take(now)->prepare);
}

TEST(ReportQueue, AMissingRightIsSaidOnceAndTheReportsComeWhenItIsGiven) {
  for (const int status : {403, 404}) {
    TestQueue queue;
    queue.Put(Status(1));
    Duration now = seconds(1);
    int said = 0;
    for (int i = 0; i < 20; ++i) {
      now += queue.DueIn(Later(now));
      ASSERT_TRUE(queue.Take(Later(now)));
      if (queue.Answered(status, {}, Later(now)) == Verdict::kRefused) ++said;
    }
    EXPECT_EQ(said, 1);
    queue.Put(Status(2));
    const Duration wait = queue.DueIn(Later(now));
    EXPECT_GE(wait, ReportQueue::kLongestRefusal / 2);
    EXPECT_LE(wait, ReportQueue::kLongestRefusal);
    queue.Put(NumberedEvent(1));  // another topic does not wait for it
    ASSERT_EQ(queue.Take(Later(now))->kind, ReportKind::kPodEvent);
    queue.Answered(201, {}, Later(now));
    now += wait;
    EXPECT_EQ(queue.Take(Later(now))->status->generation, 2);
    queue.Answered(200, {}, Later(now));
    queue.Put(Status(3));
    EXPECT_EQ(queue.DueIn(Later(now)), Duration{0});
  }
}

TEST(ReportQueue, ARightThatWasAwayForAMomentCostsNoReport) {
  TestQueue queue;
  queue.Put(NumberedEvent(1));
  Duration now = seconds(1);
  while (now < seconds(15)) {
    ASSERT_TRUE(queue.Take(Later(now)));
    queue.Answered(403, {}, Later(now));
    now += queue.DueIn(Later(now));
  }
  EXPECT_LE(now, seconds(40));
  EXPECT_EQ(queue.Take(Later(now))->event->note, "1");
}

TEST(ReportQueue, AStatusThatTheRulesRefuseIsDropped) {
  TestQueue queue;
  queue.Put(Status(1));
  ASSERT_TRUE(queue.Take(Later(seconds(1))));
  EXPECT_EQ(queue.Answered(422, {}, Later(seconds(1))), Verdict::kDropped);
  EXPECT_EQ(queue.DueIn(Later(seconds(1))), kNever);
  EXPECT_TRUE(queue.Idle(Topic::kTenure, Later(seconds(1))));
}

TEST(ReportQueue, AConflictIsTriedAgainUnlessItIsOfAnEventThatArrived) {
  TestQueue queue;
  queue.Put(Status(1));
  ASSERT_TRUE(queue.Take(Later(seconds(1))));
  EXPECT_EQ(queue.Answered(409, {}, Later(seconds(1))), Verdict::kAgain);
  ASSERT_TRUE(queue.Take(Later(seconds(3))));
  queue.Answered(200, {}, Later(seconds(3)));
  queue.Put(NumberedEvent(1));
  ASSERT_TRUE(queue.Take(Later(seconds(3))));
  EXPECT_EQ(queue.Answered(409, {}, Later(seconds(3))), Verdict::kDropped);
}

TEST(ReportQueue, AskingForATenureThatIsMissingEndsNothing) {
  TestQueue queue;
  for (int i = 0; i < 2 * ReportQueue::kFewRefusals; ++i) {
    queue.Put({.kind = ReportKind::kReadTenure, .lease = "a"});
    ASSERT_TRUE(queue.Take(Later(seconds(1))));
    EXPECT_EQ(queue.Answered(404, {}, Later(seconds(1))), Verdict::kDropped);
  }
}

TEST(ReportQueue, AnEventIsToldAlsoWhereItsLeaseCannotBeRead) {
  TestQueue queue;
  Report report = NumberedEvent(1, ReportKind::kLeaseEvent);
  report.prepare = true;
  queue.Put(report);
  const Instant now = Later(seconds(1));
  EXPECT_TRUE(queue.Take(now)->prepare);
  EXPECT_EQ(queue.Answered(404, {}, now), Verdict::kAgain);
  EXPECT_FALSE(queue.Take(now)->prepare);
  EXPECT_EQ(queue.Answered(201, {}, now), Verdict::kDelivered);
}

TEST(ReportQueue, WhatWaitsForItsTimeCanBeWithdrawn) {
  TestQueue queue;
  Report later = Status(1);
  later.not_before = Deadline{Later(seconds(1)), seconds(5)};
  queue.Put(later);
  queue.Put(Status(7, "b"));
  EXPECT_EQ(queue.Take(Later(seconds(2)))->lease, "b");
  queue.Answered(200, {}, Later(seconds(2)));
  EXPECT_EQ(queue.DueIn(Later(seconds(2))), seconds(4));
  EXPECT_FALSE(queue.Take(Later(seconds(5))));
  queue.CancelStatus("a");
  EXPECT_FALSE(queue.Take(Later(seconds(9))));
}

TEST(ReportQueue, AReportInFlightHoldsUpNoOtherTopic) {
  ReportQueue queue(1);
  const Instant now = Later(seconds(1));
  for (const ReportKind kind : {ReportKind::kPodEvent, ReportKind::kStatus,
                                ReportKind::kAttempts, ReportKind::kLabel}) {
    queue.Put({.kind = kind});
    const Report taken = queue.Take(now).value();
    EXPECT_EQ(taken.kind, kind);
    EXPECT_FALSE(queue.Idle(taken.topic(), now));
    queue.Put({.kind = kind});
    EXPECT_EQ(queue.DueIn(now), kNever);
  }
}

TEST(ReportQueue, TheExitWaitsForADelayedLabelButNotForAFailedOne) {
  TestQueue queue;
  queue.SetLabel(LabelPatch{.not_before = {Later(seconds(1)), seconds(1)}});
  EXPECT_FALSE(queue.Take(Later(seconds(1))));
  EXPECT_FALSE(queue.Idle(Topic::kLabel, Later(seconds(1))));
  const Instant now = Later(seconds(2));
  ASSERT_TRUE(queue.Take(now));
  queue.Answered(0, seconds(0), now);
  EXPECT_TRUE(queue.Idle(Topic::kLabel, now));
  queue.SetLabel(std::nullopt);
  EXPECT_EQ(queue.DueIn(now), kNever);
}

TEST(ReportQueue, ResumeEndsThePauseOfAFailureButNotOfARefusal) {
  for (const int status : {0, 403}) {
    TestQueue queue;
    const Instant now = Later(seconds(1));
    queue.SetLabel(LabelPatch{});
    ASSERT_TRUE(queue.Take(now));
    queue.Answered(status, seconds(0), now);
    queue.Resume(Topic::kLabel);
    EXPECT_EQ(queue.Take(now).has_value(), status == 0);
  }
}

TEST(ReportQueue, AFailedStatusPausesNeitherTheLabelNorAttempts) {
  for (const int status : {0, 403, 429, 503}) {
    TestQueue queue;
    const Instant now = Later(seconds(1));
    queue.Put(Status(1));
    ASSERT_TRUE(queue.Take(now));
    queue.Answered(status, seconds(30), now);
    queue.Put({.kind = ReportKind::kLabel});
    queue.Put(OneAttempt(1));
    EXPECT_EQ(queue.Take(now).value().kind, ReportKind::kLabel);
    EXPECT_EQ(queue.Take(now).value().kind, ReportKind::kAttempts);
    EXPECT_FALSE(queue.Take(now));
  }
}

TEST(ReportQueue, AStatusGoesBeforeOlderEvents) {
  ReportQueue queue(1);
  queue.Put(NumberedEvent(1));
  queue.Put(Status(1));
  EXPECT_EQ(queue.Take(Later(seconds(1))).value().kind, ReportKind::kStatus);
  EXPECT_EQ(queue.Take(Later(seconds(1))).value().kind, ReportKind::kPodEvent);
}

TEST(ReportQueue, RunsAreSpacedOutAfterABurstExceptAtTheExit) {
  ReportQueue queue(1);
  const Instant now = Later(seconds(1));
  for (int i = 0; i < ReportQueue::kRunBurst; ++i) {
    queue.Put(OneAttempt(i));
    queue.OnWritten(queue.Take(now).value(), {}, now);
  }
  for (int i = 0; i < 100; ++i) queue.Put(OneAttempt(i));
  EXPECT_EQ(queue.DueIn(now), ReportQueue::kRunInterval);
  queue.PrepareForExit();
  const Report merged = queue.Take(now).value();
  ASSERT_EQ(merged.attempts.size(), status::kMaxAttempts);
  EXPECT_EQ(merged.attempts.back().id, "99");
}

TEST(ReportQueue, FailedAttemptsAreKeptInOrderAndPauseOnlyTheirLease) {
  for (const auto& [code, pause] :
       {std::pair(ErrorCode::kUnavailable, ReportQueue::kRunRetryDelay),
        std::pair(ErrorCode::kForbidden, ReportQueue::kLongestRefusal)}) {
    ReportQueue queue(1);
    const Instant now = Later(seconds(1));
    queue.Put(OneAttempt(0));
    const Report first = queue.Take(now).value();
    queue.Put(OneAttempt(1));
    queue.OnWritten(first, Fail(code, "no"), now);
    queue.Put(OneAttempt(2));
    queue.Put(OneAttempt(9, "b"));
    queue.OnWritten(queue.Take(now).value(), {}, now);
    EXPECT_EQ(queue.DueIn(now), pause);
    const Report again = queue.Take(Later(seconds(1) + pause)).value();
    EXPECT_TRUE(again.failed);
    std::string ids;
    for (const status::Attempt& one : again.attempts) ids += one.id;
    EXPECT_EQ(ids, "012");
  }
}

}  // namespace
}  // namespace tenure::report
