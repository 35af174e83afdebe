#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/base/text.h"
#include "sidecar/workload/pod_fields.h"
#include "sidecar/yaml/write.h"
#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kNotes[] = "spec.template.metadata.annotations";
constexpr char kSpread[] = "spec.template.spec.topologySpreadConstraints";
constexpr char kVolumes[] = "spec.template.spec.volumes";

// Each edit is a path and its new value.
using Edits = std::vector<std::pair<std::string, std::string>>;

std::string Edited(const std::string& text, const Edits& edits) {
  Node object = Literal(text);
  for (const auto& [path, value] : edits) {
    Node* field = &object;
    for (const std::string& key : Split(path, '.')) field = &field->Ensure(key);
    *field = Literal(value);
  }
  return "---\n" + WriteYaml(object);
}

std::string Deployment(const Edits& edits = {}) {
  return Edited(
      "{apiVersion: apps/v1, kind: Deployment, metadata: {name: w}, spec: "
      "{selector: {matchLabels: {app: w}}, template: {metadata: {labels: {app: "
      "w}, annotations: {tenure.dev/lease: a, tenure.dev/exec: app}}, spec: "
      "{serviceAccountName: w, containers: [{name: app, command: [/app]}]}}}}",
      edits);
}

std::string WithFlags(const std::string& flags) {
  return Deployment({{kNotes, std::string("{") + kExec +
                                  ", tenure.dev/flags: " + flags + "}"}});
}

std::string Service(const Edits& edits = {}) {
  return Edited(
      "{apiVersion: v1, kind: Service, metadata: {name: s}, spec: {selector: "
      "{app: w}, ports: [{port: 80}]}}",
      edits);
}

Options Replicas(std::int64_t count = 2) {
  Options options = TestOptions();
  options.replicas = count;
  return options;
}

Injected Replicate(const std::string& text,
                   const Options& options = Replicas()) {
  const Result<Injected> result = Inject({{"in.yaml", text}}, options);
  if (!result) ADD_FAILURE() << result.error().message;
  return result.value_or(Injected{});
}

// The field of the first object of that kind; null if there is none.
Node Field(const Injected& result, const char* kind, const char* path) {
  for (const Node& root : Roots(result.text)) {
    if (root.TextAt("kind") != kind) continue;
    return Has(root, path) ? *root.At(path) : Node();
  }
  ADD_FAILURE() << "no " << kind;
  return {};
}

std::string FlagsOf(const std::string& text) {
  return std::string(workload::AnnotationOf(
      Field(Replicate(text), "Deployment", "spec.template"),
      "tenure.dev/flags"));
}

TEST(Replicas, ItSaysEachChangeAndLeavesNoHazard) {
  const Injected result = Replicate(Service() + WithFlags("--label-pod"));
  EXPECT_EQ(Field(result, "Deployment", "spec.replicas"), Node::Number(2));
  EXPECT_EQ(Field(result, "Service", "spec.selector"),
            Literal("{app: w, tenure.dev/role: holder}"));
  EXPECT_EQ(Field(result, "Deployment", kSpread),
            Literal("[{maxSkew: 1, topologyKey: kubernetes.io/hostname, "
                    "whenUnsatisfiable: ScheduleAnyway, labelSelector: "
                    "{matchLabels: {app: w}}, matchLabelKeys: "
                    "[pod-template-hash]}]"));
  EXPECT_THAT(result.notes,
              ElementsAre(HasSubstr("holder to the selector of Service/s"),
                          HasSubstr("added --trial-timeout=2m"),
                          HasSubstr("spread"), HasSubstr("replicas to 2")));
  EXPECT_THAT(result.warnings,
              ElementsAre(AllOf(HasSubstr("first deploy it with --replicas 1"),
                                HasSubstr("rollout undo"))));
  const Injected again = Replicate(result.text);
  EXPECT_EQ(again.text, result.text);
  EXPECT_THAT(again.notes, IsEmpty());
}

TEST(Replicas, TheFirstDeploymentHasTheFinalTemplateAndKeepsTheService) {
  const std::string text = WithFlags("--label-pod") + Service();
  const Injected first = Replicate(text, Replicas(1));
  EXPECT_EQ(Field(first, "Deployment", "spec.template"),
            Field(Replicate(text), "Deployment", "spec.template"));
  EXPECT_THAT(first.text, HasSubstr(Service()));
  EXPECT_THAT(first.notes, Contains(HasSubstr("again with --replicas 2")));
  EXPECT_THAT(first.warnings, IsEmpty());
}

TEST(Replicas, TheTrialCoversWhatTheProbesAllow) {
  for (const auto& [probes, minutes] : {
           std::pair{"readinessProbe: {X}", "2m"},
           {"startupProbe: {X, failureThreshold: 30}", "5m"},
           {"startupProbe: {X, failureThreshold: 30}, readinessProbe: {X}",
            "6m"},
           {"livenessProbe: {X, initialDelaySeconds: 180}", "4m"},
           {"readinessProbe: {X, initialDelaySeconds: 120}", "3m"},
       }) {
    std::string text = probes;
    while (text.contains('X')) {
      text.replace(text.find('X'), 1, "tcpSocket: {port: 80}");
    }
    EXPECT_EQ(
        FlagsOf(Deployment({{"spec.template.spec.containers",
                             "[{name: app, command: [/app], " + text + "}]"}})),
        std::string("--trial-timeout=") + minutes);
  }
  EXPECT_EQ(FlagsOf(WithFlags("--trial-timeout 9s")), "--trial-timeout 9s");
}

TEST(Replicas, ItAsksForTheLabelsPermissionEvenWithOneReplica) {
  for (const std::int64_t count : {1, 2}) {
    EXPECT_THAT(Refusal(Deployment() + Service(), Replicas(count)),
                AllOf(HasSubstr("patch every pod"), HasSubstr("--label-pod"),
                      HasSubstr("--skip Service/s")));
  }
  Options options = Replicas();
  options.skipped = {"Service/s"};
  EXPECT_THAT(Replicate(Deployment() + Service(), options).text,
              AllOf(HasSubstr(Service()), Not(HasSubstr("label-pod"))));
}

TEST(Replicas, HeadlessMetricsAndSharedServicesStay) {
  const std::string other =
      Deployment({{"metadata.name", "other"}, {kNotes, "{}"}});
  for (const auto& [service, more, cost] : {
           std::tuple{Service({{"spec.clusterIP", "None"}}), std::string(),
                      "headless"},
           {Service({{"spec.ports", "[{name: http-metrics, port: 9}]"}}), "",
            "only metrics"},
           {Service({{"spec.ports", "[{port: 7422}]"}}), "", "only metrics"},
           {Service(), other, "also selects Deployment/other"},
       }) {
    Options options = Replicas();
    if (!more.empty()) options.accepted.insert("ready-standbys");
    const Injected result = Replicate(
        std::string(more).append(Deployment()).append(service), options);
    EXPECT_THAT(result.text, HasSubstr(service));
    EXPECT_THAT(result.warnings, Contains(HasSubstr(cost)));
  }
}

TEST(Replicas, OnlyTheWorkloadsOwnServicesChange) {
  const std::string here = "{name: w, namespace: a}";
  for (const std::string& service : {Service({{"spec.selector", "{app: x}"}}),
                                     Service({{"spec.selector", "{}"}}),
                                     Service({{"metadata.namespace", "b"}})}) {
    EXPECT_THAT(Replicate(Deployment({{"metadata", here}}) + service).text,
                HasSubstr(service));
  }
  const std::string test = Edited(
      PodText(""),
      {{"metadata.labels", "{app: w}"}, {"spec.restartPolicy", "Never"}});
  const std::string mixed = Service(
      {{"metadata.namespace", "a"},
       {"spec.ports", "[{name: metrics, port: 9}, {name: web, port: 80}]"}});
  EXPECT_EQ(Field(Replicate(WithFlags("--label-pod") + test + mixed), "Service",
                  "spec.selector"),
            Literal("{app: w, tenure.dev/role: holder}"));
}

TEST(Replicas, WhatTheAuthorChoseStays) {
  for (const auto& [path, value, cost] : {
           std::tuple{"spec.replicas", "3", "kept spec.replicas at 3"},
           {"spec.replicas", "0", "no pod runs"},
           {"spec.strategy", "{type: Recreate}", "no old pod takes over"},
           {kSpread, "[{topologyKey: zone}]", "one node's failure"},
           {"spec.template.spec.affinity",
            "{podAntiAffinity: "
            "{requiredDuringSchedulingIgnoredDuringExecution: [{}]}}",
            "one node's failure"},
       }) {
    const Injected result = Replicate(Deployment({{path, value}}));
    EXPECT_EQ(Field(result, "Deployment", path), Literal(value));
    EXPECT_THAT(result.warnings, Contains(HasSubstr(cost)));
  }
}

TEST(Replicas, AnUnguardedContainerIsNamed) {
  EXPECT_THAT(
      Replicate(Deployment({{"spec.template.spec.containers",
                             "[{name: app, command: [a]}, {name: b}]"}}))
          .warnings,
      Contains(HasSubstr("\"b\" runs in every replica")));
}

TEST(Replicas, AClaimMustSuitSeveralNodes) {
  const std::string text = Deployment(
      {{kVolumes, "[{name: v, persistentVolumeClaim: {claimName: c}}]"}});
  const auto claim = [](const char* modes) {
    return Edited(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c}}",
        {{"spec.accessModes", modes}});
  };
  for (const char* modes : {"[ReadWriteOnce]", "[ReadWriteOncePod]"}) {
    EXPECT_THAT(Refusal(text + claim(modes), Replicas()),
                HasSubstr("only one node can mount the claim \"c\""));
  }
  const auto unchecked = Contains(HasSubstr("\"c\" was not checked"));
  EXPECT_THAT(Replicate(text).warnings, unchecked);
  EXPECT_THAT(Replicate(text + claim("[ReadWriteMany]")).warnings,
              Not(unchecked));
}

TEST(Replicas, WhatCannotHaveStandbysIsRefused) {
  const auto scaler = [](const char* kind, const char* target) {
    return Deployment() +
           Edited("{apiVersion: a/v1, metadata: {name: h}}",
                  {{"kind", kind}, {"spec.scaleTargetRef", target}});
  };
  for (const auto& [text, cause] : {
           std::pair{Deployment({{"kind", "DaemonSet"}}), "a StatefulSet"},
           {Deployment({{kNotes, "{tenure.dev/lease: a}"}}), "pass --exec"},
           {Deployment({{kNotes, "{tenure.dev/group: a}"}}), "pass --lease"},
           {Deployment({{kNotes, std::string("{") + kExec +
                                     ", tenure.dev/group: g, "
                                     "tenure.dev/exec-flags: --shards=2}"}}),
            "without --lock, --shards"},
           {Deployment({{"spec.selector", "null"}}), "spec.selector: it is"},
           {Deployment({{"spec.replicas", "one"}}), "expected a number"},
           {Deployment({{"kind", "StatefulSet"},
                        {"spec.volumeClaimTemplates", "[{}]"}}),
            "its own volume"},
           {Deployment({{kVolumes, "[{name: v, hostPath: {path: /a}}]"}}),
            "\"v\" is a hostPath"},
           {scaler("HorizontalPodAutoscaler", "{kind: Deployment, name: w}"),
            "HorizontalPodAutoscaler/h would override"},
           {scaler("ScaledObject", "{name: w}"), "ScaledObject/h would"},
           {scaler("ScaledObject", "{name: other}"), "accepted"},
       }) {
    EXPECT_THAT(Refusal(text, Replicas()), HasSubstr(cause));
  }
}

TEST(Replicas, OfSeveralAnnotatedWorkloadsOneMustBeChosen) {
  const std::string text = Deployment({{"metadata.name", "other"},
                                       {kNotes, "{tenure.dev/lease: b}"}}) +
                           Deployment();
  EXPECT_THAT(Refusal(text, Replicas()), HasSubstr("pass --workload"));
  Options options = Replicas();
  options.selected = {"deployment/w"};
  const Injected result = Replicate(text, options);
  EXPECT_EQ(Field(result, "Deployment", "spec.replicas"), Node());
  EXPECT_THAT(result.notes, Contains(HasSubstr("/w): set spec.replicas")));
}

}  // namespace
}  // namespace tenure::inject
