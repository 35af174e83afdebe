#include "sidecar/core/group/ownership/expiry.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/group/canary.h"
#include "sidecar/support/base/backoff.h"

namespace tenure::group {
namespace {

constexpr Duration kJitter = std::chrono::milliseconds(300);
constexpr Duration kRetry = backoff::kMemberLease.Pause(0);
constexpr Duration kTimeToLeave = std::chrono::seconds(3);

}  // namespace

Expiry::Expiry(Context* context, View* view)
    : context_(context),
      view_(view),
      own_name_(context->names.Member(context->options.identity)) {}

Duration Expiry::WaitFor(const Context& context, const Peer& peer) {
  const std::int32_t own = context.options.lease_duration_seconds;
  if (GROUP_CANARY(kWaitsOwnDuration)) return context.TakeOver(own);
  return context.TakeOver(std::max({own, peer.seconds, peer.lease_seconds}));
}

void Expiry::Refresh(const std::string& name) {
  suspects_[name].read_due = true;
  context_->Wake(Topic::kPeer, name);
}

void Expiry::SetCutOff(bool cut_off) {
  if (cut_off) {
    cut_off_since_ = std::min(cut_off_since_, context_->now);
  } else if (cut_off_since_ != kNever) {
    view_->RestartWaits(context_->now - std::exchange(cut_off_since_, kNever));
  }
}

void Expiry::Drain() {
  drain_until_ = After(context_->now, context_->options.drain_timeout);
  for (const auto& [name, peer] : view_->peers()) {
    context_->Wake(Topic::kPeer, name);
  }
}

bool Expiry::Drained() const {
  const auto under_way = [this](const auto& named) {
    const Peer& peer = named.second;
    return Obstructs(peer) && context_->now < GiveUpAt(peer);
  };
  return notes_.Settled() &&
         (!view_->fresh() || std::ranges::none_of(view_->peers(), under_way));
}

// Whether `peer` is silent, and a proof would remove its Lease or a record.
bool Expiry::Obstructs(const Peer& peer) const {
  if (peer.name == own_name_ || view_->IsLive(peer)) return false;
  const auto freed = [&](const auto& named) {
    const Entry& entry = named.second;
    return entry.owner == &peer && entry.serial > peer.expired &&
           !entry.deleted && !entry.ended &&
           view_->HoldLeft(entry) <= Duration{0};
  };
  return !peer.uid.empty() ||
         (peer.newest > peer.expired &&
          std::ranges::any_of(view_->Under(context_->options.group + "."),
                              freed));
}

// When the state of `peer` will have lasted for W.
Time Expiry::ProofDue(const Peer& peer) const {
  const Duration wait = WaitFor(*context_, peer);
  const Time own = After(peer.unchanged_since, wait);
  return peer.renewed ? own : std::min(own, notes_.Reaches(peer, wait));
}

// Until when a draining member observes `peer`.
Time Expiry::GiveUpAt(const Peer& peer) const {
  const Time due = ProofDue(peer);
  const Time latest = drain_until_ - kTimeToLeave;
  if (due < latest) return std::min(After(due, kProofMargin), latest);
  const Duration timeout = context_->options.drain_timeout;
  return std::min(peer.unchanged_since, drain_until_ - timeout) +
         LeastObservation(timeout);
}

// S23.
void Expiry::LeaveNote(const Peer& peer, const Suspect& suspect) {
  if (notes_.Stored(peer) || !Obstructs(peer)) return;
  const Time now = context_->now;
  if (now < GiveUpAt(peer)) {
    return context_->agenda.Add({Topic::kPeer, peer.name}, GiveUpAt(peer));
  }
  const bool covered = suspect.absence_covers >= peer.newest;
  const Time due =
      peer.uid.empty() ? AbsenceOverAt(peer, suspect) : ProofDue(peer);
  if ((peer.uid.empty() && !covered) ||
      context_->certainty().certainty != Certainty::kHeld) {
    return;
  }
  notes_.Store(peer, WaitFor(*context_, peer) - AtLeastZero(due - now));
}

void Expiry::Advance(const std::string& name) {
  notes_.Sweep(name);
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
  if (context_->draining) LeaveNote(*peer, suspect);
  if (!view_->fresh() && !suspect.read_due) return;
  if (context_->now < suspect.retry_at) {
    return context_->agenda.Add(task, suspect.retry_at);
  }
  const bool unexplained = peer->uid.empty() && peer->newest > peer->expired &&
                           suspect.absent_since == kNever;
  if (suspect.read_due || unexplained) {
    return Send(Request::Verb::kRead, *peer, &suspect);
  }
  if (peer->uid.empty() || cut_off_since_ != kNever) return;
  const Time dead_at = After(ProofDue(*peer), suspect.jitter);
  if (context_->now < dead_at) return context_->agenda.Add(task, dead_at);
  Send(Request::Verb::kDelete, *peer, &suspect);
}

// S18b. A note covers all of the peer's records, and so all that our 404 does.
Time Expiry::AbsenceOverAt(const Peer& peer, const Suspect& suspect) const {
  const Duration wait =
      GROUP_CANARY(kAbsentIsDead) ? Duration{0} : WaitFor(*context_, peer);
  const Time own = After(suspect.absent_since, wait);
  if (own == kNever || !peer.uid.empty()) return own;
  return std::min(own, notes_.Reaches(peer, wait));
}

// Returns when it is due again.
Time Expiry::AwaitAbsence(const Peer& peer, Suspect* suspect) {
  const Time over_at = AbsenceOverAt(peer, *suspect);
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
  if (context_->names.KindOf(name) != Kind::kMember) {
    return notes_.On(request, response);
  }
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
