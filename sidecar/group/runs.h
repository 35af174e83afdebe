// Runs: lets a run start only if the API server does not list it as done, and
// stores its result before its lock is released (S22).
//
// Thread safety: one thread at a time.
// Invariants: one request in flight for each Lease of runs.
#ifndef TENURE_GROUP_RUNS_H_
#define TENURE_GROUP_RUNS_H_

#include <map>
#include <optional>
#include <string>

#include "sidecar/group/context.h"
#include "sidecar/group/grants.h"

namespace tenure::group {

class Runs {
 public:
  Runs(Context* context, Grants* grants) : context_(context), grants_(grants) {}

  // The grant `id` of a run has changed its state, or is gone.
  void Follow(const std::string& id);
  void Advance(const std::string& name);
  void On(const Request& request, const Response& response);

 private:
  // The read that has to follow the creation of a run's lock.
  enum class Read { kDue, kSent, kDone };

  struct Lease {
    std::map<std::string, Read> runs;  // that have a lock, by the grant's id
    // As last seen, and only while there are runs. Without a uid: absent.
    std::optional<Object> stored;
    bool writable = false;  // our last write succeeded
    bool in_flight = false;
    Time retry_at{0};
  };

  // Acts on what is stored. True if the run needs a write.
  bool Settle(const Lease& lease, Grant* grant);
  void Send(Request::Verb verb, Object object, Lease* lease);
  void OnError(const StoreError& error, Lease* lease);

  Context* const context_;
  Grants* const grants_;
  std::map<std::string, Lease> leases_;
  std::map<std::string, std::string> lease_of_;  // names, by the grant's id
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_H_
