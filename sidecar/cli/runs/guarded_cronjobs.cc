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
#include "sidecar/cli/runs/job_summary.h"
#include "sidecar/cron/job_spec.h"
#include "sidecar/cron/schedule.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/group_codec.h"

namespace tenure::cli {
namespace {

std::optional<PastRun> ResultOfJob(const std::string& name,
                                   const nlohmann::json& status) {
  for (const nlohmann::json& one : http::Member(status, "conditions")) {
    if (http::TextMember(one, "status") != "True") continue;
    const std::string type = http::TextMember(one, "type");
    PastRun run;
    run.time = kube::TimeIn(one, "lastTransitionTime").value_or(WallTime{});
    if (type == "Complete") return run;
    if (type != "Failed") continue;
    run.outcome = PastRun::Outcome::kFailed;
    run.error = "Job " + name + " failed: " + http::TextMember(one, "reason");
    return run;
  }
  return std::nullopt;
}

std::int32_t CountMember(const nlohmann::json& object, const char* key) {
  return ReadNumber<std::int32_t>(http::JsonText(http::Member(object, key)))
      .value_or(0);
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

void GuardedCronJobs::AddCronJob(const nlohmann::json& object) {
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
  CronJob& cronjob = cronjobs_[name];
  cronjob.summary.kind = JobSummary::Kind::kCronJob;
  cronjob.summary.name = name;
  if (http::Member(spec, "suspend") == true) {
    cronjob.summary.Raise(JobHealth::kPaused, "the CronJob is suspended");
  }
  cronjob.schedule = cron::Schedule::Parse(http::TextMember(spec, "schedule"),
                                           http::TextMember(spec, "timeZone"))
                         .value_or(cron::Schedule());
  cronjob.created = read->created.value_or(WallTime{});
  cronjob.last_scheduled = kube::TimeIn(status, "lastScheduleTime");
  cronjob.last_completed = kube::TimeIn(status, "lastSuccessfulTime");
  cronjob.active_deadline = std::chrono::seconds(
      CountMember(http::Member(http::Member(spec, "jobTemplate"), "spec"),
                  "activeDeadlineSeconds"));
}

void GuardedCronJobs::AddJob(const nlohmann::json& object) {
  const nlohmann::json& metadata = http::Member(object, "metadata");
  const nlohmann::json& status = http::Member(object, "status");
  const std::string name = http::TextMember(metadata, "name");
  for (const nlohmann::json& one : http::Member(metadata, "ownerReferences")) {
    const auto owner = cronjobs_.find(http::TextMember(one, "name"));
    if (owner == cronjobs_.end() ||
        http::TextMember(one, "kind") != "CronJob") {
      continue;
    }
    owner_of_job_[name] = owner->first;
    owner->second.jobs[name] = {
        ResultOfJob(name, status), CountMember(status, "ready") > 0, {}};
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
  PastRun claimed = run;
  if (const auto owner = owner_of_job_.find(name);
      owner != owner_of_job_.end()) {
    name = owner->second;
    auto& job = cronjobs_[name].jobs[owner->first];
    job.recorded.insert(run.outcome);
    // The Lease shows only the signal that ended such a run.
    if (!run.error.empty() && job.result &&
        job.result->error.ends_with("DeadlineExceeded")) {
      claimed.error += "; " + job.result->error;
    }
  }
  cronjobs_[name].summary.runs.push_back(claimed);
  owners->insert(name);
  return true;
}

void GuardedCronJobs::Claim(JobSummary* recorded) {
  const bool by_key = recorded->kind == JobSummary::Kind::kKey;
  std::set<std::string> owners =
      users_[(by_key ? recorded->group + "/" : "") + recorded->name];
  // A key that the command locks itself keeps its row, because the Job can
  // succeed although that key has failed.
  if (by_key && owners.empty()) return;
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
}

void GuardedCronJobs::CronJob::JudgeTimes(WallTime now, JobSummary* job) const {
  // A Job that skips a finished run records nothing, but is on time.
  const WallTime served = std::max({created, last_completed.value_or(created),
                                    job->last_success.value_or(created)});
  std::optional<WallTime> owed = schedule.Next(served);
  if (!last_scheduled || schedule.Latest(*last_scheduled) == last_scheduled) {
    job->next = schedule.Next(now);
  } else if (last_scheduled > served) {
    owed = last_scheduled;
  } else if (owed) {
    // The schedule has changed, or the controller has another time zone.
    owed = schedule.Next(*owed);
  }
  if (!owed) return;
  job->Raise(JobHealth::kOk);
  std::string obstacle =
      last_scheduled < owed ? ", and no Job was created" : "";
  WallTime from = *owed;
  for (const auto& [name, one] : jobs) {
    if (one.result) continue;
    obstacle =
        ", and Job " + name + (one.ready ? " still runs" : " has no ready pod");
    if (one.ready) {
      // Nothing says how long it may take, except the next firing.
      from = schedule.Next(*owed).value_or(*owed);
      break;
    }
  }
  if (*owed > now) return;
  const std::string cause = OverdueCause(*owed, now) + obstacle;
  const auto allowed =
      active_deadline +
      std::chrono::floor<std::chrono::seconds>(cron::JobSpec().overdue_after);
  if (now.since_epoch - from.since_epoch > allowed) {
    job->Raise(JobHealth::kOverdue, cause);
  } else if (job->health != JobHealth::kRunning) {
    job->Raise(JobHealth::kDue, cause);
  }
}

JobSummary GuardedCronJobs::CronJob::Summarize(WallTime now) const {
  JobSummary job = summary;
  bool has_complete_job = false;
  for (const auto& [name, one] : jobs) {
    if (one.ready) job.Raise(JobHealth::kRunning);
    if (!one.result) continue;
    const bool complete = one.result->outcome == PastRun::Outcome::kSucceeded;
    has_complete_job |= complete;
    // The Lease says more, unless it does not show why the Job has failed.
    if (one.recorded.empty() ||
        (!complete && one.recorded.contains(PastRun::Outcome::kSucceeded))) {
      job.runs.push_back(*one.result);
    }
  }
  // Its Job may have been deleted.
  const auto same_run = [this](const PastRun& run) {
    return last_completed &&
           std::chrono::abs(last_completed->since_epoch -
                            run.time.since_epoch) < std::chrono::minutes(1);
  };
  if (last_completed && !has_complete_job &&
      std::ranges::none_of(job.runs, same_run)) {
    job.runs.emplace_back().time = *last_completed;
  }
  for (PastRun& run : job.runs) run.series.clear();
  job.JudgeRuns(now);
  if (job.health != JobHealth::kPaused) JudgeTimes(now, &job);
  if (job.runs.empty()) job.Raise(JobHealth::kNew);
  return job;
}

std::vector<JobSummary> GuardedCronJobs::Summarize(WallTime now) const {
  std::vector<JobSummary> jobs;
  jobs.reserve(cronjobs_.size());
  for (const auto& [name, one] : cronjobs_) jobs.push_back(one.Summarize(now));
  return jobs;
}

}  // namespace tenure::cli
