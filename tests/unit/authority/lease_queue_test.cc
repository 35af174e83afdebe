#include "sidecar/core/authority/policy/lease_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "tests/unit/authority/queue_bench.h"

namespace tenure {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

TEST_F(Queueing, OnlyAPodThatWasPassedOverStartsAQueue) {
  Begin();
  EXPECT_EQ(Queue(), "");
  Step(Watched{false});  // also between two requests of its client
  Hold("");
  Step(Watched{true});
  RunAnswering(100ms);
  EXPECT_EQ(Queue(), Own());
  Release(Queue() + "\nb 700");
  EXPECT_EQ(TimeToHold(), 0s);
  EXPECT_EQ(Queue(), "b 700");
}

TEST_F(Queueing, DeadPodsCostTheirTurnsOnce) {
  Begin("a 600\nb 700");
  EXPECT_EQ(Queue(), "a 600\nb 700\n" + Own());
  Release(Queue());
  EXPECT_EQ(TimeToHold(), 1300ms);
  EXPECT_EQ(Queue(), "a -\nb -");
}

TEST_F(Queueing, AFullQueueIsNotJoinedAndCostsLittleMoreThanALeaseDuration) {
  const std::string full = QueueText({{kMaxQueuedPods, {"a", 10s}}});
  Begin(full);
  EXPECT_EQ(Queue(), full);
  Release(full);
  EXPECT_EQ(TimeToHold(), 15500ms);
}

TEST_F(Queueing, TheOldestKeptPlaceMakesRoom) {
  const std::string rest = QueueText({{kMaxQueuedPods - 1, {"a", 1s}}});
  Begin("old -\n" + rest);
  EXPECT_EQ(Queue(), rest + "\n" + Own());
}

TEST_F(Queueing, AClosedQueueIsNotJoinedAndStaysClosed) {
  Begin("closed");
  Hold(Queue());
  RunAnswering(1s);
  Release(Queue());
  EXPECT_EQ(TimeToHold(), 0s);
  EXPECT_EQ(Queue(), "closed");
}

TEST_F(Queueing, APodThatHasMissedItsTurnReturnsWithALongerOne) {
  Begin(Place());
  ASSERT_EQ(Queue(), Own());
  Hold(ShortHash(Options().identity) + " -\nb 1");
  RunAnswering(100ms);
  EXPECT_EQ(Queue(), Own(2500) + "\nb 1");
}

TEST_F(Queueing, APodThatWasNotFirstReturnsWithTheSameTurn) {
  Begin("a 1");
  Hold("a -\n" + ShortHash(Options().identity) + " -");
  RunAnswering(100ms);
  EXPECT_EQ(Queue(), "a -\n" + Own());
}

TEST_F(Queueing, APodWithoutAWatchJoinsWithALongerTurn) {
  EXPECT_EQ(LeaseQueue(Options()).StartEdit(0s, /*polls=*/true, now.instant),
            Own(2500));
}

TEST_F(Queueing, APlaceWithoutATurnDoesNotProtectThePodsBehindIt) {
  Begin("closed");
  Release(ShortHash(Options().identity) + " -\nb 500");
  EXPECT_EQ(TimeToHold(), 500ms);
  EXPECT_EQ(Queue(), "b -");
}

TEST_F(Queueing, AnUrgentCallerWaitsOnlyForAShortOpenTurn) {
  for (const auto& [turn, wait] :
       {std::pair{"* 499", 499ms}, std::pair{"* 500", 0ms}}) {
    LeaseQueue queue(Options());
    LeaseRecord record = Free();
    record.renew_time = now.wall;
    record.queue = turn;
    queue.OnRecord({}, record, true, now);
    queue.OnUrgentCaller(now.instant);
    EXPECT_EQ(queue.TurnIn(now.instant, 0s), wait);
  }
}

TEST_F(Queueing, AProcessTakesItsPodsPlaceAndLeavesItWhenItsDemandEnds) {
  Begin(Place() + "\na 1");
  EXPECT_EQ(Queue(), Own() + "\na 1");
  Step(Watched{false});
  RunAnswering(1s);
  EXPECT_EQ(Queue(), Place() + "\na 1");
}

TEST_F(Queueing, AnUrgentCallerPassesDeadPodsWhichThenRequestNothing) {
  Begin("a 500\nb 500\nc 500");
  Step(Urgent{});
  Release(Queue());
  EXPECT_EQ(TimeToHold(), 500ms);
  Step(Watched{false});
  RunJob();
  RunAnswering(1s);
  EXPECT_EQ(Told(), Certainty::kHeld);
}

TEST_F(Queueing, APodWithoutDemandKeepsItsTurnForHalfASecond) {
  Begin("a 1");
  Step(Watched{false});
  Release("b 500\n" + Own());
  RunAnswering(499ms);
  EXPECT_EQ(Queue(), "b 500\n" + Own());
  RunAnswering(2ms);
  EXPECT_EQ(Queue(), "b 500\n" + Place());
}

TEST_F(Queueing, ManyDeadPodsCostTwoTurns) {
  Begin("a 600\nb 500\nc 500\nd 500\ne 500");
  Release(Queue());
  EXPECT_EQ(TimeToHold(), 1200ms);
  EXPECT_EQ(Queue(), "a -\nb -\nc -\nd -\ne -");
}

TEST_F(Queueing, APodLeavesBeforeItExitsAlsoAfterAConflict) {
  Begin("a 1");
  server.EditByHand([](LeaseRecord* record) { record->queue += "\nb 1"; });
  Step(Drain{});
  RunAnswering(0s);
  EXPECT_EQ(Queue(), "a 1\n" + Place() + "\nb 1");
  EXPECT_TRUE(core.Snapshot().finished);
}

TEST_F(Queueing, TheEntryOfACopyOfThisProcessStays) {
  Begin(Own());
  Step(Watched{false});
  RunAnswering(1s);
  EXPECT_EQ(Queue(), Own());
}

TEST_F(Queueing, TheEntryOfACopyStaysAfterThisProcessHasLeftTheQueue) {
  Begin("a 1");
  Step(Watched{false});
  RunAnswering(1s);
  Hold(Own());
  RunAnswering(1s);
  EXPECT_EQ(Queue(), Own());
}

TEST_F(Queueing, APodWithoutDemandIsNotPassedOver) {
  Begin();
  Step(Watched{false});
  RunAnswering(5s);
  Hold("");
  Step(Watched{true});
  RunAnswering(100ms);
  EXPECT_EQ(Queue(), "");
}

TEST_F(Queueing, AnAcquisitionEndsTheUrgency) {
  LeaseQueue queue(Options());
  queue.OnUrgentCaller(now.instant);
  LeaseRecord held = HeldBy(Options().identity);
  held.uid = "uid";
  held.generation = "7";
  queue.OnRecord({}, held, true, now);
  LeaseRecord released = Free();
  released.queue = "a 3000";
  queue.OnRecord(held, released, true, now);
  EXPECT_EQ(queue.TurnIn(now.instant, 0s), 3s);
}

TEST_F(Queueing, EditsLeaveRoomForARenewalThatIsDue) {
  LeaseQueue queue(Options());
  LeaseRecord held = HeldBy("other");
  held.uid = "uid";
  held.queue = "a 1";
  queue.OnRecord({}, held, true, now);
  EXPECT_EQ(queue.EditIn(true, now.instant), Duration::max());
  LeaseRecord renewed = held;
  renewed.write += "renewed";
  queue.OnRecord(held, renewed, true, now);
  Pass(1799ms);
  EXPECT_EQ(queue.EditIn(true, now.instant), 0s);
  Pass(1ms);
  EXPECT_EQ(queue.EditIn(true, now.instant), Duration::max());
}

TEST_F(Queueing, ALeaseOfAnotherProgramOrAnUnreadableOneIsNotEdited) {
  Begin("a 1");
  Step(Watched{false});
  Edit([](LeaseRecord* record) { record->write = ""; });
  RunAnswering(1s);
  Edit([](LeaseRecord* record) { record->unreadable = "garbled"; });
  Hold(Queue());
  Step(Drain{});
  RunAnswering(1s);
  EXPECT_EQ(Queue(), "a 1\n" + Own());
}

TEST(LeaseQueue, APodThatLeavesAndJoinsAgainDoesNotProlongAnOpenTurn) {
  LeaseQueue queue{AuthorityOptions{}};
  LeaseRecord record;
  record.uid = "u";
  record.holder = "slow";
  Moment now;
  const auto see = [&](const std::string& entries) {
    LeaseRecord next = record;
    next.holder = "";
    next.duration_seconds = 1;
    next.released = next.renew_time = WallTime{};
    next.queue = entries;
    queue.OnRecord(record, next, /*waiting=*/false, now);
    record = next;
    now.instant.boot += 2s;
    now.instant.raw += 2s;
    return queue.TurnIn(now.instant, 0s);
  };
  EXPECT_EQ(see("* 3200"), 1200ms);
  EXPECT_EQ(see("* 3200\na 500"), 1700ms);
  EXPECT_EQ(see("* 3200"), 0s);
  EXPECT_EQ(see("* 3200\na 500"), 0s);
}

TEST(LeaseQueue, TurnsAreNotUsedUpWhileTheMachineIsSuspended) {
  LeaseQueue queue(AuthorityBench::Options());
  LeaseRecord released = AuthorityBench::Free();
  released.released = released.renew_time = WallTime{};
  released.queue = "a 3000";
  Moment now;
  queue.OnRecord(AuthorityBench::HeldBy("other"), released, false, now);
  now.instant.boot += 5s;
  now.instant.raw += 1s;
  EXPECT_EQ(queue.TurnIn(now.instant, 0s), 2s);
}

TEST_F(Queueing, AVersionThatConflictedIsNotEditedAgain) {
  Begin();
  Step(WatchEvent{WatchEvent::Kind::kOpened, {}, ""});
  Hold("");
  FailWith(ErrorCode::kConflict);
  RunAnswering(1s);
  EXPECT_EQ(Queue(), "");
}

TEST_F(Queueing, WithoutAQueueAPodThatWasPassedOverAcquiresAtOnce) {
  Begin();
  Hold("");
  Release("");
  EXPECT_EQ(TimeToHold(), 0s);
}

TEST_F(Queueing, AnEditHonoursRetryAfter) {
  Begin();
  Hold("");
  FailWith(ErrorCode::kThrottled, 0s, 6s);
  RunAnswering(5s);
  Edit([](LeaseRecord* record) { record->write += "renewed"; });
  RunAnswering(900ms);
  EXPECT_EQ(Queue(), "");
  RunAnswering(200ms);
  EXPECT_EQ(Queue(), Own());
}

TEST_F(Queueing, AReleasedLeaseIsJoinedOnlyInAnOpenTurn) {
  Begin();
  Step(WatchEvent{WatchEvent::Kind::kOpened, {}, ""});
  Hold("");
  Release("* 0\na 900");
  RunAnswering(50ms);
  EXPECT_EQ(Queue(), "* 0\na 900");
  Release("a 900");
  RunAnswering(100ms);
  EXPECT_EQ(Queue(), "a 900");
  Release("* 3000\na 900");
  RunAnswering(0s);
  EXPECT_EQ(Queue(), "* 3000\na 900\n" + Own());
  EXPECT_EQ(TimeToHold(), 3900ms);
}

TEST_F(Queueing, AnEditDoesNotCostAnotherPodItsTurn) {
  Begin("a 1");
  Release(Own());
  ASSERT_EQ(InFlight(), RequestKind::kAcquire);
  Edit([](LeaseRecord* record) { record->queue += "\nb 1"; });
  EXPECT_EQ(TimeToHold(), 0s);
}

TEST_F(Queueing, AFailoverIgnoresTheQueueAndKeepsIt) {
  Begin("a 9000");
  EXPECT_EQ(TimeToHold(), 14'150ms);
  EXPECT_EQ(Queue(), "a 9000");
}

TEST_F(Queueing, TurnsBeginWhenAPauseEnds) {
  Begin("a 600");
  Edit([](LeaseRecord* record) { record->paused = "maintenance"; });
  Release(Queue());
  RunAnswering(6s);
  Edit([](LeaseRecord* record) { record->paused = ""; });
  EXPECT_GE(TimeToHold(), 600ms);
}

TEST_F(Queueing, AnOperatorsChoiceGoesFirst) {
  Begin("a 9000");
  Edit([](LeaseRecord* one) { one->hand_over = *one->generation + " pod"; });
  Release(Queue());
  EXPECT_EQ(TimeToHold(), 0s);
  EXPECT_EQ(Queue(), "a 9000");
}

TEST_F(Queueing, AQueueThatTwoHoldersHaveIgnoredDelaysNoPod) {
  Begin("dead 9000");
  Hold(Queue());
  Hold(Queue());
  Release(Queue());
  EXPECT_EQ(TimeToHold(), 0s);
  EXPECT_EQ(Queue(), "dead -");
}

TEST_F(Queueing, TheTurnsAfterAnOldReleaseAreOver) {
  LeaseRecord record = Free();
  record.queue = "* 3000\ndead 9000";
  record.renew_time = WallTime{now.wall.since_epoch - 1min};
  server.CreateByHand(record);
  Step(Watched{true});
  EXPECT_EQ(TimeToHold(), 0s);
}

TEST_F(Queueing, WaitingJobsKeepARequestedLeaseForTwoJobs) {
  Step(KeepRun{{"", "waiting"}});
  Acquire();
  RunJob();
  Edit([](LeaseRecord* record) { record->queue = "a 500"; });
  RunJob();
  EXPECT_EQ(Told(), Certainty::kHeld);
  Step(Watched{true});
  RunJob();
  EXPECT_EQ(Told(), Certainty::kHeld);
  Step(Watched{false});
  RunAnswering(0s);
  EXPECT_TRUE(IsReleased(*server.lease()));
  Hold("");
  RunAnswering(1s);
  EXPECT_EQ(Queue(), "") << "the pod that released was not passed over";
}

TEST_F(Queueing, TheOrderOutlastsAnOpenTurnThatIsAsLongAsTheLease) {
  AuthorityOptions options = Options();
  options.times.lease_duration_seconds = 3;
  LeaseQueue queue(options);
  LeaseRecord record = Free();
  record.renew_time = now.wall;
  record.queue = "* 3000\na 900\n" + Own();
  queue.OnRecord({}, record, true, now);
  EXPECT_EQ(queue.TurnIn(now.instant, 0s), 3900ms);
}

TEST_F(Queueing, APodJoinsAheadOfTheOneThatHasLeftTheOpenTurn) {
  Begin();
  const std::string releaser = "\n" + ShortHash("other") + " 900";
  Release("* 3000" + releaser);
  RunAnswering(0s);
  EXPECT_EQ(Queue(), "* 3000\n" + Own() + releaser);
}

TEST_F(Queueing, AnEntryThatAdmissionDropsIsRepeatedAfterFiveSeconds) {
  Begin();
  server.SetWebhook([](LeaseRecord* record) { record->queue = "* 9000"; });
  Release("* 9000");
  RunReading(100ms);
  ASSERT_EQ(InFlight(), RequestKind::kWant);
  Deliver();
  RunReading(4s);
  EXPECT_EQ(InFlight(), std::nullopt);
  RunReading(2s);
  EXPECT_EQ(InFlight(), RequestKind::kWant);
}

}  // namespace
}  // namespace tenure
