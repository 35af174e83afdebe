#include "sidecar/group/runs.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "sidecar/authority/lease_record.h"
#include "sidecar/group/canary.h"
#include "sidecar/group/run_eviction.h"

namespace tenure::group {
namespace {

using Outcome = Reply::Outcome;
using State = Grant::State;
using Verb = Request::Verb;

constexpr Duration kRetryUnanswered = std::chrono::milliseconds(250);
constexpr Duration kRetryAnswered = std::chrono::seconds(1);
constexpr std::chrono::hours kRecent{1};
constexpr Duration kBetweenEvictionWarnings = std::chrono::minutes(1);
// So that no write forgets a run that it adds.
constexpr std::size_t kMaxResultsInAWrite = 64;

Verb WriteVerb(const Object& lease) {
  return lease.uid.empty() ? Verb::kCreate : Verb::kUpdate;
}

bool HasRowOf(const KeyRuns& runs, const Grant& grant) {
  return std::ranges::find(runs, grant.facts.holder, &KeyRun::holder) !=
         runs.end();
}

}  // namespace

void Runs::Follow(const std::string& id) {
  const Grant* const grant = grants_->Find(id);
  if (grant != nullptr && grant->has_record()) {
    const std::string& name = lease_of_[id] =
        context_->names.Runs(grant->facts.key);
    leases_[name].runs.try_emplace(id);
    context_->Wake(Topic::kRunLease, name);
  } else if (const auto gone = lease_of_.extract(id)) {
    leases_.at(gone.mapped()).runs.erase(id);
    context_->Wake(Topic::kRunLease, gone.mapped());
  }
}

void Runs::Advance(const std::string& name) {
  Lease& lease = leases_.at(name);
  if (lease.in_flight) return;
  if (lease.runs.empty() && !GROUP_CANARY(kRunTrustsCache)) {
    turns_.End(name);
    return lease.stored.reset();
  }
  if (context_->now < lease.retry_at) {
    return context_->agenda.Add({Topic::kRunLease, name}, lease.retry_at);
  }
  bool reads = false;
  bool probes = false;
  bool records = false;
  std::vector<Grant*> ended;
  for (const auto& [id, run] : lease.runs) {
    Grant* const grant = grants_->Find(id);  // Follow may be behind
    if (grant == nullptr || grant->AwaitsProof() ||
        (grant->state != State::kVerifying &&
         grant->state != State::kRecording)) {
      continue;
    }
    if (!lease.stored ||
        (run.read != Run::Read::kDone && !GROUP_CANARY(kRunTrustsCache))) {
      reads = true;
      records |= grant->state == State::kRecording;
    } else if (grant->state == State::kVerifying) {
      probes |= Start(lease, grant);
    } else if (Finish(lease.stored->runs, run, grant)) {
      records = true;
      ended.push_back(grant);
    }
  }
  if (!records) turns_.End(name);
  const bool waits = records && !turns_.MayWrite(name);
  if (!ended.empty() && !waits) {
    if (Admit(name)) WriteResults(ended, &lease);
  } else if (probes) {
    if (!Admit(name)) return;
    Object probe = *lease.stored;
    LeaveRoomForOlderMembers(&probe.runs);
    Send(WriteVerb(*lease.stored), std::move(probe), &lease);
  } else if (reads && Admit(name)) {
    Object object;
    object.name = name;
    Send(Verb::kRead, std::move(object), &lease);
  }
}

bool Runs::Start(const Lease& lease, Grant* grant) {
  const auto done =
      FindSuccess(lease.stored->runs, grant->facts.key, grant->run);
  if (done) {
    grants_->Skip(grant, *done);
  } else if (!lease.writable) {
    return true;  // a write without a result shows that one can be stored
  } else if (context_->certainty.certainty == Certainty::kHeld) {
    grants_->Confirm(grant);
  } else {
    grants_->Withdraw(grant);
  }
  return false;
}

// A lost attempt and a success make a repeat. The member that stores the later
// of the two counts it.
bool Runs::Finish(const RunRecords& records, const Run& run, Grant* grant) {
  const std::string& key = grant->facts.key;
  const KeyRun* const row = FindRun(records.rows, key, grant->run);
  const bool done = FindSuccess(records, key, grant->run).has_value();
  const bool lost = grant->IsLostAttempt();
  // A digest names no holder. After a write of ours, it is taken for ours.
  const bool stored =
      run.write == Run::Write::kStored ||
      HasRowOf(lost ? records.lost : records.rows, *grant) ||
      (!lost && run.write == Run::Write::kUnknown && done && row == nullptr);
  if (!stored && (lost || !done)) return true;
  const std::string subject = "run " + grant->run;
  const std::string other = row != nullptr && row->code == 0
                                ? std::string(PodOf(row->holder))
                                : "another caller";
  if (lost && done) {
    CountRepeat(*grant,
                subject + " lost its lock, and " + other + " has completed it");
  }
  if (grant->code != 0) {
    grants_->Release(grant, grant->unlock, Outcome::kOk);
  } else if (lost) {
    grants_->Release(grant, grant->unlock, Outcome::kLost,
                     subject +
                         " is not recorded, because its lock was removed "
                         "while it worked");
  } else if (stored) {
    if (const KeyRun* const first = FindRun(records.lost, key, grant->run)) {
      CountRepeat(*grant, subject + " had lost its lock in " +
                              std::string(PodOf(first->holder)) +
                              ", and is now completed");
    }
    grants_->Release(grant, grant->unlock, Outcome::kRecorded);
  } else {
    const std::string text =
        subject + " was done twice: " + other + " has also completed it";
    CountRepeat(*grant, text);
    grants_->Release(grant, grant->unlock, Outcome::kRepeated, text);
  }
  return false;
}

void Runs::CountRepeat(const Grant& grant, const std::string& text) {
  ++context_->stats.runs_repeated;
  context_->out.notices.push_back(
      {true, "A run was repeated", grant.name, text});
}

void Runs::WriteResults(const std::vector<Grant*>& ended, Lease* lease) {
  Object written = *lease->stored;
  RunRecords& records = written.runs;
  const WallTime now = context_->moment.wall;
  for (const Grant* const grant :
       ended | std::views::take(kMaxResultsInAWrite)) {
    KeyRun row{grant->facts.key, grant->run, now, grant->facts.holder,
               grant->code};
    if (grant->IsLostAttempt()) {
      row.code = std::max(row.code, 1);
      records.lost.insert(records.lost.begin(), row);
    }
    written.results.push_back(row);
    if (!FindSuccess(records, row.key, row.id)) {
      AddRun(std::move(row), &records.rows);
    }
    lease->runs.at(grant->facts.grant).writing = true;
  }
  const Readers readers =
      view_->HasOlderMember() ? Readers::kNeedRows : Readers::kReadDigests;
  lease->recent_evictions =
      std::ranges::count_if(Evict(readers, &records), [now](WallTime end) {
        return now.since_epoch - end.since_epoch < kRecent;
      });
  const Verb verb = WriteVerb(written);
  Send(verb, std::move(written), lease);
}

bool Runs::Admit(const std::string& name) {
  return context_->outbox.Admit({Topic::kRunLease, name},
                                Outbox::Queue::kCleanup, context_->now);
}

void Runs::Send(Verb verb, Object object, Lease* lease) {
  const Task task{Topic::kRunLease, object.name};
  lease->in_flight = true;
  for (auto& [id, run] : lease->runs) {
    if (verb == Verb::kRead && run.read == Run::Read::kDue) {
      run.read = Run::Read::kSent;
    }
  }
  Request request;
  request.verb = verb;
  request.object = std::move(object);
  context_->outbox.Send(task, std::move(request));
}

void Runs::On(const Request& request, const Response& response) {
  const std::string& name = request.object.name;
  const bool read = request.verb == Verb::kRead;
  Lease& lease = leases_.at(name);
  lease.in_flight = false;
  lease.stored.reset();
  context_->Wake(Topic::kRunLease, name);
  if (!read) OnWritten(request, response, &lease);
  if (!response.result) {
    const StoreError& error = response.result.error();
    if (error.code == ErrorCode::kConflict) {
      // Kubernetes checks permissions before versions.
      lease.writable = lease.writable || request.verb == Verb::kUpdate;
      return turns_.OnConflict(name);
    }
    if (!read || error.code != ErrorCode::kNotFound) {
      return OnError(name, error, &lease);
    }
    lease.stored = request.object;
    lease.writable = false;
  } else if (const Object& found = response.result->objects.front();
             found.runs_unreadable) {
    return OnError(name,
                   {ErrorCode::kRefused,
                    "the runs on the Lease " + name +
                        " cannot be decoded; repair its annotation, or delete "
                        "it to forget them"},
                   &lease);
  } else if (!read && found.runs != request.object.runs) {
    return OnError(name, ChangedByAdmission(name), &lease);
  } else {
    lease.stored = found;
    lease.writable = lease.writable || !read;
  }
  for (auto& [id, run] : lease.runs) {
    if (run.read == Run::Read::kSent) run.read = Run::Read::kDone;
  }
}

void Runs::OnWritten(const Request& request, const Response& response,
                     Lease* lease) {
  const RunRecords& sent = request.object.runs;
  const bool stored =
      response.result && response.result->objects.front().runs == sent;
  const bool may_be_applied = response.result || response.result.error().code ==
                                                     ErrorCode::kOutcomeUnknown;
  for (auto& [id, run] : lease->runs) {
    if (!std::exchange(run.writing, false)) continue;
    if (stored) {
      run.write = Run::Write::kStored;
    } else if (may_be_applied) {
      run.write = Run::Write::kUnknown;
    }
  }
  const std::int64_t evictions = std::exchange(lease->recent_evictions, 0);
  if (request.object.results.empty()) return;
  if (may_be_applied) {
    context_->outbox.ChargeRunWrite(EncodedSize(sent), context_->stats.members,
                                    context_->now);
  }
  if (!stored) return;
  turns_.End(request.object.name);
  context_->stats.recent_runs_evicted += evictions;
  if (evictions == 0 || context_->now < next_warning_) return;
  next_warning_ = context_->now + kBetweenEvictionWarnings;
  context_->out.notices.push_back(
      {true, "Evicted a run that is less than an hour old", request.object.name,
       "it runs again if it is requested; at this rate, use a unique key in "
       "your database"});
}

void Runs::OnError(const std::string& name, const StoreError& error,
                   Lease* lease) {
  ++context_->stats.request_failures;
  const Duration pause =
      Answered(error.code) ? kRetryAnswered : kRetryUnanswered;
  lease->retry_at = context_->now + pause + context_->Jitter(pause);
  lease->writable = false;
  turns_.End(name);
  for (const auto& [id, run] : lease->runs) {
    Grant* const grant = grants_->Find(id);
    grant->error = error;
    context_->Wake(Topic::kGrant, id);
  }
}

}  // namespace tenure::group
