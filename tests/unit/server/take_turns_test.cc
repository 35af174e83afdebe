// --take-turns, and the report of a wait that it would end.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/server/grant_scene.h"
#include "tests/unit/server/snapshots.h"

namespace tenure::server {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(TakeTurns, LeavingATermReleasesIt) {
  LocalServerOptions options;
  options.take_turns = true;
  GrantScene scene(options);
  scene.Publish(Held(41));
  scene.Ask("unlock?" + scene.Ask("term").Grant());
  scene.Ask("unlock?code=1&" + scene.Ask("term").Grant());
  EXPECT_THAT(scene.TakeLoopRequests(),
              ElementsAre("open 41", "close 41", "open 41", "close 41 code 1"));
}

class IdleHolder : public testing::Test {
 protected:
  LocalServerOptions Options(LeaseSetPolicy policy = LeaseSetPolicy::kAll) {
    LocalServerOptions options;
    options.lease_set = policy;
    options.on_idle_holder = [this](const std::string& lease,
                                    const std::string& holder) {
      reports_.push_back(lease + " " + holder);
    };
    return options;
  }
  AuthoritySnapshot Behind(const char* holder, const char* activity) const {
    AuthoritySnapshot snapshot = Standby(holder, generation_);
    snapshot.holder_activity = activity;
    return snapshot;
  }
  void See(const char* holder, const char* activity, int until) {
    scene_.Publish(Behind(holder, activity));
    scene_.SetNow(seconds(until));
  }
  GrantCaller& Wait() { return scene_.Ask("term?lease=a&wait=forever"); }

  int generation_ = 7;
  std::vector<std::string> reports_;
  GrantScene scene_{Options(), {"a", "b"}};
};

TEST_F(IdleHolder, IsReportedOnceAfterAMinuteAlthoughItWorksInBetween) {
  Wait();
  Wait();
  scene_.Publish(Behind("unrelated", "idle"), 1);
  See("other", "idle", 30);
  See("other", "watch", 31);
  See("other", "idle", 59);
  EXPECT_THAT(reports_, IsEmpty());
  See("other", "idle", 60);
  EXPECT_THAT(reports_, ElementsAre("a other"));
  See("other", "idle", 600);
  EXPECT_THAT(reports_, ElementsAre("a other"));
}

TEST_F(IdleHolder, ALeaderThatStopsWorkingIsNotReported) {
  Wait();
  See("other", "watch", 600);
  See("other", "idle", 610);
  EXPECT_THAT(reports_, IsEmpty());
}

TEST_F(IdleHolder, ANewHolderRestartsTheMinute) {
  Wait();
  See("other", "idle", 59);
  ++generation_;
  See("third", "idle", 118);
  EXPECT_THAT(reports_, IsEmpty());
  See("third", "idle", 119);
  EXPECT_THAT(reports_, ElementsAre("a third"));
}

TEST_F(IdleHolder, SeveralShortWaitsCountAsOne) {
  See("other", "idle", 0);
  scene_.HangUp(&Wait());
  scene_.SetNow(seconds(60));
  EXPECT_THAT(reports_, IsEmpty());
  Wait();
  EXPECT_THAT(reports_, ElementsAre("a other"));
}

TEST_F(IdleHolder, NeitherARunNorTheHoldersOwnTermIsReported) {
  scene_.Ask("term?lease=a&run=r&wait=forever");
  See("other", "idle", 600);
  Wait();
  See(Held(41).identity.c_str(), "idle", 1200);
  EXPECT_THAT(reports_, IsEmpty());
}

TEST_F(IdleHolder, AnOutageIsNotBlamedOnIt) {
  Wait();
  AuthoritySnapshot outdated = Behind("other", "idle");
  outdated.server_error = "timed out";
  scene_.Publish(outdated);
  scene_.SetNow(seconds(600));
  EXPECT_THAT(reports_, IsEmpty());
}

TEST_F(IdleHolder, AWaitForAnySlotIsAWaitForEach) {
  GrantScene slots(Options(LeaseSetPolicy::kAny), {"a-0", "a-1"});
  slots.Publish(Behind("other", "idle"), 1);
  slots.Ask("term?wait=forever");
  slots.SetNow(seconds(60));
  EXPECT_THAT(reports_, ElementsAre("a-1 other"));
}

}  // namespace
}  // namespace tenure::server
