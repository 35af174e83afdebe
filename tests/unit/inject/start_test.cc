// Whatever injection accepts can start, and says what it leaves unguarded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/yaml/write.h"
#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// `note` is one more annotation; `more` are fields of the container.
std::string Guarded(const std::string& note, const std::string& more = "",
                    const std::string& spec = "") {
  return PodText(
      kExec + (note.empty() ? "" : ", tenure.dev/" + note),
      "containers: [{name: app, command: [/app], " + more + "}], " + spec);
}

Node InjectedSpec(const std::string& text) {
  const std::vector<Node> roots = Roots(Output(text));
  return roots.empty() ? Node() : *roots.back().Find("spec");
}

TEST(Start, FlagsThatThePodWouldRefuseAreRefusedWithItsMessage) {
  for (const auto& [note, problem] :
       {std::pair{"flags: --no-probe", "remove --no-probe"},
        {"flags: --probe-port=0", "add --probe-port=7422"},
        {"flags: --instance=a", "add --probe-port=7422"},
        {"flags: --lease-duration=5s --renew-deadline=10s", "--renew-deadline"},
        {"flags: --preset=fast --ride-out=2m", "together with preset"},
        {"flags: --pod-name=$(A) --preset=fast --ride-out=2m", "with preset"},
        {"exec-flags: --lease=other", "has no lease \"other\""},
        {"exec-flags: --direct -l b --preset=fast --ride-out=2m",
         "with preset"},
        {"exec-flags: --timeout=$(A) --kill-margin=1ms", "at least 50ms"}}) {
    EXPECT_THAT(Refusal(Guarded(note)), HasSubstr(problem)) << note;
  }
  EXPECT_THAT(Refusal(Guarded("", "env: [{name: TENURE_LEASE, value: b}]")),
              HasSubstr("has no lease \"b\""));
  EXPECT_THAT(Refusal(Guarded("flags: --status-tcp", "", "hostNetwork: true")),
              HasSubstr("the node's network"));
}

TEST(Start, AVariableThatTheImageMaySetIsAWarning) {
  for (const auto& [note, problem] :
       {std::pair{"exec-flags: --direct", "which one?"},
        {"exec-flags: --direct --lock=a", "needs a group"},
        {"exec-flags: --direct -l b --renew-deadline=1m", "--renew-deadline"},
        {"exec-flags: --once", "expected a run id"},
        {"exec-flags: --rerun", "expected a run id"}}) {
    ASSERT_EQ(Refusal(Guarded(note)), "accepted") << note;
    EXPECT_THAT(WarningsOf(Guarded(note)),
                ::testing::Contains(::testing::AllOf(
                    HasSubstr("only if its image sets"), HasSubstr(problem))));
  }
}

TEST(Start, WhatTheManifestDoesNotShowIsAssumedToBeRight) {
  for (const auto& [note, more] :
       {std::pair{"flags: --lease-duration=$(A) --renew-deadline=1m", ""},
        {"flags: --config=/a --renew-deadline=1m", ""},
        {"flags: --instance=a --probe-port=9000", ""},
        {"exec-flags: '--direct --lease=b,c'", ""},
        {"exec-flags: --direct --lock=a --group=$(A)", ""},
        {"exec-flags: --direct", "env: [{name: TENURE_LEASE, valueFrom: {}}]"},
        {"exec-flags: --direct", "envFrom: [{prefix: A}]"},
        {"exec-flags: --once", "envFrom: [{prefix: A}]"},
        {"exec-flags: --once",
         "env: [{name: B}, {name: TENURE_RUN_ID, value: a$(B)}]"}}) {
    ASSERT_EQ(Refusal(Guarded(note, more)), "accepted") << note << more;
    EXPECT_THAT(WarningsOf(Guarded(note, more)),
                ::testing::Each(::testing::Not(HasSubstr("its image"))));
  }
}

TEST(Start, TheProbesFollowThePortWhichTheApplicationMayNotUse) {
  const std::string port = "ports: [{containerPort: 7422}]";
  EXPECT_THAT(WarningsOf(Guarded("", port)),
              ::testing::ElementsAre(HasSubstr("--probe-port=PORT")));
  const Node spec = InjectedSpec(Guarded("flags: --probe-port=9000", port));
  const std::string sidecar = WriteYaml(Items(spec, "initContainers").front());
  EXPECT_THAT(sidecar, HasSubstr("containerPort: 9000"));
  EXPECT_THAT(sidecar, ::testing::Not(HasSubstr("7422")));
  for (const char* other : {"protocol: UDP", "name: tenure-metrics"}) {
    EXPECT_THAT(
        WarningsOf(Guarded(
            "", std::string("ports: [{containerPort: 7422, ") + other + "}]")),
        ::testing::IsEmpty());
  }
}

TEST(Start, TheSidecarSharesTheResourcesOfThePod) {
  const Node spec =
      InjectedSpec(Guarded("", "", "resources: {requests: {memory: 256Mi}}"));
  for (const Node& container : Items(spec, "initContainers")) {
    EXPECT_EQ(*container.Find("resources"), Literal("{requests: {cpu: 10m}}"));
  }
  EXPECT_EQ(Items(spec, "initContainers").size(), 2U);
}

TEST(Start, APodThatSelectsWindowsIsRefused) {
  const auto affinity = [](const std::string& values) {
    return Guarded(
        "", "",
        "affinity: {nodeAffinity: "
        "{requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: "
        "[{matchExpressions: [{key: kubernetes.io/os, operator: In, values: " +
            values + "}]}]}}}");
  };
  EXPECT_THAT(
      Refusal(Guarded("", "", "nodeSelector: {kubernetes.io/os: windows}")),
      HasSubstr("spec.nodeSelector: the sidecar needs Linux"));
  EXPECT_THAT(Refusal(affinity("[windows]")), HasSubstr("needs Linux"));
  EXPECT_EQ(Refusal(affinity("[windows, linux]")), "accepted");
}

TEST(Start, AScaledJobGetsItsJobsNameBeforeAVariableThatUsesIt) {
  Options options = TestOptions();
  options.template_paths["ScaledJob"] = "spec.jobTargetRef.template";
  const std::string text = R"(
apiVersion: keda.sh/v1alpha1
kind: ScaledJob
metadata: {name: a}
spec:
  jobTargetRef:
    template:
      metadata:
        annotations: {tenure.dev/lease: a, tenure.dev/exec: app, tenure.dev/exec-flags: --once}
      spec:
        containers: [{name: app, command: [a], env: [{name: ID, value: a-$(JOB_NAME)}]}]
)";
  EXPECT_THAT(Refusal(text),
              HasSubstr("--pod-template=ScaledJob=spec.jobTargetRef.template"));
  const Node job = Roots(Output(text, options)).at(2);
  const Node& app =
      Items(job, "spec.jobTargetRef.template.spec.containers").front();
  EXPECT_EQ(Items(app, "env").front().TextAt("name"), "JOB_NAME");
}

TEST(Unguarded, WorkOutsideTheLeaseIsReported) {
  EXPECT_THAT(
      Refusal(Guarded("", "env: [{name: TENURE_DISABLED, value: '1'}]")),
      HasSubstr("command of app runs without the lease"));
  EXPECT_THAT(
      WarningsOf(
          Guarded("", "env: [{name: TENURE_DISABLED, valueFrom: {a: b}}]")),
      ElementsAre(HasSubstr("command of app may run without the lease")));
  EXPECT_THAT(
      WarningsOf(Guarded("", "env: [{name: TENURE_DISABLED, value: '0'}]")),
      IsEmpty());
  EXPECT_THAT(WarningsOf(Guarded("", "lifecycle: {postStart: {exec: {}}}")),
              ElementsAre(HasSubstr("containers[0].lifecycle.postStart")));
}

TEST(Unguarded, AGuessIsRefusedUntilTheContainerIsNamed) {
  const auto pod = [](const std::string& note) {
    return PodText("tenure.dev/lease: a, tenure.dev/exec: 'true', " + note,
                   "containers: [{name: reloader, command: [a]}, {name: app}]");
  };
  const auto guess = HasSubstr("container reloader, and app runs");
  EXPECT_THAT(Refusal(pod("")), guess);
  std::string injected =
      Output(pod("check.tenure.dev/accept: guessed-container"));
  injected.erase(injected.find("guessed-container,"),
                 sizeof "guessed-container");
  EXPECT_THAT(Refusal(injected), guess);
  const std::string key = "kubectl.kubernetes.io/default-container: ";
  EXPECT_THAT(Refusal(pod(key + "misspelt")), guess);
  EXPECT_THAT(WarningsOf(pod(key + "reloader")), IsEmpty());
  Options named = TestOptions();
  named.annotations["exec"] = "reloader";
  EXPECT_THAT(WarningsOf(Output(injected, named)), IsEmpty());
}

TEST(Unguarded, ALeaseAmongTheManifestsIsReported) {
  const std::string lease =
      "---\napiVersion: coordination.k8s.io/v1\nkind: Lease\nmetadata: ";
  EXPECT_THAT(WarningsOf(Guarded("") + lease + "{name: a}"),
              ElementsAre(HasSubstr("(Lease/a): applying this Lease again")));
  EXPECT_THAT(WarningsOf(Guarded("") + lease + "{name: other}"), IsEmpty());
}

TEST(Unguarded, AKindWithoutPodsMayOnlyRepeatThePodsAnnotations) {
  const std::string account =
      "---\napiVersion: v1\nkind: ServiceAccount\nmetadata: {annotations: ";
  EXPECT_EQ(Refusal(Guarded("") + account + "{tenure.dev/lease: a}}"),
            "accepted");
  EXPECT_THAT(Refusal(Guarded("") + account + "{tenure.dev/lease: b}}"),
              HasSubstr("no effect on this kind"));
}

TEST(ShortTimeout, IsReportedIfManyPodsWouldFailAfterADeath) {
  const auto warnings = [](const std::string& flags, const std::string& timeout,
                           const std::string& spec = "restartPolicy: Never") {
    return WarningsOf(
        PodText(std::string(kExec) + ", tenure.dev/flags: " + flags +
                    ", tenure.dev/exec-flags: --timeout=" + timeout,
                spec + ", containers: [{name: app, command: [/app]}]"));
  };
  EXPECT_THAT(warnings("--ride-out=2m", "30s"),
              ElementsAre(HasSubstr("pods before one runs")));
  EXPECT_THAT(warnings("--ride-out=2m", "10m"), IsEmpty());
  EXPECT_THAT(warnings("--ride-out=2m", "30s", "restartPolicy: Always"),
              IsEmpty());
  EXPECT_THAT(warnings("--preset=default", "0"), IsEmpty());
  EXPECT_THAT(Refusal(Guarded(
                  "exec-flags: --timeout=0", "",
                  "restartPolicy: Never, terminationGracePeriodSeconds: 2")),
              HasSubstr("every later pod"));
}

}  // namespace
}  // namespace tenure::inject
