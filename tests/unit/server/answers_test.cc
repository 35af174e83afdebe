#include "sidecar/daemon/server/answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/server/snapshots.h"

namespace tenure::server {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// One instant in each certainty.
struct Case {
  const char* name;
  AuthoritySnapshot snapshot;
  Duration after;
  int status;
};

std::vector<Case> EveryCertainty() {
  AuthoritySnapshot doubt = Held(41);
  doubt.term->clock_doubt = true;
  return {
      {"held", Held(41), seconds(1), 200},
      {"held to the last", Held(41), seconds(10) - Duration{1}, 200},
      {"past renew_by", Held(41), seconds(10), 503},
      {"clock in doubt", doubt, seconds(1), 503},
      {"past valid_until", Held(41), milliseconds(14'850), 409},
      {"standby", Standby("pod-b", 12), seconds(1), 409},
      {"silence", Standby("pod-b", 12), seconds(15), 409},
      {"unsettled", Unsettled(), seconds(1), 503},
  };
}

struct Setting {
  ReadinessPolicy readiness = ReadinessPolicy::kCertain;
  LeaseSetPolicy lease_set = LeaseSetPolicy::kAll;
  Duration beat_after{0};
};

BoardView SightOf(const std::vector<LeaseView>& leases, Duration after,
                  const Setting& setting = {}) {
  BoardView view;
  view.name_space = "jobs";
  view.leases = leases;
  view.now = At(after);
  view.last_beat = At(setting.beat_after).instant;
  view.readiness = setting.readiness;
  view.lease_set = setting.lease_set;
  return view;
}

http::Reply Ask(const Call& call,
                const std::vector<AuthoritySnapshot>& snapshots, Duration after,
                const Setting& setting = {}) {
  std::vector<LeaseView> leases;
  const char* const names[] = {"a", "b", "c"};
  for (std::size_t i = 0; i < snapshots.size(); ++i) {
    leases.push_back({names[i], &snapshots[i]});
  }
  http::Reply reply;
  Answer(call, SightOf(leases, after, setting), &reply);
  return reply;
}

Call Asking(Route route, bool json = false) {
  Call call;
  call.route = route;
  call.json = json;
  call.lease = 0;
  return call;
}

TEST(Answers, GenerationIsTheBareDecimalAndOnlyWhileHeld) {
  for (const Case& one : EveryCertainty()) {
    const http::Reply reply =
        Ask(Asking(Route::kGeneration), {one.snapshot}, one.after);
    EXPECT_EQ(reply.status, one.status) << one.name;
    EXPECT_EQ(reply.type, http::ContentType::kText) << one.name;
    if (one.status == 200) {
      EXPECT_EQ(reply.body, "41\n") << one.name;
    } else {
      EXPECT_THAT(reply.body,
                  StartsWith(one.status == 409 ? "standby" : "uncertain ("))
          << one.name;
    }
  }
}

TEST(Answers, GenerationAsJsonIsTheDocumentWithTheSameStatus) {
  for (const Case& one : EveryCertainty()) {
    const http::Reply reply =
        Ask(Asking(Route::kGeneration, true), {one.snapshot}, one.after);
    EXPECT_EQ(reply.status, one.status) << one.name;
    EXPECT_EQ(reply.type, http::ContentType::kJson) << one.name;
    const auto document = nlohmann::json::parse(reply.body);
    EXPECT_EQ(document.contains("generation"), one.status == 200) << one.name;
  }
}

TEST(Answers, StatusIsAlwaysTheDocument) {
  for (const Case& one : EveryCertainty()) {
    for (const bool json : {false, true}) {
      const http::Reply reply =
          Ask(Asking(Route::kStatus, json), {one.snapshot}, one.after);
      EXPECT_EQ(reply.status, 200) << one.name;
      EXPECT_EQ(reply.type, http::ContentType::kJson) << one.name;
      EXPECT_EQ(reply.body.back(), '\n');
      EXPECT_EQ(nlohmann::json::parse(reply.body)["lease"], "a");
    }
  }
}

TEST(Answers, CheckSaysYesOnlyToTheGenerationHeldNow) {
  for (const Case& one : EveryCertainty()) {
    for (const bool json : {false, true}) {
      Call call = Asking(Route::kCheck, json);
      call.generation = 41;
      EXPECT_EQ(Ask(call, {one.snapshot}, one.after).status, one.status)
          << one.name;
      call.generation = 40;
      EXPECT_EQ(Ask(call, {one.snapshot}, one.after).status,
                one.status == 200 ? 409 : one.status)
          << one.name;
    }
  }
  Call call = Asking(Route::kCheck);
  call.generation = 40;
  EXPECT_EQ(Ask(call, {Held(41)}, seconds(1)).body,
            "generation 40 is not held: generation 41 is\n");
  call.generation = 41;
  EXPECT_EQ(Ask(call, {Held(41)}, seconds(1)).body, "41\n");
}

TEST(Answers, StandbyNamesTheHolderAndTheWayOut) {
  AuthoritySnapshot snapshot = Standby("pod-b", 12);
  snapshot.refusal = "set minGeneration";
  EXPECT_EQ(Ask(Asking(Route::kGeneration), {snapshot}, seconds(1)).body,
            "standby: held by pod-b, generation 12; set minGeneration\n");
  AuthoritySnapshot free = Standby("", 0);
  EXPECT_EQ(Ask(Asking(Route::kGeneration), {free}, seconds(1)).body,
            "standby: nobody holds it; it is free after 16 s at the latest\n");
  free.refusal = "set minGeneration";
  EXPECT_EQ(Ask(Asking(Route::kGeneration), {free}, seconds(1)).body,
            "standby: nobody holds it; set minGeneration\n");
}

TEST(Answers, NamesSinceWhenAndWhyTheApiServerDoesNotAnswer) {
  const Call call = Asking(Route::kGeneration);
  AuthoritySnapshot snapshot;
  snapshot.server_error = "Connection refused";
  EXPECT_EQ(Ask(call, {snapshot}, seconds(1)).body,
            "uncertain (unsettled): no answer from the API server yet: "
            "Connection refused\n");
  snapshot = Standby("", 0);
  snapshot.server_error = "Connection refused";
  EXPECT_THAT(Ask(call, {snapshot}, seconds(7)).body,
              HasSubstr(": no answer from the API server for 7 s: Connection "
                        "refused; last seen held by nobody"));
  snapshot = Standby("pod-b", 12);
  EXPECT_THAT(Ask(call, {snapshot}, seconds(14)).body,
              Not(HasSubstr("API server")));
  EXPECT_THAT(Ask(call, {snapshot}, seconds(15)).body,
              HasSubstr("no answer from the API server for 15 s"));
}

TEST(Answers, ARefusalIsNamedAlsoBeforeAnythingIsCertain) {
  AuthoritySnapshot snapshot;
  snapshot.server_seen = At(Duration{0}).instant;
  snapshot.silence_limit = seconds(15);
  snapshot.refusal = "not allowed to get leases";
  for (const Route route : {Route::kGeneration, Route::kCheck}) {
    EXPECT_THAT(Ask(Asking(route), {snapshot}, seconds(1)).body,
                HasSubstr("uncertain (unsettled): not allowed to get leases"));
  }
}

// The Lease still names us, which is not the same as to hold it.
TEST(Answers, AfterItsOwnTermNobodyIsSaidToHold) {
  const std::string after =
      Ask(Asking(Route::kGeneration), {Held(41)}, milliseconds(14'850)).body;
  EXPECT_THAT(after, HasSubstr("standby: its own term has ended"));
  EXPECT_THAT(after, Not(HasSubstr("held by")));
}

TEST(Answers, ReadinessCertainIsReadyWhileTheAnswerIs) {
  for (const Case& one : EveryCertainty()) {
    const http::Reply reply =
        Ask(Asking(Route::kReady), {one.snapshot}, one.after);
    EXPECT_EQ(reply.status, one.status == 503 ? 503 : 200) << one.name;
  }
}

TEST(Answers, ReadinessHolderIsReadyOnlyWhileHeld) {
  const Setting holder{.readiness = ReadinessPolicy::kHolder};
  for (const Case& one : EveryCertainty()) {
    const http::Reply reply =
        Ask(Asking(Route::kReady), {one.snapshot}, one.after, holder);
    EXPECT_EQ(reply.status, one.status == 200 ? 200 : 503) << one.name;
  }
}

TEST(Answers, DrainingIsNotReady) {
  AuthoritySnapshot snapshot = Held(41);
  snapshot.draining = true;
  for (const ReadinessPolicy policy :
       {ReadinessPolicy::kCertain, ReadinessPolicy::kHolder}) {
    const http::Reply reply = Ask(Asking(Route::kReady), {snapshot}, seconds(1),
                                  {.readiness = policy});
    EXPECT_EQ(reply.status, 503);
    EXPECT_EQ(reply.body, "not ready: lease a is held, draining\n");
  }
}

TEST(Answers, EveryLeaseMustBeReadyButOneSlotIsEnough) {
  const std::vector<AuthoritySnapshot> some = {Held(41), Standby("x", 1)};
  const Setting all{.readiness = ReadinessPolicy::kHolder};
  EXPECT_EQ(Ask(Asking(Route::kReady), some, seconds(1), all).body,
            "not ready: lease b is standby\n");
  const Setting slots{.readiness = ReadinessPolicy::kHolder,
                      .lease_set = LeaseSetPolicy::kAny};
  EXPECT_EQ(Ask(Asking(Route::kReady), some, seconds(1), slots).status, 200);
  EXPECT_EQ(Ask(Asking(Route::kReady), some, seconds(10), slots).status, 503);
  EXPECT_EQ(Ask(Asking(Route::kReady), {Held(1), Unsettled()}, seconds(1)).body,
            "not ready: lease b is uncertain (unsettled): the API server has "
            "not yet shown who holds the lease\n");
}

TEST(Answers, StartupEndsWhenEveryFirstReadWasAnswered) {
  EXPECT_EQ(
      Ask(Asking(Route::kStartup), {Held(1), Unsettled()}, seconds(1)).status,
      503);
  // A lease that was settled stays started, however uncertain it becomes.
  EXPECT_EQ(Ask(Asking(Route::kStartup), {Held(1), Standby("x", 1)},
                std::chrono::hours(1))
                .status,
            200);
}

TEST(Answers, AProbeThatIsAskedForJsonSaysYesInItToo) {
  for (const auto& [route, yes] :
       {std::pair(Route::kReady, "{\"ready\":true}\n"),
        std::pair(Route::kLive, "{\"alive\":true}\n"),
        std::pair(Route::kStartup, "{\"started\":true}\n")}) {
    Call call = Asking(route);
    call.json = true;
    const http::Reply reply = Ask(call, {Held(1)}, seconds(1));
    EXPECT_EQ(reply.status, 200);
    EXPECT_EQ(reply.type, http::ContentType::kJson);
    EXPECT_EQ(reply.body, yes);
  }
}

TEST(Answers, LivenessDependsOnTheLoopAlone) {
  for (const Case& one : EveryCertainty()) {
    const Call call = Asking(Route::kLive);
    EXPECT_EQ(Ask(call, {one.snapshot}, seconds(10) - Duration{1}).status, 200);
    const http::Reply reply = Ask(call, {one.snapshot}, seconds(10));
    EXPECT_EQ(reply.status, 503);
    EXPECT_EQ(reply.body, "not alive: the loop made no progress for 10 s\n");
    EXPECT_EQ(Ask(call, {one.snapshot}, seconds(10), {.beat_after = seconds(9)})
                  .status,
              200);
  }
}

TEST(Answers, WorkIsConfirmedOnlyIfCoveredAtReplyTime) {
  Call call = Asking(Route::kWork);
  call.generation = 41;
  for (const Case& one : EveryCertainty()) {
    const std::vector<LeaseView> leases = {{"a", &one.snapshot}};
    http::Reply reply;
    AnswerFromLoop(call, SightOf(leases, one.after), ControlReply{}, &reply);
    EXPECT_EQ(reply.status, one.status) << one.name;
    if (one.status != 200) continue;
    const auto document = nlohmann::json::parse(reply.body);
    EXPECT_EQ(document["generation"], "41");
    EXPECT_GE(document["remainingMs"]["toRenewBy"], 0);
  }
}

TEST(Answers, DoneReleaseAndFloorAreAnsweredWhateverIsHeld) {
  for (const Route route : {Route::kDone, Route::kRelease, Route::kFloor}) {
    for (const Case& one : EveryCertainty()) {
      const std::vector<LeaseView> leases = {{"a", &one.snapshot}};
      http::Reply reply;
      AnswerFromLoop(Asking(route), SightOf(leases, one.after), ControlReply{},
                     &reply);
      EXPECT_EQ(reply.status, 200) << one.name;
      EXPECT_EQ(nlohmann::json::parse(reply.body).contains("generation"),
                one.status == 200);
    }
  }
}

TEST(Answers, TheLoopsErrorsBecomeStatuses) {
  const std::vector<std::pair<ErrorCode, int>> statuses = {
      {ErrorCode::kConflict, 409},    {ErrorCode::kInvalidArgument, 400},
      {ErrorCode::kUnavailable, 503}, {ErrorCode::kDeadlineExceeded, 503},
      {ErrorCode::kForbidden, 503},   {ErrorCode::kOutcomeUnknown, 503},
      {ErrorCode::kInternal, 503}};
  const AuthoritySnapshot held = Held(41);
  const std::vector<LeaseView> leases = {{"a", &held}};
  for (const auto& [code, status] : statuses) {
    for (const Route route : {Route::kWork, Route::kDone, Route::kRelease,
                              Route::kFloor, Route::kCheck}) {
      Call call = Asking(route);
      call.generation = 41;
      http::Reply reply;
      AnswerFromLoop(call, SightOf(leases, seconds(1)),
                     ControlReply{Error{code, "why"}, 0}, &reply);
      EXPECT_EQ(reply.status, status);
      EXPECT_EQ(reply.body, "why\n");
    }
  }
}

TEST(Answers, AnEventIsTheStatusDocumentOnOneLine) {
  AuthoritySnapshot snapshot = Standby("two\nlines", 0);
  const std::vector<LeaseView> leases = {{"a", &snapshot}};
  std::string event;
  AppendEvent(SightOf(leases, seconds(1)), &event);
  EXPECT_THAT(event, AllOf(StartsWith("event: status\ndata: {\"lease\":\"a\""),
                           HasSubstr("two\\nlines")));
  EXPECT_EQ(std::ranges::count(event, '\n'), 3);
}

TEST(Answers, TheNextChangeByTimeAloneIsForeseen) {
  const auto seen = [](const Case& one, Duration later) {
    const CertaintyAnswer answer =
        CertaintyAt(one.snapshot, At(one.after + later));
    return std::pair(answer.certainty, std::string(answer.reason));
  };
  for (const Case& one : EveryCertainty()) {
    const Duration wait = UntilChange(one.snapshot, At(one.after));
    ASSERT_GT(wait, Duration{0}) << one.name;
    if (wait == Duration::max()) continue;
    // The same until the nanosecond before, and not any more then, except that
    // a term whose clock is in doubt has the one change at its end.
    EXPECT_EQ(seen(one, wait - Duration{1}), seen(one, {})) << one.name;
    EXPECT_NE(seen(one, wait), seen(one, {})) << one.name;
  }
  EXPECT_EQ(UntilChange(Unsettled(), At(seconds(1))), Duration::max());
  EXPECT_EQ(UntilChange(Standby("x", 1), At(seconds(15))), Duration::max());
  EXPECT_EQ(UntilChange(Standby("x", 1), At(seconds(5))), seconds(10));
}

}  // namespace
}  // namespace tenure::server
