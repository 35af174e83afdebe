// Runs: lets a run start only if the API server does not list it as done, and
// stores its result before its lock is released (S22).
//
// Many keys share a Lease of runs, and each write names the version that was
// read. WriteTurns keeps a slow pod from losing that race for ever.
//
// Thread safety: one thread at a time.
// Invariants: one request in flight for each Lease of runs.
#ifndef TENURE_GROUP_RUNS_RUNS_H_
#define TENURE_GROUP_RUNS_RUNS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/grants/grants.h"
#include "sidecar/core/group/runs/run_grant.h"
#include "sidecar/core/group/runs/shared_lease.h"
#include "sidecar/core/group/runs/write_turns.h"
#include "sidecar/core/group/view.h"

namespace tenure::group {

class Runs {
 public:
  Runs(Grants* grants, Locks* locks, WarningLimit* limit_warnings)
      : context_(grants->context()),
        view_(&grants->view()),
        grants_(grants),
        locks_(locks),
        limit_warnings_(limit_warnings) {}

  void Acquire(const Call& call);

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
    Lease(Context* context, const std::string& name)
        : shared(context, {Topic::kRunLease, name}, name) {}

    SharedLease shared;               // it is kept only while there are runs
    std::map<std::string, Run> runs;  // that have a lock, by the grant's id
    bool writable = false;  // the API server has permitted our last write
    std::int64_t recent_evictions = 0;  // by the write in flight
  };

  // These act on what is stored, and return true if the run needs a write.
  bool Start(const Lease& lease, RunGrant* grant);
  bool Finish(const RunRecords& records, const Run& run, RunGrant* grant);
  void CountRepeat(const RunGrant& grant, const std::string& text);

  void WriteResults(const std::vector<RunGrant*>& ended, Lease* lease);
  static void Read(Lease* lease);
  void OnWritten(const Request& request, const Response& response,
                 Lease* lease);
  void OnError(const std::string& name, const StoreError& error, Lease* lease);

  Context* const context_;
  const View* const view_;
  Grants* const grants_;
  Locks* const locks_;
  WarningLimit* const limit_warnings_;
  WriteTurns turns_{context_, view_, grants_};
  std::map<std::string, Lease> leases_;
  std::map<std::string, std::string> lease_of_;  // names, by the grant's id
  WarningLimit eviction_warnings_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_RUNS_H_
