#include "sidecar/admin/runs/namespace_jobs.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/guarded_cronjobs.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/lease_jobs.h"
#include "sidecar/admin/runs/pod_names.h"
#include "sidecar/core/group/names.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"

namespace tenure::admin {
namespace {

using RowKind = JobSummary::Kind;
using PastRuns = std::vector<PastRun>;

// What a CronJob that no longer exists has left.
struct Remains {
  PastRuns runs;
  WallTime fired;     // last, or later than that
  WallTime last;      // the time of its newest run, or of its last renewal
  std::string lease;  // that shows `last`
  bool chosen = false;
};

// Who has used one lease or key.
struct SubjectUse {
  std::string subject;
  std::string lease;  // that records its runs
  PastRuns runs;      // that stay in its own row
  const LastHolder* holder = nullptr;
  GuardedCronJobs::Names owners;  // that get its runs
  // Runs whose pod names no workload, as after `kubectl create job --from`.
  PastRuns by_hand;
  std::map<std::string, Remains> deleted;  // by CronJob
  WallTime newest_cronjob;                 // the creation of one that uses it
  WallTime last_without_job;               // the use by another kind of pod
};

void MoveRuns(PastRuns* from, PastRuns* to) {
  std::ranges::move(*from, std::back_inserter(*to));
  from->clear();
}

class NamespaceJudge {
 public:
  NamespaceJudge(const JobChoice& choice, bool complete, NamespaceJobs* found)
      : choice_(choice),
        complete_(complete),
        now_(found->now),
        leases_(found->leases),
        cronjobs_(found->cronjobs) {}

  void Judge(const OnJob& on_job) && {
    leases_.Summarize(now_, [&](JobSummary job) {
      if (JudgeRecorded(&job)) on_job(std::move(job));
    });
    for (const auto& [subject, names] : cronjobs_.users()) {
      Choose(subject, names);
    }
    cronjobs_.Summarize(complete_, now_, [&](JobSummary job) {
      if (choice_.empty() || chosen_.contains(job.name)) on_job(std::move(job));
    });
    for (auto& [name, remains] : abandoned_) {
      if (remains.chosen) on_job(AbandonedRow(name, &remains));
    }
  }

 private:
  bool IsChosen(const std::string& subject) const {
    if (choice_.empty()) return true;
    if (choice_.group.empty()) return subject == choice_.lease;
    const std::string whole = choice_.group + "/" + choice_.key;
    return choice_.key.empty() ? subject.starts_with(whole) : subject == whole;
  }

  // An undecodable Lease of a group shows only its name.
  bool IsLeaseChosen(const std::string& name) const {
    if (choice_.group.empty()) return IsChosen(name);
    if (choice_.key.empty()) return name.starts_with(choice_.group + ".");
    const group::Names names(choice_.group, &kube::GroupHash);
    return name == names.Job(choice_.key) || name == names.Runs(choice_.key);
  }

  void Choose(const std::string& subject, const GuardedCronJobs::Names& names) {
    if (!choice_.empty() && IsChosen(subject)) {
      chosen_.insert(names.begin(), names.end());
    }
  }

  // Returns whether it keeps a row.
  bool JudgeRecorded(JobSummary* job) {
    if (job->kind == RowKind::kSchedule) {
      return IsChosen(*schedules_.insert(job->group + "/" + job->name).first);
    }
    if (job->health == JobHealth::kUndecodable) return IsLeaseChosen(job->name);
    bool shown = false;
    for (auto& [key, use] : TakeUses(job)) {
      Distribute(*job, &use);
      if (IsChosen(use.subject)) {
        const bool runs_now = job->health == JobHealth::kRunning &&
                              use.holder != nullptr && use.owners.empty();
        shown = shown || runs_now || !use.runs.empty();
      } else {
        // The successes of other keys decide how long a failure counts.
        std::erase_if(use.runs, std::not_fn(&PastRun::succeeded));
      }
      MoveRuns(&use.runs, &job->runs);
    }
    job->holders = {};
    job->JudgeRuns(now_);
    return shown;
  }

  // By key, which is empty for a lease.
  static std::map<std::string, SubjectUse> TakeUses(JobSummary* job) {
    std::map<std::string, SubjectUse> uses;
    const bool by_key = job->kind == RowKind::kKey;
    if (!by_key) uses.try_emplace("");
    for (PastRun& run : std::exchange(job->runs, {})) {
      SubjectUse& use = uses[run.key()];
      use.runs.push_back(std::move(run));
    }
    for (const LastHolder& one : job->holders) uses[one.key].holder = &one;
    const group::Names names(job->group, &kube::GroupHash);
    for (auto& [key, use] : uses) {
      use.subject = by_key ? job->group + "/" + key : job->name;
      use.lease = by_key ? names.Runs(key) : job->name;
    }
    return uses;
  }

  void Distribute(const JobSummary& job, SubjectUse* use) {
    const auto users = cronjobs_.users().find(use->subject);
    if (users != cronjobs_.users().end()) use->owners = users->second;
    // A key that the command locks itself keeps its row, because the Job can
    // succeed although that key has failed.
    const bool claims = job.kind == RowKind::kLease || !use->owners.empty();
    for (PastRun& run : std::exchange(use->runs, {})) {
      if (const std::string owner = claims ? cronjobs_.Claim(run) : "";
          !owner.empty()) {
        use->owners.insert(owner);
      } else {
        Sort(std::move(run), use);
      }
    }
    for (const std::string& name : use->owners) NoteCronJob(name, use);
    // Without --once, a CronJob leaves nothing else.
    if (use->holder != nullptr) {
      NotePod(use->holder->pod, "", use->holder->time, use);
    }
    Choose(use->subject, use->owners);
    JudgeDeleted(use);
    GiveToOwners(job, use);
  }

  void Sort(PastRun run, SubjectUse* use) const {
    if (Remains* const remains = NotePod(run.pod, run.id, run.time, use)) {
      return remains->runs.push_back(std::move(run));
    }
    const auto scheduled = ScheduledJobOf(run.pod, run.id);
    const auto retries_until = cronjobs_.OneOffRetriesUntil(run);
    run.retried = run.retried || retries_until > now_;
    const bool has_workload = retries_until ||
                              KindOfPod(run.pod) == PodKind::kReplica ||
                              (scheduled && scheduled->IsNear(run.time));
    (has_workload ? use->runs : use->by_hand).push_back(std::move(run));
  }

  // Returns whether that CronJob exists.
  bool NoteCronJob(const std::string& name, SubjectUse* use) const {
    const std::optional<WallTime> created = cronjobs_.CreationOf(name);
    if (created) use->newest_cronjob = std::max(use->newest_cronjob, *created);
    return created.has_value();
  }

  // Returns null unless the pod was that of a deleted CronJob.
  Remains* NotePod(const std::string& pod, const std::string& id, WallTime time,
                   SubjectUse* use) const {
    if (KindOfPod(pod) != PodKind::kJob) {
      use->last_without_job = std::max(use->last_without_job, time);
    }
    const auto job = ScheduledJobOf(pod, id);
    if (!job || !job->IsNear(time) || NoteCronJob(job->cronjob, use) ||
        !complete_) {
      return nullptr;
    }
    Remains& remains = use->deleted[job->cronjob];
    remains.fired = std::max(remains.fired, std::min(job->latest, time));
    remains.last = std::max(remains.last, time);
    return &remains;
  }

  void JudgeDeleted(SubjectUse* use) {
    const bool moved_to_service =
        schedules_.contains(use->subject) ||
        (use->holder != nullptr && use->holder->holds && use->owners.empty());
    for (auto& [name, remains] : use->deleted) {
      // It was renamed, so its last result is its successor's.
      if (use->newest_cronjob > remains.fired) {
        if (use->owners.size() == 1) MoveRuns(&remains.runs, &use->by_hand);
      } else if (!moved_to_service && use->last_without_job <= remains.last) {
        Abandon(name, &remains, use);
      }
    }
  }

  void Abandon(const std::string& name, Remains* remains, SubjectUse* use) {
    const auto is_retired = [&](WallTime time) {
      return WallTime{std::chrono::floor<std::chrono::seconds>(
                 time.since_epoch)} <= leases_.RetiredAt(name);
    };
    if (use->owners.empty()) {
      std::erase_if(use->by_hand,
                    [&](const PastRun& run) { return is_retired(run.time); });
    }
    if (is_retired(remains->last)) return;
    if (use->owners.empty()) MoveRuns(&use->by_hand, &remains->runs);
    for (const PastRun& run : remains->runs) {
      remains->last = std::max(remains->last, run.time);
    }
    Remains& all = abandoned_[name];
    MoveRuns(&remains->runs, &all.runs);
    all.chosen = all.chosen || IsChosen(use->subject);
    if (remains->last < all.last) return;
    all.last = remains->last;
    all.lease = use->lease;
  }

  void GiveToOwners(const JobSummary& job, SubjectUse* use) {
    const bool alone = use->owners.size() == 1;
    for (const std::string& name : use->owners) {
      JobSummary& own = cronjobs_.RowOf(name);
      if (job.health == JobHealth::kPaused ||
          (alone && use->holder != nullptr)) {
        own.Raise(job.health, job.cause);
      }
      if (alone) MoveRuns(&use->by_hand, &own.runs);
    }
    MoveRuns(&use->by_hand, &use->runs);
  }

  static JobSummary AbandonedRow(const std::string& name, Remains* remains) {
    JobSummary job;
    job.kind = RowKind::kCronJob;
    job.name = name;
    job.Raise(JobHealth::kAbandoned, "the CronJob no longer exists");
    job.runs = std::move(remains->runs);
    job.SortRuns();
    job.removal = {
        "annotate", "--overwrite", "lease", remains->lease,
        kRetiredPrefix + name + "=" + FormatSecondsTime(remains->last)};
    return job;
  }

  const JobChoice& choice_;
  const bool complete_;
  const WallTime now_;
  LeaseJobs& leases_;
  GuardedCronJobs& cronjobs_;
  std::set<std::string> schedules_;  // as subjects
  GuardedCronJobs::Names chosen_;
  std::map<std::string, Remains> abandoned_;  // by CronJob
};

}  // namespace

void JudgeNamespace(const JobChoice& choice, bool complete,
                    NamespaceJobs* found, const OnJob& on_job) {
  NamespaceJudge(choice, complete, found).Judge(on_job);
}

}  // namespace tenure::admin
