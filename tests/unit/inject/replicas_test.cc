#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <tuple>
#include <utility>

#include "tests/unit/inject/manifests.h"
#include "tests/unit/inject/workloads.h"

namespace tenure::inject {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

Options Replicas(std::int64_t count = 2) {
  Options options = TestOptions();
  options.replicas = count;
  return options;
}

Injected Replicate(const std::string& text,
                   const Options& options = Replicas()) {
  return Injection(text, options);
}

TEST(Replicas, ItSaysEachChangeAndLeavesNoHazard) {
  const Injected result = Replicate(Service() + WithFlags("--label-pod"));
  EXPECT_EQ(Field(result, "Deployment", "spec.replicas"), Node::Number(2));
  EXPECT_EQ(Field(result, "Service", "spec.selector"),
            Literal("{app: w, tenure.dev/role: holder}"));
  EXPECT_EQ(Field(result, "Deployment", kAffinity),
            Literal("{podAntiAffinity: "
                    "{preferredDuringSchedulingIgnoredDuringExecution: "
                    "[{weight: 100, podAffinityTerm: {topologyKey: "
                    "kubernetes.io/hostname, labelSelector: {matchLabels: "
                    "{app: w}}, matchLabelKeys: [pod-template-hash]}}]}}"));
  EXPECT_THAT(result.text, Not(HasSubstr("topologySpreadConstraints")));
  EXPECT_THAT(result.text, Not(HasSubstr("--trial-timeout")));
  EXPECT_THAT(
      result.notes,
      ElementsAre(HasSubstr("replicas to 2"),
                  HasSubstr("kubectl delete deployment w --cascade=foreground"),
                  HasSubstr("minReadySeconds to 20"),
                  HasSubstr("(Service/s): added tenure.dev/role: holder")));
  EXPECT_THAT(result.warnings, IsEmpty());
  EXPECT_EQ(Replicate(result.text).text, result.text);
}

TEST(Replicas, AServiceNeedsTheLabelUnlessItIsSkippedOrShared) {
  EXPECT_THAT(Refusal(Deployment() + Service(), Replicas()),
              HasSubstr("add --label-pod to tenure.dev/flags"));
  Options options = Replicas();
  options.skipped = {"Service/s"};
  EXPECT_THAT(Replicate(Deployment() + Service(), options).text,
              AllOf(HasSubstr(Service()), Not(HasSubstr("label-pod"))));
  const std::string other =
      Deployment({{"metadata.name", "other"}, {kNotes, "{}"}});
  EXPECT_THAT(Replicate(other + Deployment() + Service()).text,
              HasSubstr(Service()));
}

TEST(Replicas, WhatTheAuthorChoseStays) {
  for (const auto& [path, value, cost] : {
           std::tuple{"spec.replicas", "3", "kept spec.replicas at 3"},
           {"spec.replicas", "0", "no pod runs"},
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
           {Deployment({{kNotes, "{tenure.dev/group: a}"}}), "pass --exec"},
           {Deployment({{kNotes, std::string("{") + kExec +
                                     ", tenure.dev/group: g, "
                                     "tenure.dev/exec-flags: --shards=2}"}}),
            "accepted"},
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
  const std::string text =
      Deployment(
          {{"metadata.name", "other"},
           {kNotes,
            "{tenure.dev/lease: b, check.tenure.dev/accept: missing-gate}"}}) +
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
