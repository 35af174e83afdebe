// Names: what the Leases of a group are called.
//
// Thread safety: immutable.
#ifndef TENURE_GROUP_NAMES_H_
#define TENURE_GROUP_NAMES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/core/group/options.h"

namespace tenure::group {

// All but a member's Lease are records. A ticket is a waiting pod's place in
// the queue for a lock. kOther is left alone: a later release may have made it.
enum class Kind { kMember, kLock, kTicket, kWorker, kShard, kOther };

// "member", "lock", "wait", "worker", "shard", "other".
const char* KindName(Kind kind);

class Names {
 public:
  Names(std::string group, Hash hash)
      : group_(std::move(group)), hash_(std::move(hash)) {}

  std::string Prefix(Kind kind) const;  // "shop.lock."
  std::string Member(std::string_view identity) const;
  std::string Lock(std::string_view key) const;
  std::string Worker(std::string_view identity) const;
  std::string Shard(std::int32_t shard) const;
  // The Lease that stores the runs of `key`. It is no record.
  std::string Runs(std::string_view key) const;
  // The Lease that stores the schedule of `key`. Members leave it in place.
  std::string Job(std::string_view key) const;
  // "" if `name` is not that of such a Lease.
  std::string LockOfJob(std::string_view name) const;
  // Stands for a lock in the names of the tickets for that Lease of runs.
  std::string QueueOfRuns(std::string_view runs) const;
  // The prefix of all such tickets, and the Lease for which one of them waits.
  std::string TicketsForRuns() const;
  std::string RunsOfTicket(std::string_view ticket) const;
  // What the names of all tickets for `lock` begin with.
  std::string Tickets(std::string_view lock) const;
  std::string Ticket(std::string_view lock, std::string_view identity) const;
  // What the names of all notes about a member's silence begin with. Notes are
  // no records. `member` is the name of its Lease.
  std::string Notes(std::string_view member) const;
  // "" if `name` is not that of a note.
  std::string MemberOfNote(std::string_view name) const;

  Kind KindOf(std::string_view name) const;
  // REQUIRES: a name of that kind.
  std::string LockOfTicket(std::string_view ticket) const;
  std::optional<std::int32_t> ShardNumber(std::string_view shard) const;

 private:
  std::string group_;
  Hash hash_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_NAMES_H_
