// No annotated workload may pass unguarded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::HasSubstr;

TEST(Refusals, AMisspeltAnnotationIsRefused) {
  for (const char* key :
       {"tenure.dev/leas", "tenure.dev/Lease", "Tenure.dev/lease",
        "tenure/lease", "tenure.io/lease", "tenur.dev/lease",
        "tenure.dev.lease", "tenure.dev/lock", "tenure.dev/lease.app",
        "tenure.dev/exec_flags"}) {
    EXPECT_THAT(Refusal(PodText(key + std::string(": a"))),
                HasSubstr(key + std::string("]: there is no such annotation")));
  }
}

TEST(Refusals, AMisplacedAnnotationIsRefused) {
  const std::string cron = "apiVersion: batch/v1\nkind: CronJob\n";
  for (const auto& [text, field] :
       {std::pair{"metadata: {annotations: {tenure.dev/lease: a}}",
                  "metadata.annotations[tenure.dev/lease]"},
        {"metadata: {annotations: {tenure.dev/lock: a}}", "[tenure.dev/lock]"},
        {"spec: {jobTemplate: {metadata: {annotations: {tenure.dev/lease: "
         "a}}}}",
         "spec.jobTemplate.metadata.annotations[tenure.dev/lease]"},
        {"spec: {jobTemplate: {spec: {template: {metadata: {labels: "
         "{tenure.dev/lease: a}}}}}}",
         "labels[tenure.dev/lease]"},
        {"spec: {template: {metadata: {annotations: {tenure.dev/lease: a}}}}",
         "spec.template.metadata.annotations[tenure.dev/lease]"}}) {
    EXPECT_THAT(
        Refusal(cron + text),
        HasSubstr(field +
                  std::string(
                      ": it has no effect here; move it to "
                      "spec.jobTemplate.spec.template.metadata.annotations")));
  }
}

TEST(Refusals, AMisplacedFlagIsAcceptedInTheAnnotationThatIsNamed) {
  const auto pod = [](const std::string& note) {
    return PodText("tenure.dev/lease: a, tenure.dev/exec: app, " + note);
  };
  for (const auto& [key, flag] :
       {std::pair{"tenure.dev/flags", ": --once"},
        {"tenure.dev/exec-flags", ": --ride-out=2m"}}) {
    const std::string refusal = Refusal(pod(std::string(key) + flag));
    ASSERT_THAT(refusal, HasSubstr(" belongs in "));
    EXPECT_THAT(Output(pod(refusal.substr(refusal.rfind(' ')) + flag)),
                HasSubstr("tenure-install"));
  }
}

TEST(Refusals, AnUnquotedScheduleNeedsQuotes) {
  for (const std::string schedule : {"*/5 * * * *", "* * * * *"}) {
    const std::string head = "apiVersion: v1\nkind: A\nschedule: ";
    EXPECT_THAT(Refusal(head + schedule), HasSubstr("in quotes"));
    EXPECT_THAT(Output(std::string(head).append("'" + schedule + "'")),
                HasSubstr(schedule));
  }
}

TEST(Refusals, AnUnknownKindPassesOnlyOnRequest) {
  const std::string rollout =
      "apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: r}\n"
      "spec: {template: {metadata: {annotations: {tenure.dev/lease: a}}}}\n";
  EXPECT_THAT(Refusal(rollout), HasSubstr("--skip=Rollout/r"));
  Options options = TestOptions();
  options.skipped = {"rollout/r"};
  EXPECT_EQ(Output(rollout, options), rollout);
}

TEST(Refusals, OtherUsesOfThePrefixPass) {
  const std::string text =
      "apiVersion: v1\nkind: Service\nspec: {selector: {tenure.dev/role: "
      "holder}}\n---\n"
      "apiVersion: coordination.k8s.io/v1\nkind: Lease\n"
      "metadata: {annotations: {tenure.dev/paused: a}}\n";
  EXPECT_EQ(Output(text), text);
}

TEST(Refusals, ABadValueIsRefused) {
  EXPECT_THAT(Refusal(PodText("tenure.dev/exec: app")),
              HasSubstr("lease]: it is missing"));
  EXPECT_THAT(Refusal(PodText("tenure.dev/lease: 'a,'")),
              HasSubstr("lease]: "));
  EXPECT_THAT(Refusal(PodText("tenure.dev/lease: 'a,a'")), HasSubstr("twice"));
  EXPECT_THAT(Refusal(PodText("tenure.dev/lease: " + Repeated("a", 4097))),
              HasSubstr("4096"));
  EXPECT_THAT(
      Refusal(PodText("tenure.dev/lease: '" + Repeated("a,", 64) + "a'")),
      HasSubstr("64 leases"));
  for (const auto& [annotation, problem] :
       {std::pair{"exec: true", "found the boolean true; put it in quotes"},
        {"exec: ''", "it is empty"},
        {"exec: web", "no container \"web\"; use one of app"},
        {"exec-flags: --once", "needs tenure.dev/exec"},
        {"flags: --ride-ot=2m", "did you mean --ride-out?"},
        {"flags: --ride-out=2", "--ride-out: "},
        {"flags: -l b", "belongs in tenure.dev/lease"},
        {"flags: --slots=$(N)", "--slots: "},
        {"flags: --pod-name='a b'", "remove the quotes"},
        {"flags: fast", "expected only flags"},
        {"user: '0'", "expected auto or a user ID"},
        {"resources: requests.cpu=lots", "expected items such as"},
        {"probes: drop", "expected wrap or keep"}}) {
    EXPECT_THAT(
        Refusal(PodText(kLease + std::string(", tenure.dev/") + annotation)),
        HasSubstr(problem));
  }
}

TEST(Refusals, APodThatCannotBeInjectedIsRefused) {
  for (const auto& [spec, problem] :
       {std::pair{"", "spec.containers: expected a container"},
        {"containers: {}", "spec.containers: expected a list, found a mapping"},
        {"containers: [{image: a}]",
         "spec.containers[0].name: expected a string"},
        {"containers: [{name: app}]",
         "spec.containers[0].command: it is missing"},
        {"containers: [{name: app, command: a}]", "command: expected a list"},
        {"containers: [{name: app, command: [sleep, 1]}]",
         "command[1]: expected a string"},
        {"containers: [{name: app, command: [/tenure/tenure, wait]}]",
         "without exec"},
        {"containers: [{name: app}, {name: app}]", "two containers"},
        {"containers: [{name: app, command: [a]}], initContainers: [{name: "
         "tenure}]",
         "rename or remove"},
        {"containers: [{name: app, command: [a]}], volumes: [{name: "
         "tenure-bin, secret: {}}]",
         "spec.volumes: "},
        {"containers: [{name: app, volumeMounts: [{name: v, mountPath: "
         "/tenure/}]}]",
         "mount it elsewhere"},
        {"containers: [{name: app, command: [a], livenessProbe: {tcpSocket: "
         "{port: web}}}]",
         "livenessProbe.tcpSocket.port: the container has no port"},
        {"containers: [{name: app}], os: {name: windows}", "needs Linux"}}) {
    EXPECT_THAT(Refusal(PodText(kExec, spec)), HasSubstr(problem));
  }
  std::string many;
  for (int i = 0; i <= 100; ++i) many += "{name: c" + std::to_string(i) + "},";
  EXPECT_THAT(Refusal(PodText(kLease, "containers: [" + many + "]")),
              HasSubstr("100 containers"));
  EXPECT_THAT(Refusal(PodText(kLease), Options()), HasSubstr("pass --image"));
  EXPECT_THAT(
      Refusal(PodText(kLease) + "---\n" + PodText("tenure.dev/lease: b")),
      HasSubstr("the same name"));
}

}  // namespace
}  // namespace tenure::inject
