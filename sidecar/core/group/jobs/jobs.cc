// When a caller takes a turn. job_attempts.cc has what it does with the lock.
#include "sidecar/core/group/jobs/jobs.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "sidecar/core/group/jobs/job_log.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/cron/warnings.h"

namespace tenure::group {
namespace {

constexpr std::size_t kMaxSchedulesOfAKey = 16;
constexpr Duration kDeclarationLasts = std::chrono::minutes(1);
// The wall clock may be set while a caller waits.
constexpr Duration kLongestSleep = std::chrono::seconds(10);

// The head start of the pod that last succeeded. The others are spread over a
// time that grows with their number, so that few of them collide.
constexpr Duration kHeadStart = std::chrono::milliseconds(200);
constexpr Duration kSpreadPerMember = std::chrono::milliseconds(50);
constexpr Duration kWidestSpread = std::chrono::seconds(2);
// Another member that has the lock writes its turn within this time.
constexpr Duration kTurnTakes = std::chrono::seconds(1);

bool IsNonceOf(const std::string& nonce, const std::string& identity) {
  return nonce.starts_with(identity + ":");
}

}  // namespace

std::string Jobs::NameOfSchedule(const Call& call) {
  return call.job->schedule.zone() + " " + call.job->schedule.expression() +
         " " + std::to_string(call.job->overdue_after.count()) + " " +
         std::to_string(call.job->unattended_after.count());
}

void Jobs::Declare(const Call& call) {
  const std::string lock = context_->names.Lock(call.key);
  const std::string schedule = NameOfSchedule(call);
  const auto found = jobs_.find(lock);
  if (found == jobs_.end()
          ? jobs_.size() >= kMaxCallers
          : !found->second.declared.contains(schedule) &&
                found->second.declared.size() >= kMaxSchedulesOfAKey) {
    context_->Respond(call.id, Reply::Outcome::kLimit,
                      "a sidecar serves at most " +
                          std::to_string(kMaxCallers) + " jobs, and " +
                          std::to_string(kMaxSchedulesOfAKey) +
                          " schedules for one key");
    return;
  }
  Job& job = jobs_.try_emplace(lock, context_, call.key).first->second;
  job.known = view_->jobs().Follow(lock);
  if (!call.error.empty()) {
    // At once, because a container that lingers could pass for ready.
    context_->Respond(call.id, Reply::Outcome::kLost,
                      "the caller cannot work, so it gets no attempt");
    job.failed_start = call;
    job.lease.Forget();
    return context_->Wake(Topic::kJob, lock);
  }
  const auto [declared, added] = job.declared.try_emplace(schedule);
  if (added) {
    declared->second.at = context_->now;
    LogAboutJob(
        false, "Declared a schedule", call.key,
        cron::NextFiringsText(call.job->schedule, context_->moment.wall),
        context_);
    for (const cron::Warning& one :
         cron::ExpressionWarnings(call.job->schedule)) {
      LogAboutJob(true, "Declared a schedule that may fire at unintended times",
                  call.key, one.Text(), context_);
    }
  }
  declared->second.needed_until = kNever;
  job.callers.push_back(call);
  context_->Wake(Topic::kJob, lock);
}

void Jobs::Cancel(const Call& unlock) {
  if (grants_->Find(unlock.grant) != nullptr) return;
  for (auto& [lock, job] : jobs_) {
    const auto caller =
        std::ranges::find(job.callers, unlock.grant, &Call::grant);
    if (caller == job.callers.end()) continue;
    context_->Respond(caller->id, Reply::Outcome::kLost,
                      "the caller has stopped waiting");
    job.callers.erase(caller);
    return context_->Wake(Topic::kJob, lock);
  }
}

void Jobs::Advance(const std::string& lock) {
  const auto found = jobs_.find(lock);
  if (found == jobs_.end()) return;
  Job& job = found->second;
  FollowRecord(&job);
  const Time acts_at = Act(&job);
  const Time next = std::min(acts_at, ExpireDeclarations(&job));
  if (!job.declared.empty() || job.attempt || job.failed_start ||
      job.lease.in_flight()) {
    return context_->agenda.Add({Topic::kJob, lock}, next);
  }
  view_->jobs().Drop(lock);
  jobs_.erase(found);
  PublishRecords();
}

Time Jobs::Act(Job* job) {
  if (context_->draining) {
    for (const Call& caller : std::exchange(job->callers, {})) {
      context_->Respond(caller.id, Reply::Outcome::kDraining, kDrainingText);
    }
  }
  JobGrant* const grant =
      job->turn ? grants_->Find<JobGrant>(job->turn->grant) : nullptr;
  if (grant == nullptr) job->turn.reset();  // its call has been answered
  const Time overruns_at = FollowAttempt(grant, job);
  if (job->lease.in_flight()) return overruns_at;
  if (context_->now < job->lease.retry_at())
    return std::min(job->lease.retry_at(), overruns_at);
  if (job->attempt && job->attempt->state != Attempt::State::kOpen) {
    StoreEnd(grant, job);
  } else if (job->failed_start) {
    StoreFailedStart(job);
  } else if (!job->turn) {
    return AwaitTurn(job);
  } else if (grant->state() == Grant::State::kVerifying) {
    UseTurn(grant, job);
  } else if (grant->state() == Grant::State::kWaiting) {
    grant->SetAccepted(job->accepted);
    if (UntilDue(*job, *job->turn) > Duration{0}) GiveBack(grant, job);
  }
  return overruns_at;
}

void Jobs::FollowRecord(Job* job) {
  const JobView::Known& known = *job->known;
  if (std::exchange(job->removals, known.removals) != known.removals) {
    // Without its mark, the record would let old firings begin again.
    for (auto& [name, declared] : job->declared) {
      declared = {context_->now, std::nullopt, false, declared.needed_until};
    }
  }
  const JobRecord* const record = known.record.get();
  const bool changed =
      std::exchange(job->changes, known.changes) != known.changes;
  const auto compare = [&](const Call& call) {
    if (record == nullptr) return;
    bool& stored = job->declared.at(NameOfSchedule(call)).stored;
    if (HasSchedule(*record, *call.job)) {
      job->accepted = true;
      stored =
          stored || (record->overdue_after == call.job->overdue_after &&
                     record->unattended_after == call.job->unattended_after);
    } else if (stored && changed) {
      Warn("A job has two schedules",
           "another pod has stored " + record->schedule + " in " +
               record->zone +
               "; unless this is a rollout, give each schedule its own key",
           job);
    }
  };
  std::ranges::for_each(job->callers, compare);
  if (job->turn) compare(*job->turn);
  if (!changed) return;
  PublishRecords();
  job->delay = DelayAfter(record);
  if (record == nullptr) return;
  if (const auto until = StalledUntil(*record, context_->moment.wall)) {
    Warn("A scheduled job is stalled",
         "no firing up to " + FormatSecondsTime(*until) +
             " can begin, which is ahead of this pod's clock; if this clock is "
             "right, use `tenure runs forget`",
         job);
  }
}

void Jobs::PublishRecords() {
  std::vector<std::shared_ptr<const JobRecord>> records;
  for (const auto& [lock, job] : jobs_) {
    // An edited key could repeat a series, which fails the whole scrape.
    const auto& record = job.known->record;
    if (record != nullptr && record->key == job.key) records.push_back(record);
  }
  context_->stats.jobs =
      std::make_shared<const decltype(records)>(std::move(records));
}

// After a failure, another pod goes first.
Duration Jobs::DelayAfter(const JobRecord* record) {
  if (context_->stats.members == 1) return Duration{0};
  const Duration spread = std::clamp(kSpreadPerMember * context_->stats.members,
                                     kSpreadPerMember, kWidestSpread);
  if (record != nullptr) {
    for (const JobResult& result : record->results) {
      if (result.outcome == JobResult::Outcome::kMissed) continue;
      if (!IsNonceOf(result.holder, context_->options.identity)) break;
      return result.outcome == JobResult::Outcome::kSucceeded
                 ? Duration{0}
                 : 2 * kHeadStart + spread;
    }
  }
  return kHeadStart + context_->Jitter(spread);
}

// Counted back from now, so that a clock that has been set does not matter.
Declaration Jobs::DeclarationOf(const Job& job, const Call& call) const {
  const Declared& declared = job.declared.at(NameOfSchedule(call));
  const WallTime since{context_->moment.wall.since_epoch -
                       std::chrono::floor<std::chrono::microseconds>(
                           context_->now - declared.at)};
  bool stored = declared.stored;
  // The schedule of a pod that has left must not decide when the job is
  // overdue.
  if (const JobRecord* const record = job.known->record.get();
      record != nullptr && !HasSchedule(*record, *call.job) && view_->fresh()) {
    const std::string& nonce = record->stored_by;
    const Peer* const peer = view_->FindPeer(
        context_->names.Member(nonce.substr(0, nonce.rfind(':'))));
    stored = stored && peer != nullptr && !peer->uid.empty();
  }
  return {call.job.get(), declared.since.value_or(since), stored};
}

// By this pod's clock, and negative if it is past. At most kLongestSleep either
// way.
Duration Jobs::UntilDue(const Job& job, const Call& call) const {
  const JobRecord* const record = job.known->record.get();
  if (record == nullptr) return -kLongestSleep;
  const Entry* const lock = view_->Find(context_->names.Lock(job.key));
  if (IsRunning(*record) && view_->fresh() && lock != nullptr &&
      lock->owner != nullptr &&
      IsNonceOf(record->current->holder, lock->owner->identity)) {
    return kLongestSleep;
  }
  if (context_->now >= job.next_stall_check &&
      OwedDespiteStall(*record, *call.job, context_->moment.wall) !=
          record->owed) {
    return -kLongestSleep;
  }
  constexpr auto kLimit =
      std::chrono::floor<std::chrono::microseconds>(kLongestSleep);
  return std::clamp(TurnDueAt(*record, DeclarationOf(job, call)).since_epoch -
                        context_->moment.wall.since_epoch,
                    -kLimit, kLimit);
}

Time Jobs::AwaitTurn(Job* job) {
  if (job->callers.empty()) return kNever;
  // If the read fails, a turn finds out whether that is a setup error.
  if (job->known->changes == 0 && job->lease.failures() == 0) {
    Read(job);
    return kNever;
  }
  const Time now = context_->now;
  const auto caller = std::ranges::min_element(
      job->callers, {}, [&](const Call& call) { return UntilDue(*job, call); });
  Time at = std::max(now + UntilDue(*job, *caller), job->known->changed_at) +
            job->delay;
  if (view_->Find(context_->names.Lock(job->key)) != nullptr) at += kTurnTakes;
  at = std::max(at, job->not_before);
  if (now < at) return at;
  job->turn = std::move(*caller);
  job->callers.erase(caller);
  job->lease.Forget();
  if (locks_->Admit(*job->turn)) {
    grants_->Add<JobGrant>(locks_, limit_warnings_, *job->turn);
  }
  context_->Wake(Topic::kJob, context_->names.Lock(job->key));
  return kNever;
}

void Jobs::GiveBack(JobGrant* grant, Job* job) {
  grant->GiveBack();
  job->callers.insert(job->callers.begin(), *std::exchange(job->turn, {}));
}

Time Jobs::ExpireDeclarations(Job* job) const {
  Time next = kNever;
  for (auto entry = job->declared.begin(); entry != job->declared.end();) {
    const std::string& name = entry->first;
    Time& until = entry->second.needed_until;
    if (!(job->turn && NameOfSchedule(*job->turn) == name) &&
        std::ranges::count(job->callers, name, &NameOfSchedule) == 0) {
      until = std::min(until, context_->now + kDeclarationLasts);
    }
    if (until <= context_->now) {
      entry = job->declared.erase(entry);
    } else {
      next = std::min(next, until);
      ++entry;
    }
  }
  return next;
}

bool Jobs::Settled() const {
  return std::ranges::none_of(jobs_, [](const auto& named) {
    return named.second.attempt || named.second.failed_start;
  });
}

}  // namespace tenure::group
