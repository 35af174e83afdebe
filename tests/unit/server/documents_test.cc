#include "sidecar/daemon/server/documents.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/unit/server/snapshots.h"

namespace tenure::server {
namespace {

using nlohmann::json;

json StatusAt(const AuthoritySnapshot& snapshot, Duration after) {
  const LeaseView lease{"demo", &snapshot};
  BoardView view;
  view.name_space = "jobs";
  view.leases = std::span(&lease, 1);
  view.now = At(after);
  return json::parse(StatusJson(view, lease));
}

TEST(Documents, StatusWhileHeldSaysAllOfIt) {
  EXPECT_EQ(StatusAt(Held(41), milliseconds(2'500)), json::parse(R"({
    "lease": "demo", "namespace": "jobs", "identity": "pod-a_uid_1",
    "certainty": "held", "generation": "41",
    "remainingMs": {"toRenewBy": 7500, "toValidUntil": 12350},
    "draining": false, "workRunning": 0,
    "holder": "pod-a_uid_1", "holderGeneration": "41", "serverSilentMs": 2500,
    "durationsMs": {"lease": 15000, "renewDeadline": 10000,
                    "renewInterval": 2000, "tryLimit": 1500, "takeOver": 15150},
    "lastRenewal": "2027-01-15T08:00:00.000000Z", "renewals": 7,
    "roundTripMs": {"last": 4.213, "p99": 12.0}, "marginMs": 12900})"));
}

TEST(Documents, StatusNamesRunsThatAreUnderWay) {
  AuthoritySnapshot held = Held(41);
  EXPECT_FALSE(StatusAt(held, seconds(1)).contains("runsUnderWay"));
  held.runs_under_way = {"bill-20", "bill-21"};
  EXPECT_EQ(StatusAt(held, seconds(1))["runsUnderWay"],
            (json{"bill-20", "bill-21"}));
}

TEST(Documents, OfSlotsStatusSaysThatAnotherWouldDo) {
  const AuthoritySnapshot held = Held(41);
  const LeaseView lease{"demo-1", &held};
  BoardView view;
  view.leases = std::span(&lease, 1);
  view.now = At(Duration{0});
  EXPECT_FALSE(json::parse(StatusJson(view, lease)).contains("slot"));
  view.lease_set = LeaseSetPolicy::kAny;
  EXPECT_EQ(json::parse(StatusJson(view, lease))["slot"], true);
}

TEST(Documents, TheGenerationIsServedOnlyWhileHeld) {
  EXPECT_TRUE(StatusAt(Held(41), milliseconds(9'999)).contains("generation"));
  const json uncertain = StatusAt(Held(41), seconds(10));
  EXPECT_EQ(uncertain["certainty"], "uncertain");
  EXPECT_EQ(uncertain["reason"], "renewBy");
  EXPECT_FALSE(uncertain.contains("generation"));
  EXPECT_EQ(uncertain["remainingMs"]["toRenewBy"], 0);
  EXPECT_EQ(uncertain["remainingMs"]["toValidUntil"], 4850);
  const json standby = StatusAt(Held(41), milliseconds(14'850));
  EXPECT_EQ(standby["certainty"], "standby");
  EXPECT_FALSE(standby.contains("generation"));
}

TEST(Documents, RemainingTimeIsRoundedDown) {
  const json status = StatusAt(Held(41), std::chrono::microseconds(1));
  EXPECT_EQ(status["remainingMs"]["toRenewBy"], 9999);
}

TEST(Documents, StatusWhileStandbyNamesWhatWasObserved) {
  AuthoritySnapshot snapshot = Standby("pod-b", 12);
  snapshot.draining = true;
  snapshot.work_running = 2;
  snapshot.refusal = "set minGeneration";
  snapshot.refusal_reason = "generation";
  json status = StatusAt(snapshot, seconds(1));
  EXPECT_EQ(status["certainty"], "standby");
  EXPECT_FALSE(status.contains("reason"));
  EXPECT_EQ(status["holder"], "pod-b");
  EXPECT_EQ(status["holderGeneration"], "12");
  EXPECT_EQ(status["draining"], true);
  EXPECT_EQ(status["workRunning"], 2);
  EXPECT_EQ(status["refusal"], "set minGeneration");
  EXPECT_EQ(status["refusalReason"], "generation");
  EXPECT_FALSE(status.contains("serverError"));
  snapshot.server_error = "Connection refused";
  EXPECT_EQ(StatusAt(snapshot, seconds(1))["serverError"],
            "Connection refused");
  EXPECT_FALSE(status.contains("lastRenewal"));
  status = StatusAt(Standby("", 0), seconds(1));
  EXPECT_EQ(status["holder"], "");
  EXPECT_FALSE(status.contains("holderGeneration"));
}

TEST(Documents, RunsAreToldToReadersAndToTheControlSocket) {
  AuthoritySnapshot snapshot = Held(41);
  EXPECT_FALSE(StatusAt(snapshot, seconds(1)).contains("runs"));
  snapshot.runs = {"bill-20 now pod-a 0", "bill-4"};
  EXPECT_EQ(StatusAt(snapshot, seconds(1))["runs"], json(snapshot.runs));
  const LeaseView lease{"demo", &snapshot};
  BoardView view;
  view.now = At(seconds(1));
  EXPECT_EQ(
      json::parse(status::AuthorityJson(LeaseStatusOf(view, lease)))["runs"],
      json(snapshot.runs));
}

TEST(Documents, TimestampsCarrySixDigits) {
  AuthoritySnapshot snapshot = Held(1);
  snapshot.last_renewal.since_epoch =
      std::chrono::microseconds(1'700'000'000'000'042);
  EXPECT_EQ(StatusAt(snapshot, seconds(1))["lastRenewal"],
            "2023-11-14T22:13:20.000042Z");
}

}  // namespace
}  // namespace tenure::server
