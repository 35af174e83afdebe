#include "sidecar/daemon/report_lines.h"

#include <atomic>
#include <memory>
#include <string>

#include "sidecar/daemon/report/report.h"
#include "sidecar/support/base/error.h"

namespace tenure::daemon {
namespace {

using telemetry::LogLevel;

// A kind of report that the user may not have asked for.
class OptionalReport {
 public:
  OptionalReport(const config::SidecarSetup& setup, const char* flag,
                 const char* detail)
      : by_default_(setup.origins.contains(flag) &&
                    setup.origins.at(flag) == "default in a pod"),
        flag_(flag),
        detail_(detail) {}

  // For a report that RBAC forbids. Returns whether that is as expected.
  bool Excuse(telemetry::Telemetry* telemetry) {
    if (by_default_ && !said_.exchange(true)) {
      telemetry->Log(LogLevel::kInfo,
                     "Left out an optional feature, which the Role omits",
                     {{"feature", flag_}, {"detail", detail_}});
    }
    return by_default_;
  }

 private:
  const bool by_default_;
  const char* const flag_;
  const char* const detail_;
  std::atomic<bool> said_ = false;
};

void LogHolderOutcome(const report::HolderOutcome& outcome, bool excused,
                      telemetry::Telemetry* telemetry) {
  const std::string status = std::to_string(outcome.status);
  telemetry->Log(
      outcome.refused && !excused ? LogLevel::kInfo : LogLevel::kDebug,
      outcome.refused ? "Stopped reporting to Kubernetes"
                      : "Reported to Kubernetes",
      {{"report", outcome.report}, {"status", status}, {"err", outcome.error}});
  if (!outcome.unreadable || excused) return;
  telemetry->Log(
      LogLevel::kWarn,
      "Could not read the Tenure resource, so its minGeneration is not applied",
      {{"status", status}, {"err", outcome.error}});
}

}  // namespace

report::ReporterCallbacks ReportLines(const config::SidecarSetup& setup,
                                      telemetry::Telemetry* telemetry) {
  const auto tenure = std::make_shared<OptionalReport>(
      setup, "tenure-resource",
      "this pod neither updates the Tenure resource nor applies its "
      "minGeneration; `tenure inject --rbac=full` allows both");
  const auto events = std::make_shared<OptionalReport>(
      setup, "events",
      "this pod sends no Events; `tenure inject --rbac=full` allows them");
  report::ReporterCallbacks callbacks;
  callbacks.on_holder_outcome = [=](const report::HolderOutcome& outcome) {
    const bool excused =
        outcome.status == 403 && outcome.topic != report::Topic::kLabel &&
        (outcome.topic == report::Topic::kEvents ? events : tenure)
            ->Excuse(telemetry);
    LogHolderOutcome(outcome, excused, telemetry);
  };
  callbacks.on_run_failure = [=](const Error& error) {
    telemetry->Log(LogLevel::kInfo, "Could not report runs",
                   {{"err", error.message}});
  };
  return callbacks;
}

}  // namespace tenure::daemon
