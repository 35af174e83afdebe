// When a pod with slow writes edits the queue.
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/authority/queue_bench.h"

namespace tenure {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

// The standby's dry run has taken a second.
class SlowQueueing : public Queueing {
 protected:
  SlowQueueing() {
    server.CreateByHand(Free());
    Edit([](LeaseRecord* one) { one->holder = one->wanted = "other"; });
    Step(Watched{true});
    Hold("a 1");
    EXPECT_EQ(InFlight(), RequestKind::kCheck);
    Deliver(1s);
  }

  // The queue after an exit that begins `delay` after the holder's renewal.
  std::string QueueAfterExit(int lease_seconds, Duration delay) {
    RunAnswering(0s);
    Edit([&](LeaseRecord* record) {
      record->write += "renewed";
      record->duration_seconds = lease_seconds;
    });
    Pass(delay);
    Step(Drain{});
    RunAnswering(1s);
    return Queue();
  }
};

TEST_F(SlowQueueing, AnEditIsSentAtOnce) {
  RunAnswering(1s);
  EXPECT_EQ(Queue(), "a 1\n" + Own(3500));
}

TEST_F(SlowQueueing, APodLeavesIfItExitsJustAfterARenewal) {
  EXPECT_EQ(QueueAfterExit(15, 0s), "a 1\n" + Place());
}

TEST_F(SlowQueueing, APodStaysIfItsEditCouldMeetTheNextRenewal) {
  EXPECT_EQ(QueueAfterExit(15, 500ms), "a 1\n" + Own(3500));
}

TEST_F(SlowQueueing, APodStaysIfTheHolderCannotAffordAConflict) {
  EXPECT_EQ(QueueAfterExit(2, 0s), "a 1\n" + Own(3500));
}

TEST_F(SlowQueueing, LongConflictsPauseTheEditsOfAReleasedLease) {
  Release("* 9000");
  Deliver(5s);
  RunAnswering(1s);
  EXPECT_EQ(Queue(), "* 9000");
}

}  // namespace
}  // namespace tenure
