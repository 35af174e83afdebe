#include "sidecar/group/expiry.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/group/canary.h"

namespace tenure::group {
namespace {

constexpr Duration kJitter = std::chrono::milliseconds(300);
constexpr Duration kRetry = std::chrono::seconds(1);
constexpr Duration kTimeToLeave = std::chrono::seconds(3);

}  // namespace

Expiry::Expiry(Context* context, View* view)
    : context_(context),
      view_(view),
      own_name_(context->names.Member(context->options.identity)) {}

void Expiry::Refresh(const std::string& name) {
  suspects_[name].read_due = true;
  context_->Wake(Topic::kPeer, name);
}

bool Expiry::Proving(Time limit) const {
  const auto under_way = [&](const Peer& peer) {
    const Time due = After(peer.unchanged_since, view_->WaitFor(peer));
    const Time end = std::min(After(due, kProofMargin), limit - kTimeToLeave);
    return peer.name != own_name_ && !view_->IsLive(peer) && due < end &&
           context_->now < end;
  };
  // Without a Lease to delete, a proof must free a record.
  const auto frees = [&](const auto& named) {
    const Entry& entry = named.second;
    return entry.owner != nullptr && entry.serial > entry.owner->expired &&
           !entry.ended && view_->HoldLeft(entry) <= Duration{0} &&
           under_way(*entry.owner);
  };
  return view_->fresh() &&
         (std::ranges::any_of(view_->peers(),
                              [&](const auto& named) {
                                return !named.second.uid.empty() &&
                                       under_way(named.second);
                              }) ||
          std::ranges::any_of(view_->Under(context_->options.group + "."),
                              frees));
}

void Expiry::Advance(const std::string& name) {
  if (name == own_name_) return;
  const auto [found, added] = suspects_.try_emplace(name);
  Suspect& suspect = found->second;
  if (added) suspect.jitter = context_->Jitter(kJitter);
  if (suspect.in_flight) return;
  const Peer* const peer = view_->FindPeer(name);
  if (peer == nullptr) {
    suspects_.erase(found);
    return;
  }
  const Task task{Topic::kPeer, name};
  context_->agenda.Add(task, AwaitAbsence(*peer, &suspect));
  if (!view_->fresh() && !suspect.read_due) return;
  if (context_->now < suspect.retry_at) {
    return context_->agenda.Add(task, suspect.retry_at);
  }
  const bool unexplained = peer->uid.empty() && peer->newest > peer->expired &&
                           suspect.absent_since == kNever;
  if (suspect.read_due || unexplained) {
    return Send(Request::Verb::kRead, *peer, &suspect);
  }
  if (peer->uid.empty()) return;
  const Time dead_at =
      After(peer->unchanged_since, view_->WaitFor(*peer) + suspect.jitter);
  if (context_->now < dead_at) return context_->agenda.Add(task, dead_at);
  Send(Request::Verb::kDelete, *peer, &suspect);
}

// S18b. Returns when it is due again.
Time Expiry::AwaitAbsence(const Peer& peer, Suspect* suspect) {
  const Time over_at =
      After(suspect->absent_since,
            GROUP_CANARY(kAbsentIsDead) ? Duration{0} : view_->WaitFor(peer));
  if (context_->now < over_at) return over_at;
  suspect->absent_since = kNever;
  view_->Expire(peer.name, GROUP_CANARY(kExpiresLaterRecords)
                               ? view_->serial()
                               : suspect->absence_covers);
  return kNever;
}

void Expiry::Send(Request::Verb verb, const Peer& peer, Suspect* suspect) {
  const Task task{Topic::kPeer, peer.name};
  if (!context_->outbox.Admit(task, Outbox::Queue::kCleanup, context_->now)) {
    return;
  }
  suspect->in_flight = true;
  suspect->covers = view_->serial();
  Request request;
  request.verb = verb;
  request.object.name = peer.name;
  request.object.uid = peer.uid;
  if (!GROUP_CANARY(kTrustsTheWatch)) request.object.version = peer.version;
  context_->outbox.Send(task, std::move(request));
}

void Expiry::On(const Request& request, const Response& response) {
  const std::string& name = request.object.name;
  Suspect& suspect = suspects_[name];
  suspect.in_flight = suspect.read_due = false;
  context_->Wake(Topic::kPeer, name);
  const bool read = request.verb == Request::Verb::kRead;
  if (response.result && read) {
    view_->NoteLease(response.result->objects.front());
    suspect.retry_at = context_->now + kRetry;
    return;
  }
  if (response.result) {  // S18a
    ++context_->stats.expired_members;
    context_->out.notices.push_back({false, "Removed a dead member", name, ""});
    view_->Expire(name, suspect.covers);
    view_->NoteNoLease(name, request.object.uid);
    return;
  }
  const ErrorCode code = response.result.error().code;
  if (code == ErrorCode::kNotFound) {
    view_->NoteNoLease(name, request.object.uid);
    if (read && suspect.absent_since == kNever) {
      suspect.absent_since = context_->now;
      suspect.absence_covers = suspect.covers;
    }
    return;
  }
  suspect.read_due = true;
  if (code == ErrorCode::kConflict) return;
  ++context_->stats.request_failures;
  suspect.retry_at = context_->now + kRetry + suspect.jitter;
}

}  // namespace tenure::group
