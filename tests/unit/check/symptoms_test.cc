#include "sidecar/manifests/check/symptoms.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "sidecar/manifests/check/pod_trial.h"

namespace tenure::check {
namespace {

using nlohmann::json;
using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;
using testing::IsEmpty;

json ReadyPod(const std::string& role) {
  json pod = json::parse(R"({
      "metadata": {"namespace": "shop", "name": "a", "labels": {"app": "web"},
                   "creationTimestamp": "1970-01-01T00:00:00Z"},
      "spec": {"containers": [{"name": "app", "command": ["/app"]}],
               "initContainers": [{"name": "tenure", "restartPolicy": "Always",
                                   "args": ["run", "-la", "--label-pod"]}]},
      "status": {"conditions": [{"type": "Ready", "status": "True"}]}})");
  pod["metadata"]["labels"]["tenure.dev/role"] = role;
  return pod;
}

std::vector<Finding> BehindService(const json& selector, const json& pod,
                                   std::chrono::minutes age, json spec = {}) {
  spec["selector"] = selector;
  Facts facts;
  facts.now = WallTime{age};
  facts.surroundings.AddNeighbor(
      "Service",
      {{"metadata", {{"namespace", "shop"}, {"name", "web"}}}, {"spec", spec}});
  facts.surroundings.AddPod(pod);
  facts.pods.items.assign(2, ReadWorkload("Pod", pod).value_or(Workload{}));
  return FindSymptoms(facts);
}

constexpr std::chrono::minutes kOld{3};

TEST(Symptoms, AServiceWithoutAHolderIsEmptyOnceItsPodsHaveSettled) {
  const json holder = {{"app", "web"}, {"tenure.dev/role", "holder"}};
  EXPECT_THAT(BehindService(holder, ReadyPod("standby"), kOld),
              ElementsAre(Field(&Finding::message,
                                HasSubstr("no ready pod has the label"))));
  EXPECT_THAT(BehindService(holder, ReadyPod("standby"), {}), IsEmpty());
  EXPECT_THAT(BehindService(holder, ReadyPod("holder"), kOld), IsEmpty());
  EXPECT_THAT(
      BehindService({{"tenure.dev/role", "standby"}}, ReadyPod("holder"), kOld),
      IsEmpty());
}

TEST(Symptoms, ShardWorkersHaveFailedIfOneMarksAShardAndNoneIsProven) {
  json pod = ReadyPod("standby");
  pod["metadata"]["labels"]["pod-template-hash"] = "b";
  pod["spec"]["initContainers"][0]["args"] = {"run", "--group=orders"};
  Facts facts;
  facts.pods.items = {ReadWorkload("Pod", pod).value_or(Workload{})};
  Workers& workers = facts.workers[{{"shop", "orders"}, "b"}];
  EXPECT_THAT(FindSymptoms(facts), IsEmpty());
  workers.failing_pod = facts.pods.items.front().object.name;
  EXPECT_THAT(
      FindSymptoms(facts),
      ElementsAre(Field(&Finding::message, HasSubstr("no shard works in it"))));
  workers.proven = true;
  EXPECT_THAT(FindSymptoms(facts), IsEmpty());
}

TEST(Symptoms, AnEmptyServiceNamesItsUnreadyLeaderHoweverYoung) {
  json leader = ReadyPod("holder");
  leader["metadata"]["name"] = "new";
  leader["metadata"]["creationTimestamp"] = "1970-01-01T00:02:30Z";
  leader["status"]["conditions"][0]["status"] = "False";
  Facts facts;
  facts.now = WallTime{kOld};
  facts.surroundings.AddNeighbor(
      "Service", {{"metadata", {{"namespace", "shop"}, {"name", "web"}}},
                  {"spec", {{"selector", leader["metadata"]["labels"]}}}});
  for (const json& pod : {ReadyPod("standby"), leader}) {
    facts.surroundings.AddPod(pod);
    facts.pods.items.push_back(ReadWorkload("Pod", pod).value_or(Workload{}));
  }
  EXPECT_THAT(
      FindSymptoms(facts),
      ElementsAre(testing::AllOf(
          Field(&Finding::message, HasSubstr("the leader new is not ready")),
          Field(&Finding::remedy, HasSubstr("describe pod new")))));
}

TEST(Symptoms, AFailedRevisionIsNamedOnceAndOnlyWhileItHasPods) {
  const auto findings = [](const char* label, const char* revision) {
    json pod = ReadyPod("standby");
    pod["metadata"]["labels"][label] = revision;
    Facts facts;
    facts.trials[{"shop", "a"}].revisions = "proven old\ntried new web-1";
    facts.pods.items.assign(2, ReadWorkload("Pod", pod).value_or(Workload{}));
    return FindSymptoms(facts);
  };
  for (const char* label : {"pod-template-hash", "controller-revision-hash"}) {
    EXPECT_THAT(
        findings(label, "new"),
        ElementsAre(testing::AllOf(
            Field(&Finding::message, HasSubstr("revision new")),
            Field(&Finding::remedy,
                  HasSubstr("delete pod -l " + std::string(label) + "=new")))));
    EXPECT_THAT(findings(label, "old"), IsEmpty());
  }
}

TEST(Symptoms, AServiceOfUnreadyPodsIsEmpty) {
  json pod = ReadyPod("holder");
  pod["status"]["conditions"][0]["status"] = "False";
  EXPECT_THAT(BehindService({{"app", "web"}}, pod, kOld),
              ElementsAre(Field(&Finding::status, Status::kWarning)));
  EXPECT_THAT(BehindService({{"app", "other"}}, pod, kOld), IsEmpty());
  pod["metadata"]["annotations"]["check.tenure.dev/accept"] = "empty-service";
  EXPECT_THAT(BehindService({{"app", "web"}}, pod, kOld),
              ElementsAre(Field(&Finding::status, Status::kNote)));
}

TEST(Symptoms, AServiceIsEmptyIfNoPodDeclaresItsNamedPort) {
  const json web = {{"app", "web"}};
  json pod = ReadyPod("holder");
  json spec;
  spec["ports"][0]["targetPort"] = "http";
  EXPECT_THAT(
      BehindService(web, pod, kOld, spec),
      ElementsAre(Field(&Finding::message, HasSubstr("targetPort http"))));
  json headless = spec;
  headless["clusterIP"] = "None";
  EXPECT_THAT(BehindService(web, pod, kOld, headless), IsEmpty());
  json numbered = spec;
  numbered["ports"][1]["targetPort"] = 80;
  EXPECT_THAT(BehindService(web, pod, kOld, numbered), IsEmpty());
  pod["spec"]["containers"][0]["ports"][0]["name"] = "http";
  EXPECT_THAT(BehindService(web, pod, kOld, spec), IsEmpty());
}

TEST(Symptoms, AServiceThatWasScaledToZeroIsNotReported) {
  json pod = ReadyPod("holder");
  pod["status"]["conditions"][0]["status"] = "False";
  pod["metadata"]["deletionTimestamp"] = "1970-01-01T00:05:00Z";
  EXPECT_THAT(BehindService({{"app", "web"}}, pod, kOld), IsEmpty());
}

TEST(Symptoms, TheServiceOfOneUnreadyStandbyIsNotReported) {
  const json own = {{"statefulset.kubernetes.io/pod-name", "a"}};
  json pod = ReadyPod("standby");
  pod["metadata"]["labels"].update(own);
  pod["status"]["conditions"][0]["status"] = "False";
  EXPECT_EQ(BehindService(own, pod, kOld).size(), 1U);
  json& app = pod["spec"]["containers"][0];
  app["command"] = {"/tenure/tenure", "exec", "--", "/app"};
  app["readinessProbe"]["tcpSocket"]["port"] = 80;
  EXPECT_THAT(BehindService(own, pod, kOld), IsEmpty());
}

TEST(PodTrial, OnlyAPodAboveTheWholeQuotaIsRefusedForGood) {
  const auto refused = [](const std::string& wanted, const std::string& limit) {
    const json status = {
        {"message", "exceeded quota: q, requested: a=1,b=" + wanted +
                        ", used: a=1,b=1, limited: a=1,b=" + limit}};
    return ReadPodTrial(403, status.dump()).value_or(PodTrial{}).verdict ==
           PodTrial::Verdict::kRefused;
  };
  EXPECT_TRUE(refused("1056Mi", "1Gi"));
  EXPECT_TRUE(refused("1Ki", "1k"));
  EXPECT_TRUE(refused("1010m", "1"));
  EXPECT_FALSE(refused("1024Mi", "1Gi"));
  EXPECT_FALSE(refused("600m", "4"));
  EXPECT_FALSE(refused("1", "1e3"));
  EXPECT_FALSE(refused("i", ""));
}

TEST(Symptoms, AForeignWebhooksRefusalFailsOnlyAJobWithoutAnyPod) {
  const auto trial = ReadPodTrial(
      400, R"({"message": "admission webhook \"a\" denied the request"})");
  for (const bool stuck : {true, false}) {
    Facts facts;
    Workload& job = facts.controllers.items.emplace_back();
    job.kind = "Job";
    job.never_had_pod = stuck;
    facts.pod_trials[{job.kind, job.object}] = trial.value_or(PodTrial{});
    EXPECT_THAT(FindSymptoms(facts),
                ElementsAre(Field(&Finding::status,
                                  stuck ? Status::kFailed : Status::kNote)));
  }
}

TEST(PodTrial, AMissingPermissionOrAnOutageSaysNothingAboutThePod) {
  EXPECT_FALSE(ReadPodTrial(
      403, R"({"message": "User \"a\" cannot create resource \"pods\""})"));
  EXPECT_FALSE(ReadPodTrial(500, R"({"message": "failed calling webhook"})"));
  EXPECT_FALSE(ReadPodTrial(403, "<html>"));
}

}  // namespace
}  // namespace tenure::check
