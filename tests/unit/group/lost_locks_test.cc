// Locks that keep their key after a loss: S17.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sidecar/group/calls.h"
#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

class S17KeptLock : public testing::Test, public MemberScene {
 protected:
  S17KeptLock() {
    Call call;
    call.verb = Call::Verb::kLock;
    call.grant = "1";
    call.key = "a";
    call.keep = true;
    Submit(call);
  }
};

TEST_F(S17KeptLock, SignalsItsLossAndStaysUntilItIsUnlocked) {
  BeginNewTerm();
  const Pending& next = Lock("2", "a", kForever);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  TakeNotices();
  Pass(1h);
  EXPECT_FALSE(next.has_value());
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  EXPECT_THAT(
      TakeNotices(),
      testing::Contains("warning: A lost lock has kept its key for a minute"));
  Unlock("1");
  EXPECT_EQ(next.value().outcome, Outcome::kOk);
}

TEST_F(S17KeptLock, LapsesIfItsCallerIsSilentWhileItIsIntact) {
  Pass(kW);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(S17KeptLock, StaysIfItLapsesWhileTheMemberIsUncertain) {
  Pass(3s);
  renews = false;
  Pass(kW - 3s);
  ASSERT_TRUE(stats().in_term);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  renews = true;
  Renew();
  Pass(1min);
  EXPECT_TRUE(Has("g.lock.a"));
}

}  // namespace
}  // namespace tenure::group
