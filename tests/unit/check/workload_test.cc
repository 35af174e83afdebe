#include "sidecar/manifests/check/workload.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <nlohmann/json.hpp>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace tenure::check {
namespace {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

json PlainPod() {
  return json::parse(R"({"metadata": {"namespace": "shop", "name": "a"},
      "spec": {"containers": [{"name": "app", "command": ["/app"]}]}})");
}

json AnnotatedPod() {
  json pod = PlainPod();
  pod["metadata"]["annotations"]["tenure.dev/lease"] = "billing";
  return pod;
}

json WithSidecar(json pod, std::vector<std::string> flags) {
  flags.insert(flags.begin(), "run");
  pod["spec"]["initContainers"].push_back(
      {{"name", "tenure"}, {"restartPolicy", "Always"}, {"args", flags}});
  return pod;
}

Workload Read(const json& object, const std::string& kind = "Pod") {
  const std::optional<Workload> workload = ReadWorkload(kind, object);
  EXPECT_TRUE(workload.has_value()) << object;
  return workload.value_or(Workload{});
}

std::set<std::string> Objects(const json& pod) {
  std::set<std::string> names;
  for (const Permission& one : Read(pod).permissions) {
    names.insert(one.object.name_space + "/" + one.object.name);
  }
  return names;
}

TEST(Workload, IgnoresUnrelatedAndFinishedObjects) {
  EXPECT_FALSE(ReadWorkload("Pod", PlainPod()));
  json pod = AnnotatedPod();
  pod["status"]["phase"] = "Succeeded";
  EXPECT_FALSE(ReadWorkload("Pod", pod));
  json job = {{"spec", {{"template", AnnotatedPod()}}}};
  EXPECT_TRUE(ReadWorkload("Job", job));
  job["status"]["conditions"].push_back(
      {{"type", "Complete"}, {"status", "True"}});
  EXPECT_FALSE(ReadWorkload("Job", job));
}

TEST(Workload, RefusesCompletionsThatShareARunId) {
  json annotated = AnnotatedPod();
  annotated["metadata"]["annotations"].update(
      {{"tenure.dev/exec", "app"}, {"tenure.dev/exec-flags", "--once"}});
  json injected = WithSidecar(PlainPod(), {"--lease=billing"});
  injected["spec"]["containers"][0]["command"] = {"/tenure/tenure", "exec",
                                                  "--once", "--", "/app"};
  const auto refusal_at = [](const std::string& field) {
    return testing::Contains(
        testing::AllOf(testing::Field(&workload::Hazard::field, field),
                       testing::Field(&workload::Hazard::severity,
                                      workload::Severity::kRefusal)));
  };
  for (const json& pod : {annotated, injected}) {
    json job = {{"spec", {{"completions", 3}, {"template", pod}}}};
    EXPECT_THAT(Read(job, "Job").hazards, refusal_at("spec.completions"));
    EXPECT_THAT(Read({{"spec", {{"jobTemplate", job}}}}, "CronJob").hazards,
                refusal_at("spec.jobTemplate.spec.completions"));
    job["spec"]["completionMode"] = "Indexed";
    EXPECT_THAT(Read(job, "Job").hazards,
                testing::Not(refusal_at("spec.completions")));
  }
}

TEST(Workload, AShortTimeoutIsAWarningOnlyIfNoLaterPodCanRun) {
  const auto hazards = [](const std::string& flag) {
    json pod = WithSidecar(PlainPod(), {"--lease=billing", flag});
    pod["spec"]["restartPolicy"] = "Never";
    pod["spec"]["containers"][0]["command"] = {"/tenure/tenure", "exec",
                                               "--timeout=0", "--", "/app"};
    return Read({{"spec", {{"template", pod}}}}, "Job").hazards;
  };
  EXPECT_THAT(hazards("--ride-out=2m"),
              testing::Each(testing::Field(&workload::Hazard::severity,
                                           workload::Severity::kNote)));
  EXPECT_THAT(hazards("--drain-timeout=2s"),
              testing::ElementsAre(testing::Field(
                  &workload::Hazard::severity, workload::Severity::kRefusal)));
}

TEST(Workload, ReadsEverySpellingOfTheLeaseFlags) {
  const auto of = [](std::vector<std::string> flags) {
    return Objects(WithSidecar(PlainPod(), std::move(flags)));
  };
  EXPECT_THAT(of({"--lease", "a,b", "-lc", "--lease-duration=20s"}),
              ElementsAre("shop/a", "shop/b", "shop/c"));
  EXPECT_THAT(of({"--lease=a", "--slots", "2", "-n", "locks"}),
              ElementsAre("locks/a-0", "locks/a-1"));
  EXPECT_THAT(of({"-l", "a", "--label-pod"}), ElementsAre("shop/", "shop/a"));
}

TEST(Workload, FlagsOverrideVariables) {
  json pod = WithSidecar(PlainPod(), {"--namespace=locks"});
  pod["spec"]["initContainers"][0]["env"] = json::parse(
      R"([{"name": "TENURE_LEASE", "value": "a"},
          {"name": "TENURE_NAMESPACE", "value": "other"}])");
  EXPECT_THAT(Objects(pod), ElementsAre("locks/a"));
}

TEST(Workload, TakesTheLeasesOfAnUninjectedPodFromItsAnnotations) {
  json pod = AnnotatedPod();
  pod["metadata"]["annotations"]["tenure.dev/flags"] = "--slots=2\n-n locks";
  EXPECT_THAT(Objects(pod), ElementsAre("locks/billing-0", "locks/billing-1"));
  EXPECT_TRUE(Read(pod).Unguarded());
}

TEST(Workload, DoesNotGuessALeaseThatTheManifestHides) {
  for (const char* flag : {"--lease=$(NAME)", "--config=/etc/tenure.yaml",
                           "--slots=$(N)", "--namespace=$(NS)"}) {
    const Workload pod = Read(WithSidecar(PlainPod(), {"-la", flag}));
    EXPECT_THAT(pod.permissions, IsEmpty()) << flag;
    EXPECT_NE(pod.unknown_leases, "") << flag;
  }
}

TEST(Workload, DirectExecNeedsNoSidecarAndOwnsOnlyItsOwnFlags) {
  json pod = AnnotatedPod();
  pod["spec"]["containers"][0]["command"] = {
      "/tenure/tenure", "exec", "--direct", "-l", "a", "--", "job", "-n", "x"};
  EXPECT_FALSE(Read(pod).Unguarded());
  EXPECT_THAT(Objects(pod), ElementsAre("shop/a"));
}

TEST(Workload, AnInitContainerThatMustEndIsNoSidecar) {
  json pod = WithSidecar(AnnotatedPod(), {"-lbilling"});
  EXPECT_FALSE(Read(pod).Unguarded());
  pod["spec"]["initContainers"][0].erase("restartPolicy");
  EXPECT_TRUE(Read(pod).Unguarded());
}

TEST(Workload, EveryExecContainerMustBeWrapped) {
  json pod = WithSidecar(AnnotatedPod(), {"-lbilling"});
  pod["metadata"]["annotations"]["tenure.dev/exec"] = "migrate, app";
  pod["spec"]["containers"][0]["command"] = {"/tenure/tenure", "exec", "--"};
  EXPECT_THAT(Read(pod).unwrapped, ElementsAre("migrate"));
}

TEST(Workload, FindsAnnotationsOutsideThePodTemplate) {
  json cron = PlainPod();
  cron["spec"]["jobTemplate"]["metadata"] = AnnotatedPod()["metadata"];
  EXPECT_TRUE(Read(cron, "CronJob").Misplaced());
  cron["spec"]["jobTemplate"]["spec"]["template"] = AnnotatedPod();
  EXPECT_FALSE(Read(cron, "CronJob").Misplaced());
}

TEST(Workload, TellsAFailedStartFromAStart) {
  json pod = WithSidecar(AnnotatedPod(), {"-lbilling"});
  json& status = pod["status"]["initContainerStatuses"][0];
  status = {{"name", "tenure"}};
  status["state"]["waiting"]["reason"] = "PodInitializing";
  EXPECT_EQ(Read(pod).start_failure, "");
  status["state"]["waiting"]["reason"] = "ImagePullBackOff";
  EXPECT_THAT(Read(pod).start_failure, HasSubstr("ImagePull"));
}

// Permissions end up in commands that a person pastes into a shell.
TEST(Workload, DamagedPodsYieldOnlyValidLeaseNames) {
  json whole = WithSidecar(AnnotatedPod(), {"-l", "a", "--slots", "2", "-n=x"});
  whole["metadata"]["annotations"]["tenure.dev/exec"] = "app";
  const json leaves = whole.flatten();
  const json junk = json::parse(
      R"j([null, 7, true, "", "-l", "-n", "a;rm", "$(X)", "--", [], {}, [[1]]])j");
  for (unsigned seed = 0; seed < 400; ++seed) {
    std::mt19937 random(seed);
    json pod = whole;
    json::json_pointer place(
        std::next(leaves.begin(),
                  static_cast<std::ptrdiff_t>(random() % leaves.size()))
            .key());
    while (!place.empty() && random() % 3 == 0) place.pop_back();
    pod[place] = junk[random() % junk.size()];
    for (const Permission& one :
         ReadWorkload("Pod", pod).value_or(Workload{}).permissions) {
      ASSERT_THAT(one.object.name_space + "/" + one.object.name,
                  testing::MatchesRegex("[a-z0-9-]+/[a-z0-9.-]+"))
          << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace tenure::check
