#include "sidecar/daemon/run_lines.h"

#include <algorithm>

#include "sidecar/support/base/duration_text.h"

namespace tenure::daemon {

void RunLines::On(const status::RunStep& step, const Instant& now) {
  using StepKind = status::RunStep::Kind;
  if (step.kind == StepKind::kStarted) {
    if (open_.size() >= kMostOpen) {
      open_.erase(std::ranges::min_element(
          open_, {}, [](const auto& one) { return one.second.since.boot; }));
    }
    open_[step.caller] = {step, now};
    return;
  }
  const auto found = open_.find(step.caller);
  if (found == open_.end()) return;
  OpenRun& run = found->second;
  if (step.kind == StepKind::kRecorded) {
    run.recorded = true;
    return;
  }
  const std::string outcome = run.recorded ? "succeeded" : step.outcome;
  telemetry_->Log(telemetry::LogLevel::kInfo, "Finished run",
                  {{"run", run.start.id},
                   {"key", run.start.key},
                   {"lease", run.start.lease},
                   {"outcome", outcome},
                   {"exitCode", step.code ? std::to_string(*step.code) : ""},
                   {"durationMs",
                    std::to_string(WholeMs(LongestElapsed(run.since, now)))}});
  open_.erase(found);
}

}  // namespace tenure::daemon
