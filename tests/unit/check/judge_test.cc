#include "sidecar/manifests/check/judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/manifests/check/api_documents.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::check {
namespace {

using testing::HasSubstr;
using testing::Not;

Permission Update() {
  return {{"shop", "default"}, "leases", {"shop", "billing"}, "update"};
}

Workload Annotated(const std::string& kind) {
  Workload workload;
  workload.kind = kind;
  workload.object = {"shop", "ledger"};
  workload.annotated = true;
  return workload;
}

Facts Healthy() {
  Facts facts;
  facts.version = {37, "v1.37.2"};
  facts.name_space = "shop";
  facts.native_sidecars = facts.has_crd = facts.validates = true;
  const std::set<std::string> names{"tenure-inject", "tenure-check",
                                    "tenure-guard"};
  facts.policies = InstalledPolicies{names, names};
  facts.injects["shop"] = true;
  facts.guard = GuardFacts{true, {}};
  facts.controllers.items = {Annotated("Deployment")};
  facts.account_exists[Update().account] = true;
  facts.allowed[Update()] = true;
  return facts;
}

Status StatusOf(const Facts& facts, const std::string& name) {
  const Report report = Judge(facts);
  const auto found = std::ranges::find(report.checks, name, &CheckResult::name);
  EXPECT_NE(found, report.checks.end()) << name;
  return found == report.checks.end() ? Status::kFailed : found->status;
}

TEST(Judge, PassesEveryCheckOfAHealthyCluster) {
  const Report report = Judge(Healthy());
  EXPECT_THAT(report.checks, testing::Each(testing::Field(&CheckResult::status,
                                                          Status::kPassed)));
  EXPECT_EQ(ExitCode(report, /*strict=*/true), kExitOk);
}

TEST(Judge, NeverPassesACheckWithAMissingFact) {
  using Lose = std::function<void(Facts&, const std::unexpected<Error>&)>;
  const std::vector<std::pair<std::string, Lose>> cases = {
      {"native-sidecars", [](Facts& f, auto& e) { f.native_sidecars = e; }},
      {"crd", [](Facts& f, auto& e) { f.has_crd = e; }},
      {"injection", [](Facts& f, auto& e) { f.injects["shop"] = e; }},
      {"workloads", [](Facts& f, auto& e) { f.injects["shop"] = e; }},
      {"validation", [](Facts& f, auto& e) { f.validates = e; }},
      {"guard", [](Facts& f, auto& e) { f.guard = e; }},
      {"policy-bindings", [](Facts& f, auto& e) { f.policies = e; }},
      {"permissions", [](Facts& f, auto& e) { f.allowed[Update()] = e; }},
      {"permissions", [](Facts& f, auto& e) { f.account_exists[{}] = e; }},
      {"permissions", [](Facts& f, auto& e) { f.pods.errors = {e.error()}; }},
      {"sidecars", [](Facts& f, auto& e) { f.pods.errors = {e.error()}; }},
      {"scheduling-gates",
       [](Facts& f, auto& e) { f.pods.errors = {e.error()}; }},
      {"workloads",
       [](Facts& f, auto& e) { f.controllers.errors = {e.error()}; }}};
  for (const auto& [name, lose] : cases) {
    Facts facts = Healthy();
    lose(facts, Fail(ErrorCode::kForbidden, "no"));
    EXPECT_EQ(StatusOf(facts, name), Status::kNotChecked) << name;
    EXPECT_EQ(ExitCode(Judge(facts), false), kExitOk) << name;
    EXPECT_EQ(ExitCode(Judge(facts), true), kExitCheckFailed) << name;
    lose(facts, Fail(ErrorCode::kUnavailable, "down"));
    EXPECT_EQ(ExitCode(Judge(facts), false), kExitUnreachable) << name;
  }
}

TEST(Judge, APolicyWithoutEffectFailsOnlyIfItIsInstalled) {
  Facts facts = Healthy();
  facts.injects["shop"] = facts.validates = false;
  facts.guard = GuardFacts{false, {}};
  Facts without = facts;
  without.policies = InstalledPolicies{};
  for (const char* name : {"injection", "validation", "guard"}) {
    EXPECT_EQ(StatusOf(facts, name), Status::kFailed) << name;
    EXPECT_EQ(StatusOf(without, name), Status::kNotApplicable) << name;
  }
  EXPECT_EQ(StatusOf(without, "workloads"), Status::kFailed);
  without.controllers.items[0].has_sidecar = true;
  EXPECT_EQ(ExitCode(Judge(without), true), kExitOk);
}

TEST(Judge, FailsAClusterThatCannotRunSidecars) {
  Facts facts = Healthy();
  facts.version = {28, "v1.28.9"};
  facts.native_sidecars = false;
  EXPECT_EQ(StatusOf(facts, "version"), Status::kFailed);
  EXPECT_EQ(StatusOf(facts, "native-sidecars"), Status::kFailed);
}

TEST(Judge, DoesNotCountAGatedPodAmongThoseWithASidecar) {
  Facts facts = Healthy();
  facts.pods.items = {Annotated("Pod")};
  facts.pods.items[0].gated = true;
  const Report report = Judge(facts);
  EXPECT_THAT(report.checks,
              testing::Contains(testing::Field(
                  &CheckResult::summary,
                  "0 pods checked, and none lacks its sidecar")));
}

TEST(Judge, AsksForANewRunInPlaceOfAnUninjectedJobOfACronJob) {
  Facts facts = Healthy();
  facts.injects["shop"] = false;
  facts.controllers.items = {Annotated("Job")};
  facts.controllers.items[0].has_controller = true;
  const Report report = Judge(facts);
  const auto found =
      std::ranges::find(report.checks, "workloads", &CheckResult::name);
  ASSERT_EQ(found->findings.size(), 1);
  EXPECT_THAT(found->findings[0].remedy,
              testing::EndsWith("start its run again: kubectl -n shop delete "
                                "job ledger --cascade=foreground"));
}

TEST(Report, CutsLongTextAndKeepsAllFindingsInJson) {
  Facts facts = Healthy();
  facts.pods.items.assign(kMostFindingsShown + 3, Annotated("Pod"));
  facts.pods.items[0].object.name = "a\x1b[2J";
  const Report report = Judge(facts);
  EXPECT_THAT(ReportText(report), HasSubstr("and 3 more"));
  EXPECT_THAT(ReportText(report), Not(HasSubstr("\x1b")));
  const auto document = nlohmann::json::parse(ReportJson(report, false));
  EXPECT_EQ(document["success"], false);
  std::size_t findings = 0;
  for (const auto& one : document["checks"]) findings += one["findings"].size();
  EXPECT_EQ(findings, kMostFindingsShown + 3);
}

TEST(ApiDocuments, ReadsTheVersionsOfManagedAndEmulatedClusters) {
  const auto minor = [](const char* body) {
    return ReadServerVersion(body).value_or(ServerVersion{}).minor;
  };
  EXPECT_EQ(minor(R"({"major":"1","minor":"29+"})"), 29);
  EXPECT_EQ(minor(R"({"major":"1","minor":"34","emulationMinor":"32"})"), 32);
  EXPECT_FALSE(ReadServerVersion("<html>"));
}

TEST(ApiDocuments, AnUnrelatedDenialProvesNothing) {
  const char* const body = R"({"message":"denied by webhook tenure-check"})";
  EXPECT_FALSE(ReadDenial("tenure-check", 403, body).has_value());
  EXPECT_FALSE(ReadInjectionProbe(body).has_value());
  EXPECT_FALSE(ReadNativeSidecarProbe(body).has_value());
}

}  // namespace
}  // namespace tenure::check
