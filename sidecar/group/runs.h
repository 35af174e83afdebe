// Runs: lets a run start only if the API server does not list it as done, and
// stores its result before its lock is released (S22).
//
// Many keys share a Lease of runs, and each write names the version that was
// read. WriteTurns keeps a slow pod from losing that race for ever.
//
// Thread safety: one thread at a time.
// Invariants: one request in flight for each Lease of runs.
#ifndef TENURE_GROUP_RUNS_H_
#define TENURE_GROUP_RUNS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/group/context.h"
#include "sidecar/group/grants.h"
#include "sidecar/group/view.h"
#include "sidecar/group/write_turns.h"

namespace tenure::group {

class Runs {
 public:
  Runs(Context* context, const View* view, Grants* grants)
      : context_(context), view_(view), grants_(grants) {}

  // The grant `id` of a run has changed its state, or is gone.
  void Follow(const std::string& id);
  void Advance(const std::string& name);
  void On(const Request& request, const Response& response);

 private:
  struct Run {
    // The read that has to follow the creation of its lock.
    enum class Read { kDue, kSent, kDone } read = Read::kDue;
    // The write of its result. kUnknown: one has failed, and may be applied.
    enum class Write { kNone, kUnknown, kStored } write = Write::kNone;
    bool writing = false;
  };

  struct Lease {
    std::map<std::string, Run> runs;  // that have a lock, by the grant's id
    // As last seen, and only while there are runs. Without a uid: absent.
    std::optional<Object> stored;
    bool writable = false;  // the API server has permitted our last write
    bool in_flight = false;
    Time retry_at{0};
    std::int64_t recent_evictions = 0;  // by the write in flight
  };

  // These act on what is stored, and return true if the run needs a write.
  bool Start(const Lease& lease, Grant* grant);
  bool Finish(const RunRecords& records, const Run& run, Grant* grant);
  void CountRepeat(const Grant& grant, const std::string& text);

  void WriteResults(const std::vector<Grant*>& ended, Lease* lease);
  bool Admit(const std::string& name);
  void Send(Request::Verb verb, Object object, Lease* lease);
  void OnWritten(const Request& request, const Response& response,
                 Lease* lease);
  void OnError(const std::string& name, const StoreError& error, Lease* lease);

  Context* const context_;
  const View* const view_;
  Grants* const grants_;
  WriteTurns turns_{context_, view_, grants_};
  std::map<std::string, Lease> leases_;
  std::map<std::string, std::string> lease_of_;  // names, by the grant's id
  Time next_warning_{0};
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_H_
