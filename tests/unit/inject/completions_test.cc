// Injection warns of a Job in which `--once` would skip completions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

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

TEST(Completions, ThatShareARunIdGetAWarning) {
  for (const std::string& spec :
       {JobSpec(kThree, "--once"), JobSpec(kThree, "--once --lock=export"),
        JobSpec(kIndexed, "--once --run-id fixed"),
        JobSpec(kIndexed, "--once --run-id=$(JOB_NAME)"),
        JobSpec(kIndexed, "--once --run-id=bill:$(DAY)", Env("DAY", kFixed)),
        JobSpec(kIndexed, "--once", Env("TENURE_RUN_ID", kFixed))}) {
    SCOPED_TRACE(spec);
    EXPECT_THAT(
        WarningsOf(Job(spec)),
        Contains(HasSubstr(" spec.completions: all completions of this Job")));
    EXPECT_THAT(WarningsOf(CronJob(spec)),
                Contains(HasSubstr(" spec.jobTemplate.spec.completions: all")));
  }
}

TEST(Completions, ThatAllRunGetNone) {
  for (const std::string& spec :
       {JobSpec("completions: 1", "--once"), JobSpec(kIndexed, "--once"),
        JobSpec(kThree, "--timeout=1m"), JobSpec(kThree, "--rerun"),
        JobSpec(kIndexed, "--once --run-id=bill:$(JOB_COMPLETION_INDEX)"),
        JobSpec(kThree, "--run-id=$(POD) --once", Env("POD", kPodName)),
        JobSpec(kThree, "--lock=$(POD) --once", Env("POD", kPodName)),
        JobSpec(kThree, "--once", Env("TENURE_RUN_ID", kPodName))}) {
    SCOPED_TRACE(spec);
    EXPECT_THAT(WarningsOf(Job(spec)), Not(Contains(HasSubstr("completions"))));
    EXPECT_THAT(WarningsOf(CronJob(spec)),
                Not(Contains(HasSubstr("completions"))));
  }
}

}  // namespace
}  // namespace tenure::inject
