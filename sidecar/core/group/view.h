// View: the group's Leases, as last listed and watched. It says when to act,
// and grants nothing. Each change wakes the parts that it concerns.
//
// Thread safety: one thread at a time.
// Invariants: a Peer exists while its Lease or one of its records does.
#ifndef TENURE_GROUP_VIEW_H_
#define TENURE_GROUP_VIEW_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/job_view.h"
#include "sidecar/core/group/view_entries.h"

namespace tenure::group {

// Beyond W, for the requests of a proof that a member is dead.
inline constexpr Duration kProofMargin = std::chrono::seconds(5);

// The part of `named` whose names begin with `prefix`, which is not empty.
auto WithPrefix(const auto& named, std::string prefix) {
  const auto first = named.lower_bound(prefix);
  ++prefix.back();
  return std::ranges::subrange(first, named.lower_bound(prefix));
}

class View {
 public:
  using Entries = std::map<std::string, Entry, std::less<>>;

  explicit View(Context* context) : context_(context) {}

  void Put(const Object& object);
  void Remove(const Object& object);
  // What is not Put between these two is removed.
  void BeginList();
  void EndList(std::uint64_t version);
  void Reach(std::uint64_t version);
  void SetFresh(bool fresh);

  // What our own requests showed.
  // Ignored if the view has another `uid`, or another `version` unless it is 0.
  void NoteDeleted(const std::string& name, const std::string& uid,
                   std::uint64_t version);
  void NoteRecord(const Object& record);
  void NoteLease(const Object& lease);
  // Ignored if the watch has shown another Lease than `uid` meanwhile.
  void NoteNoLease(const std::string& name, const std::string& uid);
  // Begins each silent peer's wait anew, once for each silence. After that, an
  // outage only does not count, so that repeated ones cannot keep a dead peer.
  void RestartWaits(Duration outage);

  JobView& jobs() { return jobs_; }
  bool fresh() const { return fresh_; }
  // It has every change up to this version.
  std::uint64_t version() const { return version_; }
  std::uint64_t lists_begun() const { return list_; }
  std::uint64_t last_complete_list() const { return complete_list_; }
  std::uint64_t serial() const { return serial_; }

  // Null if absent or deleted.
  const Entry* Find(const std::string& name) const;
  const Peer* FindPeer(const std::string& name) const;
  bool IsOwn(const Entry& entry) const;
  // It is not a record of ours that we can delete.
  bool Blocks(const Entry& entry) const {
    return !IsOwn(entry) || entry.terminating;
  }
  // It has renewed recently. Wall clocks have a say, so this proves nothing.
  bool IsLive(const Peer& peer) const {
    return context_->now < peer.live_until;
  }
  // The rest of its hold, by its owner's clock if that is known to be slower.
  Duration HoldLeft(const Entry& entry) const;
  const std::map<std::string, Peer>& peers() const { return peers_; }
  // The entries whose names begin with `prefix`, which ends with a dot.
  auto Under(std::string prefix) const {
    return WithPrefix(entries_, std::move(prefix));
  }
  auto NotesAbout(const std::string& member) const {
    return WithPrefix(notes_, context_->names.Notes(member));
  }
  // The tickets of live members for `lock` that are older than the version
  // `own`, or all of them if that is 0.
  std::vector<const Entry*> TicketsAhead(const std::string& lock,
                                         std::uint64_t own) const;
  // The Leases of runs for which a live member, perhaps this one, has a ticket.
  std::vector<std::string> AwaitedRunLeases() const;
  // S19: the count of a worker or shard that is not `shards`; 0 if none.
  std::int32_t OtherShardCount(std::int32_t shards) const;

 private:
  friend class Expiry;

  // Lets the records of a peer be deleted, up to `serial`.
  void Expire(const std::string& name, std::uint64_t serial);
  bool IsLiveTicket(const Entry& ticket) const;
  Peer& PeerNamed(const std::string& name);
  void PutRecord(const Object& object);
  void PutNote(const Object& object);
  void Adopt(const Object& object, Entry* entry);
  void Erase(Entries::iterator entry, bool freed = true);
  void Changed(const std::string& name, bool freed);
  void WakeSubjectsOfNotes();
  void WakeRecordsOf(const Peer& peer);
  void ForgetIfUnused(const std::string& peer);

  Context* const context_;
  JobView jobs_{context_};
  Entries entries_;
  std::map<std::string, Peer> peers_;
  std::map<std::string, Note> notes_;
  std::uint64_t version_ = 0;
  std::uint64_t serial_ = 0;
  std::uint64_t list_ = 0;
  std::uint64_t complete_list_ = 0;
  bool fresh_ = false;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_VIEW_H_
