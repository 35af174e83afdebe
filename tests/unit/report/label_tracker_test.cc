#include "sidecar/daemon/report/label_tracker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace tenure::report {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class LabelTrackerTest : public testing::Test {
 protected:
  static Instant At(int second) {
    return {std::chrono::seconds(second), std::chrono::seconds(second)};
  }

  std::string Next() const {
    const std::optional<LabelPatch> patch = tracker_->Next();
    if (!patch) return "";
    if (patch->dry_run) return "read " + patch->pod + patch->predecessor_uid;
    return patch->pod + (patch->holder ? " holder" : " standby") +
           (patch->version.empty() ? "" : " if " + patch->version);
  }
  int Respond(int status, const std::string& version = "7", bool held = true) {
    return tracker_->OnResponse(tracker_->Next().value(), status, version,
                                held);
  }
  std::vector<std::string> AcceptAll() {
    std::vector<std::string> sent;
    while (tracker_->Next() && sent.size() < 10) {
      sent.push_back(Next());
      Respond(200);
    }
    return sent;
  }
  // Leaves the pod labelled as the holder, with its predecessor still to mark.
  void Succeed(const std::string& identity) {
    AcceptAll();
    tracker_->OnHolderSeen(identity);
    tracker_->OnAcquired(At(0));
    ASSERT_EQ(Next(), "b holder");
    Respond(200);
  }

  std::optional<LabelTracker> tracker_{std::in_place, "b", true};
};

TEST_F(LabelTrackerTest, AStandbyResetsItsLabelAndThenSendsNothing) {
  tracker_->OnHolderSeen("a_1_x");
  EXPECT_THAT(AcceptAll(), ElementsAre("read b", "b standby if 7"));
  tracker_->OnHolderSeen("c_3_x");
  tracker_->OnEnded(false, At(1));
  EXPECT_FALSE(tracker_->OnRenewal(At(100)));
  EXPECT_THAT(AcceptAll(), IsEmpty());
}

TEST_F(LabelTrackerTest, AHolderHasItsLabelOnlyWhileItServes) {
  AcceptAll();
  tracker_->OnServing(false, At(0));
  tracker_->OnHolderSeen("a_1_x");
  tracker_->OnAcquired(At(1));
  ASSERT_EQ(Next(), "read a1");
  Respond(200);
  EXPECT_EQ(tracker_->Next().value().not_before.Remaining(At(1)),
            LabelTracker::kSuccessorFirst);
  EXPECT_THAT(AcceptAll(), ElementsAre("a standby if 7"));
  tracker_->OnRenewal(At(100));
  EXPECT_THAT(AcceptAll(), IsEmpty());
  tracker_->OnServing(true, At(101));
  EXPECT_THAT(AcceptAll(), ElementsAre("b holder"));
  tracker_->OnServing(false, At(102));
  EXPECT_THAT(AcceptAll(), ElementsAre("read b", "b standby if 7"));
  tracker_->OnServing(true, At(103));
  EXPECT_THAT(AcceptAll(), ElementsAre("b holder"));
}

TEST_F(LabelTrackerTest, ASuccessorLabelsItselfAndThenMarksTheLastHolder) {
  AcceptAll();
  for (const char* identity : {"c_3_x", "a_1_x", "", "b_2_x"}) {
    tracker_->OnHolderSeen(identity);
  }
  tracker_->OnAcquired(At(0));
  for (const int status : {0, 403}) {
    EXPECT_EQ(Respond(status), status);
  }
  EXPECT_THAT(AcceptAll(),
              ElementsAre("b holder", "read a1", "a standby if 7"));
}

TEST_F(LabelTrackerTest, ItsOwnNameAndOtherElectorsAreNotMarked) {
  for (const char* identity : {"b_1_x", "a_uuid", "a", "__", "_1_x"}) {
    Succeed(identity);
    EXPECT_EQ(Next(), "") << identity;
    tracker_->OnEnded(false, At(1));
  }
}

TEST_F(LabelTrackerTest, WithSeveralHoldersAPodMindsOnlyItsOwnLabel) {
  tracker_.emplace("b", false);
  Succeed("a_1_x");
  tracker_->OnAcquired(At(1));  // another of its leases
  EXPECT_EQ(Next(), "");
  tracker_->OnEnded(true, At(2));
  EXPECT_TRUE(tracker_->Next().value().not_before.Passed(At(2)));
}

TEST_F(LabelTrackerTest, AVersionCountsOnlyIfTheLeaseWasStillHeld) {
  Succeed("a_1_x");
  EXPECT_EQ(Respond(200, "7", false), 0);
  EXPECT_EQ(Next(), "read a1");
  Respond(200);
  tracker_->OnEnded(false, At(1));
  EXPECT_THAT(AcceptAll(), ElementsAre("read b", "b standby if 7"));
}

TEST_F(LabelTrackerTest, AResponseAboutAnEarlierPredecessorIsIgnored) {
  for (const int status : {200, 404}) {
    Succeed("a_1_x");
    const LabelPatch in_flight = tracker_->Next().value();
    tracker_->OnHolderSeen("a_9_x");
    tracker_->OnResponse(in_flight, status, "5", true);
    EXPECT_EQ(Next(), "read a9");
    tracker_->OnEnded(false, At(1));
  }
}

TEST_F(LabelTrackerTest, APredecessorThatCannotBeMarkedIsGivenUpQuietly) {
  for (const int status : {200, 400, 403, 404, 422}) {
    Succeed("a_1_x");
    EXPECT_EQ(Respond(status, ""), 200);
    EXPECT_EQ(Next(), "");
    tracker_->OnEnded(false, At(1));
  }
}

TEST_F(LabelTrackerTest, AFailedMarkReadsTheVersionAgain) {
  Succeed("a_1_x");
  for (const int status : {0, 429, 503}) {
    Respond(200);
    EXPECT_EQ(Respond(status), status);
    EXPECT_EQ(Next(), "read a1");
  }
}

TEST_F(LabelTrackerTest, OnlyTheFirstConflictsAreRetriedAtOnce) {
  for (int i = 0; i < LabelTracker::kQuickRetries + 2; ++i) {
    ASSERT_EQ(Next(), "read b");
    Respond(200);
    EXPECT_EQ(Respond(409), i < LabelTracker::kQuickRetries ? 200 : 409);
  }
  Succeed("a_1_x");
  Respond(200);
  EXPECT_EQ(Respond(409), 200);
}

TEST_F(LabelTrackerTest, EachTermChangesThePodEvenIfItsLabelNeverLeft) {
  Succeed("");
  tracker_->OnRenewal(At(60));
  const LabelPatch in_flight = tracker_->Next().value();
  tracker_->OnEnded(true, At(61));
  tracker_->OnAcquired(At(61));
  tracker_->OnResponse(in_flight, 200, "5", true);
  EXPECT_TRUE(tracker_->Next().value().not_before.Passed(At(61)));
  EXPECT_THAT(AcceptAll(), ElementsAre("read b", "b standby if 7", "b holder"));
}

TEST_F(LabelTrackerTest, OnlyAReleaseLetsTheSuccessorGoFirst) {
  for (const bool released : {true, false}) {
    Succeed("");
    tracker_->OnEnded(released, At(1));
    tracker_->OnEnded(false, At(1));  // the release is acknowledged
    EXPECT_EQ(tracker_->Next().value().not_before.Remaining(At(1)),
              released ? LabelTracker::kSuccessorFirst : Duration{0});
  }
}

TEST_F(LabelTrackerTest, AHolderRepeatsItsLabelOnceAMinute) {
  Succeed("");
  std::vector<int> times;
  for (int second = 2; second <= 200; second += 2) {
    if (!tracker_->OnRenewal(At(second))) continue;
    times.push_back(second);
    EXPECT_THAT(AcceptAll(), ElementsAre("b holder"));
  }
  EXPECT_THAT(times, ElementsAre(60, 120, 180));
}

TEST_F(LabelTrackerTest, AFailedPatchIsRepeatedSoon) {
  for (const int status : {0, 400, 403, 409, 422, 503}) {
    AcceptAll();
    tracker_->OnAcquired(At(0));
    Respond(status);
    EXPECT_FALSE(tracker_->OnRenewal(At(7))) << status;
    EXPECT_TRUE(tracker_->OnRenewal(At(8))) << status;
    EXPECT_THAT(AcceptAll(), ElementsAre("b holder")) << status;
    EXPECT_FALSE(tracker_->OnRenewal(At(67))) << status;
    tracker_->OnEnded(false, At(67));
  }
}

TEST_F(LabelTrackerTest, AFailedMarkOfThePredecessorIsRepeatedSoon) {
  Succeed("a_1_x");
  Respond(503);
  EXPECT_TRUE(tracker_->OnRenewal(At(8)));
}

TEST_F(LabelTrackerTest, WithoutDryRunsThePodIsStillLabelled) {
  tracker_->OnAcquired(At(0));
  Respond(400);
  EXPECT_THAT(AcceptAll(), ElementsAre("b standby", "b holder"));
}

TEST_F(LabelTrackerTest, ALabelIsStaleFromAFailedRemovalUntilItIsRight) {
  Respond(403);
  EXPECT_FALSE(tracker_->stale());  // it never was the holder's
  Succeed("");
  tracker_->OnEnded(false, At(1));
  EXPECT_FALSE(tracker_->stale());
  Respond(403);
  EXPECT_TRUE(tracker_->stale());
  tracker_->OnAcquired(At(2));
  EXPECT_FALSE(tracker_->stale());
  tracker_->OnEnded(false, At(3));
  Respond(0);
  EXPECT_TRUE(tracker_->stale());
  AcceptAll();
  EXPECT_FALSE(tracker_->stale());
}

}  // namespace
}  // namespace tenure::report
