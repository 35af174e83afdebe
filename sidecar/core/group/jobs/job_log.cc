#include "sidecar/core/group/jobs/job_log.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/rfc3339.h"

namespace tenure::group {
namespace {

const JobResult* SameResult(const JobRecord& record, const JobResult& result) {
  const auto found =
      std::ranges::find_if(record.results, [&result](const JobResult& other) {
        return other.outcome == result.outcome &&
               other.holder == result.holder &&
               other.first_missed == result.first_missed;
      });
  return found == record.results.end() ? nullptr : &*found;
}

std::string AttemptText(const JobResult& result) {
  const auto length = std::clamp<std::chrono::microseconds>(
      result.ended.since_epoch - result.started.since_epoch,
      std::chrono::microseconds{0}, std::chrono::years(100));
  std::string text = "attempt " + std::to_string(result.attempt) + " for " +
                     FormatSecondsTime(result.scheduled) + " in " +
                     std::string(PodOf(result.holder)) + ", after " +
                     TimeText(length);
  if (result.outcome == JobResult::Outcome::kFailed) {
    text += ", with code " + std::to_string(result.code);
  }
  return result.error.empty() ? text : text + ": " + result.error;
}

std::string SequelText(const JobRecord& record, const JobResult& result) {
  const std::optional<Firing>& firing =
      result.manual && record.unfinished ? record.unfinished : record.current;
  if (!firing || firing->scheduled != result.scheduled) {
    return "; this firing gets no further attempt";
  }
  if (!firing->holder.empty()) return "; its next attempt has begun";
  if (record.paused && !firing->manual) {
    return "; the job is paused, so this firing gets no further attempt";
  }
  return "; its next attempt is at " + FormatSecondsTime(firing->retry_at);
}

void LogResult(const JobResult& result, const JobRecord& record,
               Context* context) {
  Stats& stats = context->stats;
  switch (result.outcome) {
    case JobResult::Outcome::kSucceeded:
      ++stats.attempts_succeeded;
      return LogAboutJob(false, "A scheduled job succeeded", record.key,
                         AttemptText(result), context);
    case JobResult::Outcome::kFailed:
      ++stats.attempts_failed;
      return LogAboutJob(true, "A scheduled job failed", record.key,
                         AttemptText(result) + SequelText(record, result),
                         context);
    case JobResult::Outcome::kInterrupted:
      ++stats.attempts_interrupted;
      return LogAboutJob(true, "A scheduled job was interrupted", record.key,
                         AttemptText(result) + SequelText(record, result),
                         context);
    case JobResult::Outcome::kMissed:
      break;
  }
  stats.firings_missed += result.missed;
  LogAboutJob(true, "A scheduled job missed firings", record.key,
              std::to_string(result.missed) + ", the last of them at " +
                  FormatSecondsTime(result.scheduled),
              context);
}

}  // namespace

void LogAboutJob(bool warning, const char* message, const std::string& key,
                 const std::string& detail, Context* context) {
  context->out.notices.push_back(
      {warning, message, context->names.Job(key), key + ": " + detail, "job"});
}

std::vector<JobResult> AddedResults(const JobRecord& before,
                                    const JobRecord& after) {
  std::vector<JobResult> added;
  for (const JobResult& result : after.results) {
    // After a change of the schedule, two gaps can begin with the same firing.
    if (std::ranges::count(before.results, result) > 0) continue;
    const JobResult* const old = SameResult(before, result);
    if (old != nullptr && old->missed >= result.missed) continue;
    added.insert(added.begin(), result);
    if (old != nullptr) added.front().missed -= old->missed;
  }
  return added;
}

void LogResults(const std::vector<JobResult>& added, const JobRecord& stored,
                Context* context) {
  for (const JobResult& result : added) {
    const JobResult* const found = SameResult(stored, result);
    if (found != nullptr && found->scheduled >= result.scheduled) {
      LogResult(result, stored, context);
    }
  }
}

}  // namespace tenure::group
