#include "sidecar/config/exec_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "sidecar/support/base/text.h"

namespace tenure::config {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Result<ExecSettings> ReadExec(const std::string& line,
                              const Environment& environment = {},
                              ValueSource values = ValueSource::kProcess) {
  return ReadExecSettings(
      ParseFlags(DirectExecFlags(), Split(line, ' ')).value(), environment, {},
      values);
}

Result<ExecSettings> WithLeases(const std::vector<std::string>& given) {
  return ReadExecSettings({{{"lease", given}}, {}}, {}, {});
}

std::vector<std::string> Names(const std::vector<std::string>& given) {
  return std::get<Leases>(WithLeases(given).value().subject).names;
}

std::string LeaseRefusal(const std::vector<std::string>& given) {
  const auto settings = WithLeases(given);
  return settings ? "" : settings.error().message;
}

TEST(ExecSettings, LeasesAreSortedHoweverTheyWereNamed) {
  EXPECT_THAT(Names({"c", "b,a"}), ElementsAre("a", "b", "c"));
  EXPECT_THAT(Names({""}), IsEmpty());
}

TEST(ExecSettings, ANameKubernetesDoesNotAllowIsRefusedWithASuggestion) {
  EXPECT_THAT(LeaseRefusal({"a", "payments:EU"}),
              HasSubstr("use \"payments-eu\""));
  EXPECT_THAT(LeaseRefusal({"a,,b"}), HasSubstr("it is empty"));
}

TEST(ExecSettings, ALeaseNamedTwiceIsRefused) {
  EXPECT_THAT(LeaseRefusal({"a", "b,a"}), HasSubstr("found \"a\" twice"));
}

TEST(ExecSettings, TwoThatWouldShareAVariableAreRefusedThoughNotNeighbours) {
  EXPECT_THAT(LeaseRefusal({"a-b", "a-c", "a.b"}),
              HasSubstr("TENURE_GENERATION_A_B"));
}

TEST(ExecSettings, ThereIsALimit) {
  std::string names = "l0";
  for (int i = 1; i < 16; ++i) names += ",l" + std::to_string(i);
  EXPECT_EQ(Names({names}).size(), 16u);
  EXPECT_THAT(LeaseRefusal({names, "one-more"}),
              HasSubstr("at most 16, found 17"));
}

TEST(ExecSettings, AFlagOverridesItsVariableAndThatTheDefault) {
  const Environment environment = {{"TENURE_LEFTOVER_TIMEOUT", "2s"}};
  using std::chrono::seconds;
  EXPECT_EQ(ReadExec("")->leftover_timeout, seconds(5));
  EXPECT_FALSE(ReadExec("")->leftover_timeout_given);
  EXPECT_EQ(ReadExec("", environment)->leftover_timeout, seconds(2));
  EXPECT_TRUE(ReadExec("", environment)->leftover_timeout_given);
  EXPECT_EQ(ReadExec("--leftover-timeout=1s", environment)->leftover_timeout,
            seconds(1));
}

TEST(ExecSettings, ALockIgnoresTheLeaseOfAnEnclosingExec) {
  const auto settings = ReadExec("--lock=b --lock=a", {{"TENURE_LEASE", "C"}});
  EXPECT_THAT(std::get<Locks>(settings.value().subject).keys,
              ElementsAre("a", "b"));
}

TEST(ExecSettings, InAManifestOnlyTheValuesWithReferencesAreUnchecked) {
  for (const char* line : {"--timeout=$(T)", "--shards=$(N)", "-l $(A)",
                           "--once --run-id=a:$(DAY)"}) {
    EXPECT_FALSE(ReadExec(line)) << line;
    EXPECT_TRUE(ReadExec(line, {}, ValueSource::kManifest)) << line;
  }
  for (const char* line :
       {"--timeout=$(T) --kill-margin=1ms", "--shards=$(N) --skip-if-held"}) {
    EXPECT_FALSE(ReadExec(line, {}, ValueSource::kManifest)) << line;
  }
}

TEST(ExecSettings, AJobHasOnlyTheParametersThatWereGiven) {
  const ParsedFlags flags{
      {{"lock", {"a"}}, {"schedule", {"@every 1s"}}, {"max-runtime", {"none"}}},
      {}};
  EXPECT_THAT(ReadExecSettings(flags, {}, {}).value().job.value().parameters,
              ElementsAre(testing::Pair("schedule", "@every 1s"),
                          testing::Pair("maxRuntime", "none")));
}

TEST(ExecSettings, AScheduleFromAVariableLeavesItsOptionsChecked) {
  const std::string job = "--lock=a --schedule=$(CRON) --time-zone=$(ZONE)";
  EXPECT_FALSE(ReadExec(job));
  EXPECT_TRUE(ReadExec(job, {}, ValueSource::kManifest));
  EXPECT_FALSE(ReadExec(job + " --retries=x", {}, ValueSource::kManifest));
}

}  // namespace
}  // namespace tenure::config
