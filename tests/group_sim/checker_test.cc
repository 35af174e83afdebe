// The checker's exceptions, on histories written by hand.
#include "tests/group_sim/checker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class GroupChecker : public testing::Test {
 protected:
  group::Object Create(const std::string& key) {
    group::Request request;
    request.verb = group::Request::Verb::kCreate;
    request.object.name = GroupNames().Lock(key);
    request.object.mark = "mark of " + key;
    request.object.acquired = WallTime{100s};
    request.object.keep_until = WallTime{110s};
    return server_.Apply(request).value().objects.at(0);
  }
  // Tells a caller that it has the lock, with a hold of ten seconds.
  void Grant(const std::string& key) {
    Reliance reliance;
    reliance.facts.grant = key;
    reliance.facts.key = key;
    reliance.facts.holder = "mark of " + key;
    TermSnapshot& term = reliance.grounds.term.emplace();
    term.sent = clock_.Now(queue_.now());
    term.valid_for = 10s;
    reliance.clock = &clock_;
    reliance.application = &application_;
    reliance.hold.at_least = 10s;
    reliance.member = "member";
    checker_.OnReply(reliance);
  }
  // Erases the record of "a".
  void Erase() {
    const Server::Backup backup = server_.Save();
    Create("a");
    checker_.OnJoined("member", 15s);
    checker_.OnRestore(backup);
    server_.Restore(backup, true);
  }

  sim::EventQueue queue_;
  Server server_{&queue_, Versions::kCounted, 10, [](const group::Event&) {}};
  Checker checker_{&queue_, &server_};
  sim::NodeClock clock_{0s, {}};
  Thread application_{&queue_};
};

TEST_F(GroupChecker, ExcusesAnErasedRecordForALeaseDurationAfterRenewals) {
  Erase();
  for (const Duration at : {0s, 2s, 4s, 18s}) {
    queue_.RunUntil(at);
    Grant("a");
  }
  EXPECT_THAT(checker_.violations(), IsEmpty());
  EXPECT_EQ(checker_.count("erasedGrantExcused"), 4);
  queue_.RunUntil(19s);
  Grant("a");
  EXPECT_THAT(checker_.violations(),
              ElementsAre(HasSubstr("without its record")));
}

TEST_F(GroupChecker, ExcusesOtherGrantsForTheMembersOwnDuration) {
  Erase();
  for (const Duration at : {14s, 15s}) {
    queue_.RunUntil(at);
    Grant("b");
  }
  EXPECT_EQ(checker_.count("replyExcused"), 1);
  EXPECT_THAT(checker_.violations(),
              ElementsAre(HasSubstr("without its record")));
}

TEST_F(GroupChecker, FindsAFalseSkipAfterARestore) {
  Erase();
  group::Reply skipped;
  skipped.outcome = group::Reply::Outcome::kDone;
  checker_.OnOutcome({}, skipped);
  EXPECT_THAT(checker_.violations(), ElementsAre(HasSubstr("never done")));
}

TEST_F(GroupChecker, RefusesAMarkThatShortensAHold) {
  group::Object record = Create("a");
  Grant("a");
  record.ended = WallTime{110s};
  checker_.OnUpdateSent(record, WallTime{101s});
  EXPECT_THAT(checker_.violations(), IsEmpty());
  record.ended = WallTime{109s};
  checker_.OnUpdateSent(record, WallTime{101s});
  EXPECT_THAT(checker_.violations(), ElementsAre(HasSubstr("marked to end")));
}

}  // namespace
}  // namespace tenure::group_sim
