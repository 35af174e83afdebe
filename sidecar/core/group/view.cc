#include "sidecar/core/group/view.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "sidecar/core/group/end_of_hold.h"

namespace tenure::group {
namespace {

using std::chrono::microseconds;

constexpr microseconds kMaxAge = std::chrono::hours(1);

// The age of a time from another member's clock, which may be ahead of ours.
microseconds Age(WallTime then, WallTime now) {
  return std::max(now.since_epoch - std::max(then, WallTime{}).since_epoch,
                  microseconds{0});
}

}  // namespace

void View::Put(const Object& object) {
  const Kind kind = context_->names.KindOf(object.name);
  if (kind == Kind::kMember) {
    NoteLease(object);
  } else if (kind != Kind::kOther) {
    PutRecord(object);
  } else {
    PutNote(object);
    // After a rollback, a list shows an older version.
    jobs_.Put(object, list_ != complete_list_);
  }
}

void View::PutNote(const Object& object) {
  const std::string member = context_->names.MemberOfNote(object.name);
  const auto silence = ReadSilence(object.key, context_->options.drift_ppm);
  if (member.empty() || !silence || object.uid.empty() || object.terminating) {
    return;
  }
  Note& note = notes_[object.name];
  if (note.uid != object.uid) {
    note = {object.uid, *silence, complete_list_ == 0 ? context_->now : kNever};
  }
  note.list = list_;
  context_->Wake(Topic::kPeer, member);
}

void View::PutRecord(const Object& object) {
  if (const auto old = entries_.find(object.name); old != entries_.end()) {
    // Somebody may have edited it. S18 covers only what was seen before.
    if (old->second.uid == object.uid &&
        old->second.version == object.version &&
        // A rollback can bring back a record that we have deleted.
        !(old->second.deleted && old->second.deleted_in < list_)) {
      old->second.list = list_;
      old->second.unwatched = false;
      return;
    }
    Erase(old, old->second.uid != object.uid);
  }
  Entry& entry = entries_[object.name];
  entry.uid = object.uid;
  entry.key = object.key;
  entry.version = object.version;
  entry.serial = ++serial_;
  entry.list = list_;
  entry.since = context_->now;
  entry.shards = object.shards;
  entry.max_shards = object.max_shards;
  entry.failing = object.failing;
  entry.revision = object.revision;
  entry.proven = object.proven;
  entry.acquired = object.acquired.value_or(WallTime{});
  const WallTime wall = context_->moment.wall;
  entry.created = context_->now -
                  std::min(Age(object.acquired.value_or(wall), wall), kMaxAge);
  entry.keep_until = EndOfHold(object, wall);
  entry.watched = object.watched;
  entry.ended = object.ended.has_value();
  entry.terminating = object.terminating;
  ++context_->stats.records;
  if (context_->names.KindOf(object.name) == Kind::kWorker) {
    ++context_->stats.workers;
  }
  Changed(object.name, false);
  if (object.terminating) {
    context_->out.notices.push_back(
        {true, "A finalizer blocks the deletion of a record", object.name,
         "nobody can have it until the finalizer is removed"});
  }
  if (object.unreadable.empty() && !object.holder.empty() &&
      object.seconds > 0) {
    return Adopt(object, &entry);
  }
  context_->out.notices.push_back(
      {true, "Left a record alone that cannot be decoded", object.name,
       object.unreadable.empty() ? "it has no holder or no duration"
                                 : object.unreadable});
}

// Links the entry to its owner.
void View::Adopt(const Object& object, Entry* entry) {
  Peer& owner = PeerNamed(context_->names.Member(object.holder));
  owner.identity = object.holder;
  owner.seconds = std::max(owner.seconds, object.seconds);
  // S20 allows the deletion of an ended record without a proof.
  if (!entry->ended) owner.newest = entry->serial;
  ++owner.records;
  entry->owner = &owner;
  if (owner.uid.empty()) {
    owner.unchanged_since = context_->now;
    context_->Wake(Topic::kPeer, owner.name);
  }
  const std::int64_t own = context_->options.generation_offset;
  if (object.generation_offset.value_or(own) != own &&
      !std::exchange(owner.other_offset, true)) {
    // The hold of a pod that has left may outlast a change of the offset.
    if (!owner.uid.empty()) ++context_->stats.offset_disagrees;
    context_->out.notices.push_back(
        {true, "Members disagree on --generation-offset", object.name,
         object.holder + " has " + std::to_string(*object.generation_offset) +
             " and this sidecar has " + std::to_string(own) +
             "; give all members the same value, or generations can fall"});
  }
}

void View::Remove(const Object& object) {
  notes_.erase(object.name);
  jobs_.Remove(object);
  if (const auto found = entries_.find(object.name); found != entries_.end()) {
    Erase(found);
  } else {
    NoteNoLease(object.name, object.uid);
  }
}

void View::Erase(Entries::iterator entry, bool freed) {
  const std::string name = entry->first;
  Peer* const owner = entry->second.owner;
  const bool freed_before = entry->second.deleted;
  entries_.erase(entry);
  --context_->stats.records;
  if (context_->names.KindOf(name) == Kind::kWorker) --context_->stats.workers;
  Changed(name, freed && !freed_before);
  if (owner == nullptr) return;
  --owner->records;
  ForgetIfUnused(std::string(owner->name));
}

void View::Changed(const std::string& name, bool freed) {
  const Names& names = context_->names;
  const Kind kind = names.KindOf(name);
  context_->Wake(Topic::kRecord, name);
  jobs_.OnLockChanged(name);
  if (kind == Kind::kTicket) {
    context_->Wake(Topic::kRecord, names.LockOfTicket(name));
  } else if (kind != Kind::kLock) {
    context_->Wake(Topic::kShards);
  } else if (freed) {
    const std::string prefix = names.Tickets(name);
    for (auto ticket = entries_.lower_bound(prefix);
         ticket != entries_.end() && ticket->first.starts_with(prefix);
         ++ticket) {
      ticket->second.since = context_->now;
    }
  }
}

void View::BeginList() {
  ++list_;
  jobs_.BeginList();
}

void View::EndList(std::uint64_t version) {
  jobs_.EndList();
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto entry = next++;
    if (entry->second.list != list_) Erase(entry);
  }
  std::erase_if(
      notes_, [this](const auto& named) { return named.second.list != list_; });
  std::vector<std::pair<std::string, std::string>> absent;
  for (const auto& [name, peer] : peers_) {
    if (peer.list != list_) absent.emplace_back(name, peer.uid);
  }
  for (const auto& [name, uid] : absent) NoteNoLease(name, uid);
  Reach(version);
  complete_list_ = list_;
}

void View::Reach(std::uint64_t version) {
  version_ = version;
  context_->SawVersion(version);
}

void View::SetFresh(bool fresh) {
  context_->stats.view_fresh = fresh;
  if (std::exchange(fresh_, fresh) == fresh) return;
  for (const auto& [name, peer] : peers_) context_->Wake(Topic::kPeer, name);
  WakeSubjectsOfNotes();
  jobs_.WakeAll();
  context_->Wake(Topic::kShards);
}

void View::NoteDeleted(const std::string& name, const std::string& uid,
                       std::uint64_t version) {
  const auto found = entries_.find(name);
  if (found == entries_.end() || found->second.uid != uid ||
      (version != 0 && found->second.version != version)) {
    return;
  }
  if (found->second.unwatched) return Erase(found);
  found->second.deleted = true;
  found->second.deleted_in = list_;
  // That may be the last record to which a note refers.
  WakeSubjectsOfNotes();
  Changed(name, true);
}

void View::NoteRecord(const Object& record) {
  const auto known = entries_.find(record.name);
  // The watch has shown this version, or will never show it.
  const bool covered = known != entries_.end() &&
                       known->second.uid == record.uid &&
                       known->second.version >= record.version;
  if (covered || (record.labelled && record.version <= version_)) return;
  PutRecord(record);
  entries_.find(record.name)->second.unwatched = true;
}

Peer& View::PeerNamed(const std::string& name) {
  Peer& peer = peers_[name];
  peer.name = name;
  return peer;
}

void View::NoteLease(const Object& lease) {
  if (lease.uid.empty() || lease.version == 0) return;
  Peer& peer = PeerNamed(lease.name);
  peer.list = list_;
  peer.lease_seconds = lease.seconds;
  if (peer.uid == lease.uid && peer.version == lease.version) return;
  if (peer.uid.empty()) {
    ++context_->stats.members;
    if (peer.other_offset) ++context_->stats.offset_disagrees;
    context_->Wake(Topic::kPeer, lease.name);
  }
  peer.renewed = peer.uid == lease.uid;
  peer.uid = lease.uid;
  peer.version = lease.version;
  peer.mark = lease.mark;
  peer.restarted = false;
  peer.unchanged_since = context_->now;
  const microseconds age =
      Age(lease.renewed.value_or(WallTime{}), context_->moment.wall);
  if (peer.renewed && lease.renewed) peer.behind = std::min(age, kMaxAge);
  // A renewal that was not seen to happen is dated by its owner's clock.
  const microseconds recent = std::chrono::milliseconds(500) * lease.seconds;
  const microseconds left = peer.renewed ? recent : recent - age;
  peer.live_until = context_->now + std::max(left, microseconds{0});
}

void View::NoteNoLease(const std::string& name, const std::string& uid) {
  const auto found = peers_.find(name);
  if (found == peers_.end() || found->second.uid != uid) return;
  if (!found->second.uid.empty()) {
    --context_->stats.members;
    if (found->second.other_offset) --context_->stats.offset_disagrees;
    found->second.unchanged_since = found->second.live_until = context_->now;
    WakeRecordsOf(found->second);
    jobs_.WakeAll();
  }
  found->second.uid.clear();
  found->second.renewed = false;
  context_->Wake(Topic::kPeer, name);
  ForgetIfUnused(name);
}

void View::ForgetIfUnused(const std::string& peer) {
  const auto found = peers_.find(peer);
  if (found->second.records > 0 || !found->second.uid.empty()) return;
  context_->Wake(Topic::kPeer, peer);
  peers_.erase(found);
}

void View::Expire(const std::string& name, std::uint64_t serial) {
  const auto found = peers_.find(name);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.expired = std::max(peer.expired, serial);
  WakeRecordsOf(peer);
}

void View::RestartWaits(Duration outage) {
  for (auto& [name, peer] : peers_) {
    context_->Wake(Topic::kPeer, name);
    // A peer that has just renewed has reached the API server, too.
    if (peer.uid.empty() || IsLive(peer)) continue;
    peer.renewed = false;
    peer.unchanged_since =
        std::exchange(peer.restarted, true)
            ? std::min(peer.unchanged_since + outage, context_->now)
            : context_->now;
  }
}

void View::WakeSubjectsOfNotes() {
  for (const auto& [name, note] : notes_) {
    context_->Wake(Topic::kPeer, context_->names.MemberOfNote(name));
  }
}

void View::WakeRecordsOf(const Peer& peer) {
  if (peer.records == 0) return;
  for (const auto& [record, entry] : entries_) {
    if (entry.owner == &peer) context_->Wake(Topic::kRecord, record);
  }
}

const Entry* View::Find(const std::string& name) const {
  const auto found = entries_.find(name);
  return found == entries_.end() || found->second.deleted ? nullptr
                                                          : &found->second;
}

const Peer* View::FindPeer(const std::string& name) const {
  const auto found = peers_.find(name);
  return found == peers_.end() ? nullptr : &found->second;
}

bool View::IsOwn(const Entry& entry) const {
  return entry.owner != nullptr &&
         entry.owner->identity == context_->options.identity;
}

Duration View::HoldLeft(const Entry& entry) const {
  const Duration left = std::clamp<microseconds>(
      entry.keep_until.since_epoch - context_->moment.wall.since_epoch,
      -std::chrono::days(1), std::chrono::floor<microseconds>(kMaxHold));
  return entry.owner == nullptr ? left : left + entry.owner->behind;
}

std::vector<const Entry*> View::TicketsAhead(const std::string& lock,
                                             std::uint64_t own) const {
  std::vector<const Entry*> tickets;
  for (const auto& [name, entry] : Under(context_->names.Tickets(lock))) {
    if (IsLiveTicket(entry) && !IsOwn(entry) &&
        (own == 0 || entry.version <= own)) {
      tickets.push_back(&entry);
    }
  }
  return tickets;
}

bool View::IsLiveTicket(const Entry& ticket) const {
  return !ticket.deleted && !ticket.terminating && ticket.owner != nullptr &&
         IsLive(*ticket.owner);
}

std::vector<std::string> View::AwaitedRunLeases() const {
  const Names& names = context_->names;
  std::vector<std::string> leases;
  for (const auto& [name, entry] : Under(names.TicketsForRuns())) {
    if (IsLiveTicket(entry)) leases.push_back(names.RunsOfTicket(name));
  }
  return leases;
}

std::int32_t View::OtherShardCount(std::int32_t shards) const {
  for (const Kind kind : {Kind::kWorker, Kind::kShard}) {
    for (const auto& [name, entry] : Under(context_->names.Prefix(kind))) {
      if (!entry.deleted && entry.shards > 0 && entry.shards != shards) {
        return entry.shards;
      }
    }
  }
  return 0;
}

}  // namespace tenure::group
