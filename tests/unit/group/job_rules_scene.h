// A daily job's record, with the turns and results that change it.
#ifndef TENURE_TESTS_UNIT_GROUP_JOB_RULES_SCENE_H_
#define TENURE_TESTS_UNIT_GROUP_JOB_RULES_SCENE_H_

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>

#include "sidecar/core/group/jobs/job_rules.h"

namespace tenure::group {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)
using Ending = JobResult::Outcome;

// A midnight.
inline WallTime At(std::chrono::microseconds time) { return {480'000h + time}; }

inline cron::JobSpec Every(const std::string& period) {
  cron::JobSpec spec;
  spec.schedule = cron::Schedule::Parse("@every " + period, "").value();
  return spec;
}

class JobRules : public testing::Test {
 protected:
  // Returns the scheduled time of the attempt that has begun.
  std::optional<WallTime> Turn(WallTime now) { return Turn(declared_, now); }
  std::optional<WallTime> Turn(const Declaration& declaration, WallTime now) {
    TakeTurn(declaration, now, "pod:" + std::to_string(++locks_), &record_);
    if (!IsRunning(record_)) return std::nullopt;
    return record_.current->scheduled;
  }
  JobResult Ended(Ending outcome, WallTime now) const {
    JobResult result = ResultOfRunning(record_.current.value());
    result.outcome = outcome;
    result.ended = now;
    return result;
  }
  void End(Ending outcome, WallTime now) {
    EndAttempt(Ended(outcome, now), spec_, &record_);
  }
  WallTime Due() const { return TurnDueAt(record_, declared_); }

  cron::JobSpec spec_ = Every("24h");
  Declaration declared_{&spec_, At(-5h), true};
  JobRecord record_ = NewJobRecord("k", spec_, At(-5h));
  int locks_ = 0;
};

}  // namespace tenure::group

#endif  // TENURE_TESTS_UNIT_GROUP_JOB_RULES_SCENE_H_
