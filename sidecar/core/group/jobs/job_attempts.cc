// What a member writes to a job's record, from its turn to the attempt's end.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

#include "sidecar/core/group/canary.h"
#include "sidecar/core/group/jobs/job_log.h"
#include "sidecar/core/group/jobs/jobs.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"

namespace tenure::group {
namespace {

constexpr Duration kShortestHoldOff = std::chrono::milliseconds(100);
constexpr Duration kLongestHoldOff = std::chrono::minutes(1);
// Beyond the rounding of a timestamp and the timeout of a request.
constexpr std::chrono::seconds kClocksDifferBeyond{10};
// An estimate of the JSON, without its texts.
constexpr std::size_t kBytesOfAJobResult = 200;

WallTime WallAfter(WallTime time, Duration length) {
  return {time.since_epoch +
          std::chrono::floor<std::chrono::microseconds>(length)};
}

std::size_t EstimatedSize(const JobRecord& record) {
  std::size_t bytes = 3 * kBytesOfAJobResult + record.key.size();
  for (const JobResult& result : record.results) {
    bytes += kBytesOfAJobResult + result.holder.size() + result.error.size();
  }
  return bytes;
}

// S26. Work that was stopped from outside has not failed.
void SetOutcome(const JobGrant& grant, JobResult* result) {
  result->code = grant.code();
  if (grant.code() == 0) return;
  const bool interrupted = cron::IsInterruption(grant.code()) ||
                           grant.lost() != nullptr || grant.cut_off();
  result->outcome = interrupted ? JobResult::Outcome::kInterrupted
                                : JobResult::Outcome::kFailed;
  result->error =
      OneLine(grant.lost() != nullptr ? grant.lost() : grant.work_error(),
              kMaxJobErrorBytes);
  if (interrupted && result->error.empty()) {
    result->error = "its process was stopped or has died";
  }
}

}  // namespace

// Returns when the attempt has run for too long.
Time Jobs::FollowAttempt(JobGrant* grant, Job* job) {
  if (!job->attempt || job->attempt->state != Attempt::State::kOpen) {
    return kNever;
  }
  Attempt& attempt = *job->attempt;
  JobResult& result = attempt.result;
  if (grant == nullptr || !grant->has_record() || grant->withdrawn()) {
    attempt.state = Attempt::State::kWithdrawn;
  } else if (grant->state() == Grant::State::kRecording) {
    attempt.state = Attempt::State::kEnded;
    result.ended = WallAfter(result.started, context_->now - attempt.began);
    SetOutcome(*grant, &result);
    if (attempt.overran && result.code != 0) {
      result.outcome = JobResult::Outcome::kFailed;
      result.error = "it ran longer than its maximum runtime of " +
                     TimeText(attempt.spec->max_runtime);
    }
  } else if (grant->state() == Grant::State::kHeld && !attempt.overran) {
    const Time limit = After(attempt.began, attempt.spec->max_runtime);
    if (limit == kNever) return WarnIfLong(job);
    if (context_->now < limit) return limit;
    attempt.overran = true;
    grant->TimeOut("it ran longer than its maximum runtime");
  }
  return kNever;
}

// For an attempt without a maximum runtime. Returns when it is due again.
Time Jobs::WarnIfLong(Job* job) {
  Attempt& attempt = *job->attempt;
  if (attempt.warned) return kNever;
  const WallTime started = attempt.result.started;
  const WallTime next =
      attempt.spec->schedule.Next(started).value_or(kEndOfTime);
  const Time due = After(
      attempt.began, std::clamp<std::chrono::microseconds>(
                         next.since_epoch - started.since_epoch,
                         std::chrono::seconds(10), std::chrono::years(100)));
  if (context_->now < due) return due;
  attempt.warned = true;
  Warn("An attempt is still running at the job's next firing",
       "no firing runs until it ends; if it can hang, give exec --max-runtime, "
       "or give a client both a maximum runtime and the option lapse",
       job);
  return kNever;
}

// S25: returns a time that both this pod's clock and the API server's have
// reached, as far as whole seconds show. Firings are whole seconds.
WallTime Jobs::CheckClocks(const JobGrant& grant, Job* job) {
  using std::chrono::microseconds;
  using std::chrono::seconds;
  const WallTime own = context_->moment.wall;
  const WallTime least{std::chrono::floor<seconds>(
      WallAfter(grant.created().value_or(own),
                context_->now - grant.award()->awarded_at)
          .since_epoch)};
  const WallTime most{least.since_epoch + seconds(1) - microseconds(1)};
  const microseconds ahead = own.since_epoch - least.since_epoch;
  if (std::chrono::abs(ahead) > kClocksDifferBeyond) {
    Warn("This pod's clock differs from the API server's",
         "it shows " + FormatSecondsTime(own) + " instead of " +
             FormatSecondsTime(least) + ", and firings wait for both clocks",
         job);
  }
  Declared& declared = job->declared.at(NameOfSchedule(*job->turn));
  if (!declared.since) {
    declared.since =
        WallAfter(std::clamp(own, least, most), declared.at - context_->now);
  }
  return GROUP_CANARY(kTrustsOwnClock) ? own : std::min(own, most);
}

// A job is stalled only if its record is ahead of both clocks.
void Jobs::CheckStall(const JobGrant& grant, JobRecord* record, Job* job) {
  const WallTime own = context_->moment.wall;
  if (!StalledUntil(*record, own)) return;
  const WallTime owed = OwedDespiteStall(
      *record, *job->turn->job, std::max(own, grant.created().value_or(own)));
  if (std::exchange(record->owed, owed) == owed) {
    job->next_stall_check = context_->now + kLongestHoldOff;
  }
}

void Jobs::UseTurn(JobGrant* grant, Job* job) {
  if (!job->lease.stored()) return Read(job);
  const JobRecord* const before = job->lease.stored()->job.get();
  if (before != nullptr && before->current &&
      before->current->holder == grant->facts().holder) {
    return Deliver(grant, job);
  }
  const WallTime now = CheckClocks(*grant, job);
  const Declaration declaration = DeclarationOf(*job, *job->turn);
  JobRecord record =
      before != nullptr
          ? *before
          : NewJobRecord(job->key, *declaration.spec, declaration.since);
  TakeTurn(declaration, now, grant->facts().holder, &record);
  CheckStall(*grant, &record, job);
  if (before != nullptr && record == *before) {
    // If it is due by our clock alone, wait for that of the API server.
    const WallTime due = TurnDueAt(record, declaration);
    if (due <= context_->moment.wall) {
      job->not_before = context_->now +
                        std::clamp(due.since_epoch - now.since_epoch,
                                   WallAfter({}, kShortestHoldOff).since_epoch,
                                   WallAfter({}, kLongestHoldOff).since_epoch);
    }
    job->lease.ResetBackOff();
    return GiveBack(grant, job);
  }
  if (!Write(record, job) || !IsRunning(record)) return;
  Attempt& attempt = job->attempt.emplace(Attempt{});
  attempt.result.holder = grant->facts().holder;
  attempt.spec = job->turn->job;
}

// REQUIRES: the stored record has the attempt of `grant`.
void Jobs::Deliver(JobGrant* grant, Job* job) {
  // Grants::Review wakes us.
  if (!context_->MemberIsHeld()) return;
  const JobRecord& record = *job->lease.stored()->job;
  Attempt& attempt = job->attempt.emplace(Attempt{});
  attempt.result = ResultOfRunning(*record.current);
  attempt.spec = job->turn->job;
  attempt.began = context_->now;
  const WallTime scheduled = attempt.result.scheduled;
  grant->Begin(
      {scheduled, SuccessBefore(record, scheduled), attempt.result.attempt});
}

void Jobs::StoreEnd(JobGrant* grant, Job* job) {
  if (!job->lease.stored()) return Read(job);
  const Attempt& attempt = *job->attempt;
  const JobResult& result = attempt.result;
  const JobRecord* const before = job->lease.stored()->job.get();
  // A job that was forgotten meanwhile must not return for its last result.
  const bool ended =
      attempt.state == Attempt::State::kEnded && before != nullptr;
  JobRecord record = before != nullptr ? *before : JobRecord{};
  if (ended) {
    EndAttempt(result, *attempt.spec, &record);
  } else {
    WithdrawAttempt(result.holder, &record);
  }
  if (before != nullptr && record != *before) {
    Write(std::move(record), job);
    return;
  }
  auto outcome = Reply::Outcome::kOk;
  std::string text;
  if (ended && result.outcome == JobResult::Outcome::kSucceeded) {
    outcome = Reply::Outcome::kRecorded;
    if (IsRepeated(record, result)) {
      outcome = Reply::Outcome::kRepeated;
      text = "the firing " + FormatSecondsTime(result.scheduled) +
             " lost its lock, and another attempt at it has begun";
      ++context_->stats.runs_repeated;
      LogAboutJob(true, "A run was repeated", job->key, text, context_);
    }
  }
  job->attempt.reset();
  context_->Wake(Topic::kJob, context_->names.Lock(job->key));
  if (grant != nullptr && grant->state() == Grant::State::kRecording) {
    grant->Finish(outcome, text);
  }
}

// It needs no lock, because it begins nothing. A job that a working caller has
// declared is left alone: the old pods of a stalled rollout still run it.
void Jobs::StoreFailedStart(Job* job) {
  if (!job->lease.stored()) return Read(job);
  const JobRecord* const before = job->lease.stored()->job.get();
  const std::string error =
      OneLine(job->failed_start->error, kMaxJobErrorBytes);
  if (before != nullptr &&
      (before->start_error.empty() || before->start_error == error)) {
    job->failed_start.reset();
    return context_->Wake(Topic::kJob, context_->names.Lock(job->key));
  }
  JobRecord record = before != nullptr
                         ? *before
                         : NewJobRecord(job->key, *job->failed_start->job,
                                        context_->moment.wall);
  record.start_error = error;
  Write(std::move(record), job);
}

void Jobs::Read(Job* job) {
  if (!job->lease.Admit()) return;
  job->changes_at_send = job->known->changes;
  job->lease.Read();
}

bool Jobs::Write(JobRecord record, Job* job) {
  if (!job->lease.Admit()) return false;
  Object object = *job->lease.stored();
  job->unlogged = AddedResults(object.job ? *object.job : JobRecord{}, record);
  context_->outbox.ChargeRunWrite(EstimatedSize(record),
                                  context_->stats.members, context_->now);
  object.job = std::make_shared<const JobRecord>(std::move(record));
  job->changes_at_send = job->known->changes;
  job->lease.Write(std::move(object));
  return true;
}

void Jobs::On(const std::string& lock, const Request& request,
              const Response& response) {
  Job& job = jobs_.at(lock);
  const auto result = job.lease.On(request, response);
  if (!result && result.error().code == ErrorCode::kConflict) return;
  if (!result) return OnError(result.error(), &job);
  const bool read = request.verb == Request::Verb::kRead;
  const Object& found = **result;
  view_->jobs().Put(found, job.changes_at_send == job.known->changes);
  if (response.result && found.job == nullptr) {
    return OnError({ErrorCode::kRefused,
                    "the job on the Lease " + found.name +
                        " cannot be decoded; repair its annotation, or remove "
                        "it with `tenure runs forget`"},
                   &job);
  }
  if (!read && (found.job->mark != request.object.job->mark ||
                found.job->current != request.object.job->current)) {
    return OnError(ChangedByAdmission(found.name), &job);
  }
  if (found.job) {
    LogResults(std::exchange(job.unlogged, {}), *found.job, context_);
  }
  // A read that works must not restart the back-off of a refused write.
  if (!read) job.lease.ResetBackOff();
  job.lease.Accept(found);
}

void Jobs::OnError(const StoreError& error, Job* job) {
  // An API server that has just started refuses all requests for a moment, so
  // the outage before must not count as refusals. A result keeps the key busy.
  const bool has_result =
      job->attempt && job->attempt->state == Attempt::State::kEnded;
  job->lease.BackOff(Answered(error.code) && !has_result ? backoff::kJobRefused
                                                         : backoff::kJob);
  Warn("Request for a job's record failed", error.message, job);
  // The caller reports it again at its next start.
  if (job->lease.failures() > 2) job->failed_start.reset();
  JobGrant* const grant =
      job->turn ? grants_->Find<JobGrant>(job->turn->grant) : nullptr;
  if (grant == nullptr || !grant->has_record()) return;
  grant->SetError(error);
  grant->SetAccepted(job->accepted);
  // Another pod may have more luck. Grants ends the call after a setup error.
  if (grant->state() == Grant::State::kVerifying && job->lease.failures() > 2 &&
      (job->accepted || !IsRefusal(error))) {
    GiveBack(grant, job);
  }
}

void Jobs::Warn(const char* message, const std::string& detail, Job* job) {
  if (!job->warnings[message].Allows(context_->now)) return;
  LogAboutJob(true, message, job->key, detail, context_);
}

}  // namespace tenure::group
