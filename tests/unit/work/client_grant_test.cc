// The rest of ClientGrant is tested through its routes, in tests/unit/server.
#include "sidecar/core/work/client_grant.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace tenure::work {
namespace {

using std::chrono::seconds;

TEST(ClientUrgency, BeginsFiveSecondsBeforeATimeoutUnlessTheWaitIsRepeated) {
  for (const bool repeats : {false, true}) {
    ClientOptions options;
    options.wait = seconds(8);
    options.repeats = repeats;
    LeaseView lease;
    ClientGrant grant(options, lease.now);
    for (int elapsed = 0; elapsed < 8; ++elapsed) {
      lease.now = {seconds(elapsed), seconds(elapsed)};
      EXPECT_EQ(grant.TakeUrgency(lease), !repeats && elapsed == 3) << elapsed;
    }
  }
}

// A bound grant that has started under generation 41.
class LostGrant : public testing::Test {
 protected:
  void Start(const std::string& run, group::Lapse lapse) {
    lease_.term = lease_.ours_since = 41;
    lease_.held_for = lease_.valid_for = seconds(10);
    lease_.take_over_wait = seconds(15);
    lease_.runs = &runs_;
    grant_.emplace(
        ClientOptions{run, Duration::max(), true, lapse, seconds(600)},
        lease_.now);
    ASSERT_EQ(grant_->Step(lease_).kind, Command::Kind::kRegister);
    grant_->OnReply(lease_.now, Reply::kAccepted);
    ASSERT_EQ(grant_->Step(lease_).kind, Command::Kind::kStart);
  }
  // Returns the seconds until the grant ends, or 1000.
  int EndsAfter(bool queries) {
    int elapsed = 0;
    for (; elapsed < 1000; ++elapsed) {
      if (queries) grant_->OnQuery(lease_);
      grant_->Step(lease_);
      if (grant_->ended()) break;
      lease_.now = {lease_.now.boot + seconds(1), lease_.now.raw + seconds(1)};
    }
    return elapsed;
  }

  RunLog runs_;
  LeaseView lease_;
  std::optional<ClientGrant> grant_;
};

TEST_F(LostGrant, ATermIsKeptWhileItsClientQueries) {
  for (const bool queries : {true, false}) {
    Start("", group::Lapse::kYes);
    lease_.term = 42;
    EXPECT_FALSE(grant_->Lasts(lease_));
    EXPECT_EQ(EndsAfter(queries), queries ? 600 : 15);
  }
}

TEST_F(LostGrant, ARunIsKeptUnlessItLapses) {
  for (const auto lapse : {group::Lapse::kNo, group::Lapse::kYes}) {
    Start("r", lapse);
    lease_.term = 0;
    EXPECT_EQ(EndsAfter(false), lapse == group::Lapse::kNo ? 1000 : 15);
  }
}

TEST_F(LostGrant, EndsOnceAnotherPodHasHadTheLease) {
  for (const std::int64_t ours_since : {0, 43}) {
    Start("", group::Lapse::kYes);
    lease_.term = lease_.ours_since = ours_since;
    EXPECT_EQ(EndsAfter(true), 0);
  }
}

TEST_F(LostGrant, ASuccessCountsOnlyIfNoOtherPodHasHadTheLease) {
  for (const std::int64_t ours_since : {41, 43}) {
    Start("r", group::Lapse::kNo);
    lease_.term = 0;
    grant_->Unlock(lease_, 0);
    lease_.term = 43;
    lease_.ours_since = ours_since;
    EXPECT_EQ(grant_->Step(lease_).kind, ours_since == 41
                                             ? Command::Kind::kRecord
                                             : Command::Kind::kUnregister);
  }
}

TEST_F(LostGrant, ATermThatFreezesInAHandoverEndsAfter45Seconds) {
  Start("", group::Lapse::kYes);
  lease_.closing = lease_.wanted = true;
  grant_->Step(lease_);
  grant_->Promise(lease_);
  EXPECT_EQ(EndsAfter(false), 45);
}

}  // namespace
}  // namespace tenure::work
