#include "sidecar/admin/runs/job_list.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <ranges>

#include "sidecar/admin/lease_list.h"
#include "sidecar/admin/lock_list.h"
#include "sidecar/config/output_format.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/core/group/jobs/job_verdict.h"
#include "sidecar/core/group/names.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::admin {
namespace {

using group::JobRecord;
using group::JobResult;
using JobState = ListedJob::State;
using Json = nlohmann::ordered_json;
using Row = std::vector<std::string>;

// A healthy job takes a moment to begin.
constexpr std::chrono::seconds kDueMargin{2};

// The pod that has the lock of a job's key.
struct KeyHolder {
  std::string nonce;
  WallTime renewed;
  bool lives = false;
};

KeyHolder HolderOfKey(const std::string& key, const ListedGroup& listed,
                      const group::Names& names, WallTime now) {
  const auto find = [&listed](const std::string& name) {
    return std::ranges::find(listed.leases, name, &group::Object::name);
  };
  const auto lock = find(names.Lock(key));
  if (lock == listed.leases.end()) return {};
  const auto member = find(names.Member(lock->holder));
  if (member == listed.leases.end()) return {};
  return {lock->mark, member->renewed.value_or(WallTime{}),
          admin::Renews(member->renewed, member->seconds, now)};
}

std::optional<WallTime> NextFiring(const JobRecord& record, WallTime now) {
  if (record.paused) return std::nullopt;
  if (record.next > now) return record.next;
  const Result<cron::Schedule> schedule =
      cron::Schedule::Parse(record.schedule, record.zone);
  return schedule ? schedule->Next(now) : std::nullopt;
}

ListedJob Describe(const group::Object& lease, const ListedGroup& listed,
                   const group::Names& names, WallTime now) {
  ListedJob job;
  job.lease = lease.name;
  if (lease.job == nullptr || names.Job(lease.job->key) != lease.name) {
    return job;
  }
  job.record = lease.job;
  const JobRecord& record = *job.record;
  const KeyHolder holder = HolderOfKey(record.key, listed, names, now);
  job.overdue_at = group::OverdueAt(record);
  if (const auto at = group::UnattendedAt(record, holder.renewed);
      at && !holder.lives) {
    job.overdue_at = std::min(job.overdue_at, at);
    job.unattended = *at <= now;
  }
  job.overdue = job.overdue_at && *job.overdue_at <= now;
  job.overrun = group::HasOverrun(record, now);
  job.next = NextFiring(record, now);
  if (!record.paused &&
      record.next.since_epoch + kDueMargin <= now.since_epoch) {
    job.due_since = record.next;
  }
  job.stalled_until = group::StalledUntil(record, now);
  if (group::IsRunning(record)) {
    job.state = holder.lives && holder.nonce == record.current->holder
                    ? JobState::kRunning
                    : JobState::kInterrupted;
  } else if (record.unfinished ||
             (record.current && now < record.current->until)) {
    job.state = JobState::kRetrying;
  } else {
    job.state =
        job.due_since || record.requested ? JobState::kDue : JobState::kIdle;
  }
  return job;
}

const char* JobStateName(JobState state) {
  switch (state) {
    case JobState::kUndecodable:
      return "undecodable";
    case JobState::kRunning:
      return "running";
    case JobState::kInterrupted:
      return "interrupted";
    case JobState::kRetrying:
      return "retrying";
    case JobState::kDue:
      return "due";
    case JobState::kIdle:
      break;
  }
  return "idle";
}

// Others wrote the text, so nothing in it may steer a terminal.
std::string SafeText(const std::string& text) { return OneLine(text, 1024); }

std::string PodOfNonce(const std::string& nonce) {
  return std::string(PodOf(nonce.substr(0, nonce.find(':'))));
}

std::string OptionalTime(const std::optional<WallTime>& time) {
  return time ? FormatSecondsTime(*time) : "";
}

std::string TableWithDashes(std::vector<Row> rows) {
  for (Row& row : rows) std::ranges::replace(row, std::string(), "-");
  return config::TableText(rows);
}

Row JobRow(const ListedJob& job) {
  if (job.record == nullptr)
    return {"", "", JobStateName(job.state), "", "", ""};
  const JobRecord& record = *job.record;
  std::vector<std::string> states;
  if (job.state != JobState::kIdle)
    states.emplace_back(JobStateName(job.state));
  if (job.overrun || !record.start_error.empty())
    states.emplace_back("failing");
  if (record.paused) states.emplace_back("paused");
  if (job.stalled_until) states.emplace_back("stalled");
  if (job.overdue) states.emplace_back("overdue");
  return {SafeText(record.schedule),
          SafeText(record.zone),
          states.empty() ? JobStateName(job.state) : Joined(states, ", "),
          record.last_success
              ? FormatSecondsTime(record.last_success->scheduled)
              : "",
          OptionalTime(job.next),
          KeyText(record.key)};
}

std::string FiringText(WallTime scheduled, bool manual) {
  return FormatSecondsTime(scheduled) + (manual ? " (manual)" : "");
}

Row ResultRow(const JobResult& result, const std::string& key) {
  const std::string firing = FiringText(result.scheduled, result.manual);
  std::string outcome = group::OutcomeName(result.outcome);
  if (result.outcome == JobResult::Outcome::kMissed) {
    const std::string since = std::to_string(result.missed) +
                              " or more firings, from " +
                              FormatSecondsTime(result.first_missed);
    const bool one = result.first_missed == result.scheduled;
    return {firing, "", outcome, "", "", key, one ? "" : since};
  }
  if (result.outcome == JobResult::Outcome::kFailed) {
    outcome += " with " + std::to_string(result.code);
  }
  // An interrupted attempt may have been found much later.
  const bool timed = result.outcome != JobResult::Outcome::kInterrupted;
  return {firing,
          std::to_string(result.attempt),
          outcome,
          SafeText(PodOfNonce(result.holder)),
          timed ? AgeText(result.started, result.ended) : "",
          key,
          SafeText(result.error)};
}

void AddResultRows(const ListedJob& job, std::size_t most,
                   std::vector<Row>* rows) {
  const JobRecord& record = *job.record;
  const std::string key = KeyText(record.key);
  if (group::IsRunning(record)) {
    const group::Firing& firing = *record.current;
    rows->push_back({FiringText(firing.scheduled, firing.manual),
                     std::to_string(firing.attempts), JobStateName(job.state),
                     SafeText(PodOfNonce(firing.holder)), "", key,
                     job.overrun ? "past its maximum runtime" : ""});
  }
  if (!record.start_error.empty()) {
    rows->push_back(
        {"", "", "cannot start", "", "", key, SafeText(record.start_error)});
  }
  for (const JobResult& result : record.results | std::views::take(most)) {
    rows->push_back(ResultRow(result, key));
  }
}

Json JobResultJson(const JobResult& result) {
  Json entry{{"scheduledTime", FormatSecondsTime(result.scheduled)},
             {"outcome", group::OutcomeName(result.outcome)},
             {"manual", result.manual}};
  if (result.outcome == JobResult::Outcome::kMissed) {
    entry["firstMissed"] = FormatSecondsTime(result.first_missed);
    entry["missed"] = result.missed;
    return entry;
  }
  entry["attempt"] = result.attempt;
  entry["pod"] = PodOfNonce(result.holder);
  entry["started"] = FormatMicroTime(result.started);
  entry["ended"] = FormatMicroTime(result.ended);
  entry["exitCode"] = result.code;
  entry["error"] = result.error;
  return entry;
}

Json CurrentJson(const group::Firing& firing) {
  const bool begun = !firing.holder.empty();
  return {{"scheduledTime", FormatSecondsTime(firing.scheduled)},
          {"manual", firing.manual},
          {"attempts", firing.attempts},
          {"pod", PodOfNonce(firing.holder)},
          {"started", begun ? FormatMicroTime(firing.started) : ""},
          {"retryAt", begun ? "" : FormatMicroTime(firing.retry_at)}};
}

Json ListedJobJson(const ListedJob& job) {
  Json entry{{"lease", job.lease}, {"state", JobStateName(job.state)}};
  if (job.record == nullptr) return entry;
  const JobRecord& record = *job.record;
  entry["key"] = record.key;
  entry["schedule"] = record.schedule;
  entry["timeZone"] = record.zone;
  entry["paused"] = record.paused;
  entry["overdue"] = job.overdue;
  entry["overdueAt"] = OptionalTime(job.overdue_at);
  entry["lastSuccess"] = record.last_success
                             ? FormatSecondsTime(record.last_success->scheduled)
                             : "";
  entry["nextFiring"] = OptionalTime(job.next);
  entry["dueSince"] = OptionalTime(job.due_since);
  entry["requested"] = OptionalTime(record.requested);
  entry["stalledUntil"] = OptionalTime(job.stalled_until);
  if (record.current) entry["current"] = CurrentJson(*record.current);
  if (record.unfinished) entry["unfinished"] = CurrentJson(*record.unfinished);
  entry["results"] = Json::array();
  for (const JobResult& result : record.results) {
    entry["results"].push_back(JobResultJson(result));
  }
  return entry;
}

}  // namespace

std::vector<ListedJob> ListJobs(const ListedGroup& listed,
                                const std::string& key, WallTime now) {
  const group::Names names(listed.name, &kube::GroupHash);
  std::vector<ListedJob> jobs;
  for (const group::Object& lease : listed.leases) {
    if (key.empty() ? IsJobLease(lease.name) : lease.name == names.Job(key)) {
      jobs.push_back(Describe(lease, listed, names, now));
    }
  }
  std::ranges::stable_sort(jobs, {}, [](const ListedJob& job) {
    return job.record == nullptr ? "" : job.record->key;
  });
  return jobs;
}

std::string JobTables(const std::vector<ListedJob>& jobs,
                      std::size_t most_results) {
  if (jobs.empty()) return "";
  std::vector<Row> rows{
      {"SCHEDULE", "TIME ZONE", "STATE", "LAST SUCCESS", "NEXT FIRING", "KEY"}};
  std::vector<Row> results{
      {"FIRING", "ATTEMPT", "OUTCOME", "POD", "TOOK", "KEY", "ERROR"}};
  for (const ListedJob& job : jobs) {
    rows.push_back(JobRow(job));
    if (job.record != nullptr) AddResultRows(job, most_results, &results);
  }
  return TableWithDashes(rows) +
         (results.size() > 1 ? "\n" + TableWithDashes(results) : "");
}

Json JobsJson(const std::vector<ListedJob>& jobs) {
  Json list = Json::array();
  for (const ListedJob& job : jobs) list.push_back(ListedJobJson(job));
  return list;
}

std::vector<std::string> JobNotes(const ListedJob& job) {
  if (job.record == nullptr) return {UndecodableJobText(job.lease)};
  const JobRecord& record = *job.record;
  const std::string subject = "job " + KeyText(record.key);
  const std::string why = job.state == JobState::kRunning
                              ? "an attempt is still running"
                              : "check that a pod runs the job";
  std::vector<std::string> notes;
  if (record.paused) {
    notes.push_back(subject + " is paused, so it is never overdue");
  }
  if (job.due_since) {
    notes.push_back(subject + ": the firing of " +
                    FormatSecondsTime(*job.due_since) + " has not begun; " +
                    why);
  }
  if (record.requested) {
    notes.push_back(subject + ": the run requested for " +
                    FormatSecondsTime(*record.requested) + " has not begun");
  }
  if (record.unfinished) {
    notes.push_back(subject + ": the run requested for " +
                    FormatSecondsTime(record.unfinished->scheduled) +
                    " is due again at " +
                    FormatSecondsTime(record.unfinished->retry_at));
  }
  if (job.state == JobState::kRetrying && record.current && !record.paused) {
    notes.push_back(subject + ": the next attempt is due at " +
                    FormatSecondsTime(record.current->retry_at));
  }
  return notes;
}

std::string UndecodableJobText(const std::string& lease) {
  return "the job on the Lease " + SafeText(lease) +
         " cannot be decoded, so it does not run; remove it with `tenure runs "
         "--group GROUP --lock KEY forget`";
}

std::string NoJobText(const std::string& name_space, const std::string& group,
                      const std::string& key) {
  return "group " + name_space + "/" + group + " has no scheduled job" +
         (key.empty() ? "" : " " + KeyText(key)) +
         "; check the names, and that a pod has declared its schedule";
}

}  // namespace tenure::admin
