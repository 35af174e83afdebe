// The shape of an injected pod is tested in tests/charts/test_equivalence.py.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/write.h"
#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

Node ObjectOfKind(const char* version, const char* kind, const char* path) {
  Node object = Literal("{apiVersion: , kind: , metadata: {name: w}}");
  object.Set("apiVersion", Node::String(version));
  object.Set("kind", Node::String(kind));
  Node* pod = &object;
  for (const std::string& key : Split(path, '.')) pod = &pod->Ensure(key);
  const Node original = Literal(PodText(kExec));
  pod->Set("metadata", *original.Find("metadata"));
  pod->Set("spec", *original.Find("spec"));
  return object;
}

TEST(Inject, EveryKindWithAPodTemplateIsInjected) {
  Options options = TestOptions();
  options.template_paths["Rollout"] = "spec.template";
  for (const auto& [version, kind, path] :
       {std::tuple{"v1", "Pod", ""},
        {"v1", "PodTemplate", "template"},
        {"v1", "ReplicationController", "spec.template"},
        {"apps/v1", "DaemonSet", "spec.template"},
        {"apps/v1", "Deployment", "spec.template"},
        {"apps/v1", "ReplicaSet", "spec.template"},
        {"apps/v1", "StatefulSet", "spec.template"},
        {"batch/v1", "Job", "spec.template"},
        {"batch/v1", "CronJob", "spec.jobTemplate.spec.template"},
        {"argoproj.io/v1alpha1", "Rollout", "spec.template"}}) {
    const std::vector<Node> roots =
        Roots(Output(WriteYaml(ObjectOfKind(version, kind, path)), options));
    ASSERT_EQ(roots.size(), 3U) << kind;
    const Node& app = Items(*roots[2].At(path), "spec.containers").front();
    const bool trial = std::string(kind) != "Rollout";
    EXPECT_EQ(*app.Find("command"),
              Literal(trial ? "[/tenure/tenure, exec, "
                              "--probe-state=/run/tenure-probe/app, --, /app]"
                            : "[/tenure/tenure, exec, --, /app]"));
    EXPECT_EQ(Named(Items(app, "env"), "JOB_NAME") != nullptr,
              std::string(version) == "batch/v1");
  }
}

TEST(Inject, TheItemsOfATypedListNeedNoKind) {
  Node pod = Literal(PodText(kExec));
  pod.Erase("kind");
  pod.Erase("apiVersion");
  Node list = Literal("{apiVersion: v1, kind: PodList}");
  list.Ensure("items").Append(pod);
  const std::vector<Node> roots = Roots(Output(WriteYaml(list)));
  ASSERT_EQ(roots.size(), 3U);
  EXPECT_TRUE(Has(Items(roots[2], "items").front(), "spec.initContainers"));
}

TEST(Inject, AChangeDoesNotLeakThroughASharedAnchor) {
  const Node pod =
      Roots(
          Output(PodText(
              kExec,
              "containers: [&c {name: app, command: &run [/app], env: &env []},"
              "{<<: *c, name: other}], initContainers: [{name: i, env: *env, "
              "command: *run}]")))
          .back();
  EXPECT_EQ(*Items(pod, "spec.containers")[1].Find("command"),
            Literal("[/app]"));
  EXPECT_EQ(Items(pod, "spec.initContainers")[2],
            Literal("{name: i, env: [], command: [/app]}"));
}

TEST(Inject, AGroupsRoleCoversAllLeases) {
  const std::vector<Node> roots = Roots(Output(PodText("tenure.dev/group: g")));
  EXPECT_EQ(*roots.at(0).Find("rules"), Literal(R"(
- {apiGroups: [coordination.k8s.io], resources: [leases],
   verbs: [get, list, watch, create, update, delete]})"));
  EXPECT_THAT(
      Refusal(PodText("tenure.dev/group: g, tenure.dev/flags: --slots=2")),
      HasSubstr("--slots: expected one lease to number, found 0"));
  EXPECT_THAT(
      Refusal(PodText("tenure.dev/group: g, tenure.dev/flags: -n other")),
      HasSubstr("needs the workload's namespace"));
}

TEST(Inject, TheRoleNamesEachLeaseAndTheWorkloadsAccount) {
  const std::vector<Node> roots = Roots(Output(
      PodText("tenure.dev/lease: a, tenure.dev/flags: --slots 2 --label-pod",
              "serviceAccountName: own, containers: [{name: app}]")));
  EXPECT_EQ(*roots.at(0).Find("rules"), Literal(R"(
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [a-0, a-1],
   verbs: [get, create, update, watch]}
- {apiGroups: [""], resources: [pods], verbs: [patch]})"));
  EXPECT_EQ(*roots.at(1).Find("subjects"),
            Literal("[{kind: ServiceAccount, name: own}]"));
}

TEST(Inject, TheRoleCoversTheLeaseOfADirectExec) {
  const std::string exec = kExec + std::string(", tenure.dev/exec-flags: ");
  const Node role =
      Roots(Output(PodText(exec + "--direct --lease=b --preset=fast"))).at(0);
  EXPECT_EQ(*Items(role, "rules").front().Find("resourceNames"),
            Literal("[a, b]"));
  EXPECT_THAT(Refusal(PodText(exec + "--preset=fast")),
              HasSubstr("belongs in tenure.dev/flags"));
}

TEST(Inject, ALeaseInAnotherNamespaceGetsItsRoleThere) {
  const std::string pod =
      PodText("tenure.dev/lease: a, tenure.dev/flags: -n locks");
  EXPECT_THAT(Refusal(pod), HasSubstr("needs the workload's namespace"));
  Options options = TestOptions();
  options.name_space = "shop";
  const Node binding = Roots(Output(pod, options)).at(1);
  EXPECT_EQ(binding.TextAt("metadata.namespace"), "locks");
  EXPECT_EQ(Items(binding, "subjects").front().TextAt("namespace"), "shop");
}

TEST(Inject, TheRoleOfAHookIsAnEarlierHook) {
  const Node role =
      Roots(Output(PodText("tenure.dev/lease: a, helm.sh/hook: pre-install, "
                           "helm.sh/hook-weight: '-5'")))
          .at(0);
  EXPECT_EQ(*role.At("metadata.annotations"),
            Literal("{helm.sh/hook: pre-install, helm.sh/hook-weight: '-6'}"));
}

TEST(Inject, TheRoleOfAnArgoHookIsDeletedAfterTheSync) {
  Node job = ObjectOfKind("batch/v1", "Job", "spec.template");
  job.Ensure("metadata")
      .Set("annotations", Literal("argocd.argoproj.io/hook: PreSync"));
  EXPECT_THAT(WriteYaml(Roots(Output(WriteYaml(job))).at(0)),
              HasSubstr("HookSucceeded"));
}

TEST(Inject, ASecondPassFollowsAChangedLeaseAndImage) {
  Options options = TestOptions();
  const std::string first = Output(PodText(kExec));
  options.image = "";
  EXPECT_EQ(Output(first, options), first);
  options.image = "tenure:2";
  options.annotations["lease"] = "b";
  EXPECT_EQ(Output(first, options), Output(PodText(kExec), options));
  EXPECT_THAT(Output(first, options), Not(HasSubstr("tenure:1")));
  options.annotations["exec-flags"] = "--skip-if-held";
  EXPECT_THAT(Refusal(first, options), HasSubstr("with other flags"));
}

TEST(Inject, FlagsAnnotateOnlyTheSelectedWorkload) {
  const std::string other = "apiVersion: v1\nkind: Pod\nmetadata: {name: q}\n";
  const std::string input = PodText("") + "---\n" + other;
  Options options = TestOptions();
  options.annotations = {{"lease", "a"}, {"exec", "true"}};
  EXPECT_THAT(Refusal(input, options), HasSubstr("the input has Pod/p, Pod/q"));
  options.selected = {"pod/x"};
  EXPECT_THAT(Refusal(input, options), HasSubstr("no such workload"));
  options.selected = {"pod/p"};
  EXPECT_EQ(Roots(Output(input, options)),
            Roots(Output(PodText(kExec) + "---\n" + other)));
  EXPECT_THAT(Refusal(input + "---\n" + input, options), HasSubstr("several"));
  options.annotations.clear();
  EXPECT_THAT(Refusal(input, options), HasSubstr("pass --lease"));
}

TEST(Inject, ItWarnsIfNothingIsInjectedAndRefusesARolloutThatWouldHang) {
  EXPECT_THAT(Inject({{"in", PodText("")}}, TestOptions())->warnings,
              ElementsAre(HasSubstr("no workload was injected")));
  Node deployment = ObjectOfKind("apps/v1", "Deployment", "spec.template");
  deployment.At("spec.template.spec.containers")
      ->items[0]
      .Set("readinessProbe", Literal("{tcpSocket: {port: 80}}"));
  EXPECT_THAT(Refusal(WriteYaml(deployment)), HasSubstr("tenure.dev/standby"));
}

}  // namespace
}  // namespace tenure::inject
