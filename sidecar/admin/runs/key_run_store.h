// Reads and edits a group's runs by key on the API server, for `tenure runs`.
//
// Thread safety: the thread that owns the client.
#ifndef TENURE_ADMIN_RUNS_KEY_RUN_STORE_H_
#define TENURE_ADMIN_RUNS_KEY_RUN_STORE_H_

#include <string>
#include <utility>

#include "sidecar/admin/runs/run_list.h"
#include "sidecar/core/group/key_runs.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/support/base/error.h"

namespace tenure::admin {

// An empty `key` means all keys. Errors: kForbidden; kUnavailable, also for a
// Lease whose runs cannot be decoded.
class KeyRunStore {
 public:
  KeyRunStore(std::string name_space, std::string group, kube::ApiClient* api)
      : name_space_(std::move(name_space)),
        group_(std::move(group)),
        api_(api) {}

  Result<RunHistory> List(const std::string& key, WallTime now);

  // Removes one run and its attempts with a conditional update. Errors also:
  // kInvalidArgument if no run has that id, or runs of several keys have it. A
  // run without a row is found only with its key.
  Result<void> Forget(const std::string& key, const std::string& id);

 private:
  struct Stored {
    group::RunRecords runs;  // with all digests of the Leases read
    status::Attempts attempts;
  };

  Result<Stored> Read(const std::string& key);
  // Removes the run's digest, and its row if `rows` has it.
  // Errors also: kConflict.
  Result<void> Remove(const std::string& key, const std::string& id,
                      const group::KeyRuns& rows);

  const std::string name_space_;
  const std::string group_;
  kube::ApiClient* const api_;
};

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_KEY_RUN_STORE_H_
