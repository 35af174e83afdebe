#include "sidecar/admin/runs/job_commands.h"

#include <cstdio>
#include <expected>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/lock_list.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/jobs/job_edits.h"
#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::admin {
namespace {

using CommandKind = JobCommand::Kind;
using group::JobRecord;

// Each of these returns the end of a sentence about the job.

Result<std::string> StartJob(std::optional<WallTime> time,
                             const std::string& key, JobStore* store) {
  const Result<JobRecord> stored =
      store->Change(key, [&time](const JobRecord& record, WallTime now) {
        time = time.value_or(now);
        return group::WithRunRequested(record, *time, now);
      });
  if (!stored) return std::unexpected(stored.error());
  std::string text =
      "has a run requested for " + FormatSecondsTime(time.value_or(WallTime{}));
  const std::optional<group::Firing>& ahead =
      stored->unfinished || stored->paused ? stored->unfinished
                                           : stored->current;
  if (ahead && ahead->scheduled != stored->requested) {
    text += "; it begins after the attempts at the firing of " +
            FormatSecondsTime(ahead->scheduled);
  }
  return text;
}

Result<std::string> PauseJob(const std::string& key, JobStore* store) {
  std::vector<WallTime> cancelled;
  const Result<JobRecord> stored =
      store->Change(key, [&cancelled](const JobRecord& record, WallTime now) {
        cancelled.clear();
        if (record.unfinished)
          cancelled.push_back(record.unfinished->scheduled);
        if (record.requested) cancelled.push_back(*record.requested);
        // Even a job whose schedule this release cannot read must stop.
        const cron::Schedule schedule =
            cron::Schedule::Parse(record.schedule, record.zone)
                .value_or(cron::Schedule());
        return Result<JobRecord>(group::WithPause(record, schedule, now));
      });
  if (!stored) return std::unexpected(stored.error());
  std::string text = "is paused";
  if (group::IsRunning(*stored)) text += "; its running attempt is not stopped";
  for (const WallTime time : cancelled) {
    text +=
        "; the run requested for " + FormatSecondsTime(time) + " is cancelled";
  }
  return text;
}

// The newest work that a resume does not make up for.
std::optional<WallTime> NewestUndone(const JobRecord& paused,
                                     const JobRecord& resumed) {
  if (resumed.results != paused.results)
    return resumed.results.front().scheduled;
  if (group::IsRunning(paused)) return std::nullopt;
  if (paused.owed <= paused.mark) return paused.mark;
  return std::nullopt;
}

Result<std::string> ResumeJob(const std::string& key, JobStore* store) {
  JobRecord before;
  const Result<JobRecord> stored = store->Change(
      key, [&](const JobRecord& record, WallTime now) -> Result<JobRecord> {
        before = record;
        const Result<cron::Schedule> schedule =
            cron::Schedule::Parse(record.schedule, record.zone);
        if (schedule) return group::WithoutPause(record, *schedule, now);
        return Fail(ErrorCode::kUnavailable,
                    "cannot read the job's schedule: " +
                        OneLine(schedule.error().message, 400) +
                        "; use the release of tenure that its pods run");
      });
  if (!stored) return std::unexpected(stored.error());
  if (!before.paused) return "is not paused";
  std::string text =
      "is resumed, and fires next at " + FormatSecondsTime(stored->next);
  if (const std::optional<WallTime> undone = NewestUndone(before, *stored)) {
    const std::string time = FormatSecondsTime(*undone);
    text += "; its firing of " + time +
            " has not succeeded, and runs only after `start " + time + "`";
  }
  return text;
}

Result<std::string> Apply(const JobCommand& command, const std::string& key,
                          JobStore* store) {
  switch (command.kind) {
    case CommandKind::kStart:
      return StartJob(command.time, key, store);
    case CommandKind::kPause:
      return PauseJob(key, store);
    case CommandKind::kResume:
      return ResumeJob(key, store);
    case CommandKind::kForget:
      break;
  }
  const Result<void> done = store->Forget(key);
  if (!done) return std::unexpected(done.error());
  return "is forgotten; pods that still declare it begin a new record";
}

}  // namespace

Result<std::optional<JobCommand>> ReadJobCommand(
    const std::vector<std::string>& words) {
  if (words.empty()) return std::nullopt;
  const std::string& verb = words.front();
  if (verb == "start") {
    if (words.size() == 1) return JobCommand{CommandKind::kStart, {}};
    const Result<WallTime> time = ParseMicroTime(words.back());
    if (time) return JobCommand{CommandKind::kStart, *time};
    return config::Usage(
        "start: expected a time such as 2026-11-29T02:00:00Z, found \"" +
        OneLine(words.back(), 80) + "\"");
  }
  if (words.size() == 1) {
    if (verb == "pause") return JobCommand{CommandKind::kPause, {}};
    if (verb == "resume") return JobCommand{CommandKind::kResume, {}};
    if (verb == "forget") return JobCommand{CommandKind::kForget, {}};
  }
  if (verb == "forget") return std::nullopt;
  return config::Usage(
      "expected nothing or `forget ID`, or for a scheduled job `start [TIME]`, "
      "`pause`, `resume` or `forget`, found \"" +
      OneLine(Joined(words, " "), 80) +
      "\"; name a job with --group GROUP --lock KEY, or with --lease NAME");
}

int RunJobCommand(const JobCommand& command, const std::string& key,
                  JobStore* store) {
  const Result<std::string> done = Apply(command, key, store);
  if (!done) {
    return config::Refuse(done.error().message, CodeForError(done.error()));
  }
  std::fputs(("job " + KeyText(key) + " " + *done + "\n").c_str(), stdout);
  return kExitOk;
}

}  // namespace tenure::admin
