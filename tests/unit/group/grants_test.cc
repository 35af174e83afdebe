// Callers that wait for a lock: verdicts and tickets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "sidecar/support/base/prng.h"
#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The live member "x" holds the lock "a".
class BusyLock : public testing::Test, public MemberScene {
 protected:
  BusyLock() {
    AddMember("x");
    Put(LeaseOf("g.lock.a", "x"));
  }
};

TEST_F(BusyLock, ATryAsksTheServerAndNamesTheHolder) {
  EXPECT_FALSE(Lock("1", "a").value().blocker.silent);
  Pass(3s);
  const Reply reply = Lock("2", "a").value();
  EXPECT_EQ(reply.outcome, Outcome::kBusy);
  EXPECT_EQ(reply.error, "the lock is held by x");
  EXPECT_EQ(reply.blocker.silent, 1s);
  EXPECT_EQ(reply.blocker.lapse, kW);
  EXPECT_FALSE(reply.blocker.kept_until || reply.blocker.own_caller);
  EXPECT_THAT(TakeSent(), ElementsAre("read g.lock.a", "read g.lock.a"));
  EXPECT_EQ(stats().busy, 2);
}

TEST_F(BusyLock, AWaiterHasATicketUntilItsTimeIsUp) {
  const auto& reply = Lock("1", "a", 3s);
  EXPECT_EQ(server.objects.at("g.wait.a.me").key, "a");
  EXPECT_EQ(stats().locks_waiting, 1);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  Pass(2999ms);
  EXPECT_FALSE(reply);
  Pass(1ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kBusy);
  EXPECT_EQ(reply.value().blocker.silent, 1s);
  EXPECT_THAT(TakeSent(),
              ElementsAre("create g.wait.a.me", "delete g.wait.a.me"));
  EXPECT_EQ(stats().locks_waiting, 0);
}

TEST_F(BusyLock, ATicketOutlastsWAndIsReplacedInANewTerm) {
  Lock("1", "a", kForever);
  EXPECT_EQ(RunUntilSent("delete g.wait.a.me"), kForever);
  renews = false;
  Pass(20s);
  EXPECT_FALSE(Has("g.wait.a.me"));
  BeginNewTerm();
  EXPECT_TRUE(Has("g.wait.a.me"));
  EXPECT_EQ(stats().lost, 0);
}

TEST_F(BusyLock, EachOlderTicketGetsHalfASecondAndANewerOneNothing) {
  Put(LeaseOf("g.wait.a.1", "x"));
  Put(LeaseOf("g.wait.a.2", "x"));
  Put(LeaseOf("g.wait.b.1", "x"));
  const auto& reply = Lock("1", "a", kForever);
  Put(LeaseOf("g.wait.a.3", "x"));
  Pass(100ms);
  Erase("g.lock.a");
  EXPECT_EQ(RunUntilSent("create g.lock.a"), 1s);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  EXPECT_FALSE(Has("g.wait.a.me"));
}

TEST_F(BusyLock, TheNextCallerOfThePodQueuesBehindOtherPods) {
  Lock("1", "a", kForever);
  const auto& second = Lock("2", "a", kForever);
  Put(LeaseOf("g.wait.a.x", "x"));
  Erase("g.lock.a");
  Unlock("1");
  EXPECT_FALSE(second);
  EXPECT_EQ(RunUntilSent("create g.lock.a"), 500ms);
}

TEST_F(BusyLock, TheTurnOfATicketDoublesEachTimeThatItIsPassedOver) {
  Put(LeaseOf("g.wait.a.x", "x"));
  Erase("g.lock.a");
  for (const Duration turn : {500ms, 500ms, 1000ms, 2000ms, 4000ms, 4000ms}) {
    Lock("1", "a", kForever);
    EXPECT_EQ(RunUntilSent("create g.lock.a"), turn);
    Unlock("1");
  }
}

TEST_F(BusyLock, ANewMemberDatesATicketByItsOwnersClock) {
  Object ticket = LeaseOf("g.wait.b.x", "x");
  ticket.acquired = WallIn(-3s);
  Put(ticket);
  Lock("1", "b", kForever);
  EXPECT_EQ(RunUntilSent("create g.lock.b"), 3s);
}

TEST_F(BusyLock, ATicketWithoutALiveMemberBlocksNobody) {
  Object terminating = LeaseOf("g.wait.a.x", "x");
  terminating.terminating = true;
  Put(terminating);
  Put(LeaseOf("g.wait.a.y", "y"));
  Put(LeaseOf("g.wait.a.z", ""));
  Erase("g.lock.a");
  EXPECT_EQ(Lock("1", "a").value().outcome, Outcome::kOk);
}

TEST_F(BusyLock, ALongWaitIsMeasuredAndLoggedOnce) {
  Lock("1", "a", kForever);
  Lock("2", "a", kForever);
  Pass(2min);
  BeginNewTerm();
  EXPECT_EQ(stats().longest_wait, 2min);
  EXPECT_THAT(TakeNotices(), ElementsAre("A caller has waited for a minute"));
  Unlock("1");
  Unlock("2");
  EXPECT_EQ(stats().longest_wait, 0s);
}

TEST_F(BusyLock, ATryLeavesAFreeLockToATicketAndIsBusyOnlyIfThatTakesIt) {
  Put(LeaseOf("g.wait.a.x", "x"));
  Erase("g.lock.a");
  const auto& second = Lock("1", "a");
  EXPECT_THAT(TakeSent(), IsEmpty());
  Put(LeaseOf("g.lock.a", "x"));
  EXPECT_EQ(second.value().outcome, Outcome::kBusy);
  Erase("g.lock.a");
  const auto& first = Lock("2", "a");
  Pass(500ms);
  EXPECT_EQ(first.value().outcome, Outcome::kOk);
}

TEST_F(BusyLock, ATryBehindAnotherTryAlsoWaitsForATicketsTurn) {
  Put(LeaseOf("g.wait.a.x", "x"));
  Erase("g.lock.a");
  const auto& first = Lock("1", "a");
  const auto& reply = Lock("2", "a");
  EXPECT_FALSE(reply);
  Pass(600ms);
  EXPECT_EQ(first.value().outcome, Outcome::kOk);
  EXPECT_EQ(reply.value().outcome, Outcome::kBusy);
}

TEST_F(BusyLock, ATryBehindAWaiterSharesItsVerdict) {
  Lock("1", "a", kForever);
  EXPECT_EQ(Lock("2", "a").value().blocker.holder, "x");
}

TEST_F(BusyLock, ATryDoesNotWaitForTheReadOfAnotherTry) {
  Withhold("read");
  Lock("1", "a");
  EXPECT_EQ(Lock("2", "a").value().outcome, Outcome::kBusy);
}

TEST_F(BusyLock, WithAStaleViewAWaiterAsksTheServerEveryOneAndAHalfSeconds) {
  const auto& reply = Lock("1", "a", kForever);
  watch_delivers = false;
  Withhold("list");
  EXPECT_EQ(RunUntilSent("read g.lock.a"), 4s);
  EXPECT_EQ(RunUntilSent("read g.lock.a"), 1500ms);
  server.Erase("g.lock.a");
  Pass(1500ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(BusyLock, ACallerThatGuessesTheIdOfATicketCannotUseIt) {
  Lock("1", "a", kForever);
  Prng random(TestOptions().entropy[0]);
  for (int draw = 0; draw < 10; ++draw) {
    const std::string id = "wait-" + std::to_string(random.Next()) + "-1";
    EXPECT_EQ(Query(id).value().outcome, Outcome::kLost);
    Unlock(id);
  }
  EXPECT_THAT(TakeSent(), ElementsAre("create g.wait.a.me"));
}

TEST_F(BusyLock, UntilItsTicketExistsAPodWaitsForEveryOtherTicket) {
  Withhold("create g.wait");
  Lock("1", "a", kForever);
  BeginNewTerm();
  Put(LeaseOf("g.wait.a.x", "x"));
  Erase("g.lock.a");
  EXPECT_EQ(RunUntilSent("create g.lock.a"), 500ms);
}

TEST_F(BusyLock, ATicketThatThisMemberDeletedDelaysNobody) {
  Lock("1", "a", kForever);
  Withhold("delete g.wait");
  Erase("g.lock.a");
  watch_delivers = false;
  Serve();
  Unlock("1");
  TakeSent();
  EXPECT_EQ(Lock("2", "a", kForever).value().outcome, Outcome::kOk);
  EXPECT_THAT(TakeSent(), ElementsAre("create g.lock.a"));
}

TEST_F(BusyLock, ATicketStaysWhileATryIsFirstInTheQueue) {
  Lock("1", "a", kForever);
  renews = false;
  Pass(10s);
  Lock("2", "a");
  Unlock("1");
  EXPECT_TRUE(Has("g.wait.a.me"));
  Unlock("2");
  EXPECT_FALSE(Has("g.wait.a.me"));
}

TEST_F(BusyLock, AConflictAfterTheCallerLeftNeedsNoRead) {
  Withhold("create");
  Lock("1", "b");
  Put(LeaseOf("g.lock.b", "x"));
  Unlock("1");
  Serve();
  EXPECT_THAT(TakeSent(), ElementsAre("create g.lock.b"));
}

TEST_F(BusyLock, AConflictThatTheViewExplainsIsBusy) {
  Withhold("create");
  const auto& reply = Lock("1", "b");
  Put(LeaseOf("g.lock.b", "x"));
  Serve();
  EXPECT_EQ(reply.value().outcome, Outcome::kBusy);
  EXPECT_THAT(TakeSent(), ElementsAre("create g.lock.b"));
}

TEST_F(BusyLock, AConflictThatOnlyAStaleViewExplainsIsRead) {
  Withhold("create");
  Lock("1", "b");
  Put(LeaseOf("g.lock.b", "x"));
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  Serve();
  EXPECT_THAT(TakeSent(), testing::Contains("read g.lock.b"));
}

TEST_F(BusyLock, ALateReadDoesNotReplaceTheNextHolderInTheView) {
  AddMember("y");
  Withhold("read");
  const auto& reply = Lock("1", "a");
  const Request read = TakeWithheld();
  const Response late{read.id, server.Apply(read)};
  Erase("g.lock.a");
  Put(LeaseOf("g.lock.a", "y"));
  Give(late);
  EXPECT_EQ(reply.value().blocker.holder, "y");
}

TEST(Waiting, ALeftoverRecordOfThisMemberBlocksNobody) {
  MemberScene scene;
  scene.Put(LeaseOf("g.lock.a", "me"));
  EXPECT_EQ(scene.Lock("1", "a", 1s).value().outcome, Outcome::kOk);
}

TEST(Waiting, ACallerThatComesAndGoesDoesNotAnswerAnUnlock) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.Withhold("delete");
  const auto& unlocked = scene.Unlock("1");
  scene.Lock("2", "a");
  scene.Unlock("2");
  EXPECT_FALSE(unlocked);
  scene.Serve();
  EXPECT_TRUE(unlocked);
}

TEST(Waiting, ACallerWithoutAVerdictAsksTheServerItself) {
  MemberScene scene;
  scene.AddMember("x");
  scene.watch_delivers = false;
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Withhold("create");
  scene.Lock("1", "a");
  scene.Lock("2", "a", kForever);
  scene.Serve();
  EXPECT_THAT(scene.TakeSent(), testing::Contains("read g.lock.a").Times(2));
}

TEST(Waiting, AConflictThatTheViewDoesNotExplainIsRead) {
  MemberScene scene;
  scene.AddMember("x");
  scene.watch_delivers = false;
  Object record = LeaseOf("g.lock.a", "x");
  scene.Put(record);
  const Reply reply = scene.Lock("1", "a").value();
  EXPECT_EQ(reply.blocker.holder, "x");
  EXPECT_FALSE(reply.blocker.kept_until);
  EXPECT_THAT(scene.TakeSent(),
              ElementsAre("create g.lock.a", "read g.lock.a"));
  record.keep_until = WallTime{scene.now.wall.since_epoch + 1s};
  scene.Put(record);
  EXPECT_TRUE(scene.Lock("2", "a").value().blocker.kept_until);
}

TEST(Waiting, ALockThatIsFreedDuringTheReadIsTriedAtOnce) {
  MemberScene scene;
  scene.AddMember("x");
  scene.watch_delivers = false;
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Withhold("read");
  const auto& reply = scene.Lock("1", "a", kForever);
  const Request read = scene.TakeWithheld();
  const Response response{read.id, scene.server.Apply(read)};
  scene.watch_delivers = true;
  scene.Erase("g.lock.a");
  scene.Give(response);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST(Waiting, CallersOfOnePodAreServedInOrder) {
  MemberScene scene;
  scene.Lock("1", "a");
  const auto& second = scene.Lock("2", "a", kForever);
  const auto& third = scene.Lock("3", "a", kForever);
  scene.Pass(1s);
  const Blocker blocker = scene.Lock("4", "a").value().blocker;
  EXPECT_TRUE(blocker.own_caller);
  EXPECT_EQ(blocker.silent, 1s);
  EXPECT_EQ(blocker.lapse, kW);
  scene.Unlock("1");
  EXPECT_EQ(second.value().outcome, Outcome::kOk);
  EXPECT_FALSE(third);
  EXPECT_THAT(
      scene.TakeSent(),
      ElementsAre("create g.lock.a", "delete g.lock.a", "create g.lock.a"));
  scene.BeginNewTerm();
  EXPECT_FALSE(scene.Lock("5", "a").value().blocker.silent);
}

TEST(Waiting, BehindACreateATryIsBusyAndAWaiterAwaitsTheVerdict) {
  MemberScene scene;
  scene.Withhold("create");
  scene.Lock("1", "a", kForever);
  EXPECT_EQ(scene.Lock("2", "a").value().outcome, Outcome::kBusy);
  const auto& waiter = scene.Lock("3", "a", 1s);
  scene.Pass(1500ms);
  EXPECT_FALSE(waiter);
  scene.Serve();
  scene.Pass(100ms);
  EXPECT_EQ(waiter.value().outcome, Outcome::kBusy);
}

TEST(Waiting, ATryBehindACallerThatGetsNoAnswerIsNotBusy) {
  for (const bool uncertain : {false, true}) {
    MemberScene scene;
    scene.Withhold("create");
    scene.Lock("1", "a", kForever);
    if (uncertain) {
      scene.renews = false;
      scene.Pass(10s);
    } else {
      scene.Fail(ErrorCode::kNotSent);
      scene.Withhold("create");
    }
    const auto& reply = scene.Lock("2", "a");
    scene.Pass(5s);
    EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
  }
}

TEST(Waiting, WithoutAVerdictACallerIsUncertainAfterFiveSecondsOrItsWait) {
  for (const Duration wait : {0s, 8s}) {
    MemberScene scene;
    scene.Withhold("create");
    const auto& reply = scene.Lock("1", "a", wait);
    scene.Pass(wait == 0s ? 4999ms : 8499ms);
    EXPECT_FALSE(reply);
    scene.Pass(1ms);
    EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
  }
}

}  // namespace
}  // namespace tenure::group
