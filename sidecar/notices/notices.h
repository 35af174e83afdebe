// Notices: tells Kubernetes of terms that begin and end: as the status of a
// Tenure resource, as Events on the pod and the Lease, and as a label on the
// pod. Its loss harms nothing, and nobody waits for it.
//
// Thread safety: the Recorder side on the loop thread; Start and Flush on one
// other or the same. All requests are made on cpprestsdk's thread.
// Invariants: bounded; at most one request at a time. The loop thread only puts
// values into a queue.
#ifndef TENURE_NOTICES_NOTICES_H_
#define TENURE_NOTICES_NOTICES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/access/api_access.h"
#include "sidecar/base/instant.h"
#include "sidecar/coordinator/recorder.h"
#include "sidecar/coordinator/snapshot_board.h"
#include "sidecar/notices/rest_call.h"

namespace tenure::notices {

struct NoticesOptions {
  bool events = false;
  bool resource = false;
  bool label_pod = false;
  std::string identity;
  std::string pod;
  std::string pod_uid;  // empty: not known
  std::string pod_namespace;
  std::string lease_namespace;
  std::string user_agent;
  std::uint64_t jitter_seed = 0;
};

// How one request went.
struct Outcome {
  const char* report = "";  // "Events", ...
  int status = 0;           // of the answer; 0: there was none
  std::string said;         // why it did not work, and what to do
  bool ended = false;       // none are sent any more, or only seldom
  // The Tenure cannot be read, for a reason that lasts. True at most once.
  bool unreadable = false;
};

class Notices : public Recorder {
 public:
  // Called on cpprestsdk's thread.
  struct Callbacks {
    // The Tenure of this lease on the board tells of generations up to `floor`.
    std::function<void(std::size_t lease, std::int64_t floor)> on_floor;
    std::function<void(const Outcome&)> on_outcome;
    RawExchange exchange;  // see NeedsRawExchange
  };

  // `access`, `board` and what the callbacks use must outlive it, and the
  // request that is under way when it ends: Flush.
  static std::shared_ptr<Notices> New(const NoticesOptions& options,
                                      access::AccessSource* access,
                                      const SnapshotBoard* board,
                                      Callbacks callbacks);

  // Asks each Tenure for the generations it knows of, and takes a label back
  // that a predecessor in this pod left.
  virtual void Start() = 0;

  // Whether the pod still has the label "holder" because its removal failed.
  // Any thread; it never waits.
  virtual bool HasStaleLabel() const = 0;

  // For exits: waits until all is told that can be, at most `limit`.
  virtual void Flush(Duration limit) = 0;
};

}  // namespace tenure::notices

#endif  // TENURE_NOTICES_NOTICES_H_
