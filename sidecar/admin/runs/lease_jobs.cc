#include "sidecar/admin/runs/lease_jobs.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/admin/group_listing.h"
#include "sidecar/admin/lease_list.h"
#include "sidecar/admin/lock_list.h"
#include "sidecar/admin/runs/job_list.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/managed_fields.h"
#include "sidecar/admin/runs/pod_names.h"
#include "sidecar/admin/runs/run_list.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/core/group/jobs/job_verdict.h"
#include "sidecar/core/group/names.h"
#include "sidecar/core/status/attempts.h"
#include "sidecar/kubernetes/kube/attempts_codec.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/cron/schedule.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

std::string ExitText(int code) {
  return code == 0 ? "" : "exited with " + std::to_string(code);
}

void AddResults(const group::JobRecord& record, JobSummary* job) {
  for (const group::JobResult& result : record.results) {
    PastRun run{result.outcome,
                result.ended,
                result.error.empty() ? ExitText(result.code) : result.error,
                "",
                "",
                ""};
    std::size_t count = 1;
    if (result.outcome == PastRun::Outcome::kMissed) {
      run.time = result.scheduled;
      count = std::min(static_cast<std::size_t>(result.missed),
                       JobSummary::kRecentRuns);
    }
    job->runs.insert(job->runs.end(), count, run);
  }
  if (record.last_success) job->last_success = record.last_success->ended;
  job->SortRuns();
}

void JudgeSchedule(const ListedJob& listed, WallTime now, JobSummary* job) {
  const group::JobRecord& record = *listed.record;
  if (listed.stalled_until) {
    job->Raise(JobHealth::kStalled,
               "nothing fires before " +
                   FormatSecondsTime(*listed.stalled_until) +
                   "; correct the clocks, then forget the job");
  }
  if (record.paused) {
    // The pause has kept `next` from beginning.
    return job->Raise(JobHealth::kPaused, "paused with `tenure runs pause`" +
                                              PauseAgeText(record.next, now));
  }
  if (const auto read = cron::Schedule::Parse(record.schedule, record.zone);
      !read) {
    job->Raise(JobHealth::kUndecodable, UnreadableScheduleCause(read.error()));
  }
  if (!record.start_error.empty()) {
    return job->Raise(JobHealth::kFailing,
                      "cannot start: " + record.start_error);
  }
  const std::string late = OverdueCause(record.owed, now);
  std::string obstacle;
  if (listed.state == ListedJob::State::kRunning) {
    obstacle = ", and still runs";
    if (listed.overrun) {
      obstacle += " past its maximum runtime";
      job->Raise(JobHealth::kFailing, late + obstacle);
    }
    job->Raise(JobHealth::kRunning);
  } else if (listed.state == ListedJob::State::kInterrupted) {
    obstacle = ", and its pod died";
    job->Raise(JobHealth::kDue, late + obstacle);
  } else if (listed.due_since || listed.unattended) {
    obstacle = ", and no pod runs it";
    job->Raise(JobHealth::kDue, late + obstacle);
  } else if (listed.state == ListedJob::State::kRetrying) {
    job->Raise(JobHealth::kRetrying);
  } else if (group::MissedFiring(record)) {
    obstacle = ", and no pod began it in time";
    job->Raise(JobHealth::kMissed, late + obstacle);
  }
  if (listed.overdue) job->Raise(JobHealth::kOverdue, late + obstacle);
  if (group::FailedFiring(record, now)) {
    job->Raise(JobHealth::kFailing, job->cause);
  }
  job->Raise(job->last_success ? JobHealth::kOk : JobHealth::kNew);
}

JobSummary UndecodableLease(const std::string& name) {
  JobSummary job;
  job.kind = JobSummary::Kind::kLease;
  job.name = name;
  job.Raise(JobHealth::kUndecodable, "its record cannot be decoded");
  return job;
}

JobSummary SummarizeSchedule(const std::string& group, const ListedJob& listed,
                             WallTime now) {
  if (listed.record == nullptr) return UndecodableLease(listed.lease);
  JobSummary job;
  job.group = group;
  job.name = listed.record->key;
  if (listed.next != group::kEndOfTime) job.next = listed.next;
  AddResults(*listed.record, &job);
  JudgeSchedule(listed, now, &job);
  // It cannot be told from a job whose process is down.
  if (listed.unattended || !listed.record->start_error.empty() ||
      (listed.overdue && listed.due_since &&
       !group::IsRunning(*listed.record))) {
    job.removal = {"--group=" + group, "--lock=" + job.name, "forget"};
  }
  return job;
}

// Of a lease, or of the keys of one kind.
JobSummary SummarizeRuns(const RunHistory& history) {
  std::set<std::string> keys;
  for (const RunHistory::Run& one : history.runs) keys.insert(one.key);
  for (const RunHistory::Attempt& one : history.attempts)
    keys.insert(one.attempt.key);
  JobSummary job;
  job.kind = JobSummary::Kind::kKey;
  if (keys.empty()) return job;
  job.keys = keys.size();
  job.name = job.keys == 1 ? *keys.begin() : KindOfKey(*keys.begin()) + "*";
  const auto add = [&](const std::string& key, PastRun run) {
    run.retried = std::ranges::any_of(history.attempts, [&](const auto& one) {
      return one.running && one.attempt.key == key && one.attempt.id == run.id;
    });
    run.series = KindOfKey(run.id) + " " + key;
    if (!run.error.empty()) {
      run.error.insert(
          0,
          "run " + run.id + (job.keys > 1 ? " of " + KeyText(key) : "") + " ");
    }
    job.runs.push_back(std::move(run));
  };
  using enum PastRun::Outcome;
  for (const auto& [run, key] : history.runs) {
    add(key, {run.code == 0 ? kSucceeded : kFailed,
              ParseMicroTime(run.ended).value_or(WallTime{}),
              ExitText(run.code), run.pod, "", run.id});
  }
  for (const RunHistory::Attempt& one : history.attempts) {
    const status::Attempt& attempt = one.attempt;
    if (one.running) {
      job.Raise(JobHealth::kRunning);
      job.holders.push_back({attempt.pod, attempt.key, attempt.time, true});
      continue;
    }
    if (one.done_earlier) continue;
    const bool gave_up = attempt.state == status::Attempt::State::kGaveUp;
    add(attempt.key, {gave_up ? kMissed : kInterrupted, attempt.time,
                      AttemptText(one), attempt.pod, "", attempt.id});
  }
  return job;
}

// A release leaves the holder's name only in the mark of its write.
std::vector<LastHolder> HolderOfLease(const LeaseRecord& lease, WallTime now) {
  const std::string identity =
      lease.holder.empty() ? lease.write.substr(0, lease.write.find(':'))
                           : lease.holder;
  if (identity.empty()) return {};
  return {{std::string(PodOf(identity)), "",
           lease.renew_time.value_or(WallTime{}),
           !lease.holder.empty() &&
               admin::Renews(lease.renew_time,
                             lease.duration_seconds.value_or(0), now)}};
}

std::map<std::string, RunHistory> ByKindOfKey(const RunHistory& history) {
  std::map<std::string, RunHistory> kinds;
  for (const RunHistory::Run& one : history.runs) {
    kinds[KindOfKey(one.key)].runs.push_back(one);
  }
  for (const RunHistory::Attempt& one : history.attempts) {
    kinds[KindOfKey(one.attempt.key)].attempts.push_back(one);
  }
  return kinds;
}

}  // namespace

void LeaseJobs::Add(const nlohmann::json& lease, WallTime now) {
  const nlohmann::json& metadata = http::Member(lease, "metadata");
  const std::string name = http::TextMember(metadata, "name");
  const std::string text = http::JsonText(lease);
  const std::string member_of = GroupOfLease(lease);
  const std::string runs_of =
      http::TextMember(http::Member(metadata, "labels"), kube::kRunsLabel);
  NoteRetirements(http::Member(metadata, "annotations"));
  if (!member_of.empty()) {
    ListedGroup& listed = groups_[member_of].listed;
    listed.name = member_of;
    // Only an update needs the document, which is most of the memory.
    std::string().swap(
        listed.leases.emplace_back(kube::DecodeGroupObject(text)).document);
  } else if (!runs_of.empty()) {
    const group::Object object = kube::DecodeGroupObject(text);
    if (object.runs_unreadable) undecodable_.push_back(name);
    Group& stored = groups_[runs_of];
    std::ranges::copy(object.runs.rows, std::back_inserter(stored.runs.rows));
    std::ranges::copy(object.runs.lost, std::back_inserter(stored.runs.lost));
    stored.runs.earlier += object.runs.earlier;
    for (const group::KeyRun& run : object.runs.rows)
      NotePod(PodOf(run.holder));
    std::ranges::copy(kube::AttemptsOfLease(text),
                      std::back_inserter(stored.attempts));
  } else {
    leases_.push_back({name, kube::WithoutManagedFields(text),
                       UnchangedSince(lease, {"f:metadata", "f:annotations",
                                              "f:tenure.dev/paused"})});
    leases_.back().document.shrink_to_fit();
    const JobSummary job = SummarizeLease(leases_.back(), now);
    for (const PastRun& run : job.runs) NotePod(run.pod);
    if (!job.runs.empty()) last_runs_.push_back(LastRunsOfLease(job));
  }
}

JobSummary LeaseJobs::SummarizeLease(const PlainLease& lease, WallTime now) {
  const LeaseRecord record = kube::DecodeLease(lease.document);
  JobSummary job = SummarizeRuns(ListRuns(record, now));
  job.kind = JobSummary::Kind::kLease;
  job.name = lease.name;
  if (!record.paused.empty()) {
    job.Raise(JobHealth::kPaused, "its lease is paused: " + record.paused +
                                      PauseAgeText(lease.paused_since, now));
  }
  job.holders = HolderOfLease(record, now);
  return job;
}

void LeaseJobs::NoteRetirements(const nlohmann::json& annotations) {
  if (!annotations.is_object()) return;
  for (const auto& entry : annotations.items()) {
    const std::string& key = entry.key();
    if (!key.starts_with(kRetiredPrefix)) continue;
    WallTime& time = retired_[key.substr(key.find('/') + 1)];
    time =
        std::max(time, kube::TimeIn(annotations, key.c_str()).value_or(time));
  }
}

void LeaseJobs::NotePod(std::string_view pod) {
  has_runs_of_jobs_ = has_runs_of_jobs_ || KindOfPod(pod) == PodKind::kJob;
}

WallTime LeaseJobs::RetiredAt(const std::string& cronjob) const {
  const auto found = retired_.find(cronjob);
  return found == retired_.end() ? WallTime{} : found->second;
}

void LeaseJobs::Summarize(WallTime now, const OnJob& on_job) {
  for (const std::string& name : undecodable_) on_job(UndecodableLease(name));
  for (auto& [name, stored] : groups_) {
    std::vector<ListedJob> schedules = ListJobs(stored.listed, "", now);
    const RunHistory all =
        ListRuns(stored.runs, stored.attempts, stored.listed.leases,
                 group::Names(name, &kube::GroupHash), now);
    const std::string earlier = std::exchange(stored, {}).runs.earlier;
    for (ListedJob& listed : schedules) {
      on_job(SummarizeSchedule(name, std::exchange(listed, {}), now));
    }
    for (const auto& [kind, history] : ByKindOfKey(all)) {
      JobSummary job = SummarizeRuns(history);
      job.group = name;
      job.last_success = group::NewestOfKey(earlier, job.name);
      on_job(std::move(job));
    }
  }
  for (; !leases_.empty(); leases_.pop_front()) {
    on_job(SummarizeLease(leases_.front(), now));
  }
}

std::vector<LastRuns> LeaseJobs::TakeLastRuns(const std::string& name_space,
                                              const ShownKeys& shown) {
  std::vector<LastRuns> all = std::move(last_runs_);
  for (const auto& [name, stored] : groups_) {
    std::ranges::move(
        LastRunsOfGroup(name_space, name, stored.listed, stored.runs, shown),
        std::back_inserter(all));
  }
  return all;
}

}  // namespace tenure::admin
