// Injection refuses a Job whose pods would skip or repeat its work.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::HasSubstr;

constexpr char kThree[] = "completions: 3";
constexpr char kIndexed[] = "completions: 3, completionMode: Indexed";
constexpr char kFixed[] = "value: monday";
constexpr char kPodName[] = "valueFrom: {fieldRef: {fieldPath: metadata.name}}";

std::string Env(const std::string& name, const std::string& source) {
  return "{name: " + name + ", " + source + "}";
}

std::string JobSpec(const std::string& fields, const std::string& flags,
                    const std::string& env = "") {
  return "{" + fields + ", template: {metadata: {annotations: {" + kExec +
         ", tenure.dev/group: shop, tenure.dev/exec-flags: '" + flags +
         "'}}, spec: {containers: [{name: app, command: [/app], env: [" + env +
         "]}]}}}";
}

std::string Job(const std::string& spec) {
  return "apiVersion: batch/v1\nkind: Job\nmetadata: {name: j}\nspec: " + spec;
}

std::string CronJob(const std::string& spec) {
  return "apiVersion: batch/v1\nkind: CronJob\nmetadata: {name: j}\n"
         "spec: {jobTemplate: {spec: " +
         spec + "}}";
}

TEST(Completions, ThatShareARunIdAreRefused) {
  for (const std::string& spec :
       {JobSpec(kThree, "--once"), JobSpec(kThree, "--once --lock=export"),
        JobSpec(kIndexed, "--once --run-id fixed"),
        JobSpec(kIndexed, "--once --run-id=$(JOB_NAME)"),
        JobSpec(kIndexed, "--once --run-id=bill:$(DAY)", Env("DAY", kFixed)),
        JobSpec(kIndexed, "--once", Env("TENURE_RUN_ID", kFixed))}) {
    SCOPED_TRACE(spec);
    EXPECT_THAT(Refusal(Job(spec)),
                HasSubstr(" spec.completions: all completions of this Job"));
    EXPECT_THAT(Refusal(CronJob(spec)),
                HasSubstr(" spec.jobTemplate.spec.completions: all"));
  }
}

TEST(Completions, ThatAllRunPass) {
  for (const std::string& spec :
       {JobSpec("completions: 1", "--once"), JobSpec(kIndexed, "--once"),
        JobSpec(kThree, "--timeout=1m"), JobSpec(kThree, "--rerun"),
        JobSpec(kIndexed, "--once --run-id=bill:$(JOB_COMPLETION_INDEX)"),
        JobSpec(kThree, "--run-id=$(POD) --once", Env("POD", kPodName)),
        JobSpec(kThree, "--lock=$(POD) --once", Env("POD", kPodName)),
        JobSpec(kThree, "--once", Env("TENURE_RUN_ID", kPodName))}) {
    SCOPED_TRACE(spec);
    EXPECT_EQ(Refusal(Job(spec)), "accepted");
    EXPECT_EQ(Refusal(CronJob(spec)), "accepted");
  }
}

TEST(Completions, AnAskingJobHasOnePod) {
  const auto spec = [](const std::string& fields, const std::string& notes) {
    return "{" + fields + ", template: {metadata: {annotations: {" + notes +
           "}}, spec: {containers: [{name: app, command: [/app]}]}}}";
  };
  for (const char* fields : {kThree, kIndexed, "parallelism: 2"}) {
    SCOPED_TRACE(fields);
    for (const auto kind : {Job, CronJob}) {
      EXPECT_THAT(Refusal(kind(spec(fields, kLease))),
                  HasSubstr("[parallel-job]"));
      for (const char* more :
           {"tenure.dev/exec: app", "tenure.dev/control: app",
            "check.tenure.dev/accept: parallel-job"}) {
        EXPECT_EQ(
            Refusal(kind(spec(fields, kLease + std::string(", ") + more))),
            "accepted");
      }
    }
  }
  EXPECT_EQ(Refusal(Job(spec("completions: 1, parallelism: 1", kLease))),
            "accepted");
}

TEST(Completions, AnAskingCronJobDoesNotReplaceItsJobs) {
  const auto refusal = [](const std::string& policy, const std::string& more) {
    std::string manifest = CronJob(
        "{template: {metadata: {annotations: {" + std::string(kLease) + more +
        "}}, spec: {containers: [{name: app, command: [/app]}]}}}");
    manifest.insert(manifest.find("jobTemplate"),
                    "concurrencyPolicy: " + policy + ", ");
    return Refusal(manifest);
  };
  EXPECT_THAT(refusal("Replace", ""), HasSubstr("spec.concurrencyPolicy: "));
  EXPECT_THAT(refusal("Replace", ""), HasSubstr("[parallel-job]"));
  EXPECT_EQ(refusal("Replace", ", tenure.dev/exec: app"), "accepted");
  EXPECT_EQ(refusal("Forbid", ""), "accepted");
  EXPECT_EQ(refusal("Allow", ""), "accepted");
}

}  // namespace
}  // namespace tenure::inject
