// What a release does to the queue.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "sidecar/core/authority/policy/demand.h"
#include "sidecar/core/authority/policy/lease_queue.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

class Releasing : public testing::Test, public AuthorityBench {
 protected:
  static std::string After(const std::string& entries,
                           const LeaseQueue::Release& release) {
    LeaseQueue queue(Options());
    LeaseRecord record = HeldBy(Options().identity);
    record.queue = entries;
    queue.OnRecord({}, record, false, {});
    return queue.StartRelease(release);
  }
};

// A holder whose lease another pod has requested.
class RequestedHolder : public AuthorityBench {
 public:
  explicit RequestedHolder(const std::string& queue)
      : AuthorityBench(Yielding()) {
    Step(Watched{true});
    Acquire();
    server.EditByHand([&](LeaseRecord* record) {
      record->wanted = "other";
      record->queue = queue;
    });
    Step(WatchEvent{WatchEvent::Kind::kChanged, *server.lease(), ""});
  }

  RequestedHolder& Job(int code) {
    const std::int64_t generation = Ask().generation;
    Step(StartWork{generation});
    Step(FinishWork{generation, {}, false, code});
    return *this;
  }
  RequestedHolder& Term(int code, bool had_timeout) {
    const std::int64_t generation = Ask().generation;
    Step(ClientTerm{generation, "client", true});
    Step(ClientTerm{generation, "client", false, false, code, had_timeout});
    return *this;
  }
  std::string GivesWay() { return QueueAfter(Watched{false}); }
  std::string Exits() { return QueueAfter(Drain{}); }

 private:
  std::string QueueAfter(const Input& input) {
    Step(input);
    RunAnswering(1s);
    EXPECT_TRUE(IsReleased(*server.lease()));
    return server.lease()->queue;
  }
};

TEST_F(Releasing, AStoppedLeaderClosesTheQueueAndASecondOneEmptiesIt) {
  EXPECT_EQ(RequestedHolder("a 1").Job(143).GivesWay(), "closed\na 1");
  EXPECT_EQ(RequestedHolder("closed\na 1").Job(143).GivesWay(), "closed");
  EXPECT_EQ(RequestedHolder("").Term(137, true).GivesWay(), "closed");
  EXPECT_EQ(RequestedHolder("").Term(0, false).Exits(), "closed");
  EXPECT_EQ(RequestedHolder("").Exits(), "closed");
}

TEST_F(Releasing, AFinishedJobOpensTheQueueEvenIfItsPodExits) {
  for (const int code : {0, 1, 255})
    EXPECT_EQ(RequestedHolder("closed\na 1").Job(code).Exits(), "a 1");
  EXPECT_EQ(RequestedHolder("closed").Term(0, true).Exits(), "");
  EXPECT_EQ(RequestedHolder("closed").Term(0, false).GivesWay(), "");
  EXPECT_EQ(RequestedHolder("closed").Job(143).Job(143).GivesWay(), "");
}

TEST_F(Releasing, ATermWithoutWorkLeavesTheQueueAsItIs) {
  for (const std::string queue : {"a 1", "closed\na 1"})
    EXPECT_EQ(RequestedHolder(queue).GivesWay(), queue);
}

TEST_F(Releasing, EverySeventeenthContendedReleaseHasAnOpenTurn) {
  LeaseQueue::Release release;
  release.transitions = 33;
  release.write_time = 10ms;
  EXPECT_EQ(After("a 1", release), "a 1");
  release.contended = true;
  EXPECT_EQ(After("a 1", release), "* 220\na 1");
  ++release.transitions;
  EXPECT_EQ(After("a 1", release), "a 1");
}

TEST_F(Releasing, TheLeasesTransitionsCountTheReleases) {
  RequestedHolder holder("a 1");
  holder.server.EditByHand(
      [](LeaseRecord* record) { record->transitions = 16; });
  holder.RunAnswering(3s);
  EXPECT_EQ(holder.Job(0).GivesWay(), "* 200\na 1");
}

TEST_F(Releasing, APodWithSlowWritesJoinsAgainBehindTheOthers) {
  const std::string own = ShortHash(Options().identity) + " 800";
  const std::string full = QueueText({{kMaxQueuedPods, {"a", 1s}}});
  LeaseQueue::Release release;
  release.contended = true;
  release.write_time = 100ms;
  EXPECT_EQ(After("a 1", release), "a 1\n" + own);
  EXPECT_EQ(After("a -", release), "a -");
  EXPECT_EQ(After(full, release), full);
  release.blocked_others = true;
  EXPECT_EQ(After("", release), "* 400\n" + own);
  release.exits = true;
  EXPECT_EQ(After("a 1", release), "a 1");
}

TEST_F(Releasing, AnOpenTurnTakesNoPodsPlace) {
  const std::string others = QueueText({{kMaxQueuedPods - 1, {"a", 1s}}});
  LeaseQueue::Release release;
  release.contended = release.blocked_others = true;
  release.write_time = 100ms;
  EXPECT_EQ(After(others, release),
            "* 400\n" + others + "\n" + ShortHash(Options().identity) + " 800");
}

TEST_F(Releasing, AJobThatFailsDuringTheDrainDoesNotCutAReadersTime) {
  RequestedHolder holder("");
  const std::int64_t generation = holder.Ask().generation;
  holder.Step(StartWork{generation});
  holder.Step(Asked{holder.now.instant, /*told_held=*/true, 3s});
  holder.Step(Drain{});
  holder.Step(FinishWork{generation, {}, /*failed=*/true, 1});
  holder.RunAnswering(2s);
  EXPECT_EQ(holder.Told(), Certainty::kHeld);
  holder.RunAnswering(2s);
  EXPECT_TRUE(IsReleased(*holder.server.lease()));
}

TEST_F(Releasing, ItWaitsForTheClientOfATermThatWasJustLost) {
  Acquire();
  const std::int64_t lost = Ask().generation;
  Step(ClientTerm{lost, "client", true});
  Step(RaiseFloor{lost});
  Step(ClientTerm{lost, "client", false});
  RunAnswering(1s);
  ASSERT_EQ(Told(), Certainty::kHeld);
  EXPECT_EQ(core.Snapshot().ours_since, Ask().generation);
  Step(GiveUp{Ask().generation, /*readers_may_rely=*/true});
  RunAnswering(8s);
  EXPECT_FALSE(IsReleased(*server.lease()));
  RunAnswering(1s);
  EXPECT_TRUE(IsReleased(*server.lease()));
}

TEST_F(Releasing, ItWaitsUntilTheClientOfALostTermHasLeft) {
  Acquire();
  const std::int64_t lost = Ask().generation;
  Step(ClientTerm{lost, "client", true});
  Pass(16s);
  Step(Tick{});
  RunAnswering(1s);
  EXPECT_EQ(core.Snapshot().ours_since, lost);
  Step(GiveUp{Ask().generation, /*readers_may_rely=*/true});
  RunAnswering(60s);
  EXPECT_FALSE(IsReleased(*server.lease()));
  EXPECT_STREQ(core.Snapshot().warnings.at(0).reason, "lostTermOpen");
  Step(ClientTerm{lost, "client", false});
  RunAnswering(1s);
  EXPECT_TRUE(core.Snapshot().warnings.empty());
  EXPECT_TRUE(IsReleased(*server.lease()));
  EXPECT_EQ(core.Snapshot().ours_since, 0);
}

TEST_F(Releasing, OthersHaveHadTheirTurnEvenIfTheirTermWasNotSeen) {
  Demand demand(Yielding());
  demand.OnReleased(now.instant, 4s);
  LeaseRecord own = Free();
  own.generation = "7";
  LeaseRecord later = own;
  demand.OnRecord(own, later, now.instant);
  EXPECT_EQ(demand.OthersTurnEndsIn(now.instant), 4s);
  later.generation = "9";
  demand.OnRecord(own, later, now.instant);
  EXPECT_EQ(demand.OthersTurnEndsIn(now.instant), 0s);
}

TEST_F(Releasing, ALeaseThatArrivesBetweenTwoRequestsWaitsForTheNext) {
  Demand demand(Yielding());
  demand.OnExec("first", now.instant);
  demand.OnExecLeft("first", now.instant);
  Pass(100ms);
  demand.OnAcquired(now.instant);
  EXPECT_EQ(demand.GivesWayIn({}, now.instant), 400ms);
  demand.OnExec("second", now.instant);
  Pass(100ms);
  demand.OnExecLeft("second", now.instant);
  EXPECT_EQ(demand.GivesWayIn({}, now.instant), 0s);
}

TEST_F(Releasing, ANoteDoesNotStopAWatchThatIsStillOpening) {
  AuthorityOptions options = Options();
  options.check_writes = true;
  AuthorityBench standby(options);
  standby.server.CreateByHand(HeldBy("other"));
  standby.Step(Tick{});
  standby.Deliver();
  ASSERT_EQ(standby.InFlight(), RequestKind::kCheck);
  EXPECT_TRUE(standby.core.WantsWatch());

  StartAcquiring(*this);
  EXPECT_FALSE(core.WantsWatch());
}

}  // namespace
}  // namespace tenure
