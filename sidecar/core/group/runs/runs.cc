#include "sidecar/core/group/runs/runs.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/canary.h"
#include "sidecar/core/group/runs/run_eviction.h"

namespace tenure::group {
namespace {

using Outcome = Reply::Outcome;
using State = Grant::State;
using Verb = Request::Verb;

constexpr std::chrono::hours kRecent{1};
// So that no write forgets a run that it adds.
constexpr std::size_t kMaxResultsInAWrite = 64;

bool HasRowOf(const KeyRuns& runs, const RunGrant& grant) {
  return std::ranges::find(runs, grant.facts().holder, &KeyRun::holder) !=
         runs.end();
}

}  // namespace

void Runs::Acquire(const Call& call) {
  if (locks_->Admit(call)) {
    grants_->Add<RunGrant>(locks_, limit_warnings_, call);
  }
}

void Runs::Follow(const std::string& id) {
  const RunGrant* const grant = grants_->Find<RunGrant>(id);
  if (grant != nullptr && grant->has_record()) {
    const std::string& name = lease_of_[id] =
        context_->names.Runs(grant->facts().key);
    leases_.try_emplace(name, context_, name)
        .first->second.runs.try_emplace(id);
    context_->Wake(Topic::kRunLease, name);
  } else if (const auto gone = lease_of_.extract(id)) {
    leases_.at(gone.mapped()).runs.erase(id);
    context_->Wake(Topic::kRunLease, gone.mapped());
  }
}

void Runs::Advance(const std::string& name) {
  Lease& lease = leases_.at(name);
  if (lease.shared.in_flight()) return;
  if (lease.runs.empty() && !GROUP_CANARY(kRunTrustsCache)) {
    turns_.End(name);
    return lease.shared.Forget();
  }
  if (context_->now < lease.shared.retry_at()) {
    return context_->agenda.Add({Topic::kRunLease, name},
                                lease.shared.retry_at());
  }
  bool reads = false;
  bool probes = false;
  bool records = false;
  std::vector<RunGrant*> ended;
  for (const auto& [id, run] : lease.runs) {
    RunGrant* const grant =
        grants_->Find<RunGrant>(id);  // Follow may be behind
    if (grant == nullptr ||
        (grant->state() != State::kVerifying &&
         grant->state() != State::kRecording) ||
        grant->award()->AwaitsProof()) {
      continue;
    }
    if (!lease.shared.stored() ||
        (run.read != Run::Read::kDone && !GROUP_CANARY(kRunTrustsCache))) {
      reads = true;
      records |= grant->state() == State::kRecording;
    } else if (grant->state() == State::kVerifying) {
      probes |= Start(lease, grant);
    } else if (Finish(lease.shared.stored()->runs, run, grant)) {
      records = true;
      ended.push_back(grant);
    }
  }
  if (!records) turns_.End(name);
  const bool waits = records && !turns_.MayWrite(name);
  if (!ended.empty() && !waits) {
    if (lease.shared.Admit()) WriteResults(ended, &lease);
  } else if (probes) {
    if (lease.shared.Admit()) lease.shared.Write(*lease.shared.stored());
  } else if (reads && lease.shared.Admit()) {
    Read(&lease);
  }
}

bool Runs::Start(const Lease& lease, RunGrant* grant) {
  const auto done = FindSuccess(lease.shared.stored()->runs, grant->facts().key,
                                grant->run());
  if (done) {
    grant->Skip(*done);
  } else if (!lease.writable) {
    return true;  // a write without a result shows that one can be stored
  } else if (context_->MemberIsHeld()) {
    grant->Confirm();
  } else {
    grant->Withdraw();
  }
  return false;
}

// A lost attempt and a success make a repeat. The member that stores the later
// of the two counts it.
bool Runs::Finish(const RunRecords& records, const Run& run, RunGrant* grant) {
  const std::string& key = grant->facts().key;
  const KeyRun* const row = FindRun(records.rows, key, grant->run());
  const bool done = FindSuccess(records, key, grant->run()).has_value();
  const bool lost = grant->IsLostAttempt();
  // A digest names no holder. After a write of ours, it is taken for ours.
  const bool stored =
      run.write == Run::Write::kStored ||
      HasRowOf(lost ? records.lost : records.rows, *grant) ||
      (!lost && run.write == Run::Write::kUnknown && done && row == nullptr);
  if (!stored && (lost || !done)) return true;
  const std::string subject = "run " + grant->run();
  const std::string other = row != nullptr && row->code == 0
                                ? std::string(PodOf(row->holder))
                                : "another caller";
  if (lost && done) {
    CountRepeat(*grant,
                subject + " lost its lock, and " + other + " has completed it");
  }
  if (grant->code() != 0) {
    grant->Finish(Outcome::kOk);
  } else if (lost) {
    grant->Finish(Outcome::kLost,
                  subject +
                      " is not recorded, because its lock was removed "
                      "while it worked");
  } else if (stored) {
    if (const KeyRun* const first = FindRun(records.lost, key, grant->run())) {
      CountRepeat(*grant, subject + " had lost its lock in " +
                              std::string(PodOf(first->holder)) +
                              ", and is now completed");
    }
    grant->Finish(Outcome::kRecorded);
  } else {
    const std::string text =
        subject + " was done twice: " + other + " has also completed it";
    CountRepeat(*grant, text);
    grant->Finish(Outcome::kRepeated, text);
  }
  return false;
}

void Runs::CountRepeat(const RunGrant& grant, const std::string& text) {
  ++context_->stats.runs_repeated;
  context_->out.notices.push_back(
      {true, "A run was repeated", grant.name(), text});
}

void Runs::WriteResults(const std::vector<RunGrant*>& ended, Lease* lease) {
  Object written = *lease->shared.stored();
  RunRecords& records = written.runs;
  const WallTime now = context_->moment.wall;
  for (const RunGrant* const grant :
       ended | std::views::take(kMaxResultsInAWrite)) {
    KeyRun row{grant->facts().key, grant->run(), now, grant->facts().holder,
               grant->code()};
    if (grant->IsLostAttempt()) {
      row.code = std::max(row.code, 1);
      records.lost.insert(records.lost.begin(), row);
    }
    written.results.push_back(row);
    if (!FindSuccess(records, row.key, row.id)) {
      AddRun(std::move(row), &records.rows);
    }
    lease->runs.at(grant->facts().grant).writing = true;
  }
  lease->recent_evictions =
      std::ranges::count_if(Evict(&records), [now](WallTime end) {
        return now.since_epoch - end.since_epoch < kRecent;
      });
  lease->shared.Write(std::move(written));
}

void Runs::Read(Lease* lease) {
  for (auto& [id, run] : lease->runs) {
    if (run.read == Run::Read::kDue) run.read = Run::Read::kSent;
  }
  lease->shared.Read();
}

void Runs::On(const Request& request, const Response& response) {
  const std::string& name = request.object.name;
  const bool read = request.verb == Verb::kRead;
  Lease& lease = leases_.at(name);
  const auto result = lease.shared.On(request, response);
  if (!read) OnWritten(request, response, &lease);
  if (!result && result.error().code == ErrorCode::kConflict) {
    // Kubernetes checks permissions before versions.
    lease.writable = lease.writable || request.verb == Verb::kUpdate;
    return turns_.OnConflict(name);
  }
  if (!result) return OnError(name, result.error(), &lease);
  const Object& found = **result;
  if (found.runs_unreadable) {
    return OnError(name,
                   {ErrorCode::kRefused,
                    "the runs on the Lease " + name +
                        " cannot be decoded; repair its annotation, or delete "
                        "it to forget them"},
                   &lease);
  }
  if (!read && found.runs != request.object.runs) {
    return OnError(name, ChangedByAdmission(name), &lease);
  }
  lease.shared.Accept(found);
  lease.writable = response.result && (lease.writable || !read);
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
  if (evictions == 0 || !eviction_warnings_.Allows(context_->now)) return;
  context_->out.notices.push_back(
      {true, "Evicted a run that is less than an hour old", request.object.name,
       "it runs again if it is requested; at this rate, use a unique key in "
       "your database"});
}

void Runs::OnError(const std::string& name, const StoreError& error,
                   Lease* lease) {
  lease->shared.BackOff(Answered(error.code) ? backoff::kRunsRefused
                                             : backoff::kRuns);
  lease->writable = false;
  turns_.End(name);
  for (const auto& [id, run] : lease->runs) grants_->Find(id)->SetError(error);
}

}  // namespace tenure::group
