// The routes of locks and shards, and the connections of all grants.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "tests/unit/server/grant_scene.h"
#include "tests/unit/server/snapshots.h"

namespace tenure::server {
namespace {

using GroupVerb = group::Call::Verb;
using GroupOutcome = group::Reply::Outcome;

LocalServerOptions InGroup(int max_connections = 256) {
  LocalServerOptions options;
  options.group = "shop";
  options.max_connections = max_connections;
  return options;
}

// Valid for 4 s, within a term that is held for 10 s.
group::Reply Granted() {
  group::Reply reply;
  reply.facts.grant = "lock-1";
  reply.facts.generation = 77;
  reply.facts.holder = "nonce";
  reply.grounds = Held(41);
  reply.validity = {At(seconds(0)).instant, seconds(4)};
  return reply;
}

group::Reply Refused(GroupOutcome outcome) {
  group::Reply reply;
  reply.outcome = outcome;
  reply.error = "why";
  return reply;
}

TEST(GroupRoutes, ALockGetsItsGrantAndTheTimeThatIsLeft) {
  GrantScene scene(InGroup());
  GrantCaller& caller = scene.Ask("lock?key=a&wait=3s&holdAtLeast=1m");
  EXPECT_TRUE(caller.watched);
  scene.SetNow(seconds(1));
  group::Reply granted = Granted();
  granted.facts.key = "a";
  const group::Call call = scene.GroupReplies(granted);
  EXPECT_EQ(call.verb, GroupVerb::kLock);
  EXPECT_EQ(call.key, "a");
  EXPECT_EQ(call.wait, seconds(3));
  EXPECT_EQ(call.hold.at_least, seconds(60));
  EXPECT_THAT(call.grant, testing::StartsWith("lock-"));
  nlohmann::json expected = nlohmann::json::parse(R"({
      "generation": "77", "holder": "nonce", "waitedMs": 1000,
      "remainingMs": {"toRenewBy": 3000, "toValidUntil": 13850},
      "draining": false, "group": "shop", "key": "a"})");
  expected["grant"] = call.grant;
  EXPECT_EQ(caller.body, expected);
  EXPECT_FALSE(caller.reply.value().keep_open);
  scene.HangUp(&caller);
  EXPECT_EQ(scene.group_calls(), 0U);
}

TEST(GroupRoutes, AWorkerGetsItsShardsAndAShardItsNumber) {
  GrantScene scene(InGroup());
  const GrantCaller& worker = scene.Ask("join?shards=8");
  const group::Call join = scene.GroupReplies(Granted());
  EXPECT_EQ(join.verb, GroupVerb::kJoin);
  EXPECT_EQ(join.shards, 8);

  const GrantCaller& shards = scene.Ask("shards?wait=2s&" + worker.Grant());
  group::Reply reply = Granted();
  reply.shards = {{"shard-1", 78, "other", "", 0, 8, true, {}}};
  reply.trial_timeout = seconds(30);
  reply.revision_proven = true;
  const group::Call query = scene.GroupReplies(reply);
  EXPECT_EQ(shards.body["trialTimeoutMs"], 30'000);
  EXPECT_EQ(shards.body["trial"], "pending");
  EXPECT_EQ(shards.body["revisionProven"], true);
  EXPECT_EQ(query.verb, GroupVerb::kShards);
  EXPECT_EQ(query.grant, join.grant);
  EXPECT_EQ(query.wait, seconds(2));
  EXPECT_EQ(shards.body["shards"], nlohmann::json::parse(R"([{
      "shard": 0, "grant": "shard-1", "generation": "78", "holder": "other",
      "draining": true}])"));

  const GrantCaller& again = scene.Ask("shards?" + worker.Grant());
  scene.GroupReplies(Granted());
  EXPECT_FALSE(again.body.contains("trialTimeoutMs"));

  const GrantCaller& shard = scene.Ask("grant?grant=shard-1");
  reply.facts = reply.shards[0];
  EXPECT_EQ(scene.GroupReplies(reply).verb, GroupVerb::kQuery);
  EXPECT_EQ(shard.body["shard"], 0);
  EXPECT_EQ(shard.body["shards"], 8);
  EXPECT_EQ(shard.body["draining"], true);
}

TEST(GroupRoutes, TheListShowsTheView) {
  GrantScene scene(InGroup());
  const GrantCaller& caller = scene.Ask("locks");
  group::Reply reply;
  reply.records = {{group::Kind::kLock, "a", "pod", 7, WallTime{seconds(1)}}};
  EXPECT_EQ(scene.GroupReplies(reply).verb, GroupVerb::kList);
  EXPECT_EQ(caller.body, nlohmann::json::parse(R"({
      "group": "shop", "members": 3, "records": 5, "fresh": true,
      "locks": [{"kind": "lock", "key": "a", "holder": "pod", "generation": "7",
                 "since": "1970-01-01T00:00:01.000000Z"}]})"));
}

TEST(GroupRoutes, EachRefusalHasItsStatusAndReason) {
  const std::map<GroupOutcome, std::string> results{
      {GroupOutcome::kBusy, "409 busy"},
      {GroupOutcome::kLost, "409 lost"},
      {GroupOutcome::kUncertain, "503 uncertain"},
      {GroupOutcome::kForbidden, "503 forbidden"},
      {GroupOutcome::kDraining, "503 draining"},
      {GroupOutcome::kLimit, "503 limit"},
      {GroupOutcome::kDone, "409 done"},
      {GroupOutcome::kRepeated, "409 repeated"},
      {GroupOutcome::kUnrecorded, "503 unrecorded"}};
  for (const auto& [outcome, result] : results) {
    GrantScene scene(InGroup());
    const GrantCaller& caller = scene.Ask("lock?key=a");
    scene.GroupReplies(Refused(outcome));
    EXPECT_EQ(caller.Result(), result);
    const bool done = outcome == GroupOutcome::kDone;
    EXPECT_EQ(caller.body.contains("endedAgoMs"), done);
    EXPECT_EQ(caller.body.size(), done ? 3U : 2U);
    EXPECT_EQ(caller.body["error"], "why");
  }
  EXPECT_EQ(GrantScene().Ask("lock?key=a").Result(), "404 group");
}

TEST(GroupRoutes, AnUnlockSaysThatItsRunIsStillBeingRecorded) {
  GrantScene scene(InGroup());
  const GrantCaller& caller = scene.Ask("unlock?grant=lock-1&code=0");
  group::Reply reply = Refused(GroupOutcome::kUnrecorded);
  reply.recording = true;
  scene.GroupReplies(reply);
  EXPECT_EQ(caller.Result(), "503 unrecorded");
  EXPECT_EQ(caller.body["recording"], true);
}

TEST(GroupRoutes, AGrantNamesItsNamespace) {
  LocalServerOptions options = InGroup();
  options.name_space = "team";
  GrantScene scene(options);
  const GrantCaller& caller = scene.Ask("lock?key=a");
  scene.GroupReplies(Granted());
  EXPECT_EQ(caller.body["namespace"], "team");
}

TEST(GroupRoutes, AnUncertainTrySaysWhenThereIsAVerdict) {
  GrantScene scene(InGroup());
  const GrantCaller& caller = scene.Ask("lock?key=a");
  group::Reply reply = Refused(GroupOutcome::kUncertain);
  reply.blocker.proof = seconds(12);
  scene.GroupReplies(reply);
  EXPECT_EQ(caller.body["proofMs"], 12'000);
}

std::string TryDuringProof(GrantScene* scene, const std::string& target) {
  const GrantCaller& caller = scene->Ask(target);
  group::Reply reply = Refused(GroupOutcome::kUncertain);
  reply.blocker.holder = "dead";
  reply.blocker.proof = seconds(12);
  scene->GroupReplies(reply);
  scene->GroupReplies({});  // to the unlock that follows a refusal
  return caller.Result() + ";" + caller.body.value("holder", "");
}

TEST(GroupRoutes, ATryDuringAProofIsUncertain) {
  GrantScene scene(InGroup());
  scene.headers.keep_alive = false;
  scene.headers.accept = "application/json";
  for (const char* target :
       {"lock?key=a", "lock?key=a&bind=true", "once?key=a&run=r"}) {
    EXPECT_EQ(TryDuringProof(&scene, target), "503 uncertain;") << target;
  }
}

TEST(GroupRoutes, OnlyABoundGrantIsKept) {
  for (const std::string route :
       {"lock?key=a", "once?key=a&run=r", "join?shards=2"}) {
    GrantScene scene(InGroup());
    scene.Ask(route + "&bind=true");
    EXPECT_TRUE(scene.GroupReplies(Granted()).bound) << route;
    scene.Ask(route);
    EXPECT_FALSE(scene.GroupReplies(Granted()).bound) << route;
  }
}

TEST(GroupRoutes, ABusyTrySaysHowMuchOfAHoldIsProvisional) {
  GrantScene scene(InGroup());
  const GrantCaller& caller = scene.Ask("lock?key=a");
  group::Reply reply = Refused(GroupOutcome::kBusy);
  reply.blocker.provisional = seconds(12);
  scene.GroupReplies(reply);
  EXPECT_EQ(caller.body["provisionalMs"], 12'000);
}

TEST(GroupRoutes, ABoundLockIsWatchedAndABusyTrySaysSo) {
  GrantScene scene(InGroup());
  scene.Ask("lock?key=a");
  EXPECT_FALSE(scene.GroupReplies(Granted()).watched);
  scene.Ask("join?shards=2&bind=true");
  EXPECT_FALSE(scene.GroupReplies(Granted()).watched);
  const GrantCaller& caller = scene.Ask("lock?key=b&bind=true");
  group::Reply reply = Refused(GroupOutcome::kBusy);
  reply.blocker.watched = true;
  EXPECT_TRUE(scene.GroupReplies(reply).watched);
  EXPECT_EQ(caller.body["watched"], true);
}

TEST(GroupRoutes, ALockWithTheInitOfAContainerIsWatched) {
  os::Descriptor init = os::OpenProcess(1);
  if (init.get() < 0) GTEST_SKIP() << "this kernel has no pidfds";
  GrantScene scene(InGroup());
  scene.Ask("lock?key=a", Surface::kControl, std::move(init));
  EXPECT_TRUE(scene.GroupReplies(Granted()).watched);
}

TEST(GroupRoutes, HoldsAndResultsReachTheGroup) {
  GrantScene scene(InGroup());
  scene.headers.AddCustomField("tenure-hold", "Success");
  scene.Ask("lock?key=a&holdAtMost=744h");
  const group::Call lock = scene.GroupReplies(Granted());
  EXPECT_EQ(lock.hold.at_most, std::chrono::days(31));
  EXPECT_TRUE(lock.hold.needs_success);

  const GrantCaller& hold = scene.Ask("hold?grant=lock-1&holdAtMost=1m");
  const group::Call change = scene.GroupReplies({});
  EXPECT_EQ(change.verb, GroupVerb::kHold);
  EXPECT_EQ(change.hold.at_most, seconds(60));
  EXPECT_EQ(hold.body, nlohmann::json::object());

  const GrantCaller& result = scene.Ask("result?grant=shard-1&code=127");
  const group::Call report = scene.GroupReplies({});
  EXPECT_EQ(report.verb, GroupVerb::kResult);
  EXPECT_EQ(report.code, 127);
  EXPECT_EQ(result.Result(), "200");

  scene.Ask("result?grant=worker-1&code=0&trial=proven");
  EXPECT_EQ(scene.GroupReplies({}).trial, WorkerTrial::kProven);
}

TEST(GroupRoutes, ARunByKeyStaysOnlyIfItIsBound) {
  GrantScene scene(InGroup());
  scene.Ask("once?key=a&run=r1");
  EXPECT_EQ(scene.GroupReplies(Granted()).lapse, group::Lapse::kYes);
  scene.Ask("once?key=a&run=r1&bind=true");
  const group::Call call = scene.GroupReplies(Granted());
  EXPECT_EQ(call.lapse, group::Lapse::kNo);
  EXPECT_EQ(call.run, "r1");
  EXPECT_THAT(call.grant, testing::StartsWith("once-"));
}

TEST(GroupRoutes, ARunByKeyIsSkippedUnlessItsIdOrKeyLacksAValue) {
  for (const auto& [query, result] : {std::pair{"key=a&run=r1", 409},
                                      {"key=a&run=r::1", 400},
                                      {"key=a:None&run=r1", 400}}) {
    GrantScene scene(InGroup());
    const GrantCaller& caller = scene.Ask(std::string("once?") + query);
    scene.GroupReplies(Refused(GroupOutcome::kDone));
    EXPECT_EQ(caller.reply.value().status, result);
  }
}

TEST(GroupRoutes, TheSuccessOfARunByKeyIsRecordedOrAnError) {
  GrantScene scene(InGroup());
  const auto unlock = [&scene](const std::string& code, GroupOutcome outcome) {
    const GrantCaller& caller = scene.Ask("unlock?grant=once-1" + code);
    EXPECT_EQ(scene.GroupReplies(Refused(outcome)).code, code.empty() ? 1 : 0);
    return caller.Result() +
           (caller.body.contains("recorded") ? " stored" : "");
  };
  EXPECT_EQ(unlock("&code=0", GroupOutcome::kRecorded), "200 stored");
  EXPECT_EQ(unlock("&code=0", GroupOutcome::kOk), "409 lost");
  EXPECT_EQ(unlock("&code=0", GroupOutcome::kRepeated), "409 repeated");
  EXPECT_EQ(unlock("", GroupOutcome::kOk), "200");
}

TEST(GroupRoutes, ABusyLockSaysWhatIsKnownOfItsHolder) {
  for (const bool own : {false, true}) {
    GrantScene scene(InGroup());
    const GrantCaller& caller = scene.Ask("lock?key=a");
    group::Reply busy = Refused(GroupOutcome::kBusy);
    busy.blocker = {"pod", seconds(2), WallTime{}, seconds(15), own, ""};
    scene.GroupReplies(busy);
    nlohmann::json expected = nlohmann::json::parse(R"({
        "error": "why", "reason": "busy", "holder": "pod", "kept": true,
        "keptUntil": "1970-01-01T00:00:00Z", "holderSilentMs": 2000,
        "lapseMs": 15000})");
    if (own) expected["callerSilentMs"] = 2000;
    EXPECT_EQ(caller.body, expected);
  }
}

TEST(GroupRoutes, OnlyAnUnlockWithAFailureEndsTheHold) {
  GrantScene scene(InGroup());
  for (const std::string code : {"", "&code=0", "&code=1"}) {
    const GrantCaller& caller = scene.Ask("unlock?grant=lock-1" + code);
    const group::Call call = scene.GroupReplies({});
    EXPECT_EQ(call.verb, GroupVerb::kUnlock);
    EXPECT_EQ(call.ends_hold, code == "&code=1");
    EXPECT_FALSE(call.caller_gone);
    EXPECT_EQ(caller.reply.value().body, "{\"unlocked\":true}\n");
  }
}

TEST(GrantConnections, ABoundGrantEndsWithItsConnectionAndKeepsItsHold) {
  GrantScene scene(InGroup());
  GrantCaller& caller = scene.Ask("lock?key=a&bind=true");
  const std::string grant = scene.GroupReplies(Granted()).grant;
  EXPECT_TRUE(caller.reply.value().keep_open);
  EXPECT_EQ(scene.group_calls(), 0U);
  scene.HangUp(&caller);
  const group::Call call = scene.GroupReplies({});
  EXPECT_EQ(call.grant, grant);
  EXPECT_TRUE(call.caller_gone);
  EXPECT_FALSE(call.ends_hold);
}

TEST(GrantConnections, ACallerThatLeavesWhileItWaitsGetsNoReply) {
  for (const bool destroyed : {false, true}) {
    GrantScene scene(InGroup());
    GrantCaller& caller = scene.Ask("lock?key=a&wait=forever");
    scene.HangUp(&caller);
    if (destroyed) caller.exchange.reset();
    scene.GroupReplies(Granted());
    EXPECT_EQ(caller.Result(), "");
    EXPECT_TRUE(scene.GroupReplies({}).ends_hold);
  }
}

TEST(GrantConnections, AGrantThatExpiresBeforeItIsSentIsGivenBack) {
  GrantScene scene(InGroup());
  const GrantCaller& caller = scene.Ask("lock?key=a&bind=true");
  scene.SetNow(seconds(4) - std::chrono::microseconds(999));
  scene.GroupReplies(Granted());
  EXPECT_EQ(caller.Result(), "503 uncertain");
  EXPECT_TRUE(caller.exchange->StillTrue());
  EXPECT_TRUE(scene.GroupReplies({}).ends_hold);
}

TEST(GrantConnections, AComposedGrantIsTrueOnlyWhileItIsValid) {
  GrantScene scene(InGroup());
  const GrantCaller& caller = scene.Ask("lock?key=a");
  scene.GroupReplies(Granted());
  scene.SetNow(milliseconds(3999));
  EXPECT_TRUE(caller.exchange->StillTrue());
  scene.SetNow(seconds(4));
  EXPECT_FALSE(caller.exchange->StillTrue());
}

TEST(GrantConnections, CallersTakeFourNinthsOfTheConnections) {
  GrantScene scene(InGroup(5));
  GrantCaller& first = scene.Ask("lock?key=a");
  scene.Ask("lock?key=b");
  EXPECT_EQ(scene.Ask("lock?key=c").Result(), "503 limit");
  scene.HangUp(&first);
  EXPECT_EQ(scene.Ask("lock?key=c").Result(), "");
}

TEST(GrantConnections, AQueryBeyondTheShareDoesNotWait) {
  GrantScene scene(InGroup(1));
  const std::string query = "grant?grant=lock-1&wait=1s";
  scene.Ask("grant?grant=lock-1");
  scene.Ask(query);
  scene.Ask(query);
  for (const int wait : {0, 1, 0}) {
    EXPECT_EQ(scene.GroupReplies(Granted()).wait, seconds(wait));
  }
  scene.HangUp(&scene.Ask(query));
  scene.Ask(query);
  for (const int wait : {1, 1}) {
    EXPECT_EQ(scene.GroupReplies(Granted()).wait, seconds(wait));
  }
}

}  // namespace
}  // namespace tenure::server
