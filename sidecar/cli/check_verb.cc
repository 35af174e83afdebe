// `tenure check`: verifies a cluster and the workloads that use Tenure.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <expected>
#include <iterator>
#include <string>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/cluster_survey.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/check/judge.h"
#include "sidecar/manifests/check/report.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::cli {
namespace {

// Above the 10 s that an admission webhook may take by default.
constexpr Duration kCheckRequestTimeout = std::chrono::seconds(15);
constexpr Duration kShortestCheckPause = std::chrono::milliseconds(500);

std::vector<config::FlagSpec> ClusterCheckFlags() {
  std::vector<config::FlagSpec> flags{
      {"all-namespaces", 'A', "", "Check the workloads of all namespaces.",
       "false"},
      {"wait", 0, "", "Repeat the checks until they succeed.", "false"},
      {"strict", 0, "", "Also fail for warnings and checks that cannot run.",
       "false"}};
  std::ranges::move(admin::ClusterFlags(), std::back_inserter(flags));
  flags.push_back(config::OutputFormatFlag());
  flags.push_back(config::TimeoutFlag("How long --wait repeats them.", "1m"));
  return flags;
}

Result<check::Report> CheckCluster(admin::AdminClient* client,
                                   bool all_namespaces) {
  const Result<check::Facts> facts = admin::SurveyCluster(
      &client->api(), client->name_space(), all_namespaces);
  if (!facts) return std::unexpected(facts.error());
  return check::Judge(*facts);
}

std::string PendingChecks(const Result<check::Report>& report) {
  if (!report) return "the API server";
  const auto worst =
      std::ranges::max_element(report->checks, {}, &check::CheckResult::status);
  return "the check " + worst->name;
}

// The first successful report, or the last one before `timeout`.
Result<check::Report> AwaitChecks(admin::AdminClient* client,
                                  bool all_namespaces, bool strict,
                                  Duration timeout) {
  const Deadline end{os::ReadClocks().instant, timeout};
  std::string announced;
  while (true) {
    const Instant start = os::ReadClocks().instant;
    Result<check::Report> report = CheckCluster(client, all_namespaces);
    const Instant now = os::ReadClocks().instant;
    if (end.Passed(now) ||
        (report && check::ExitCode(*report, strict) == kExitOk)) {
      return report;
    }
    if (const std::string pending = PendingChecks(report);
        pending != announced) {
      config::PrintProblem("waiting for " + pending);
      announced = pending;
    }
    // Listing a large cluster is expensive, so pause for as long as it took.
    os::Pause(
        std::min(std::max(kShortestCheckPause, LongestElapsed(start, now)),
                 end.Remaining(now)));
  }
}

}  // namespace

int RunCheck(const config::VerbCall& call) {
  const auto flags =
      config::TakeFlags(call, ClusterCheckFlags(), &CheckHelp, 1);
  if (!flags) return flags.error();
  if (!flags->positionals.empty()) {
    return config::Refuse(
        "unexpected argument \"" + OneLine(flags->positionals.front(), 200) +
            "\"; `tenure check` examines a cluster. To check a file, run "
            "`tenure inject --image IMAGE FILE`, which reports the same "
            "hazards",
        kExitUsage);
  }
  const Result<config::OutputFormat> format = config::ReadOutputFormat(*flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  const Result<Duration> timeout =
      config::DurationFlag(*flags, "timeout", "1m");
  if (!timeout) return config::Refuse(timeout.error().message, kExitUsage);
  const bool wait = config::FlagIsOn(*flags, "wait");
  if (!wait && flags->given.contains("timeout")) {
    return config::Refuse("--timeout has no effect without --wait", kExitUsage);
  }
  auto client =
      admin::AdminClient::Open(*flags, call.environment, kCheckRequestTimeout);
  if (!client) return client.error();
  const bool strict = config::FlagIsOn(*flags, "strict");
  const Result<check::Report> report =
      AwaitChecks(&*client, config::FlagIsOn(*flags, "all-namespaces"), strict,
                  wait ? *timeout : Duration{0});
  if (!report) {
    const bool forbidden = report.error().code == ErrorCode::kForbidden;
    return config::Refuse(report.error().message,
                          forbidden ? kExitForbidden : kExitUnreachable);
  }
  const std::string text =
      *format == config::OutputFormat::kText
          ? check::ReportText(*report)
          : config::DocumentText(check::ReportJson(*report, strict), *format);
  std::fputs(text.c_str(), stdout);
  return check::ExitCode(*report, strict);
}

config::VerbHelp CheckHelp() {
  return config::HelpText(
      "check [FLAGS]",
      "Checks the cluster's version and features, whether Tenure's admission\n"
      "policies are in force, the permissions of workloads that use Tenure,\n"
      "and their pods. Each problem is printed with its remedy.\n"
      "\n"
      "It needs a kubeconfig and changes nothing: it tests policies with\n"
      "server-side dry runs. A check that you lack the permissions for is\n"
      "reported as not checked.\n"
      "\n"
      "Exits with 0 if no check failed; 1 if one did; 69 if the API server\n"
      "does not respond, 77 if you may list neither pods nor workloads, 78 if\n"
      "no cluster is configured, 64 for wrong usage.\n",
      ClusterCheckFlags(),
      "  tenure check --wait\n"
      "  tenure check -A -o json\n");
}

}  // namespace tenure::cli
