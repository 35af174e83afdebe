#include "sidecar/group/runs.h"

#include <chrono>
#include <utility>

#include "sidecar/authority/lease_record.h"
#include "sidecar/group/canary.h"

namespace tenure::group {
namespace {

using Outcome = Reply::Outcome;
using State = Grant::State;
using Verb = Request::Verb;

constexpr Duration kRetryUnanswered = std::chrono::milliseconds(250);
constexpr Duration kRetryAnswered = std::chrono::seconds(1);

}  // namespace

void Runs::Follow(const std::string& id) {
  const Grant* const grant = grants_->Find(id);
  if (grant != nullptr && grant->has_record()) {
    const std::string& name = lease_of_[id] =
        context_->names.Runs(grant->facts.key);
    leases_[name].runs.try_emplace(id, Read::kDue);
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
    return lease.stored.reset();
  }
  if (context_->now < lease.retry_at) {
    return context_->agenda.Add({Topic::kRunLease, name}, lease.retry_at);
  }
  bool reads = false;
  std::optional<Object> written;
  for (const auto& [id, read] : lease.runs) {
    Grant* const grant = grants_->Find(id);  // Follow may be behind
    if (grant == nullptr || (grant->state != State::kVerifying &&
                             grant->state != State::kRecording)) {
      continue;
    }
    if (!lease.stored ||
        (read != Read::kDone && !GROUP_CANARY(kRunTrustsCache))) {
      reads = true;
    } else if (Settle(lease, grant)) {
      if (!written) written = lease.stored;
      if (grant->state != State::kRecording) continue;
      AddRun({grant->facts.key, grant->run, context_->moment.wall,
              grant->facts.holder, grant->code},
             &written->runs);
    }
  }
  if (written) {
    const Verb verb = written->uid.empty() ? Verb::kCreate : Verb::kUpdate;
    Send(verb, *std::move(written), &lease);
  } else if (reads) {
    Object object;
    object.name = name;
    Send(Verb::kRead, std::move(object), &lease);
  }
}

bool Runs::Settle(const Lease& lease, Grant* grant) {
  const KeyRun* const listed =
      FindRun(lease.stored->runs, grant->facts.key, grant->run);
  const bool done = listed != nullptr && listed->code == 0;
  const std::string run = "run " + grant->run;
  if (grant->state == State::kVerifying) {
    if (done) {
      grants_->Refuse(grant, Outcome::kDone, run + " is recorded as done");
    } else if (!lease.writable) {
      return true;  // a write that changes nothing shows that it can be stored
    } else if (context_->certainty.certainty == Certainty::kHeld) {
      grants_->Confirm(grant);
    } else {
      grants_->Withdraw(grant);
    }
    return false;
  }
  const bool own = listed != nullptr && listed->holder == grant->facts.holder;
  if (!own && !done) return true;
  if (grant->code != 0) {
    grants_->Release(grant, grant->unlock, Outcome::kOk);
  } else if (own) {
    grants_->Release(grant, grant->unlock, Outcome::kRecorded);
  } else {
    const std::string text =
        run + " was done twice: " + std::string(PodOf(listed->holder)) +
        " has also completed it";
    ++context_->stats.runs_repeated;
    context_->out.notices.push_back(
        {true, "A run was repeated", grant->name, text});
    grants_->Release(grant, grant->unlock, Outcome::kRepeated, text);
  }
  return false;
}

void Runs::Send(Verb verb, Object object, Lease* lease) {
  const Task task{Topic::kRunLease, object.name};
  if (!context_->outbox.Admit(task, Outbox::Queue::kCleanup, context_->now)) {
    return;
  }
  lease->in_flight = true;
  for (auto& [id, read] : lease->runs) {
    if (verb == Verb::kRead && read == Read::kDue) read = Read::kSent;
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
  if (!response.result) {
    const StoreError& error = response.result.error();
    if (error.code == ErrorCode::kConflict) return;
    if (!read || error.code != ErrorCode::kNotFound) {
      return OnError(error, &lease);
    }
    lease.stored = request.object;
    lease.writable = false;
  } else if (const Object& found = response.result->objects.front();
             found.runs_unreadable) {
    return OnError({ErrorCode::kRefused,
                    "the runs on the Lease " + name +
                        " cannot be decoded; repair its annotation, or delete "
                        "it to forget them"},
                   &lease);
  } else if (!read && found.runs != request.object.runs) {
    return OnError(ChangedByAdmission(name), &lease);
  } else {
    lease.stored = found;
    lease.writable = lease.writable || !read;
  }
  for (auto& [id, state] : lease.runs) {
    if (state == Read::kSent) state = Read::kDone;
  }
}

void Runs::OnError(const StoreError& error, Lease* lease) {
  ++context_->stats.request_failures;
  const Duration pause =
      Answered(error.code) ? kRetryAnswered : kRetryUnanswered;
  lease->retry_at = context_->now + pause + context_->Jitter(pause);
  lease->writable = false;
  for (const auto& [id, read] : lease->runs) {
    Grant* const grant = grants_->Find(id);
    grant->error = error;
    context_->Wake(Topic::kGrant, id);
  }
}

}  // namespace tenure::group
