#include "sidecar/admin/runs/cronjob_verdict.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/admin/lease_list.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/job_spec.h"

namespace tenure::admin {
namespace {

bool IsSuccess(const PastRun& run) { return run.succeeded(); }

// The firings as Kubernetes counts them: `@every` continues from the last one.
class CronJobFirings {
 public:
  explicit CronJobFirings(const CronJobHistory& history)
      : schedule_(history.schedule) {
    if (!schedule_.expression().starts_with("@every")) return;
    const WallTime last = history.last_scheduled.value_or(history.created);
    phase_ =
        last.since_epoch - schedule_.Latest(last).value_or(last).since_epoch;
  }

  std::optional<WallTime> After(WallTime time) const {
    auto next = schedule_.Next({time.since_epoch - phase_});
    if (next) next->since_epoch += phase_;
    return next;
  }
  bool Include(WallTime time) const {
    return After({time.since_epoch - std::chrono::seconds(1)}) == time;
  }

 private:
  const cron::Schedule& schedule_;
  std::chrono::microseconds phase_{0};
};

class CronJobJudge {
 public:
  CronJobJudge(const CronJobHistory& history, WallTime now)
      : history_(history),
        firings_(history),
        now_(now),
        row_(history.summary) {}

  JobSummary Judge() && {
    // One index is only a part of the work.
    if (history_.indexed) std::erase_if(row_.runs, IsSuccess);
    for (const auto& [name, job] : history_.jobs) AddCompletion(job);
    AddDeletedCompletion();
    for (const auto& [name, job] : history_.jobs) AddOtherResults(job);
    for (PastRun& run : row_.runs) run.series.clear();
    const BatchJob* const unfinished = FurthestUnfinished();
    if (unfinished != nullptr && unfinished->pods == BatchJob::Pods::kReady) {
      row_.Raise(JobHealth::kRunning);
      if (row_.health == JobHealth::kRunning) row_.cause = Doing(*unfinished);
    }
    row_.JudgeRuns(now_);
    if (row_.health == JobHealth::kPaused) return std::move(row_);
    if (!history_.unreadable.empty()) {
      row_.Raise(JobHealth::kUndecodable, history_.unreadable);
    }
    served_ = std::max(served_, row_.last_success.value_or(served_));
    for (const auto& [name, job] : history_.jobs) {
      if (IsRetrying(job)) row_.Raise(JobHealth::kRetrying, Doing(job));
    }
    JudgeTimes(unfinished);
    if (row_.runs.empty()) row_.Raise(JobHealth::kNew);
    return std::move(row_);
  }

 private:
  // Returns whether a Job that recorded nothing has overtaken an older one, and
  // so has found the lease busy. A Job that waits for the lease ends later.
  bool NoteSkip(WallTime created, WallTime ended) {
    std::optional<WallTime> oldest;
    for (const auto& [name, job] : history_.jobs) {
      const bool outlasts =
          job.ended ? *job.ended >= ended
                    : job.result || job.pods >= BatchJob::Pods::kStopping;
      if (job.created < created && outlasts) {
        oldest = std::min(oldest.value_or(job.created), job.created);
      }
    }
    if (!oldest) return false;
    unknown_until_ =
        std::max(unknown_until_, {oldest->since_epoch - kControllerLag});
    return true;
  }

  void AddCompletion(const BatchJob& job) {
    if (!job.result || !IsSuccess(*job.result)) return;
    row_.runs.insert(row_.runs.end(), job.recorded.begin(), job.recorded.end());
    if (std::ranges::none_of(job.recorded, IsSuccess) &&
        NoteSkip(job.created, job.result->time)) {
      return;
    }
    // It records no runs, has found its run done, or may have recorded it since
    // the Leases were listed.
    if (job.recorded.empty() ||
        (std::ranges::none_of(job.recorded, IsSuccess) &&
         now_.since_epoch - job.result->time.since_epoch < kControllerLag)) {
      row_.runs.push_back(*job.result);
    }
    served_ = std::max(served_, job.result->time);
  }

  void AddDeletedCompletion() {
    if (!history_.last_completed) return;
    const WallTime ended = *history_.last_completed;
    const auto same = [ended](const PastRun& run) {
      return IsSuccess(run) &&
             std::chrono::abs(ended.since_epoch - run.time.since_epoch) <
                 kControllerLag;
    };
    for (const auto& [name, job] : history_.jobs) {
      if (job.result && same(*job.result)) return;
    }
    if (std::ranges::none_of(row_.runs, same)) {
      const WallTime created = history_.last_scheduled.value_or(ended);
      if (NoteSkip(std::min(created, ended), ended)) return;
      row_.runs.emplace_back().time = ended;
    }
    served_ = std::max(served_, ended);
  }

  // Of a Job that has failed or is unfinished.
  void AddOtherResults(const BatchJob& job) {
    if (job.result && IsSuccess(*job.result)) return;
    for (const PastRun& run : job.recorded) {
      if (history_.indexed && IsSuccess(run)) continue;
      row_.runs.emplace_back(run).retried = !job.result;
    }
    if (!job.result) return;
    // The Lease says more, unless it does not show why the Job has failed.
    if (job.recorded.empty() ? !HasUnknownSuccessor(job)
                             : std::ranges::any_of(job.recorded, IsSuccess)) {
      row_.runs.push_back(*job.result);
    }
  }

  // A later failure would have replaced this one in Kubernetes' history.
  bool HasUnknownSuccessor(const BatchJob& failed) const {
    const auto next =
        failed.ended ? firings_.After(*failed.ended) : std::nullopt;
    return next && *next <= unknown_until_;
  }

  bool IsRetrying(const BatchJob& job) const {
    if (job.result || job.created < served_) return false;
    return job.has_failed_pod || !std::ranges::all_of(job.recorded, IsSuccess);
  }

  // The oldest of those whose pods have come furthest.
  const BatchJob* FurthestUnfinished() const {
    const BatchJob* best = nullptr;
    for (const auto& [name, job] : history_.jobs) {
      if (job.result) continue;
      if (best == nullptr || std::pair(PodsOf(job), best->created) >
                                 std::pair(PodsOf(*best), job.created)) {
        best = &job;
      }
    }
    return best;
  }

  // A Job that had a pod a moment ago may be waiting for its retry.
  BatchJob::Pods PodsOf(const BatchJob& job) const {
    const bool backs_off =
        job.changed.since_epoch - job.created.since_epoch > kControllerLag &&
        now_.since_epoch - job.changed.since_epoch < kLongestJobBackOff;
    return backs_off ? std::max(job.pods, BatchJob::Pods::kWaiting) : job.pods;
  }

  std::string Doing(const BatchJob& job) const {
    if (job.pods == BatchJob::Pods::kNone) {
      const bool retries =
          job.has_failed_pod &&
          now_.since_epoch - job.changed.since_epoch < kLongestJobBackOff;
      return "Job " + job.name +
             (retries ? " waits to retry"
                      : " has no pod; kubectl describe job shows why");
    }
    return "Job " + job.name +
           (job.pods == BatchJob::Pods::kReady
                ? " has run for " + AgeText(job.started, now_)
                : " has no ready pod");
  }

  void JudgeTimes(const BatchJob* unfinished) {
    const std::optional<WallTime>& last = history_.last_scheduled;
    const WallTime served = std::max(served_, unknown_until_);
    std::optional<WallTime> owed = firings_.After(served);
    if (!last || firings_.Include(*last)) {
      row_.next = firings_.After(now_);
    } else if (last > served) {
      owed = last;
    } else if (owed) {
      // The schedule has changed, or the controller has another time zone.
      owed = firings_.After(*owed);
    }
    if (!owed) return;
    row_.Raise(JobHealth::kOk);
    if (*owed > now_) return;
    std::string cause = OverdueCause(*owed, now_);
    auto limit = owed->since_epoch;
    if (unfinished != nullptr) {
      cause += ", and " + Doing(*unfinished);
      const BatchJob::Pods pods = PodsOf(*unfinished);
      if (pods == BatchJob::Pods::kReady) {
        // Nothing says how long it may take, except the next firing.
        limit = firings_.After(*owed).value_or(*owed).since_epoch;
      }
      if (pods != BatchJob::Pods::kNone) limit += history_.active_deadline;
    } else if (last < owed) {
      cause += ", and no Job was created";
    }
    if (now_.since_epoch - limit > std::chrono::floor<std::chrono::seconds>(
                                       cron::JobSpec().overdue_after)) {
      row_.Raise(JobHealth::kOverdue, cause);
    } else if (row_.health != JobHealth::kRunning) {
      row_.Raise(JobHealth::kDue, cause);
    }
  }

  const CronJobHistory& history_;
  const CronJobFirings firings_;
  const WallTime now_;
  JobSummary row_;
  WallTime served_ = history_.created;  // no earlier firing is owed
  // Skips may have displaced the successes up to this time from Kubernetes'
  // history.
  WallTime unknown_until_;
};

}  // namespace

JobSummary JudgeCronJob(const CronJobHistory& history, WallTime now) {
  return CronJobJudge(history, now).Judge();
}

}  // namespace tenure::admin
