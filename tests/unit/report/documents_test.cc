#include "sidecar/daemon/report/documents.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>

#include "sidecar/core/authority/kernel/generation.h"

namespace tenure::report {
namespace {

using nlohmann::json;

const Source kSource{"pod-a_uid-1_77", "pod-a", "uid-1", "shop", "leases"};
constexpr WallTime kTime{std::chrono::microseconds(1'800'000'000'123'456)};

TEST(StatusJson, HasWhatTheSchemaRequiresAndNothingEmpty) {
  TenureStatus status;
  status.generation = 42;
  status.state = TenureStatus::State::kLost;
  status.since = status.changed = kTime;
  status.reason = "LeaseLost";
  status.message = "gone";
  EXPECT_EQ(json::parse(StatusJson(kSource, "billing", status)),
            json::parse(R"({
    "apiVersion": "tenure.dev/v1alpha1", "kind": "Tenure",
    "metadata": {"name": "billing", "namespace": "leases"},
    "status": {
      "identity": "pod-a_uid-1_77", "generation": 42, "state": "Lost",
      "since": "2027-01-15T08:00:00Z",
      "conditions": [{"type": "Acquired", "status": "False",
        "reason": "LeaseLost", "message": "gone",
        "lastTransitionTime": "2027-01-15T08:00:00Z"}]}})"));
  status.state = TenureStatus::State::kUncertain;
  status.holder = "pod-a";
  status.seen = kTime;
  status.waiting = "pod-b";
  const json held = json::parse(StatusJson(kSource, "b", status))["status"];
  EXPECT_EQ(held["holder"], "pod-a");
  EXPECT_EQ(held["lastSeen"], "2027-01-15T08:00:00Z");
  EXPECT_EQ(held["waiting"], "pod-b");
  EXPECT_EQ(held["conditions"][0]["status"], "Unknown");
}

TEST(EventJson, StandsInTheNamespaceOfWhatItRegards) {
  const Event event{"LeaseLost", true, "why", kTime};
  const std::string uid = "uid-of-lease";
  const json pod =
      json::parse(EventJson(kSource, "billing", nullptr, event, "pod-a.1"));
  EXPECT_EQ(pod["metadata"],
            json({{"name", "pod-a.1"}, {"namespace", "shop"}}));
  EXPECT_EQ(pod["regarding"]["kind"], "Pod");
  EXPECT_EQ(pod["regarding"]["uid"], "uid-1");
  EXPECT_EQ(pod["related"]["kind"], "Lease");
  EXPECT_EQ(pod["eventTime"], "2027-01-15T08:00:00.123456Z");
  EXPECT_EQ(pod["type"], "Warning");
  const json lease =
      json::parse(EventJson(kSource, "billing", &uid, event, "billing.1"));
  EXPECT_EQ(lease["metadata"]["namespace"], "leases");
  EXPECT_EQ(lease["regarding"]["name"], "billing");
  EXPECT_EQ(lease["regarding"]["uid"], uid);
}

TEST(EventJson, KeepsToTheLimitsOfTheApiServer) {
  Source source = kSource;
  source.pod = std::string(200, 'p');
  // Two bytes a character: the cut may not leave half of one.
  std::string note = "x";
  for (int i = 0; i < 1000; ++i) note += "\xc3\xa9";
  note += "\xff";  // and what is no UTF-8 at all
  const Event event{"LeaseLost", true, note, kTime};
  const json document =
      json::parse(EventJson(source, "billing", nullptr, event, "n"));
  EXPECT_EQ(document["reportingInstance"].get<std::string>().size(), 128);
  EXPECT_EQ(document["note"].get<std::string>().size(), 1023);
}

TEST(EventName, IsCutWhereTheApiServerWouldRefuseIt) {
  EXPECT_EQ(EventName("billing", 0x17f), "billing.17f");
  const std::string longest = EventName(std::string(253, 'a'), 0x17f);
  EXPECT_EQ(longest, std::string(249, 'a') + ".17f");
  EXPECT_EQ(EventName(std::string(247, 'a') + "-.bbbb", 0x17f),
            std::string(247, 'a') + ".17f");
}

TEST(LabelJson, ChangesOneLabelAlone) {
  EXPECT_EQ(LabelJson(true, ""),
            R"({"metadata":{"labels":{"tenure.dev/role":"holder"}}})");
  EXPECT_EQ(LabelJson(false, ""),
            R"({"metadata":{"labels":{"tenure.dev/role":"standby"}}})");
}

TEST(VersionOf, ReadsAResponseThatWasCutOff) {
  EXPECT_EQ(VersionOf(R"({"metadata":{"resourceVersion": "41","labels":{"a)"),
            "41");
  for (const char* body :
       {"", "{}", R"({"resourceVersion":)", R"({"resourceVersion":"4)"}) {
    EXPECT_EQ(VersionOf(body), "") << body;
  }
}

TEST(FloorOf, IsTheHighestThatSomebodyElseReported) {
  const char tenure[] =
      R"({"spec":{"minGeneration":7},"status":{"identity":"a","generation":9}})";
  EXPECT_EQ(FloorOf(tenure, "b"), 9);
  EXPECT_EQ(FloorOf(tenure, "a"), 7);  // its own term is no reason to end it
  EXPECT_EQ(FloorOf(R"({"status":{"generation":5}})", "a"), 5);
  EXPECT_EQ(FloorOf(R"({"spec":{"minGeneration":9007199254740991}})", "a"),
            kMaxFloor);
}

TEST(FloorOf, IsNothingForWhatIsNoTenure) {
  for (const char* text :
       {"", "x", "[]", "{}", R"({"spec":3,"status":[]})",
        R"({"spec":{"minGeneration":"7"},"status":{"generation":-4}})",
        R"({"spec":{"minGeneration":1.5}})"}) {
    EXPECT_EQ(FloorOf(text, "a"), 0) << text;
  }
}

TEST(UidOf, IsNotLookedForInWhatIsNestedTooDeep) {
  const std::string deep(1'000'000, '[');
  EXPECT_EQ(UidOf(R"({"a":)" + deep), "");
  EXPECT_EQ(FloorOf(R"({"spec":{"minGeneration":7},"a":)" + deep, "b"), 0);
}

TEST(UidOf, IsEmptyWhereThereIsNone) {
  EXPECT_EQ(UidOf(R"({"metadata":{"uid":"u"}})"), "u");
  EXPECT_EQ(UidOf(R"({"metadata":{"uid":4}})"), "");
  EXPECT_EQ(UidOf("nothing"), "");
}

TEST(OtherContainersReady, LeavesOutGuardedAndFinishedOnesAndTheSidecar) {
  nlohmann::json pod = nlohmann::json::parse(R"({"spec": {
      "initContainers": [{"name": "tenure", "restartPolicy": "Always"},
                         {"name": "migrate"},
                         {"name": "proxy", "restartPolicy": "Always"}],
      "containers": [{"name": "exporter"},
          {"name": "app", "env": [{"name": "TENURE_TRIAL_GRACE_SECONDS"}]}]}})");
  EXPECT_FALSE(OtherContainersReady(pod.dump()));
  for (const bool proxy : {false, true}) {
    for (const bool exporter : {false, true}) {
      pod["status"]["initContainerStatuses"][0] = {{"name", "proxy"},
                                                   {"ready", proxy}};
      pod["status"]["containerStatuses"][0] = {{"name", "exporter"},
                                               {"ready", exporter}};
      EXPECT_EQ(OtherContainersReady(pod.dump()), proxy && exporter);
    }
  }
  EXPECT_TRUE(OtherContainersReady(R"({"spec": {"containers": [{"na)"));
}

}  // namespace
}  // namespace tenure::report
