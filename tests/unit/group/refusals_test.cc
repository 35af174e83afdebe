// For how long a caller bears a refusal of the API server.
#include <gtest/gtest.h>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

class Refusal : public testing::Test, public MemberScene {
 protected:
  void Deny() {
    renews = false;
    membership.grounds.term.reset();
    membership.problem = "forbidden";
    membership.refused = true;
    Give(Tick{});
  }
  // The time until `reply` comes, in whole seconds.
  Duration Await(const Pending& reply) {
    Duration waited = 0s;
    for (; !reply && waited < 1h; waited += 1s) Pass(1s);
    return waited;
  }
};

TEST_F(Refusal, EndsANewCallAfterFiveSeconds) {
  Deny();
  for (const bool worker : {false, true}) {
    const auto& reply = worker ? Join("w", 1, kForever) : Lock("1", "a", 1h);
    EXPECT_EQ(Await(reply), 5s);
    EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
  }
}

TEST_F(Refusal, EndsACallThatWasWaitingAfterAMinute) {
  AddMember("x");
  Put(LeaseOf("g.lock.a", "x"));
  const auto& first = Lock("1", "a", kForever);
  const auto& second = Lock("2", "a", kForever);
  const auto& impatient = Lock("3", "a", 10s);
  Pass(1s);
  Deny();
  Pass(59s);
  EXPECT_FALSE(first || second);
  EXPECT_NE(impatient.value().outcome, Outcome::kOk);
  Pass(1s);
  EXPECT_EQ(first.value().outcome, Outcome::kForbidden);
  EXPECT_EQ(second.value().outcome, Outcome::kForbidden);
}

TEST_F(Refusal, EndsACallThatASlowRequestHadDelayedAfterAMinute) {
  Withhold("create");
  const auto& earlier = Lock("1", "a", kForever);
  Pass(1s);
  const auto& later = Lock("2", "b", kForever);
  Pass(4s);
  Deny();
  EXPECT_EQ(Await(later), 5s);
  EXPECT_EQ(Await(earlier), 55s);
  EXPECT_EQ(earlier.value().outcome, Outcome::kForbidden);
}

TEST_F(Refusal, NeverEndsTheJoinOfAPodThatHasHadAWorker) {
  Join("w", 1);
  Deny();
  Unlock("w");
  Pass(20s);
  const auto& reply = Join("again", 1, kForever);
  Pass(10min);
  membership.refused = false;
  BeginNewTerm();
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

}  // namespace
}  // namespace tenure::group
