// tests/charts/hazard_cases.py has a case of each hazard that `check` sees too.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "sidecar/manifests/inject/marker.h"
#include "sidecar/support/base/text.h"
#include "tests/unit/inject/manifests.h"
#include "tests/unit/inject/workloads.h"

namespace tenure::inject {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kGate[] = "schedulingGates: [{name: tenure.dev/inject}]";
constexpr char kOwnAccount[] = "serviceAccountName: own";
constexpr char kGroup[] = "tenure.dev/group: g";

std::string Pod(const std::string& notes, const std::string& fields = "") {
  return PodText(notes,
                 "containers: [{name: app, command: [/app]}], " + fields);
}

std::vector<std::string> Refused(const std::string& text,
                                 const Options& options = DefaultOptions()) {
  const Result<Injected> result = Inject({{"in", text}}, options);
  std::vector<std::string> names;
  if (result) return names;
  for (const std::string& line : Split(result.error().message, '\n')) {
    if (line.contains(": if that is intended, ")) continue;
    names.push_back(line.substr(line.rfind(' ') + 1));
  }
  return names;
}

TEST(Gate, AnAnnotatedWorkloadNeedsItOrTheMarker) {
  EXPECT_THAT(Refused(Pod(kExec)), ElementsAre("[missing-gate]"));
  EXPECT_THAT(Refused(Pod(kExec, "schedulingGates: [{name: other}]")),
              ElementsAre("[missing-gate]"));
  EXPECT_THAT(Refused(Pod(kExec, kGate)), IsEmpty());
  EXPECT_THAT(Refused(Pod(kLease)), ElementsAre("[missing-gate]"));
  EXPECT_THAT(Refused(Pod(kLease, kGate)), IsEmpty());
  const std::string message = Refusal(Pod(kExec), DefaultOptions());
  const std::size_t from = message.find("{apiVersion");
  const std::string marker =
      message.substr(from, message.find(". To accept") - from);
  EXPECT_THAT(Refused(Pod(kExec) + "---\n" + marker), IsEmpty());
}

TEST(Gate, FlagsAndInjectedInputNeedNone) {
  EXPECT_THAT(Refused(Output(Pod(kExec, kGate), DefaultOptions())), IsEmpty());
  EXPECT_THAT(Refused(Output(Pod(kLease, kGate), DefaultOptions())), IsEmpty());
  Options options = DefaultOptions();
  options.annotations = {{"lease", "a"}};
  EXPECT_THAT(Refused(Pod(""), options), IsEmpty());
  EXPECT_THAT(Refused(Pod(kLease), options), ElementsAre("[missing-gate]"));
  options.annotations = {{"exec-flags", "--timeout=1m"}};
  EXPECT_THAT(Refused(Pod(kExec), options), ElementsAre("[missing-gate]"));
  options.annotations = {{"lease", "a"}, {"exec", "app"}};
  EXPECT_THAT(Refused(Pod(""), options), IsEmpty());
}

TEST(Gate, WithHelmsLabelsOnlyTheMarkerHelps) {
  for (const char* labels :
       {"{app.kubernetes.io/managed-by: Helm}", "{heritage: Helm}"}) {
    const std::string pod =
        Edited(Pod(kLease, kGate), {{"metadata.labels", labels}});
    EXPECT_THAT(
        Refusal(pod, DefaultOptions()),
        AllOf(HasSubstr(kMarkerDocument), Not(HasSubstr("schedulingGates"))));
    EXPECT_THAT(Refused(pod + "---\n" + kMarkerDocument), IsEmpty());
  }
}

TEST(Gate, WhereItProtectsALeaderTheServiceStatesTheHolder) {
  Options options = DefaultOptions();
  options.rbac = Rbac::kNone;
  const Edits gate = {
      {"spec.template.spec.schedulingGates", "[{name: tenure.dev/inject}]"}};
  const std::string leader = Edited(WithFlags("--label-pod"), gate);
  EXPECT_THAT(
      Refusal(leader + Service(), options),
      HasSubstr("add tenure.dev/role: holder to the Service's selector"));
  for (const std::string& rest :
       {Service({{"spec.selector", "{app: w, tenure.dev/role: holder}"}}),
        Service({{"spec.clusterIP", "None"}}),
        Service() + "---\n" + kMarkerDocument}) {
    EXPECT_THAT(Refused(leader + rest, options), IsEmpty());
  }
  options.annotations = {
      {"lease", "a"}, {"exec", "app"}, {"flags", "--label-pod"}};
  EXPECT_THAT(Refused(Deployment({{kNotes, "{}"}}) + Service(), options),
              IsEmpty());
}

TEST(Accept, ThePrintedLineKeepsWhatWasAcceptedAndCoversEveryRefusal) {
  const std::string notes = kExec + std::string(", ") + kGroup + ", ";
  const std::string message = Refusal(
      Pod(notes + "check.tenure.dev/accept: host-port"), DefaultOptions());
  const std::string names =
      "missing-gate,host-port,application-token,default-account";
  EXPECT_THAT(message, AllOf(HasSubstr("--accept=missing-gate ["),
                             HasSubstr("--accept=default-account ["),
                             EndsWith(" check.tenure.dev/accept: " + names)));
  EXPECT_THAT(Refused(Pod(notes + "check.tenure.dev/accept: '" + names + "'")),
              IsEmpty());
}

TEST(Accept, TheFlagAnnotatesOnlyTheSelectedWorkload) {
  Options options = DefaultOptions();
  options.accepted = {"application-token", "missing-gate"};
  const std::string pod = Pod(kGroup, kOwnAccount);
  EXPECT_THAT(Refused(Output(pod, options)), IsEmpty());
  std::string other = pod;
  other.replace(other.find("name: p"), 7, "name: q");
  EXPECT_THAT(Refused(pod + "---\n" + other, options), IsEmpty());
  options.selected = {"pod/p"};
  EXPECT_THAT(Refusal(pod + "---\n" + other, options),
              AllOf(HasSubstr("(Pod/q)"), Not(HasSubstr("(Pod/p)")),
                    Not(HasSubstr("--accept"))));
}

std::string Worker(const std::string& name, const std::string& notes,
                   const std::string& image,
                   const std::string& command = "/app") {
  return "---\n{apiVersion: apps/v1, kind: Deployment, metadata: {name: " +
         name +
         "}, spec: {template: {metadata: {annotations: {tenure.dev/exec: "
         "app, " +
         notes + "}}, spec: {containers: [{name: app, image: '" + image +
         "', command: [" + command + "]}]}}}}\n";
}

TEST(SharedWork, OneProgramWithOtherVariablesIsRefusedForShards) {
  const auto worker = [](const char* name, const std::string& variables) {
    std::string text = Worker(
        name, "tenure.dev/group: g, tenure.dev/exec-flags: --shards=8", "w:1");
    return text.insert(text.find("image:"), "env: [" + variables + "], ");
  };
  const std::string mail = "{name: QUEUE, value: mail}";
  EXPECT_THAT(
      Refused(worker("a", mail) + worker("b", "{name: QUEUE, value: sms}"),
              TestOptions()),
      ElementsAre("[shared-shards]"));
  EXPECT_THAT(
      Refused(worker("a", mail) +
                  worker("b", "{name: TENURE_KILL_MARGIN, value: 1s}, " + mail),
              TestOptions()),
      IsEmpty());
}

TEST(SharedWork, DifferentProgramsAreRefusedInAnyOrderUntilOneAccepts) {
  for (const auto& [notes, name] :
       {std::pair{"tenure.dev/group: g, tenure.dev/exec-flags: --shards=8",
                  "shared-shards"},
        {"tenure.dev/group: g, tenure.dev/exec-flags: --lock=k, "
         "tenure.dev/schedule: '@daily'",
         "shared-key"},
        {kLease, "competing-commands"}}) {
    SCOPED_TRACE(name);
    const auto refused =
        [first = Worker("a", notes, "shop/mail:1")](const std::string& rest) {
          EXPECT_EQ(Refused(first + rest, TestOptions()),
                    Refused(rest + first, TestOptions()));
          return Refused(first + rest, TestOptions());
        };
    const auto hazard = ElementsAre(std::string("[") + name + "]");
    EXPECT_THAT(refused(Worker("b", notes, "shop/bill:1")), hazard);
    EXPECT_THAT(refused(Worker("b", notes, "shop/mail:1", "/bill")), hazard);
    EXPECT_THAT(
        refused(Worker("b", notes, "example.com:5000/shop/mail:2@sha256:1")),
        IsEmpty());
    const std::string accepting = Worker(
        "b", notes + std::string(", check.tenure.dev/accept: ") + name, "bill");
    EXPECT_THAT(refused(accepting), IsEmpty());
    EXPECT_THAT(refused(accepting + Worker("c", notes, "other")), hazard);
  }
}

std::string Firing(const std::string& name, const std::string& schedule,
                   const std::string& container,
                   const std::string& notes = kLease,
                   const std::string& fields = "") {
  return "---\n{apiVersion: batch/v1, kind: CronJob, metadata: {name: " + name +
         "}, spec: {schedule: '" + schedule + "', " + fields +
         "jobTemplate: {spec: {template: {metadata: {annotations: {" + notes +
         "}}, spec: {restartPolicy: Never, containers: [{name: app, image: "
         "shop, " +
         container + "}]}}}}}}\n";
}

TEST(SharedWork, AnAskingCronJobIsRefusedIfAnotherProgramFiresWithIt) {
  constexpr char kNightly[] = "0 2 * * *";
  constexpr char kBackup[] = "command: [/backup]";
  constexpr char kPurge[] = "command: [/purge]";
  const std::string first = Firing("a", kNightly, kBackup);
  const std::string accepting =
      kLease + std::string(", check.tenure.dev/accept: competing-commands");
  for (const auto& [second, refused] : {
           std::pair{Firing("b", kNightly, kPurge), true},
           {Firing("b", "*/5 * 15 * *", kPurge), true},
           {Firing("b", "0 11 * * *", kPurge, kLease, "timeZone: Asia/Tokyo, "),
            true},
           {Firing("b", kNightly,
                   "command: [/backup], env: [{name: A, value: b}]"),
            true},
           {Firing("b", kNightly,
                   "command: [/backup], envFrom: [{secretRef: {name: b}}]"),
            true},
           {Firing("b", kNightly, kPurge, kExec), true},
           {Firing("b", kNightly, kBackup), false},
           {Firing("b", "1 2 * * *", kPurge), false},
           {Firing("b", kNightly, kPurge, "tenure.dev/lease: b"), false},
           {Firing("b", kNightly, kPurge, kLease, "timeZone: Asia/Tokyo, "),
            false},
           {Firing("b", kNightly, kPurge, kLease, "suspend: true, "), false},
           {Firing("b", kNightly, kPurge, accepting), false},
       }) {
    const std::vector<std::string> expected(refused ? 1 : 0,
                                            "[competing-commands]");
    EXPECT_EQ(Refused(first + second, TestOptions()), expected) << second;
    EXPECT_EQ(Refused(second + first, TestOptions()), expected) << second;
  }
  EXPECT_THAT(Refused(Firing("a", kNightly, kBackup, kExec) +
                          Firing("b", kNightly, kPurge, kExec),
                      TestOptions()),
              IsEmpty());
}

TEST(InitContainer, OneThatWaitsForTheApplicationIsRefusedIfNoRolloutFinishes) {
  const auto refused = [](const std::string& notes, Edits edits) {
    edits.emplace_back(
        kNotes,
        "{tenure.dev/lease: a, tenure.dev/exec: 'migrate,app', " + notes + "}");
    edits.emplace_back("spec.template.spec.initContainers",
                       "[{name: migrate, command: [/migrate]}]");
    return Refused(Deployment(edits), TestOptions());
  };
  const std::pair<std::string, std::string> recreate = {"spec.strategy.type",
                                                        "Recreate"};
  EXPECT_THAT(refused("", {}), ElementsAre("[waiting-init-container]"));
  EXPECT_THAT(refused("", {recreate, {"spec.replicas", "2"}}),
              ElementsAre("[waiting-init-container]"));
  EXPECT_THAT(refused("", {recreate}), IsEmpty());
  EXPECT_THAT(refused("tenure.dev/exec-flags.migrate: --direct --lease=b", {}),
              IsEmpty());
}

}  // namespace
}  // namespace tenure::inject
