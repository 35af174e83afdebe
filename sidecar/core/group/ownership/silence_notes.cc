#include "sidecar/core/group/ownership/silence_notes.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/group/canary.h"

namespace tenure::group {
namespace {

constexpr Duration kRetryDeletion = std::chrono::seconds(10);

}  // namespace

// The version of the member's Lease (S18a). Without a Lease, the versions of
// the records that a 404 has covered (S18b).
std::string SilenceNotes::StateOf(const Peer& peer) const {
  if (GROUP_CANARY(kTrustsAnySilence)) return "any";
  const Options& options = context_->options;
  if (!peer.uid.empty()) {
    return options.hash(peer.uid + ":" + std::to_string(peer.version) + ":" +
                        peer.mark);
  }
  std::string records;
  for (const auto& [name, entry] : view_->Under(options.group + ".")) {
    if (entry.owner != &peer || entry.deleted) continue;
    records += "," + entry.uid + ":" + std::to_string(entry.version);
  }
  return options.hash(records);
}

Time SilenceNotes::Reaches(const Peer& peer, Duration length) const {
  const auto notes = view_->NotesAbout(peer.name);
  if (notes.empty() || context_->rollbacks() > 0) return kNever;
  const std::string state = StateOf(peer);
  Time earliest = kNever;
  for (const auto& [name, note] : notes) {
    if (note.silence.state != state) continue;
    earliest = std::min(
        earliest, After(note.seen, AtLeastZero(length - note.silence.length)));
  }
  return earliest;
}

void SilenceNotes::Store(const Peer& peer, Duration length) {
  const Options& options = context_->options;
  Object note;
  note.name = context_->names.Notes(peer.name) + options.hash(options.identity);
  note.holder = options.identity;
  note.mark = WriteMark(options.identity,
                        {context_->random.Next(), options.entropy[1]});
  note.seconds = options.lease_duration_seconds;
  note.key = SilenceText({StateOf(peer), length}, options.drift_ppm);
  if (Send(Request::Verb::kCreate, std::move(note))) stored_.insert(peer.name);
}

void SilenceNotes::Sweep(const std::string& member) {
  const auto notes = view_->NotesAbout(member);
  if (notes.empty() || !view_->fresh()) return;
  if (context_->now < next_sweep_) {
    return context_->agenda.Add({Topic::kPeer, member}, next_sweep_);
  }
  const Peer* const peer = view_->FindPeer(member);
  const std::string state = peer == nullptr ? "" : StateOf(*peer);
  const Note* longest = nullptr;
  for (const auto& [name, note] : notes) {
    if (note.silence.state == state &&
        (longest == nullptr || note.silence.length > longest->silence.length)) {
      longest = &note;
    }
  }
  for (const auto& [name, note] : notes) {
    if (&note == longest || in_flight_.contains(name)) continue;
    Object needless;
    needless.name = name;
    needless.uid = note.uid;
    Send(Request::Verb::kDelete, std::move(needless));
  }
}

bool SilenceNotes::Send(Request::Verb verb, Object note) {
  const Task task{Topic::kPeer, context_->names.MemberOfNote(note.name)};
  if (!context_->outbox.Admit(task, Outbox::Queue::kCleanup, context_->now)) {
    return false;
  }
  in_flight_.insert(note.name);
  Request request;
  request.verb = verb;
  request.object = std::move(note);
  context_->outbox.Send(task, std::move(request));
  return true;
}

void SilenceNotes::On(const Request& request, const Response& response) {
  in_flight_.erase(request.object.name);
  if (request.verb == Request::Verb::kDelete) {
    const bool gone = response.result ||
                      response.result.error().code == ErrorCode::kNotFound ||
                      response.result.error().code == ErrorCode::kConflict;
    if (gone) return view_->Remove(request.object);
    ++context_->stats.request_failures;
    next_sweep_ = context_->now + kRetryDeletion;
    context_->Wake(Topic::kPeer,
                   context_->names.MemberOfNote(request.object.name));
  } else if (!response.result) {
    ++context_->stats.request_failures;
    context_->out.notices.push_back(
        {true, "Could not tell later pods how long a member has been silent",
         request.object.name, response.result.error().message});
  }
}

}  // namespace tenure::group
