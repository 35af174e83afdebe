#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <utility>

#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/trial_variable.h"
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

constexpr char kReadiness[] = "readinessProbe: {tcpSocket: {port: 80}}";
constexpr char kLabel[] = "tenure.dev/flags: --label-pod";
constexpr char kReady[] = "tenure.dev/standby: ready";
constexpr char kShards[] =
    "tenure.dev/group: g, tenure.dev/exec-flags: --shards=4";

// Two replicas. The texts are the insides of flow collections.
std::string Leader(const std::string& annotations, const std::string& app = "",
                   Edits edits = {}, const std::string& others = "") {
  edits.insert(
      edits.begin(),
      {{"spec.replicas", "2"},
       {kNotes, std::string("{") + kExec + ", " + annotations + "}"},
       {"spec.template.spec.containers",
        "[{name: app, command: [/app], " + app + "}, " + others + "]"}});
  return Deployment(edits);
}

std::string ServiceTo(const std::string& ports) {
  return Service({{"spec.ports", "[" + ports + "]"}});
}

std::string Stated(const std::string& text, const char* path,
                   const char* kind = "Deployment") {
  return Field(Injection(text), kind, path).text;
}

bool SelectsHolder(const Injected& result) {
  return Field(result, "Service", "spec.selector").Find("tenure.dev/role") !=
         nullptr;
}

TEST(Leader, TheShortestManifestGetsAllThatATrialNeeds) {
  for (const char* kind : {"Deployment", "StatefulSet", "DaemonSet"}) {
    const Injected result =
        Injection(Service() + Leader(kLabel, kReadiness, {{"kind", kind}}));
    EXPECT_EQ(Field(result, kind, "spec.minReadySeconds"), Node::Number(20));
    EXPECT_EQ(Field(result, kind, kAffinity).IsNull(),
              kind == std::string("DaemonSet"));
    EXPECT_TRUE(SelectsHolder(result));
    EXPECT_THAT(result.warnings, IsEmpty());
    const Injected again = Injection(result.text);
    EXPECT_EQ(again.text, result.text);
    EXPECT_THAT(again.notes, IsEmpty());
  }
}

TEST(Leader, RecreateAndAMissingServiceAreNamed) {
  const Injected result =
      Injection(Leader(kLabel, "", {{"spec.strategy.type", "Recreate"}}));
  EXPECT_EQ(Field(result, "Deployment", "spec.strategy.type").text, "Recreate");
  EXPECT_THAT(result.notes, AllOf(Contains(HasSubstr("no old pod takes over")),
                                  Contains(HasSubstr("input has no Service"))));
  EXPECT_THAT(Injection(Leader("")).notes, IsEmpty());
}

TEST(Leader, OnlyALeaderThatIsReadyBeforeItsProofGetsMinReadySeconds) {
  const std::string flags = "tenure.dev/flags: --label-pod ";
  for (const auto& [text, seconds] : {
           std::pair{Leader(""), ""},
           {Leader("", "livenessProbe: {tcpSocket: {port: 80}}"), ""},
           {Leader("", "startupProbe: {tcpSocket: {port: 80}}"), "20"},
           {Leader(kReady, kReadiness), "20"},
           {Leader(kLabel, "", {{"spec.minReadySeconds", "5"}}), "20"},
           {Leader(kLabel, "", {{"spec.minReadySeconds", "45"}}), "45"},
           {Leader(flags + "--ride-out=5m"), "20"},
           {Leader(flags + "--lease-duration=8s"), "13"},
           {Leader(flags + "--slots=2"), ""},
           {Leader("tenure.dev/standby: unready", kReadiness), ""},
           {Leader(std::string(kShards) + ", " + kReady, kReadiness), ""},
       }) {
    EXPECT_EQ(Stated(text, "spec.minReadySeconds"), seconds) << text;
  }
}

TEST(Leader, TheProgressDeadlineOutlastsTheTimesThatTheManifestStates) {
  const std::string delayed =
      "livenessProbe: {grpc: {port: 1}, initialDelaySeconds: 700}, ";
  const std::string startup =
      "startupProbe: {grpc: {port: 1}, failureThreshold: 90}";
  constexpr char kHour[] = "tenure.dev/flags: --trial-timeout=1h";
  constexpr char kDeadline[] = "spec.progressDeadlineSeconds";
  for (const auto& [text, seconds] : {
           std::pair{Leader(kLabel, kReadiness), ""},
           {Leader(kLabel, "", {{kDeadline, "10"}}), "25"},
           {Leader(kLabel, kReadiness, {{kDeadline, "60"}}), "60"},
           {Leader(kLabel, kReadiness, {{kDeadline, "900"}}), "900"},
           {Leader("", startup), "925"},
           {Leader(kLabel, delayed), ""},
           {Leader(kLabel, delayed + kReadiness), "725"},
           {Leader(kLabel, delayed + startup), "925"},
           {Leader(kHour, kReadiness), "3625"},
           {Leader(kHour, startup), "4525"},
       }) {
    EXPECT_EQ(Stated(text, kDeadline), seconds) << text;
  }
}

TEST(Leader, ItsOwnPlacementStays) {
  const auto affinity = [](const Edits& edits) {
    return Field(Injection(Leader("", "", edits)), "Deployment", kAffinity);
  };
  EXPECT_EQ(affinity({{"spec.replicas", "1"}}), Node());
  EXPECT_EQ(affinity({{"spec.template.spec.topologySpreadConstraints",
                       "[{topologyKey: zone}]"}}),
            Node());
  constexpr char kApart[] =
      "{podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
      "[{}]}}";
  EXPECT_EQ(affinity({{kAffinity, kApart}}), Literal(kApart));
  constexpr char kOthers[] =
      "{nodeAffinity: {a: b}, podAffinity: {c: d}, podAntiAffinity: null}";
  Node all = Literal(kOthers);
  all.Set("podAntiAffinity", affinity({}).Ensure("podAntiAffinity"));
  EXPECT_EQ(affinity({{kAffinity, kOthers}}), all);
  for (const char* wrong : {"[]", "{podAntiAffinity: soft}"}) {
    EXPECT_THAT(Refusal(Leader("", "", {{kAffinity, wrong}})),
                HasSubstr("ffinity: expected a mapping"));
  }
}

TEST(Leader, UnreadyStandbysAreRefusedExactlyIfNoRolloutFinishes) {
  const std::pair<std::string, std::string> one = {"spec.replicas", "1"};
  const std::pair<std::string, std::string> set = {"kind", "StatefulSet"};
  constexpr char kRolling[] = "spec.strategy.rollingUpdate";
  for (const auto& [edits, refused] : {
           std::pair{Edits{}, true},
           {{one}, true},
           {{{"spec.replicas", "0"}}, false},
           {{{"spec.strategy.type", "Recreate"}}, true},
           {{one, {"spec.strategy.type", "Recreate"}}, false},
           {{{kRolling, "{maxUnavailable: 100%}"}}, true},
           {{one, {kRolling, "{maxUnavailable: 1}"}}, false},
           {{one, {kRolling, "{maxSurge: 0}"}}, false},
           {{set}, true},
           {{set, one}, false},
           {{set, {"spec.updateStrategy.type", "OnDelete"}}, false},
           {{{"kind", "DaemonSet"}}, true},
       }) {
    const std::string text = Leader("", kReadiness, edits);
    if (refused) {
      EXPECT_THAT(Refusal(text), HasSubstr("[unready-standbys]")) << text;
    } else {
      EXPECT_THAT(Injection(text).warnings, IsEmpty()) << text;
    }
  }
  EXPECT_THAT(Refusal(Leader("", "readinessProbe: {exec: {command: [/up]}}")),
              HasSubstr("[unready-standbys]"));
  EXPECT_THAT(WarningsOf(Leader("tenure.dev/flags: --slots=3", kReadiness)),
              IsEmpty());
}

TEST(Leader, TheRefusalNamesTheLineToAdd) {
  const std::string text = Leader("", kReadiness);
  EXPECT_THAT(Refusal(text),
              HasSubstr("; add the annotation " + std::string(kReady)));
  EXPECT_THAT(Refusal(text + Service()),
              HasSubstr("finishes; add --label-pod to tenure.dev/flags. "));
  EXPECT_THAT(Refusal(text + ServiceTo("{port: 7422}")), HasSubstr(kReady));
  EXPECT_THAT(Refusal(Leader("tenure.dev/flags: --slots=2", kReadiness)),
              HasSubstr("a bad release can replace every pod"));
}

TEST(Leader, AServiceSelectsTheHolderIfItSendsRequestsToTheLeader) {
  constexpr char kWeb[] = "ports: [{name: web, containerPort: 80}]";
  constexpr char kProxy[] = "{name: b, ports: [{name: b, containerPort: 81}]}";
  for (const auto& [app, others, ports, selects] : {
           std::tuple{"", "", "{name: metrics, port: 9}", true},
           {kWeb, "", "{port: 1, targetPort: web}, {port: 90}", true},
           {kWeb, kProxy, "{port: 80}", true},
           {kReadiness, "{name: b}", "{port: 80}", true},
           {"", kProxy, "{port: 80}", true},
           {kWeb, kProxy, "{port: 80}, {port: 81}", true},
           {kWeb, "", "{port: 80}, {port: 7422}", true},
           {"", "{name: b}", "{port: 80}", true},
           {kWeb, kProxy, "{port: 81}", false},
           {"", kProxy, "{port: 80, targetPort: b}", false},
           {"", "{name: b, livenessProbe: {grpc: {port: 80}}}", "{port: 80}",
            false},
           {kWeb, "", "{port: 7422}", false},
           {kWeb, "", "{port: 80, targetPort: tenure-probe}", false},
       }) {
    const std::string text = Leader(kLabel, app, {}, others) + ServiceTo(ports);
    const Injected result = Injection(text);
    EXPECT_EQ(SelectsHolder(result), selects) << text;
    EXPECT_THAT(result.warnings, IsEmpty()) << text;
  }
  EXPECT_FALSE(SelectsHolder(
      Injection(Leader(kLabel, kWeb, {}, kProxy) +
                ServiceTo("{name: metrics, port: 80}, {port: 81}"))));
}

TEST(Leader, HeadlessSharedAndForeignServicesStay) {
  const std::string other =
      Deployment({{"metadata.name", "other"}, {kNotes, "{}"}});
  const std::string leader = Leader(kLabel, "", {{"metadata.namespace", "a"}});
  Options options = TestOptions();
  options.name_space = "a";
  for (const std::string& more :
       {Service({{"spec.clusterIP", "None"}}), Service() + other,
        Service({{"spec.selector", "{app: x}"}}),
        Service({{"metadata.namespace", "b"}})}) {
    EXPECT_THAT(Injection(leader + more, options).text, HasSubstr(more));
  }
  options.skipped = {"deployment/other"};
  const Injected shared = Injection(other + Service() + leader, options);
  EXPECT_FALSE(SelectsHolder(shared));
  EXPECT_THAT(shared.notes, Contains(HasSubstr("selects Deployment/other")));
  const std::string test = Edited(
      PodText(""),
      {{"metadata.labels", "{app: w}"}, {"spec.restartPolicy", "Never"}});
  EXPECT_TRUE(SelectsHolder(Injection(leader + test + Service())));
}

TEST(Leader, WithoutTheLabelOnlyRequestsToStandbysAreRefused) {
  constexpr char kProbed[] =
      "{name: b, readinessProbe: {tcpSocket: {port: 81}}}";
  const std::string text = Leader(kReady, kReadiness, {}, kProbed);
  EXPECT_THAT(Refusal(text + Service()),
              AllOf(HasSubstr("add --label-pod to tenure.dev/flags"),
                    HasSubstr("[ready-standbys]")));
  EXPECT_THAT(
      WarningsOf(text + ServiceTo("{name: metrics, port: 80}, {port: 81}")),
      ElementsAre(HasSubstr("[ready-standbys]")));
}

TEST(Leader, AShardWorkerWithAReadinessProbeIsReadyWithoutAShard) {
  const Injected result = Injection(Leader(kShards, kReadiness));
  EXPECT_THAT(result.text, HasSubstr("--for=readiness"));
  EXPECT_THAT(result.text, HasSubstr("POD_TEMPLATE_HASH"));
  EXPECT_THAT(result.warnings, IsEmpty());
}

TEST(Leader, TheServicesOfShardsAndSchedulesStay) {
  for (const char* work :
       {kShards,
        "tenure.dev/group: g, tenure.dev/exec-flags: --lock=k, "
        "tenure.dev/schedule: '@daily'"}) {
    const Injected result =
        Injection(Leader(std::string(work) + ", " + kLabel) + Service());
    EXPECT_FALSE(SelectsHolder(result));
    EXPECT_THAT(result.warnings, IsEmpty());
  }
}

TEST(Leader, OneReplicaWithoutTheLabelIsReadyWhileItsCommandRuns) {
  const std::string text = Leader("", "", {{"spec.replicas", "1"}});
  const Injected result = Injection(text + Service());
  EXPECT_THAT(result.text,
              AllOf(HasSubstr(Service()), HasSubstr(kUnreadyStandbyVariable),
                    HasSubstr("minReadySeconds: 20")));
  EXPECT_THAT(result.warnings, IsEmpty());
  EXPECT_EQ(Injection(result.text).text, result.text);
  EXPECT_THAT(Output(text + ServiceTo("{name: metrics, port: 9}")),
              Not(HasSubstr(kUnreadyStandbyVariable)));
}

TEST(Leader, OneReplicaWithTheLabelGetsTheSamePodsAndServiceAsTwo) {
  for (const char* kind : {"Deployment", "StatefulSet"}) {
    const auto with = [&](const char* replicas) {
      return Injection(Service() +
                       Leader(kLabel, kReadiness,
                              {{"kind", kind}, {"spec.replicas", replicas}}));
    };
    const Injected one = with("1");
    EXPECT_TRUE(SelectsHolder(one));
    EXPECT_THAT(one.warnings, IsEmpty());
    EXPECT_EQ(Field(one, kind, "spec.template"),
              Field(with("2"), kind, "spec.template"));
    EXPECT_EQ(Injection(one.text).text, one.text);
  }
  EXPECT_THAT(Injection(WithFlags("--label-pod")).notes,
              Contains(HasSubstr("input has no Service")));
}

TEST(Leader, ReadinessRoutesRequestsUntilTheServiceSelectsTheHolder) {
  const std::string text = Output(
      Deployment({{kNotes, std::string("{") + kExec + ", " + kLabel + "}"},
                  {"spec.template.spec.containers",
                   "[{name: app, command: [/app], env: [{name: "
                   "TENURE_TRIAL_UNREADY_STANDBY, value: 'true'}]}]"}}));
  EXPECT_THAT(Output(text), HasSubstr(kUnreadyStandbyVariable));
  const Injected result = Injection(text + Service());
  EXPECT_THAT(result.text, Not(HasSubstr(kUnreadyStandbyVariable)));
  EXPECT_TRUE(SelectsHolder(result));
}

TEST(Leader, StandbysOnASingleNodeClaimAreNamed) {
  const auto warnings = [](const char* replicas, const char* modes) {
    return WarningsOf(
        Leader("", "",
               {{"spec.replicas", replicas},
                {kVolumes,
                 "[{name: v, persistentVolumeClaim: {claimName: c}}]"}}) +
        Edited("{apiVersion: v1, kind: PersistentVolumeClaim}",
               {{"metadata.name", "c"}, {"spec.accessModes", modes}}));
  };
  EXPECT_THAT(warnings("2", "[ReadWriteOnce]"),
              ElementsAre(HasSubstr("[single-node-claim]")));
  EXPECT_THAT(warnings("1", "[ReadWriteOnce]"), IsEmpty());
  EXPECT_THAT(warnings("2", "[ReadWriteMany]"), IsEmpty());
}

TEST(Annotate, AFlagOverridesAnAnnotationThatTheChartCopies) {
  const std::string text =
      Deployment({{"metadata.annotations", std::string("{") + kExec + "}"}});
  Options options = TestOptions();
  options.own_annotations["deployment/w"] = {{"lease", "own"}};
  EXPECT_EQ(workload::AnnotationOf(
                Field(Injection(text, options), "Deployment", "spec.template"),
                "tenure.dev/lease"),
            "own");
}

TEST(Annotate, FlagsJoinThoseOfTheManifest) {
  for (const auto& [name, own, more, all] : {
           std::tuple{"flags", "--ride-out=1m", "--label-pod",
                      "--ride-out=1m --label-pod"},
           {"flags", "--ride-out 1m --label-pod", "--ride-out=2m",
            "--label-pod --ride-out=2m"},
           {"flags", "--label-pod", "--no-label-pod", "--no-label-pod"},
           {"exec-flags", "-t 1h --stop-signal=INT", "--timeout=2h",
            "--stop-signal=INT --timeout=2h"},
           {"exec-flags.app", "-t1h", "--stop-signal=INT",
            "-t1h --stop-signal=INT"},
       }) {
    const std::string key = std::string("tenure.dev/") + name;
    Options options = TestOptions();
    options.annotations[name] = more;
    const Injected result =
        Injection(Leader(std::string(key).append(": ").append(own)), options);
    EXPECT_EQ(workload::AnnotationOf(
                  Field(result, "Deployment", "spec.template"), key),
              all);
    EXPECT_EQ(Output(result.text, options), result.text);
  }
}

}  // namespace
}  // namespace tenure::inject
