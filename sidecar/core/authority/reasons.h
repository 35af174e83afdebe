// Why a term ends, and what the core warns of. Logs and metrics take their
// labels from these tables, so every reason has a series.
#ifndef TENURE_AUTHORITY_REASONS_H_
#define TENURE_AUTHORITY_REASONS_H_

#include <array>
#include <cstddef>

namespace tenure {

enum class EndReason {
  kExpired,
  kClock,  // expired after a pause that the clocks hid
  kConflict,
  kDeleted,
  kRecreated,
  kEmptied,
  kCopied,
  kGeneration,
  kFloor,
  kReleased,
  kWanted,  // released at a standby's request
  kOther,   // the last one
};
inline constexpr std::array kEndReasons{
    "expired", "clock",      "conflict", "deleted",  "recreated", "emptied",
    "copied",  "generation", "floor",    "released", "wanted",    "other"};
static_assert(kEndReasons.size() ==
              static_cast<std::size_t>(EndReason::kOther) + 1);

enum class WarningReason {
  kEndsAfterWork,
  kForeignElector,
  kGenerationAboveVersion,
  kLongDuration,
  kLostTermOpen,
  kRunsNotKept,
  kTrialFailed,  // the last one
};
inline constexpr std::array kWarningReasons{
    "endsAfterWork", "foreignElector", "generationAboveVersion",
    "longDuration",  "lostTermOpen",   "runsNotKept",
    "trialFailed"};
static_assert(kWarningReasons.size() ==
              static_cast<std::size_t>(WarningReason::kTrialFailed) + 1);

constexpr const char* ReasonName(EndReason reason) {
  return kEndReasons[static_cast<std::size_t>(reason)];
}
constexpr const char* ReasonName(WarningReason reason) {
  return kWarningReasons[static_cast<std::size_t>(reason)];
}

}  // namespace tenure

#endif  // TENURE_AUTHORITY_REASONS_H_
