// GrantSource: where the grant routes get their results. A grant is what one
// caller holds through the sidecar, such as a term or a run.
//
// Thread safety: the server's thread only.
// Invariants: a reply carries deadlines, which are evaluated when it is sent
// (S1). `Done` is called at most once, and never from inside a call.
#ifndef TENURE_SERVER_GRANT_SOURCE_H_
#define TENURE_SERVER_GRANT_SOURCE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/run_id_checks.h"
#include "sidecar/daemon/server/routes.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::server {

// The id of a grant shows its kind, also after the grant is forgotten.
inline constexpr char kTermPrefix[] = "term-";
inline constexpr char kRunPrefix[] = "run-";
inline constexpr char kGroupPrefix[] = "lock-";  // also of a worker
inline constexpr char kOncePrefix[] = "once-";   // a run by key
inline constexpr char kJobPrefix[] = "job-";     // an attempt at a firing

struct GrantReply {
  int status = 200;
  std::string reason;  // of an error, as a keyword; may be empty
  std::string error;
  std::string more;  // further members of the JSON object, without braces

  // The grant. It is valid while `grounds` say "held" and `validity` lasts.
  std::int64_t generation = 0;
  std::string holder;
  bool draining = false;
  CertaintyGrounds grounds;
  Deadline validity;
  // The grant stays until the end of `grounds`, which leaves time to stop.
  bool outlasts_validity = false;
};

inline GrantReply GrantError(int status, std::string reason,
                             std::string error) {
  GrantReply reply;
  reply.status = status;
  reply.reason = std::move(reason);
  reply.error = std::move(error);
  return reply;
}

inline GrantReply GrantLost() {
  return GrantError(409, "lost", "the grant has ended, or is unknown");
}

inline GrantReply RunRecorded() {
  GrantReply reply;
  reply.more = R"("recorded":true)";
  return reply;
}

// The reply to a request for a run that has succeeded before. `key` is ""
// under a lease, or if the caller has declared it constant.
inline GrantReply RunIsDone(const std::string& run, const std::string& key) {
  if (KeyLacksAValue(key)) {
    return GrantError(400, "",
                      "a run " + run + " is recorded, but its key " + key +
                          " looks as if a variable in it were empty or "
                          "unexpanded; set the variable");
  }
  if (MayLackAValue(run)) {
    return GrantError(400, "",
                      "a run " + run + " is recorded, but " + kLacksAValue);
  }
  return GrantError(409, "done", "run " + run + " is recorded as done");
}

class GrantSource {
 public:
  using Done = std::function<void(GrantReply)>;

  virtual ~GrantSource() = default;

  // Waits for the grant that `call` describes, under the new id `grant`.
  virtual void Acquire(const std::string& grant, const Call& call,
                       Done done) = 0;
  // Keeps the grant alive. Replies after a change, or after `wait`.
  virtual void Query(const std::string& grant, Duration wait, Done done) = 0;
  // Ends the grant or the wait for it. `code` is the work's exit code. With
  // `release`, the pod does not keep the lease after a term.
  virtual void Unlock(const std::string& grant, int code, bool release,
                      Done done) = 0;
  // The same for a caller that is gone, or was never `told` of its grant.
  virtual void Abandon(const std::string& grant, bool told) = 0;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_GRANT_SOURCE_H_
