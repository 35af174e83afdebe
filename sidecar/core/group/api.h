// What a group member and the API server say to each other. Values only.
#ifndef TENURE_GROUP_API_H_
#define TENURE_GROUP_API_H_

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/input.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/key_runs.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {

// A Lease of the group.
struct Object {
  std::string name;
  std::string uid;
  std::uint64_t version = 0;  // the resource version
  std::string holder;         // the identity of a member
  std::string mark;           // tenure.dev/write
  std::string key;
  std::int32_t seconds = 0;     // the member's lease duration
  std::int32_t shards = 0;      // of a worker or shard: the count
  std::int32_t max_shards = 0;  // of a worker: its --max-shards
  std::optional<WallTime> acquired;
  std::optional<WallTime> renewed;
  std::optional<WallTime> keep_until;
  // The work has ended, and this time replaces `keep_until`.
  std::optional<WallTime> ended;
  std::vector<std::int32_t> failing;  // of a worker: shards, ascending
  std::string revision;               // of a worker that has trials
  bool proven = false;                // that worker
  std::optional<std::int64_t> generation_offset;
  bool watched = false;      // its owner sees its caller's death
  bool stalled = false;      // its work goes on, although it has to stop
  bool labelled = true;      // so lists and watches of the group show it
  bool terminating = false;  // deleted, and kept by a finalizer
  RunRecords runs;
  bool runs_unreadable = false;
  KeyRuns results;  // that this write adds, even if they get no row
  // Of a job's record; null if its annotation cannot be decoded.
  std::shared_ptr<const JobRecord> job;
  std::optional<WallTime> created;  // by the API server's clock, rounded down
  std::string document;    // as stored, so that an update keeps other fields
  std::string unreadable;  // why it could not be decoded
};

struct Request {
  enum class Verb { kCreate, kDelete, kRead, kList, kUpdate };
  std::uint64_t id = 0;
  Verb verb = Verb::kRead;
  // kDelete: `uid` and `version` are preconditions, unless empty or 0.
  // kUpdate: a stored object with changes; the same preconditions apply.
  Object object;
  std::string page;  // kList: the token of the previous page
};

// kCreate, kRead and kUpdate give one object. A create succeeds only with 201.
struct Found {
  std::vector<Object> objects;
  std::uint64_t version = 0;  // of a list
  std::string next_page;
};

struct Response {
  std::uint64_t id = 0;
  std::expected<Found, StoreError> result;
};

// From the watch on the group: kChanged, kDeleted and kBookmark have an object.
struct Event {
  WatchEvent::Kind kind = WatchEvent::Kind::kClosed;
  Object object;
  std::string message;
};

// The state of the member's own Lease, which a LeaseAuthority renews.
struct Membership {
  CertaintyGrounds grounds;
  std::uint64_t version = 0;  // of its last write
  // S16: successive writes would get the same generation.
  bool versions_too_dense = false;
  // How often a response about it has shown that versions have fallen.
  std::int64_t rollbacks = 0;
  std::string problem;   // why there is no term
  bool refused = false;  // the API server forbids it
};

inline StoreError ChangedByAdmission(const std::string& name) {
  return {ErrorCode::kRefused,
          "the API server stored the record " + name +
              " changed; exempt the group's Leases from the admission webhook "
              "or policy that changes them"};
}

inline bool IsFullQuota(const std::string& message) {
  return message.contains("exceeded quota") ||
         message.contains("status unknown for quota");
}

// Whether the API server was away or overloaded, and has not judged the
// request.
inline bool IsOutage(const StoreError& error) {
  return !Answered(error.code) || error.code == ErrorCode::kThrottled;
}

// Whether a person has to change something before a retry can succeed.
inline bool IsRefusal(const StoreError& error) {
  // Kubernetes reports a full quota as 403, too.
  if (IsFullQuota(error.message)) return false;
  return error.code == ErrorCode::kForbidden ||
         error.code == ErrorCode::kRefused ||
         error.code == ErrorCode::kNotFound;
}

}  // namespace tenure::group

#endif  // TENURE_GROUP_API_H_
