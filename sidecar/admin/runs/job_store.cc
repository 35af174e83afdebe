#include "sidecar/admin/runs/job_store.h"

#include <expected>
#include <memory>
#include <optional>

#include "sidecar/admin/group_listing.h"
#include "sidecar/admin/lock_list.h"
#include "sidecar/core/group/names.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/os/clock.h"

namespace tenure::admin {
namespace {

// Members write the record twice for each firing.
constexpr int kMostJobTries = 20;

template <typename Try>
auto RetryConflicts(const Try& one_try) {
  auto done = one_try();
  for (int i = 1; i < kMostJobTries; ++i) {
    if (done || done.error().code != ErrorCode::kConflict) break;
    done = one_try();
  }
  return done;
}

}  // namespace

Result<std::vector<ListedJob>> JobStore::List(const std::string& key) {
  const Result<std::vector<ListedGroup>> groups =
      ListGroups(kube::kGroupLabel, name_space_, group_, api_);
  if (!groups) return std::unexpected(groups.error());
  if (groups->empty()) return std::vector<ListedJob>{};
  return ListJobs(groups->front(), key, Now());
}

Result<group::JobRecord> JobStore::Change(const std::string& key,
                                          const Edit& edit) {
  return RetryConflicts([&]() -> Result<group::JobRecord> {
    Result<group::Object> lease = Read(key);
    if (!lease) return std::unexpected(lease.error());
    if (lease->job == nullptr) {
      return Fail(ErrorCode::kUnavailable, UndecodableJobText(lease->name));
    }
    Result<group::JobRecord> edited = edit(*lease->job, Now());
    if (!edited || *edited == *lease->job) return edited;
    lease->job = std::make_shared<const group::JobRecord>(*edited);
    const Result<std::string> written = kube::ResponseBody(
        "update lease " + lease->name,
        api_->Send("PUT", PathOf(*lease), kube::EncodeUpdate(*lease)));
    if (!written) return std::unexpected(written.error());
    return edited;
  });
}

Result<void> JobStore::Forget(const std::string& key) {
  return RetryConflicts([&]() -> Result<void> {
    const Result<group::Object> lease = Read(key);
    if (!lease) return std::unexpected(lease.error());
    const Result<std::string> deleted = kube::ResponseBody(
        "delete lease " + lease->name,
        api_->Send("DELETE", PathOf(*lease), kube::EncodeDeletion(*lease)));
    if (!deleted) return std::unexpected(deleted.error());
    return {};
  });
}

Result<group::Object> JobStore::Read(const std::string& key) {
  group::Object lease;
  lease.name = group::Names(group_, &kube::GroupHash).Job(key);
  const Result<std::string> body = kube::ResponseBody(
      "read lease " + lease.name, api_->Send("GET", PathOf(lease)));
  if (!body && body.error().code == ErrorCode::kNotFound) {
    return Fail(ErrorCode::kNotFound, NoJobText(name_space_, group_, key));
  }
  if (!body) return std::unexpected(body.error());
  lease = kube::DecodeGroupObject(*body);
  if (lease.unreadable.empty()) return lease;
  return Fail(ErrorCode::kUnavailable,
              "cannot read the job " + KeyText(key) + ": " + lease.unreadable);
}

std::string JobStore::PathOf(const group::Object& lease) const {
  return kube::LeasesPath(name_space_) + "/" + lease.name;
}

WallTime JobStore::Now() const {
  return api_->server_time().value_or(os::ReadClocks().wall);
}

}  // namespace tenure::admin
