#include "sidecar/cli/runs/guarded_cronjobs.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/base/text.h"
#include "sidecar/check/workload.h"
#include "sidecar/cli/runs/cronjob_verdict.h"
#include "sidecar/cli/runs/job_summary.h"
#include "sidecar/cli/runs/managed_fields.h"
#include "sidecar/cron/schedule.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/group_codec.h"

namespace tenure::cli {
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

// GROUP/KEY, if the annotations put the whole command under a lock.
std::optional<std::string> LockOfCronJob(const nlohmann::json& spec) {
  const nlohmann::json* at = &spec;
  for (const char* key :
       {"jobTemplate", "spec", "template", "metadata", "annotations"}) {
    at = &http::Member(*at, key);
  }
  const std::string prefix = http::TextMember(*at, "tenure.dev/group") + "/";
  bool follows = false;
  for (const std::string& word :
       Split(http::TextMember(*at, "tenure.dev/exec-flags"), ' ')) {
    if (follows) return prefix + word;
    if (word.starts_with("--lock="))
      return prefix + word.substr(word.find('=') + 1);
    follows = word == "--lock";
  }
  return std::nullopt;
}

}  // namespace

void GuardedCronJobs::AddCronJob(const nlohmann::json& object, WallTime now) {
  const std::optional<check::Workload> read =
      check::ReadWorkload("CronJob", object);
  if (!read) return;
  const std::string& name = read->object.name;
  for (const check::Permission& needed : read->permissions) {
    if (needed.resource == "leases" &&
        needed.object.name_space == read->object.name_space) {
      users_[needed.object.name].insert(name);
    }
  }
  const nlohmann::json& spec = http::Member(object, "spec");
  const nlohmann::json& status = http::Member(object, "status");
  if (const auto lock = LockOfCronJob(spec)) users_[*lock].insert(name);
  CronJobHistory& cronjob = cronjobs_[name];
  cronjob.summary.kind = JobSummary::Kind::kCronJob;
  cronjob.summary.name = name;
  if (http::Member(spec, "suspend") == true) {
    cronjob.summary.Raise(
        JobHealth::kPaused,
        "the CronJob is suspended" +
            PauseAgeText(UnchangedSince(object, {"f:spec", "f:suspend"}), now));
  }
  cronjob.schedule = cron::Schedule::Parse(http::TextMember(spec, "schedule"),
                                           http::TextMember(spec, "timeZone"))
                         .value_or(cron::Schedule());
  cronjob.created = read->created.value_or(WallTime{});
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
  for (const nlohmann::json& one : http::Member(metadata, "ownerReferences")) {
    const auto owner = cronjobs_.find(http::TextMember(one, "name"));
    if (owner == cronjobs_.end() ||
        http::TextMember(one, "kind") != "CronJob") {
      continue;
    }
    owner_of_job_[name] = owner->first;
    owner->second.jobs[name] = ReadBatchJob(object);
  }
}

// A pod is named JOB[-INDEX]-RANDOM, and a scheduled Job CRONJOB-MINUTES.
bool GuardedCronJobs::ClaimByPod(const PastRun& run,
                                 std::set<std::string>* owners) {
  constexpr std::size_t kRandomSuffix = 5;
  std::string name = run.pod.substr(
      0, run.pod.size() - std::min(kRandomSuffix, run.pod.size()));
  if (name.ends_with('-')) name.pop_back();
  while (!owner_of_job_.contains(name)) {
    const std::size_t dash = name.find_last_not_of("0123456789");
    if (dash == std::string::npos || name[dash] != '-') return false;
    name.resize(dash);
    if (cronjobs_.contains(name)) break;
  }
  if (const auto owner = owner_of_job_.find(name);
      owner != owner_of_job_.end()) {
    name = owner->second;
    auto& job = cronjobs_[name].jobs[owner->first];
    PastRun& claimed = job.recorded.emplace_back(run);
    // The Lease shows only the signal that ended such a run.
    if (!run.error.empty() && job.result &&
        job.result->error.ends_with("DeadlineExceeded")) {
      claimed.error += "; " + job.result->error;
    }
  } else {
    cronjobs_[name].summary.runs.push_back(run);
  }
  owners->insert(name);
  return true;
}

bool GuardedCronJobs::Claim(JobSummary* recorded) {
  const bool by_key = recorded->kind == JobSummary::Kind::kKey;
  std::set<std::string> owners =
      users_[(by_key ? recorded->group + "/" : "") + recorded->name];
  // A key that the command locks itself keeps its row, because the Job can
  // succeed although that key has failed.
  if (by_key && owners.empty()) return false;
  std::erase_if(recorded->runs,
                [&](const PastRun& run) { return ClaimByPod(run, &owners); });
  for (const std::string& name : owners) {
    JobSummary& own = cronjobs_[name].summary;
    if (owners.size() == 1 || recorded->health == JobHealth::kPaused) {
      own.Raise(recorded->health, recorded->cause);
    }
    if (owners.size() > 1) continue;
    // Such as those of a Job that was started by hand, and has been deleted.
    std::ranges::move(recorded->runs, std::back_inserter(own.runs));
    recorded->runs.clear();
  }
  if (!owners.empty() && recorded->runs.empty()) *recorded = {};
  return !owners.empty();
}

std::vector<JobSummary> GuardedCronJobs::Summarize(WallTime now) const {
  std::vector<JobSummary> jobs;
  jobs.reserve(cronjobs_.size());
  for (const auto& [name, one] : cronjobs_) {
    jobs.push_back(JudgeCronJob(one, now));
  }
  return jobs;
}

}  // namespace tenure::cli
