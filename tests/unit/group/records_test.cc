// A lock from its request to its end: S14 to S17.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/support/base/rfc3339.h"
#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(S14Term, AReplyCarriesTheDeadlinesOfTheTerm) {
  MemberScene scene;
  scene.Pass(1500ms);
  const Reply reply = scene.Lock("1", "a").value();
  EXPECT_EQ(reply.outcome, Outcome::kOk);
  EXPECT_EQ(reply.validity.from, scene.now.instant);
  EXPECT_EQ(reply.validity.after, 8500ms);
  EXPECT_EQ(CertaintyAt(reply.grounds, scene.now).until_valid_until, 13'350ms);
}

TEST(S14Term, AReplyIsValidForTenSecondsAtMost) {
  MemberScene scene;
  scene.membership.grounds.term = TermSnapshot{1, scene.now, 40s, 59s, false};
  EXPECT_EQ(scene.Lock("1", "a").value().validity.after, 10s);
}

TEST(S14Term, AGrantIsUncertainWhileItsMemberIs) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.renews = false;
  scene.Pass(9s);
  scene.Query("1");
  const auto& waiting = scene.Query("1", 2s);
  scene.Pass(1s);
  EXPECT_EQ(waiting.value().outcome, Outcome::kUncertain);
  scene.renews = true;
  scene.Renew();
  EXPECT_EQ(scene.Query("1").value().outcome, Outcome::kOk);
}

TEST(S14Term, AGrantEndsWithTheTerm) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.renews = false;
  scene.Pass(14'849ms);
  EXPECT_TRUE(scene.stats().in_term);
  EXPECT_EQ(scene.stats().lost, 0);
  scene.Pass(1ms);
  EXPECT_FALSE(scene.stats().in_term);
  EXPECT_EQ(scene.stats().lost, 1);
  EXPECT_EQ(scene.Query("1").value().outcome, Outcome::kLost);
}

TEST(S14Term, ALaterTermRevivesNoGrant) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.BeginNewTerm();
  scene.BeginNewTerm();
  EXPECT_EQ(scene.Query("1").value().outcome, Outcome::kLost);
  EXPECT_THAT(scene.TakeNotices(), ElementsAre("warning: Lost a grant"));
  // S17: the caller may still rely on its first reply.
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), kW);
}

TEST(S15Create, NothingIsSentWhileTheMemberIsUncertain) {
  MemberScene scene;
  scene.renews = false;
  scene.Pass(10s);
  const auto& reply = scene.Lock("1", "a", kForever);
  EXPECT_THAT(scene.TakeSent(), IsEmpty());
  scene.BeginNewTerm();
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST(S15Create, A201OfAnEarlierTermGrantsNothing) {
  MemberScene scene;
  scene.Withhold("create");
  const auto& reply = scene.Lock("1", "a", kForever);
  const std::string mark = scene.withheld.front().object.mark;
  scene.BeginNewTerm();
  scene.Serve();
  EXPECT_THAT(
      scene.TakeSent(),
      ElementsAre("create g.lock.a", "delete g.lock.a", "create g.lock.a"));
  EXPECT_NE(reply.value().facts.holder, mark);
}

TEST(S15Create, A201GrantsNothingWhileTheMemberIsUncertain) {
  MemberScene scene;
  scene.Withhold("create");
  const auto& reply = scene.Lock("1", "a", kForever);
  scene.renews = false;
  scene.Pass(10s);
  scene.Serve();
  EXPECT_FALSE(reply);
  EXPECT_FALSE(scene.Has("g.lock.a"));
}

TEST(S15Create, A201IsNotPassedToTheNextCaller) {
  MemberScene scene;
  scene.Withhold("create");
  const auto& first = scene.Lock("1", "a", kForever);
  const auto& second = scene.Lock("2", "a", kForever);
  const std::string mark = scene.withheld.front().object.mark;
  EXPECT_EQ(scene.Unlock("1").value().outcome, Outcome::kOk);
  EXPECT_EQ(first.value().outcome, Outcome::kLost);
  EXPECT_EQ(scene.withheld.size(), 1U);
  scene.Serve();
  EXPECT_NE(second.value().facts.holder, mark);
}

TEST(S15Create, A201WithoutACallerIsUndoneDespiteItsHold) {
  MemberScene scene;
  scene.Withhold("create");
  scene.Lock("1", "a", kForever, 1h);
  scene.Unlock("1");
  scene.Serve();
  EXPECT_THAT(scene.TakeSent(),
              ElementsAre("create g.lock.a", "delete g.lock.a"));
}

TEST(S15Create, ARecordThatWasStoredChangedGrantsNothing) {
  const std::vector<std::function<void(Object*)>> changes = {
      [](Object* it) { it->holder = "x"; },
      [](Object* it) { it->mark = "x"; },
      [](Object* it) { it->seconds = 1; },
      [](Object* it) { it->shards = 1; },
      [](Object* it) { it->keep_until = WallTime{1s}; },
      [](Object* it) { it->name = "g.lock.b"; }};
  for (const auto& change : changes) {
    MemberScene scene;
    scene.Withhold("create");
    const auto& reply = scene.Lock("1", "a");
    const Request request = scene.TakeWithheld();
    Found found = scene.server.Apply(request).value();
    change(&found.objects.front());
    scene.Give(Response{request.id, found});
    EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
    EXPECT_THAT(reply.value().error, HasSubstr("webhook"));
    scene.Pass(4s);
    EXPECT_FALSE(scene.Has("g.lock.a"));
  }
}

TEST(S15Create, AfterALostResponseTheRecordIsReplacedNotAdopted) {
  // A conflict can be the response to a proxy's second copy of the request.
  for (const ErrorCode code :
       {ErrorCode::kOutcomeUnknown, ErrorCode::kConflict}) {
    for (const bool watched : {false, true}) {
      MemberScene scene;
      scene.watch_delivers = watched;
      scene.Withhold("create");
      const auto& reply = scene.Lock("1", "a", kForever, 1h);
      const Object lost = scene.withheld.front().object;
      scene.Put(lost);
      scene.Fail(code);
      scene.Pass(500ms);
      EXPECT_THAT(scene.TakeSent(),
                  ElementsAre("create g.lock.a", "read g.lock.a",
                              "delete g.lock.a", "create g.lock.a"));
      EXPECT_NE(reply.value().facts.holder, lost.mark);
    }
  }
}

TEST(S15Create, ALostRequestIsSettledByAReadAlsoWithoutACaller) {
  MemberScene scene;
  scene.Withhold("create");
  scene.Lock("1", "a");
  scene.Give(Drain{});
  EXPECT_FALSE(scene.member.Drained());
  scene.Fail(ErrorCode::kOutcomeUnknown);
  EXPECT_FALSE(scene.member.Drained());
  scene.Pass(500ms);
  EXPECT_THAT(scene.TakeSent(),
              ElementsAre("create g.lock.a", "read g.lock.a"));
  EXPECT_TRUE(scene.member.Drained());
}

TEST(S15Create, AResponseToNoRequestChangesNothing) {
  MemberScene scene;
  scene.Withhold("create");
  const auto& reply = scene.Lock("1", "a");
  const Request request = scene.TakeWithheld();
  scene.Give(Response{request.id + 1, scene.server.Apply(request)});
  EXPECT_FALSE(reply);
}

TEST(S16Generation, IsTheVersionOfThe201PlusTheOffset) {
  Options options = TestOptions();
  options.generation_offset = 1000;
  MemberScene scene(options);
  scene.server.version = 499;
  const GrantFacts facts = scene.Lock("1", "a").value().facts;
  const Object& record = scene.server.objects.at("g.lock.a");
  EXPECT_EQ(facts.generation, 1500);
  EXPECT_EQ(facts.holder, record.mark);
  EXPECT_EQ(record.key, "a");
  EXPECT_EQ(record.holder, "me");
  EXPECT_EQ(record.seconds, 15);
  EXPECT_EQ(record.acquired, scene.now.wall);
  EXPECT_FALSE(record.keep_until);
}

TEST(S16Generation, IsScaledForLargeVersions) {
  MemberScene scene;
  constexpr std::int64_t kScaledFrom = std::int64_t{1} << 52;
  scene.server.version = kScaledFrom + 8191;
  EXPECT_EQ(scene.Lock("1", "a").value().facts.generation, kScaledFrom + 2);
}

TEST(S16Generation, NeverExceedsTheHighest) {
  Options options = TestOptions();
  options.generation_offset = kMaxGeneration - 500;
  MemberScene scene(options);
  scene.server.version = 499;
  EXPECT_EQ(scene.Lock("1", "a").value().facts.generation, kMaxGeneration);
  EXPECT_THAT(scene.Lock("2", "b").value().error,
              HasSubstr("--generation-offset"));
}

TEST(S16Generation, DenseVersionsRefuseEveryLock) {
  MemberScene scene;
  scene.membership.versions_too_dense = true;
  EXPECT_EQ(scene.Lock("1", "a").value().outcome, Outcome::kForbidden);
  EXPECT_THAT(scene.TakeSent(), IsEmpty());
}

TEST(S17Delete, AnUnlockNamesTheUidAndIsAnsweredAfterTheDeletion) {
  MemberScene scene;
  scene.Lock("1", "a");
  const auto& query = scene.Query("1", 2s);
  scene.Withhold("delete");
  const auto& unlocked = scene.Unlock("1");
  EXPECT_EQ(query.value().outcome, Outcome::kLost);
  EXPECT_EQ(scene.withheld.at(0).object.uid,
            scene.server.objects.at("g.lock.a").uid);
  EXPECT_EQ(scene.Query("1").value().outcome, Outcome::kLost);
  EXPECT_EQ(scene.Unlock("1").value().outcome, Outcome::kOk);
  EXPECT_FALSE(unlocked);
  scene.Serve();
  EXPECT_EQ(unlocked.value().outcome, Outcome::kOk);
  EXPECT_EQ(scene.stats().locks_held, 0);
  EXPECT_EQ(scene.Unlock("1").value().outcome, Outcome::kOk);
}

TEST(S17Delete, AnUnlockWaitsOneSecondAtMostAndTheDeletionIsRetried) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.Withhold("delete");
  const auto& unlocked = scene.Unlock("1");
  scene.BeginNewTerm();
  scene.Give(Drain{});
  scene.Pass(999ms);
  EXPECT_FALSE(unlocked);
  scene.Pass(1ms);
  EXPECT_EQ(unlocked.value().outcome, Outcome::kOk);
  scene.Fail(ErrorCode::kNotSent);
  EXPECT_FALSE(scene.member.Drained());
  scene.Pass(500ms);
  EXPECT_FALSE(scene.Has("g.lock.a"));
  EXPECT_TRUE(scene.member.Drained());
}

TEST(S17Delete, AGrantLapsesWAfterItsLastReply) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.Pass(15s);
  scene.Query("1");
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), kW);
  EXPECT_EQ(scene.Query("1").value().outcome, Outcome::kLost);
  EXPECT_EQ(scene.stats().lost, 1);
}

TEST(S17Delete, TheLapseIsCountedByTheSlowerClock) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.now.instant.boot += 1min;
  scene.Give(Tick{});
  EXPECT_TRUE(scene.Has("g.lock.a"));
}

TEST(S17Delete, AWaitingQueryIsAnsweredLongBeforeTheLapse) {
  MemberScene scene;
  scene.Lock("1", "a");
  scene.Pass(7s);
  const auto& reply = scene.Query("1", 2s);
  scene.Pass(574ms);
  EXPECT_FALSE(reply);
  scene.Pass(1ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST(S17Delete, ARecordThatSomebodyDeletedOrReplacedLosesItsGrant) {
  for (const bool replaced : {false, true}) {
    MemberScene scene;
    scene.Lock("1", "a");
    scene.server.Erase("g.lock.a");
    if (replaced) {
      scene.server.events.clear();
      scene.server.Store(LeaseOf("g.lock.a", "x"));
    }
    EXPECT_THAT(scene.Query("1", 1s).value().error, HasSubstr("deleted"));
    EXPECT_EQ(scene.Unlock("1").value().outcome, Outcome::kOk);
    EXPECT_EQ(scene.Has("g.lock.a"), replaced);
  }
}

TEST(S17Delete, AnOwnRecordWithoutAGrantIsDeletedOnlyWithinATerm) {
  MemberScene scene;
  scene.Put(LeaseOf("g.lock.a", "me"));
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), 1s);
  scene.renews = false;
  scene.Pass(15s);
  scene.Put(LeaseOf("g.lock.a", "me"));
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), kForever);
  scene.BeginNewTerm();
  scene.Pass(1s);
  EXPECT_FALSE(scene.Has("g.lock.a"));
}

TEST(S17Delete, AnOwnRecordThatIsReadWithoutATermIsLeftAlone) {
  MemberScene scene;
  scene.Withhold("create");
  scene.Lock("1", "a");
  scene.Put(scene.withheld.front().object);
  scene.renews = false;
  scene.Pass(15s);
  scene.Fail(ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), kForever);
}

TEST(HoldAtLeast, KeepsTheRecordAfterTheUnlock) {
  MemberScene scene;
  scene.Lock("1", "a", 0s, 25s);
  EXPECT_EQ(scene.Unlock("1").value().outcome, Outcome::kOk);
  const Reply busy = scene.Lock("2", "a").value();
  EXPECT_EQ(busy.blocker.kept_until, scene.WallIn(25s));
  EXPECT_EQ(busy.error, "the lock is kept by hold-at-least for me until " +
                            FormatSecondsTime(scene.WallIn(25s)));
  scene.Give(Drain{});
  EXPECT_TRUE(scene.member.Drained());
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), 25s);
}

TEST(HoldAtLeast, EndsWhenItsCallerReportsAFailure) {
  MemberScene scene;
  scene.Lock("1", "a", 0s, 1h);
  scene.Lock("2", "b", 0s, 1h);
  scene.Unlock("1");
  Call failed;
  failed.verb = Call::Verb::kUnlock;
  failed.ends_hold = true;
  for (const char* const grant : {"2", "unknown"}) {
    failed.grant = grant;
    scene.Submit(failed);
  }
  EXPECT_TRUE(scene.Has("g.lock.a"));
  EXPECT_FALSE(scene.Has("g.lock.b"));
}

TEST(HoldAtLeast, EndsWhenSomebodyDeletesTheRecord) {
  MemberScene scene;
  scene.Lock("1", "a", 0s, 1h);
  scene.Unlock("1");
  scene.Erase("g.lock.a");
  EXPECT_EQ(scene.Lock("2", "a").value().outcome, Outcome::kOk);
}

}  // namespace
}  // namespace tenure::group
