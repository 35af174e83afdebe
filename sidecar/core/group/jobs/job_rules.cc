#include "sidecar/core/group/jobs/job_rules.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "sidecar/core/group/canary.h"

namespace tenure::group {
namespace {

using JobOutcome = JobResult::Outcome;

constexpr std::chrono::microseconds kInstant{1};
constexpr Duration kAbandonedAfter = std::chrono::minutes(1);
// Far more than the clocks of two API servers differ.
constexpr std::chrono::minutes kStalledBeyond{1};
constexpr int kMaxPauseDoublings = 10;
constexpr std::int32_t kMaxMissesInARow = 1'000'000'000;

std::chrono::microseconds Micros(Duration length) {
  return std::chrono::floor<std::chrono::microseconds>(length);
}

WallTime FiringAfter(const cron::JobSpec& spec, WallTime time) {
  return spec.schedule.Next(time).value_or(kEndOfTime);
}

// If a requested run has kept a firing waiting, its start deadline counts from
// the end of that run. An interruption may have been noticed only hours later.
bool IsTooLate(const JobRecord& record, WallTime scheduled,
               const cron::JobSpec& spec, WallTime now) {
  WallTime from = scheduled;
  const auto late = [&](WallTime time) {
    return time.since_epoch - from.since_epoch > Micros(spec.start_deadline);
  };
  for (const JobResult& result : std::views::reverse(record.results)) {
    if (result.manual && result.outcome != JobOutcome::kInterrupted &&
        !late(result.started)) {
      from = std::max(from, result.ended);
    }
  }
  return late(now);
}

// S24: the caller may begin only firings after this time.
WallTime FloorOf(const JobRecord& record, const Declaration& declaration) {
  if (GROUP_CANARY(kFiresUndeclared)) return record.mark;
  WallTime declared = declaration.since;
  if (HasSchedule(record, *declaration.spec)) {
    declared = std::min(declared, record.since);
  } else if (declaration.spec->schedule.Latest(declared) == record.next) {
    // The stored schedule has declared that firing, too.
    declared = {record.next.since_epoch - kInstant};
  }
  return std::max(record.mark, declared);
}

// From when the caller stores its own schedule and options. A stored schedule
// whose firing nobody begins has no pods left, and would make the job overdue.
WallTime StoreDueAt(const JobRecord& record, const Declaration& declaration) {
  const cron::JobSpec& spec = *declaration.spec;
  if (!declaration.stored) return WallTime{};
  if (HasSchedule(record, spec) || record.paused) return kEndOfTime;
  return {record.next.since_epoch +
          Micros(std::min(kAbandonedAfter, record.overdue_after / 2))};
}

void AddResult(JobResult result, JobRecord* record) {
  std::vector<JobResult>& results = record->results;
  results.insert(results.begin(), std::move(result));
  if (results.size() > kMaxJobResults) results.resize(kMaxJobResults);
}

void AddMisses(WallTime first, WallTime last, std::int32_t count,
               JobRecord* record) {
  JobResult* const newest =
      record->results.empty() ? nullptr : &record->results.front();
  if (newest != nullptr && newest->outcome == JobOutcome::kMissed) {
    // A change of the schedule may have listed the first one already.
    if (newest->scheduled >= first) --count;
    newest->scheduled = std::max(newest->scheduled, last);
    newest->missed = std::min(newest->missed + count, kMaxMissesInARow);
    return;
  }
  JobResult missed;
  missed.outcome = JobOutcome::kMissed;
  missed.first_missed = first;
  missed.scheduled = last;
  missed.missed = count;
  AddResult(std::move(missed), record);
}

// Lists the firings after `from` up to and including `to` as missed.
void MissFirings(const cron::JobSpec& spec, WallTime from, WallTime to,
                 JobRecord* record) {
  const WallTime first = FiringAfter(spec, from);
  std::int32_t count = 0;
  for (WallTime at = first; at <= to && count < kMaxCountedMisses; ++count) {
    at = FiringAfter(spec, at);
  }
  if (count == 0) return;
  AddMisses(first, spec.schedule.Latest(to).value_or(first), count, record);
}

// REQUIRES: it is not running.
void DropFiring(JobRecord* record) {
  const std::optional<Firing> firing = std::exchange(record->current, {});
  if (!firing || firing->attempts > 0) return;
  AddMisses(firing->scheduled, firing->scheduled, 1, record);
}

// The mark stays, because a pod with the old schedule may still begin its
// firing.
void StoreSchedule(const Declaration& declaration, WallTime now,
                   JobRecord* record) {
  const cron::JobSpec& spec = *declaration.spec;
  record->overdue_after = spec.overdue_after;
  record->unattended_after = spec.unattended_after;
  if (HasSchedule(*record, spec)) return;
  const bool shared = spec.schedule.Latest(declaration.since) == record->next;
  if (record->next <= declaration.since && !record->paused && !shared) {
    AddMisses(record->next, record->next, 1, record);
  }
  record->schedule = spec.schedule.expression();
  record->zone = spec.schedule.zone();
  record->since = shared ? WallTime{record->next.since_epoch - kInstant}
                         : std::max(now, declaration.since);
  record->next = FiringAfter(spec, std::max(record->mark, record->since));
  if (record->current && now < record->current->until) {
    record->current->until = record->next;
  }
  // A firing that has begun stays owed. For another one, the new schedule's
  // first firing since then is owed.
  if (record->owed <= record->mark) return;
  const WallTime unserved = std::min(
      WallTime{record->owed.since_epoch - kInstant}, declaration.since);
  record->owed = FiringAfter(spec, std::max(record->mark, unserved));
}

void Fire(const cron::JobSpec& spec, WallTime floor, WallTime scheduled,
          WallTime now, JobRecord* record) {
  DropFiring(record);
  const bool requested = record->requested == scheduled;
  if (requested) record->requested.reset();
  const bool late = !requested && IsTooLate(*record, scheduled, spec, now);
  MissFirings(spec, floor,
              late ? scheduled : WallTime{scheduled.since_epoch - kInstant},
              record);
  if (!GROUP_CANARY(kKeepsMark)) record->mark = scheduled;
  record->next = FiringAfter(spec, scheduled);
  record->owed = std::min(record->owed, FiringAfter(spec, floor));
  if (late) return;
  std::erase_if(record->results, [scheduled](const JobResult& result) {
    return result.missed == 1 && result.scheduled == scheduled;
  });
  Firing& firing = record->current.emplace(Firing{});
  firing.scheduled = scheduled;
  firing.until = record->next;
}

// The requested run whose attempt comes next. It waits for the retries of
// another firing, unless those are paused.
std::optional<Firing> NextRequested(const JobRecord& record) {
  std::optional<Firing> run = record.unfinished;
  if (record.requested && (!run || run->scheduled == *record.requested)) {
    run = Firing{};
    run->scheduled = *record.requested;
    run->manual = true;
    run->until = kEndOfTime;
  }
  const bool waits = run && record.current && !record.paused &&
                     record.current->scheduled != run->scheduled;
  return waits ? std::nullopt : run;
}

WallTime RequestDueAt(const JobRecord& record) {
  const std::optional<Firing> run = NextRequested(record);
  return run ? run->retry_at : kEndOfTime;
}

void TakeRequest(WallTime now, JobRecord* record) {
  std::optional<Firing> run = NextRequested(*record);
  if (!run || now < run->retry_at) return;
  if (record->current && record->current->scheduled != run->scheduled) {
    DropFiring(record);
  }
  if (record->requested == run->scheduled) record->requested.reset();
  record->unfinished.reset();
  record->current = std::move(run);
}

// REQUIRES: the current firing waits for an attempt.
void SetAsideIfRequested(JobRecord* record) {
  if (!record->current->manual) return;
  record->unfinished = std::exchange(record->current, std::nullopt);
}

bool MayBegin(const JobRecord& record) {
  return record.current && (!record.paused || record.current->manual);
}

// REQUIRES: there is a current firing.
bool IsOver(const JobRecord& record, const cron::JobSpec& spec, WallTime now) {
  const Firing& firing = *record.current;
  return now >= firing.until ||
         (firing.attempts == 0 &&
          IsTooLate(record, firing.scheduled, spec, now));
}

JobResult Interruption(const Firing& firing, WallTime now) {
  JobResult result = ResultOfRunning(firing);
  result.outcome = JobOutcome::kInterrupted;
  result.ended = std::max(now, firing.started);
  result.code = 1;
  result.error = "its pod died or was cut off before it reported a result";
  return result;
}

// S26.
void PlanRepeat(const JobResult& result, const cron::JobSpec& spec,
                JobRecord* record) {
  Firing& firing = *record->current;
  firing.holder.clear();
  const bool failed = result.outcome == JobOutcome::kFailed;
  if (failed) ++firing.failures;
  const int doublings = std::min(firing.attempts - 1, kMaxPauseDoublings);
  firing.retry_at = {result.ended.since_epoch +
                     Micros(spec.retry_pause) * (1 << doublings)};
  const bool allowed = failed
                           ? firing.failures <= spec.retries
                           : firing.attempts - firing.failures <= spec.resumes;
  const bool done = !firing.manual && record->last_success &&
                    record->last_success->scheduled == firing.scheduled;
  if (!allowed || done || firing.retry_at >= firing.until) {
    record->current.reset();
  } else {
    SetAsideIfRequested(record);
  }
}

void NoteSuccess(const JobResult& result, const cron::JobSpec& spec,
                 JobRecord* record) {
  if (!record->last_success ||
      record->last_success->scheduled <= result.scheduled) {
    record->last_success = {result.scheduled, result.ended, result.holder};
  }
  if (result.scheduled >= record->mark) {
    // Of the firings that came during the work, only the newest will run.
    const std::optional<WallTime> newest =
        HasSchedule(*record, spec) ? spec.schedule.Latest(result.ended)
                                   : std::nullopt;
    record->owed = std::max(record->next, newest.value_or(WallTime{}));
  }
  // A late report also ends the wait for a resume.
  if (result.manual && record->unfinished &&
      record->unfinished->scheduled == result.scheduled) {
    record->unfinished.reset();
  }
  const std::optional<Firing>& firing = record->current;
  if (firing && firing->scheduled == result.scheduled &&
      (firing->holder == result.holder ||
       (firing->holder.empty() && firing->manual == result.manual))) {
    record->current.reset();
  }
}

}  // namespace

bool HasSchedule(const JobRecord& record, const cron::JobSpec& spec) {
  return record.schedule == spec.schedule.expression() &&
         record.zone == spec.schedule.zone();
}

bool IsRunning(const JobRecord& record) {
  return record.current && !record.current->holder.empty();
}

JobResult ResultOfRunning(const Firing& firing) {
  JobResult result;
  result.scheduled = firing.scheduled;
  result.manual = firing.manual;
  result.attempt = firing.attempts;
  result.holder = firing.holder;
  result.started = firing.started;
  return result;
}

JobRecord NewJobRecord(const std::string& key, const cron::JobSpec& spec,
                       WallTime since) {
  JobRecord record;
  record.key = key;
  record.next = record.owed = kEndOfTime;
  StoreSchedule({&spec, since, false}, since, &record);
  return record;
}

std::optional<WallTime> StalledUntil(const JobRecord& record, WallTime now) {
  const WallTime stored = std::max(record.mark, record.since);
  if (stored.since_epoch - now.since_epoch <= kStalledBeyond) {
    return std::nullopt;
  }
  return stored;
}

WallTime OwedDespiteStall(const JobRecord& record, const cron::JobSpec& spec,
                          WallTime now) {
  const std::optional<WallTime> until = StalledUntil(record, now);
  if (!until || record.paused) return record.owed;
  const WallTime next = FiringAfter(spec, now);
  return next <= *until ? std::min(record.owed, next) : record.owed;
}

WallTime TurnDueAt(const JobRecord& record, const Declaration& declaration) {
  if (IsRunning(record) || !record.start_error.empty()) return WallTime{};
  WallTime due =
      std::min(StoreDueAt(record, declaration), RequestDueAt(record));
  if (MayBegin(record)) {
    due = std::min({due, record.current->retry_at, record.current->until});
  }
  if (record.paused) return due;
  return std::min(due,
                  FiringAfter(*declaration.spec, FloorOf(record, declaration)));
}

void TakeTurn(const Declaration& declaration, WallTime now,
              const std::string& holder, JobRecord* record) {
  const cron::JobSpec& spec = *declaration.spec;
  record->start_error.clear();
  // Its lock is gone, because the caller has the key.
  if (IsRunning(*record)) {
    EndAttempt(Interruption(*record->current, now), spec, record);
  }
  const WallTime floor = FloorOf(*record, declaration);
  const std::optional<WallTime> newest = spec.schedule.Latest(now);
  // A request for another time goes first, or work that outlasts its period
  // would starve it.
  const bool fires =
      !record->paused && newest > floor &&
      (record->requested == newest || now < RequestDueAt(*record));
  if (fires || StoreDueAt(*record, declaration) <= now) {
    StoreSchedule(declaration, now, record);
    record->stored_by = holder;
  }
  if (fires) {
    Fire(spec, floor, *newest, now, record);
  } else if (MayBegin(*record) && IsOver(*record, spec, now)) {
    DropFiring(record);
  }
  TakeRequest(now, record);
  if (!MayBegin(*record) || now < record->current->retry_at) return;
  ++record->current->attempts;
  record->current->holder = holder;
  record->current->started = now;
  record->current->fails_at.reset();
  if (spec.max_runtime != Duration::max()) {
    record->current->fails_at =
        WallTime{now.since_epoch + Micros(spec.max_runtime)};
  }
}

void MissDueFirings(const cron::Schedule& schedule, WallTime now,
                    JobRecord* record) {
  if (record->next > now) return;
  cron::JobSpec spec;
  spec.schedule = schedule;
  MissFirings(spec, {record->next.since_epoch - kInstant}, now, record);
  record->mark = std::max(record->mark, schedule.Latest(now).value_or(now));
  record->next = FiringAfter(spec, record->mark);
}

void EndAttempt(const JobResult& result, const cron::JobSpec& spec,
                JobRecord* record) {
  const auto listed =
      std::ranges::find(record->results, result.holder, &JobResult::holder);
  if (listed == record->results.end()) {
    AddResult(result, record);
  } else if (listed->outcome == result.outcome) {
    return;
  } else {
    *listed = result;  // a later holder had taken it for interrupted
  }
  if (result.outcome == JobOutcome::kSucceeded) {
    NoteSuccess(result, spec, record);
  } else if (record->current && record->current->holder == result.holder) {
    PlanRepeat(result, spec, record);
  }
}

void WithdrawAttempt(const std::string& holder, JobRecord* record) {
  if (!record->current || record->current->holder != holder) return;
  record->current->holder.clear();
  record->current->retry_at = record->current->started;
  --record->current->attempts;
  // A pause has cancelled this requested run.
  if (record->current->manual &&
      record->current->until <= record->current->started) {
    return record->current.reset();
  }
  SetAsideIfRequested(record);
}

std::optional<WallTime> SuccessBefore(const JobRecord& record,
                                      WallTime scheduled) {
  if (record.last_success && record.last_success->scheduled < scheduled) {
    return record.last_success->scheduled;
  }
  std::optional<WallTime> newest;
  for (const JobResult& result : record.results) {
    if (result.outcome == JobOutcome::kSucceeded &&
        result.scheduled < scheduled && newest < result.scheduled) {
      newest = result.scheduled;
    }
  }
  return newest;
}

bool IsRepeated(const JobRecord& record, const JobResult& result) {
  const auto repeats = [&result](const auto& other) {
    return other.scheduled == result.scheduled &&
           other.manual == result.manual && !other.holder.empty() &&
           other.started > result.started;
  };
  return (record.current && repeats(*record.current)) ||
         std::ranges::any_of(record.results, repeats);
}

}  // namespace tenure::group
