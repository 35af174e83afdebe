// What a View keeps of each member, record and note.
//
// Thread safety: values.
#ifndef TENURE_GROUP_VIEW_ENTRIES_H_
#define TENURE_GROUP_VIEW_ENTRIES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/group/agenda.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {

// A member, this one included.
struct Peer {
  std::string name;      // of its Lease
  std::string identity;  // empty if no record has named it
  std::string uid;       // of its Lease; empty: none is known
  std::uint64_t version = 0;
  std::string mark;         // the nonce on its Lease
  Time unchanged_since{0};  // its Lease, or the absence of one
  Time live_until{0};       // its last renewal counts as recent
  // How far its wall clock is behind ours, by the last renewal that was seen.
  Duration behind{0};
  bool renewed = false;            // a change of its Lease was seen
  bool restarted = false;          // the wait for this silence (S18)
  bool other_offset = false;       // --generation-offset, on its records
  std::int32_t seconds = 0;        // the longest duration on its records
  std::int32_t lease_seconds = 0;  // the duration on its Lease, as last seen
  std::uint64_t list = 0;          // the last list that had its Lease
  std::int64_t records = 0;
  std::uint64_t newest =
      0;  // the serial of its newest record that has not ended
  std::uint64_t expired = 0;  // S18 allows deleting records up to this serial
};

struct Entry {
  std::string uid;
  std::string key;
  std::uint64_t version = 0;
  Peer* owner = nullptr;     // null: it could not be decoded
  std::uint64_t serial = 0;  // counts the records in the order first seen
  std::uint64_t list = 0;
  // When it was first seen. A ticket: when its lock last became free, if later.
  Time since{0};
  Time created{0};  // by its owner's clock, and an hour before `since` at most
  WallTime acquired;
  WallTime keep_until;  // the end of its hold
  std::vector<std::int32_t> failing;
  std::string revision;
  std::int32_t shards = 0;
  std::int32_t max_shards = 0;
  std::uint64_t deleted_in = 0;  // the last list that may still show it
  bool proven = false;
  bool watched = false;
  bool ended = false;
  bool terminating = false;
  bool deleted = false;    // by us, which the watch has not shown yet
  bool unwatched = false;  // only a read has shown it
};

// See silence_notes.h.
struct Note {
  std::string uid;
  Silence silence;
  // kNever unless the first list had it: a restore may have brought it back.
  Time seen{0};
  std::uint64_t list = 0;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_VIEW_ENTRIES_H_
