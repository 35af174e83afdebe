// Reads and edits a group's scheduled jobs on the API server, for `tenure
// runs`.
//
// Thread safety: the thread that owns the client.
#ifndef TENURE_ADMIN_RUNS_JOB_STORE_H_
#define TENURE_ADMIN_RUNS_JOB_STORE_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/job_list.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// Times are those of the API server's clock, or of this machine's if the
// server sends no Date. Errors: those of kube::ResponseBody.
class JobStore {
 public:
  JobStore(std::string name_space, std::string group, kube::ApiClient* api)
      : name_space_(std::move(name_space)),
        group_(std::move(group)),
        api_(api) {}

  // An empty `key` means all keys.
  Result<std::vector<ListedJob>> List(const std::string& key);

  // Stores what `edit` returns with a conditional update, and returns it. After
  // a conflict, it calls `edit` again. Errors also: those of `edit`; kNotFound
  // if there is no such job; kUnavailable if it cannot be decoded.
  using Edit = std::function<Result<group::JobRecord>(
      const group::JobRecord& record, WallTime now)>;
  Result<group::JobRecord> Change(const std::string& key, const Edit& edit);

  // Deletes the record, even if it cannot be decoded. Errors also: kNotFound.
  Result<void> Forget(const std::string& key);

 private:
  Result<group::Object> Read(const std::string& key);
  std::string PathOf(const group::Object& lease) const;
  WallTime Now() const;

  const std::string name_space_;
  const std::string group_;
  kube::ApiClient* const api_;
};

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_JOB_STORE_H_
