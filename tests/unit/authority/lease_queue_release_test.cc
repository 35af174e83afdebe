// How a pod keeps its turn after it has released the lease.
#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "sidecar/authority/policy/demand.h"
#include "sidecar/authority/policy/lease_queue.h"
#include "sidecar/base/prng.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

// The queue of a pod that has just acquired the lease.
class Releasing : public testing::Test, public AuthorityBench {
 protected:
  static std::string Own(int turn) {
    return QueueText({{ShortHash(Options().identity), turn * 1ms}});
  }
  LeaseQueue Holding(const std::string& entries, Duration write = 0s,
                     int terms = 2) {
    LeaseQueue queue(Options());
    LeaseRecord record = HeldBy(Options().identity);
    record.generation = "7";
    record.queue = entries;
    record.renew_time = now.wall;
    for (; terms > 0; --terms) queue.OnRecord({}, record, false, now);
    queue.OnWriteAnswered(write);
    return queue;
  }
  std::string AfterTerm(const std::string& entries, Duration term) {
    LeaseQueue queue = Holding(entries);
    Pass(term);
    return queue.StartRelease(false, false, now.instant);
  }
};

TEST_F(Releasing, HalfAMinuteOfShortTermsEndsWithAnOpenTurn) {
  EXPECT_EQ(AfterTerm("", 1s), "short-terms=1000");
  EXPECT_EQ(AfterTerm("short-terms=x", 1s), "short-terms=1000");
  EXPECT_EQ(AfterTerm("a 1\nshort-terms=28999", 1s), "a 1\nshort-terms=29999");
  EXPECT_EQ(AfterTerm("a 1\nshort-terms=29000", 1s), "* 3000\na 1");
  EXPECT_EQ(AfterTerm("a 1\nshort-terms=29000", 8s), "a 1");
}

TEST_F(Releasing, TheSumOfShortTermsIsReadBackAmongAnyEntries) {
  Prng random(2);
  std::string entries;
  for (std::size_t pods = 0; pods <= kMaxQueuedPods; ++pods) {
    const std::string text =
        entries + "short-terms=" + std::to_string(1 + random.Below(29'999));
    EXPECT_EQ(AfterTerm(text, 0s), text);
    entries += ShortHash(std::to_string(random.Next())) + " 500\n";
  }
}

TEST_F(Releasing, ASlowPodThatStaysGoesToTheEndOfTheQueue) {
  const auto release = [this](const std::string& entries, Duration write,
                              bool exits = false) {
    return Holding(entries, write).StartRelease(write > 1s, exits, now.instant);
  };
  EXPECT_EQ(release("a 1", 99ms), "a 1");
  EXPECT_EQ(release("a 1", 100ms), "a 1\n" + Own(800));
  EXPECT_EQ(release("", 100ms), "");
  EXPECT_EQ(release("", 2s), "* 4000\n" + Own(6500));
  EXPECT_EQ(release("a 800", 2s), "* 4000\na 800\n" + Own(6500));
  EXPECT_EQ(release("a 799", 2s), "a 799\n" + Own(6500));
  EXPECT_EQ(release("a 800", 2s, /*exits=*/true), "a 800");
  const std::string full =
      QueueText(std::vector<QueueEntry>(kMaxQueuedPods, {"a", 1s}));
  EXPECT_EQ(release(full, 100ms), full);
}

TEST_F(Releasing, APodThatHasRunOneJobQueuesAgainOnlyIfItIsVerySlow) {
  EXPECT_EQ(Holding("a 1", 500ms, 1).StartRelease(false, false, now.instant),
            "a 1\n" + Own(2000));
  EXPECT_EQ(Holding("a 1", 300ms, 1).StartRelease(false, false, now.instant),
            "a 1");
}

TEST_F(Releasing, AHandoverAndItsTwoWritesCountTowardTheOpenTurn) {
  const LeaseQueue queue = Holding("short-terms=5", 100ms);
  const LeaseQueue first = Holding("", 100ms);
  Pass(1s);
  EXPECT_EQ(queue.ForAcquisition(now.instant), "short-terms=1205");
  EXPECT_EQ(first.ForAcquisition(now.instant), "");
}

TEST_F(Releasing, AnUrgentCallerWaitsOnlyForTheShortestTurn) {
  for (const char* entries : {"* 3000\na 600\nb 700", "a 600\nb 700"}) {
    LeaseQueue queue(Options());
    LeaseRecord record = Free();
    record.queue = entries;
    record.renew_time = now.wall;
    queue.OnRecord({}, record, true, now);
    EXPECT_GE(queue.TurnIn(now.instant, 0s), 1300ms);
    queue.OnUrgentCaller(now.instant);
    EXPECT_EQ(queue.TurnIn(now.instant, 0s), 500ms);
  }
}

TEST_F(Releasing, ConflictsCountUntilTheHolderChanges) {
  LeaseQueue queue(Options());
  queue.OnConflict(4s);
  EXPECT_FALSE(queue.KeepsConflicting());
  queue.OnConflict(1s);
  queue.OnRecord(HeldBy("a"), HeldBy("a"), true, now);
  EXPECT_TRUE(queue.KeepsConflicting());
  queue.OnRecord(HeldBy("a"), Free(), true, now);
  EXPECT_FALSE(queue.KeepsConflicting());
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
