// Which place a pod gets when it joins the queue again.
#include <gtest/gtest.h>

#include <string>

#include "sidecar/authority/policy/lease_queue.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

class QueuePlace : public testing::Test, public AuthorityBench {
 protected:
  static std::string Own(Duration turn = 500ms) {
    return QueueText({{ShortHash(Options().identity), turn}});
  }
  // The holder has written the Lease, which now has `entries`.
  void See(const std::string& entries, LeaseRecord next = HeldBy("other")) {
    Pass(1ms);
    next.uid = "uid";
    next.renew_time = now.wall;
    next.queue = entries;
    queue_.OnRecord(record_, next, true, now);
    record_ = next;
  }
  void BeginTerm(const std::string& entries) {
    LeaseRecord own = HeldBy(Options().identity);
    own.generation = "7";
    See(entries, own);
  }
  std::string Edit() { return queue_.StartEdit(false, now.instant); }

  LeaseQueue queue_{Options()};
  LeaseRecord record_;
};

TEST_F(QueuePlace, APodIsNextOnlyIfItIsTheFirstQueuedPod) {
  See("* 3000");
  EXPECT_FALSE(queue_.IsNext());
  See("a 1\n" + Own());
  EXPECT_FALSE(queue_.IsNext());
  See("* 3000\n" + Own() + "\na 1");
  EXPECT_TRUE(queue_.IsNext());
}

TEST_F(QueuePlace, APodThatLeftReturnsToItsOldPlaceForFiveMinutes) {
  See("a 1\n" + Own() + "\nb 1");
  See(Edit());
  Pass(299s);
  EXPECT_EQ(Edit(), "a 1\n" + Own() + "\nb 1");
  Pass(1s);
  EXPECT_EQ(Edit(), "a 1\nb 1\n" + Own());
}

TEST_F(QueuePlace, APodThatReturnsGoesBeforeOneThatHasHadItsTurn) {
  See("a 1\n" + Own());
  See(Edit());
  See("");
  See("a 1");
  EXPECT_EQ(Edit(), Own() + "\na 1");
}

TEST_F(QueuePlace, APodThatLeftReturnsEvenToAnEmptyQueue) {
  See(Own());
  See(Edit());
  EXPECT_EQ(queue_.EditIn(true, now.instant), 0s);
  EXPECT_EQ(queue_.EditIn(false, now.instant), Duration::max());
  Pass(5min);
  See("");
  EXPECT_EQ(queue_.EditIn(true, now.instant), Duration::max());
}

TEST_F(QueuePlace, APodThatOnceNeededAnOpenTurnRejoinsWithItsRelease) {
  queue_.OnWriteAnswered(100ms);
  See("* 3000", Free());
  Edit();
  See("a 1");  // The edit has conflicted.
  See(Edit());
  BeginTerm("a 1");
  EXPECT_EQ(queue_.StartRelease(false, false, now.instant),
            "a 1\n" + Own(800ms));
}

TEST_F(QueuePlace, AHolderThatBlockedOthersRejoinsAfterItsFirstTerm) {
  queue_.OnWriteAnswered(450ms);
  BeginTerm("a 1");
  EXPECT_EQ(queue_.StartRelease(false, false, now.instant), "a 1");
  EXPECT_EQ(queue_.StartRelease(true, false, now.instant),
            "a 1\n" + Own(1850ms));
}

TEST_F(QueuePlace, ALongTermThatBlockedOthersCountsTowardTheOpenTurn) {
  BeginTerm("a 1\nshort-terms=20000");
  Pass(10s);
  EXPECT_EQ(queue_.StartRelease(false, false, now.instant), "a 1");
  EXPECT_EQ(queue_.StartRelease(true, false, now.instant), "* 3000\na 1");
}

}  // namespace
}  // namespace tenure
