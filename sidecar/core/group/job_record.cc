#include "sidecar/core/group/job_record.h"

#include <chrono>

namespace tenure::group {

const char* OutcomeName(JobResult::Outcome outcome) {
  switch (outcome) {
    case JobResult::Outcome::kSucceeded:
      return "succeeded";
    case JobResult::Outcome::kFailed:
      return "failed";
    case JobResult::Outcome::kInterrupted:
      return "interrupted";
    case JobResult::Outcome::kMissed:
      break;
  }
  return "missed";
}

std::optional<WallTime> OverdueAt(const JobRecord& record) {
  if (record.paused) return std::nullopt;
  return WallTime{
      record.owed.since_epoch +
      std::chrono::floor<std::chrono::microseconds>(record.overdue_after)};
}

}  // namespace tenure::group
