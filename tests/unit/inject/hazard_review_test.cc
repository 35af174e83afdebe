// tests/charts/hazard_cases.py has a case of each hazard that `check` sees too.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "sidecar/base/text.h"
#include "tests/unit/inject/manifests.h"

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
constexpr char kLabels[] = "tenure.dev/lease: a, tenure.dev/flags: --label-pod";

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

TEST(Gate, AnAnnotatedCommandNeedsItOrTheMarker) {
  EXPECT_THAT(Refused(Pod(kExec)), ElementsAre("[missing-gate]"));
  EXPECT_THAT(Refused(Pod(kExec, "schedulingGates: [{name: other}]")),
              ElementsAre("[missing-gate]"));
  EXPECT_THAT(Refused(Pod(kExec, kGate)), IsEmpty());
  EXPECT_THAT(Refused(Pod(kLease)), IsEmpty());
  const std::string message = Refusal(Pod(kExec), DefaultOptions());
  const std::size_t from = message.find("{apiVersion");
  const std::string marker =
      message.substr(from, message.find(" [missing") - from);
  EXPECT_THAT(Refused(Pod(kExec) + "---\n" + marker), IsEmpty());
}

TEST(Gate, FlagsAndInjectedInputNeedNone) {
  EXPECT_THAT(Refused(Output(Pod(kExec, kGate), DefaultOptions())), IsEmpty());
  Options options = DefaultOptions();
  options.annotations = {{"exec-flags", "--timeout=1m"}};
  EXPECT_THAT(Refused(Pod(kExec), options), ElementsAre("[missing-gate]"));
  options.annotations = {{"lease", "a"}, {"exec", "app"}};
  EXPECT_THAT(Refused(Pod(""), options), IsEmpty());
}

TEST(WideRole, ThePodStatesItsTokenAndHasItsOwnAccount) {
  for (const char* notes : {kGroup, kLabels}) {
    EXPECT_THAT(Refused(Pod(notes)),
                ElementsAre("[application-token]", "[default-account]"));
    const std::string token =
        kOwnAccount + std::string(", automountServiceAccountToken: ");
    EXPECT_THAT(Refused(Pod(notes, token + "null")),
                ElementsAre("[application-token]"));
    EXPECT_THAT(Refused(Pod(notes, token + "false")), IsEmpty());
    EXPECT_THAT(Refused(Pod(notes, token + "true")), IsEmpty());
    EXPECT_THAT(
        Refused(Pod(
            notes,
            "serviceAccount: default, automountServiceAccountToken: false")),
        ElementsAre("[default-account]"));
  }
}

TEST(WideRole, OnlyThePodsOwnAccountCanStateTheToken) {
  const auto with_account = [](const std::string& metadata) {
    return "apiVersion: v1\nkind: Pod\nmetadata: {name: p, namespace: a, "
           "annotations: {tenure.dev/group: g}}\n"
           "spec: {serviceAccountName: own, containers: [{name: app}]}\n---\n"
           "{apiVersion: v1, kind: ServiceAccount, "
           "automountServiceAccountToken: false, metadata: {" +
           metadata + "}}";
  };
  EXPECT_THAT(Refused(with_account("name: own")), IsEmpty());
  for (const char* other : {"name: other", "name: own, namespace: b"}) {
    EXPECT_THAT(Refused(with_account(other)),
                ElementsAre("[application-token]"));
  }
}

TEST(WideRole, ItCountsWhereverInjectionMakesOne) {
  Options options = DefaultOptions();
  options.rbac = Rbac::kFull;
  EXPECT_THAT(Refused(Pod(kLabels, kOwnAccount), options),
              ElementsAre("[application-token]"));
  options.rbac = Rbac::kNone;
  EXPECT_THAT(Refused(Pod(kLabels), options), IsEmpty());
}

TEST(Accept, ThePrintedLineKeepsWhatWasAcceptedAndCoversEveryRefusal) {
  const std::string notes = kExec + std::string(", ") + kGroup + ", ";
  const std::string message = Refusal(
      Pod(notes + "check.tenure.dev/accept: host-port"), DefaultOptions());
  const std::string names =
      "missing-gate,host-port,application-token,default-account";
  EXPECT_THAT(
      message,
      AllOf(
          HasSubstr("--accept=missing-gate,application-token,default-account,"),
          EndsWith(" check.tenure.dev/accept: " + names)));
  EXPECT_THAT(Refused(Pod(notes + "check.tenure.dev/accept: '" + names + "'")),
              IsEmpty());
}

TEST(Accept, TheFlagAnnotatesOnlyTheSelectedWorkload) {
  Options options = DefaultOptions();
  options.accepted = {"application-token"};
  const std::string pod = Pod(kGroup, kOwnAccount);
  EXPECT_THAT(Refused(Output(pod, options)), IsEmpty());
  std::string other = pod;
  other.replace(other.find("name: p"), 7, "name: q");
  EXPECT_THAT(Refused(pod + "---\n" + other, options), IsEmpty());
  options.selected = {"pod/p"};
  EXPECT_THAT(Refusal(pod + "---\n" + other, options),
              AllOf(HasSubstr("Pod/q"), Not(HasSubstr("Pod/p")),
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

}  // namespace
}  // namespace tenure::inject
