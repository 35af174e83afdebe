#include "sidecar/admin/runs/guarded_cronjobs.h"

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/cronjob_verdict.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/managed_fields.h"
#include "sidecar/admin/runs/pod_names.h"
#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/manifests/check/workload.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/schedule.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

std::int32_t CountMember(const nlohmann::json& object, const char* key) {
  return ReadNumber<std::int32_t>(http::JsonText(http::Member(object, key)))
      .value_or(0);
}

BatchJob::Pods PodsOfJob(const nlohmann::json& object) {
  const nlohmann::json& status = http::Member(object, "status");
  if (CountMember(status, "ready") > 0) return BatchJob::Pods::kReady;
  if (CountMember(status, "terminating") > 0) return BatchJob::Pods::kStopping;
  const bool queued =
      http::Member(http::Member(object, "spec"), "suspend") == true;
  return queued || CountMember(status, "active") > 0 ? BatchJob::Pods::kWaiting
                                                     : BatchJob::Pods::kNone;
}

BatchJob ReadBatchJob(const nlohmann::json& object) {
  const nlohmann::json& metadata = http::Member(object, "metadata");
  const nlohmann::json& status = http::Member(object, "status");
  BatchJob job;
  job.name = http::TextMember(metadata, "name");
  job.created =
      kube::TimeIn(metadata, "creationTimestamp").value_or(WallTime{});
  job.started = kube::TimeIn(status, "startTime").value_or(job.created);
  job.changed = UnchangedSince(object, {"f:status"}).value_or(job.created);
  job.pods = PodsOfJob(object);
  job.has_failed_pod = CountMember(status, "failed") > 0;
  const auto fail = [&job](WallTime time, const std::string& reason) {
    PastRun& run = job.result.emplace(PastRun{});
    run.outcome = PastRun::Outcome::kFailed;
    run.time = time;
    run.error = "Job " + job.name + " failed: " + reason;
  };
  if (const std::string failed = http::TextMember(status, "failedIndexes");
      !failed.empty()) {
    fail(job.changed, "index " + failed);
  }
  for (const nlohmann::json& one : http::Member(status, "conditions")) {
    if (job.ended || http::TextMember(one, "status") != "True") continue;
    const std::string type = http::TextMember(one, "type");
    const WallTime time =
        kube::TimeIn(one, "lastTransitionTime").value_or(WallTime{});
    if (type == "Complete") job.result.emplace(PastRun{}).time = time;
    if (type == "Failed" || type == "FailureTarget") {
      fail(time, http::TextMember(one, "reason"));
    }
    if (type == "Complete" || type == "Failed") job.ended = time;
  }
  return job;
}

// A date such as 30 February is the usual schedule of a CronJob that is only
// started by hand. Its day and its month are each valid without the other.
bool NamesNoDate(std::string_view expression) {
  std::vector<std::string> fields = Split(expression, ' ');
  std::erase(fields, "");
  const auto valid_with = [&fields](const char* day, const char* month) {
    return cron::Schedule::Parse(
               Joined({fields[0], fields[1], day, month, fields[4]}, " "), "")
        .has_value();
  };
  return fields.size() == 5 && valid_with(fields[2].c_str(), "*") &&
         valid_with("*", fields[3].c_str());
}

// Kubernetes accepts two forms that a schedule of Tenure's own may not have.
Result<cron::Schedule> ScheduleOfCronJob(const nlohmann::json& spec) {
  const std::string text = http::TextMember(spec, "schedule");
  std::string_view expression = text;
  std::string zone = http::TextMember(spec, "timeZone");
  if (text.starts_with("TZ=") || text.starts_with("CRON_TZ=")) {
    TakeUntil(&expression, "=");
    zone = TakeUntil(&expression, " ");
    expression = Trimmed(expression);
  }
  Result<cron::Schedule> schedule = cron::Schedule::Parse(expression, zone);
  if (!schedule && !cron::Schedule::Parse(expression, "") &&
      NamesNoDate(expression)) {
    return cron::Schedule();
  }
  return schedule;
}

}  // namespace

void GuardedCronJobs::AddCronJob(const nlohmann::json& object, WallTime now) {
  const nlohmann::json& metadata = http::Member(object, "metadata");
  const std::string name = http::TextMember(metadata, "name");
  created_[name] =
      kube::TimeIn(metadata, "creationTimestamp").value_or(WallTime{});
  const std::optional<check::Workload> read =
      check::ReadWorkload("CronJob", object);
  if (!read) return;
  const auto use = [&](const std::string& name_space, std::string subject) {
    if (name_space == read->object.name_space) {
      users_[std::move(subject)].insert(name);
    } else {
      elsewhere_.emplace(name_space, name);
    }
  };
  for (const auto& [lease, least] : read->min_generations) {
    use(lease.name_space, lease.name);
  }
  for (const check::ObjectName& group : read->groups) {
    const std::string prefix = group.name + "/";
    use(group.name_space, prefix);
    for (const std::string& key : read->locks) {
      use(group.name_space, prefix + key);
    }
  }
  const nlohmann::json& spec = http::Member(object, "spec");
  const nlohmann::json& status = http::Member(object, "status");
  CronJobHistory& cronjob = cronjobs_[name];
  cronjob.summary.kind = JobSummary::Kind::kCronJob;
  cronjob.summary.name = name;
  if (http::Member(spec, "suspend") == true) {
    cronjob.summary.Raise(
        JobHealth::kPaused,
        "the CronJob is suspended" +
            PauseAgeText(UnchangedSince(object, {"f:spec", "f:suspend"}), now));
  }
  if (const Result<cron::Schedule> schedule = ScheduleOfCronJob(spec)) {
    cronjob.schedule = *schedule;
  } else {
    cronjob.unreadable = UnreadableScheduleCause(schedule.error());
  }
  cronjob.created = created_[name];
  cronjob.active = !http::Member(status, "active").empty();
  cronjob.last_scheduled = kube::TimeIn(status, "lastScheduleTime");
  cronjob.last_completed = kube::TimeIn(status, "lastSuccessfulTime");
  const nlohmann::json& job =
      http::Member(http::Member(spec, "jobTemplate"), "spec");
  cronjob.active_deadline =
      std::chrono::seconds(CountMember(job, "activeDeadlineSeconds"));
  cronjob.indexed = http::TextMember(job, "completionMode") == "Indexed";
}

void GuardedCronJobs::AddJob(const nlohmann::json& object) {
  const nlohmann::json& metadata = http::Member(object, "metadata");
  const std::string name = http::TextMember(metadata, "name");
  const BatchJob job = ReadBatchJob(object);
  for (const nlohmann::json& one : http::Member(metadata, "ownerReferences")) {
    if (http::TextMember(one, "kind") != "CronJob") continue;
    const auto owner = cronjobs_.find(http::TextMember(one, "name"));
    if (owner == cronjobs_.end()) return;
    owner_of_job_[name] = owner->first;
    owner->second.jobs[name] = job;
    return;
  }
  // `kubectl create job --from` adds this, and it outlasts the owner.
  if (http::Member(metadata, "annotations")
          .contains("cronjob.kubernetes.io/instantiate")) {
    return;
  }
  WallTime& retries_until = one_offs_[name];
  if (job.result) return;
  retries_until = job.pods == BatchJob::Pods::kReady
                      ? group::kEndOfTime
                      : WallTime{job.changed.since_epoch + kLongestJobBackOff};
}

std::optional<WallTime> GuardedCronJobs::CreationOf(
    const std::string& name) const {
  const auto found = created_.find(name);
  if (found == created_.end()) return std::nullopt;
  return found->second;
}

// With an id of its own choice, a Job may be repeating the work of a CronJob.
std::optional<WallTime> GuardedCronJobs::OneOffRetriesUntil(
    const PastRun& run) const {
  const auto found = one_offs_.find(JobNameOfId(run.id));
  if (found == one_offs_.end()) return std::nullopt;
  return found->second;
}

std::string GuardedCronJobs::JobOf(const PastRun& run) const {
  for (const std::string& name : JobNamesOfPod(run.pod)) {
    if (owner_of_job_.contains(name)) return name;
  }
  const std::string cut = CutJobName(run.pod);
  if (cut.empty()) return "";
  if (std::string name = JobNameOfId(run.id); name.starts_with(cut)) {
    if (owner_of_job_.contains(name)) return name;
    if (ScheduledJobOf(run.pod, "")) return "";  // it has been deleted
  }
  // Of the Jobs whose pods have such names, the newest that was unfinished.
  const BatchJob* newest = nullptr;
  for (auto at = owner_of_job_.lower_bound(cut);
       at != owner_of_job_.end() && at->first.starts_with(cut); ++at) {
    const BatchJob& job = cronjobs_.at(at->second).jobs.at(at->first);
    const bool had_ended =
        job.ended &&
        run.time.since_epoch - job.ended->since_epoch > kControllerLag;
    if (job.created <= run.time && !had_ended &&
        (newest == nullptr || job.created > newest->created)) {
      newest = &job;
    }
  }
  return newest == nullptr ? "" : newest->name;
}

std::string GuardedCronJobs::Claim(const PastRun& run) {
  if (const auto owner = owner_of_job_.find(JobOf(run));
      owner != owner_of_job_.end()) {
    BatchJob& job = cronjobs_[owner->second].jobs[owner->first];
    PastRun& claimed = job.recorded.emplace_back(run);
    // The Lease shows only the signal that ended such a run.
    if (!run.error.empty() && job.result &&
        job.result->error.ends_with("DeadlineExceeded")) {
      claimed.error += "; " + job.result->error;
    }
    return owner->second;
  }
  const std::optional<ScheduledJob> job = ScheduledJobOf(run.pod, run.id);
  if (!job || !cronjobs_.contains(job->cronjob) || OneOffRetriesUntil(run)) {
    return "";
  }
  // Only the claim needs the pod's name.
  RowOf(job->cronjob)
      .runs.push_back(
          {run.outcome, run.time, run.error, "", "", run.id, run.retried});
  return job->cronjob;
}

void GuardedCronJobs::Summarize(bool complete, WallTime now,
                                const OnJob& on_job) {
  for (; !cronjobs_.empty(); cronjobs_.erase(cronjobs_.begin())) {
    const CronJobHistory& one = cronjobs_.begin()->second;
    JobSummary job = JudgeCronJob(one, now);
    // An unfinished Job may still be doing the work that seems to be missing.
    const bool certain = job.health == JobHealth::kUndecodable ||
                         job.health == JobHealth::kPaused ||
                         (IsProblem(job.health) && !one.active);
    if (!complete && !certain) {
      job.health = JobHealth::kUnknown;
      job.cause = "you may not read all its results";
    }
    on_job(std::move(job));
  }
}

}  // namespace tenure::admin
