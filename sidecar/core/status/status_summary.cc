#include "sidecar/core/status/status_summary.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "sidecar/core/status/holder_text.h"
#include "sidecar/core/status/rollout_text.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"

namespace tenure::status {
namespace {

constexpr char kOnlyAGroup[] =
    "this sidecar has a group and no lease; `tenure locks` and "
    "`tenure runs --group NAME` read the group from the API server";

std::string Seconds(Duration duration) {
  return std::to_string(
             std::chrono::floor<std::chrono::seconds>(duration).count()) +
         " s";
}

// "9 s"; less than a second as "950 ms".
std::string TimeLeft(Duration duration) {
  if (duration >= std::chrono::seconds(1)) return Seconds(duration);
  return TimeText(std::chrono::floor<std::chrono::milliseconds>(duration));
}

std::string Line(const LeaseStatus& status) {
  const std::string silence = ServerSilence(status);
  std::string line = status.name_space + "/" + status.lease + ": " +
                     CertaintyName(status.certainty);
  if (status.certainty == Certainty::kHeld) {
    line += ", generation " + std::to_string(status.generation) + ", " +
            TimeLeft(status.to_renew_by) + " left";
  } else if (status.certainty == Certainty::kStandby) {
    line += ", " + HolderText(status);
  } else if (!status.reason.empty()) {
    line += ", " + status.reason;
  }
  if (status.draining) line += ", draining";
  if (status.work_running > 0) line += ", work is running";
  for (const std::string& text : RolloutTexts(status))
    line.append("; ").append(text);
  if (!status.refusal.empty()) line += "; " + status.refusal;
  if (!status.warning.empty()) line += "; warning: " + status.warning;
  if (!silence.empty()) line += "; " + silence;
  // Names come from other programs' records: nothing of them may steer the
  // terminal.
  return OneLine(line, line.size()) + "\n";
}

int ExitCodeOf(const LeaseStatus& status) {
  switch (status.certainty) {
    case Certainty::kHeld:
      return kExitHeld;
    case Certainty::kStandby:
      return kExitStandby;
    case Certainty::kUncertain:
      break;
  }
  return kExitUncertain;
}

}  // namespace

std::string StatusSummary::Json() const {
  return (answer.listed ? StatusListJson(answer.leases)
                        : StatusJson(answer.leases.front())) +
         "\n";
}

Result<LeaseStatus> StatusSummary::OneLease() const {
  if (answer.leases.size() == 1) return answer.leases.front();
  if (answer.leases.empty())
    return Fail(ErrorCode::kInvalidArgument, kOnlyAGroup);
  return Fail(ErrorCode::kInvalidArgument,
              "the sidecar has several leases; name one with --lease");
}

Result<StatusSummary> Summarize(std::string_view json, Duration since_asked) {
  StatusSummary summary;
  if (Trimmed(json) == StatusListJson({})) {
    summary.answer.listed = true;
    summary.text = std::string(kOnlyAGroup) + "\n";
    summary.exit_code = kExitStandby;  // 0 would admit work without a lease
    return summary;
  }
  Result<StatusAnswer> answer = ReadStatusAnswer(json);
  if (!answer) return std::unexpected(answer.error());
  summary.answer = *std::move(answer);
  bool has_slot = false;
  for (LeaseStatus& status : summary.answer.leases) {
    Age(since_asked, &status);
    summary.text += Line(status);
    summary.exit_code = std::max(summary.exit_code, ExitCodeOf(status));
    has_slot |= status.slot && status.certainty == Certainty::kHeld;
  }
  // One held slot is enough.
  if (has_slot) summary.exit_code = kExitHeld;
  return summary;
}

}  // namespace tenure::status
