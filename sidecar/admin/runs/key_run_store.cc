#include "sidecar/admin/runs/key_run_store.h"

#include <algorithm>
#include <expected>
#include <functional>
#include <iterator>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/group_listing.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/core/group/key_runs.h"
#include "sidecar/core/group/names.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/kubernetes/kube/attempts_codec.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

// Members write the same Lease whenever a run ends.
constexpr int kMostTries = 20;

std::unexpected<Error> Undecodable(const std::string& lease) {
  return Fail(ErrorCode::kUnavailable,
              "the runs on the Lease " + lease +
                  " cannot be decoded; repair its annotation, or delete it to "
                  "forget them");
}

}  // namespace

Result<KeyRunStore::Stored> KeyRunStore::Read(const std::string& key) {
  const Result<std::vector<ListedGroup>> groups =
      ListGroups(kube::kRunsLabel, name_space_, group_, api_);
  if (!groups) return std::unexpected(groups.error());
  const group::Names names(group_, &kube::GroupHash);
  const auto chosen = [&key](const auto& one) {
    return key.empty() || one.key == key;
  };
  Stored stored;
  if (groups->empty()) return stored;
  for (const group::Object& lease : groups->front().leases) {
    if (!key.empty() && lease.name != names.Runs(key)) continue;
    if (lease.runs_unreadable) return Undecodable(lease.name);
    std::ranges::copy_if(lease.runs.rows, std::back_inserter(stored.runs.rows),
                         chosen);
    std::ranges::copy_if(lease.runs.lost, std::back_inserter(stored.runs.lost),
                         chosen);
    stored.runs.earlier += lease.runs.earlier;
    std::ranges::copy_if(kube::AttemptsOfLease(lease.document),
                         std::back_inserter(stored.attempts), chosen);
  }
  std::ranges::stable_sort(stored.runs.rows, std::greater{},
                           &group::KeyRun::ended);
  return stored;
}

Result<RunHistory> KeyRunStore::List(const std::string& key, WallTime now) {
  Result<Stored> stored = Read(key);
  if (!stored) return std::unexpected(stored.error());
  std::vector<group::Object> members;
  if (!stored->attempts.empty()) {
    auto groups = ListGroups(kube::kGroupLabel, name_space_, group_, api_);
    if (!groups) return std::unexpected(groups.error());
    if (!groups->empty()) members = std::move(groups->front().leases);
  }
  RunHistory list = ListRuns(stored->runs, std::move(stored->attempts), members,
                             group::Names(group_, &kube::GroupHash), now);
  if (!key.empty()) {
    list.earlier_success = group::NewestOfKey(stored->runs.earlier, key);
  }
  return list;
}

Result<void> KeyRunStore::Forget(const std::string& key,
                                 const std::string& id) {
  Result<Stored> stored = Read(key);
  if (!stored) return std::unexpected(stored.error());
  group::KeyRuns* const runs = &stored->runs.rows;
  std::erase_if(*runs,
                [&id](const group::KeyRun& run) { return run.id != id; });
  std::erase_if(stored->attempts,
                [&id](const status::Attempt& one) { return one.id != id; });
  std::erase_if(stored->runs.lost,
                [&id](const group::KeyRun& run) { return run.id != id; });
  const bool attempted =
      !stored->attempts.empty() || !stored->runs.lost.empty();
  if (runs->empty() &&
      (key.empty() ||
       (!attempted && !group::FindDigest(stored->runs.earlier, key, id)))) {
    return config::Usage(
        "run " + id + " is not recorded" +
        (key.empty() ? "; an older run is found only with --lock" : ""));
  }
  if (runs->size() > 1) {
    return config::Usage("run " + id + " is recorded for " +
                         std::to_string(runs->size()) +
                         " keys; name one with --lock");
  }
  if (key.empty() &&
      group::HasIdUnderOtherKey(stored->runs.earlier, runs->at(0).key, id)) {
    return config::Usage("run " + id +
                         " is recorded for several keys; name one with --lock");
  }
  Result<void> done;
  for (int i = 0; i < kMostTries; ++i) {
    done = Remove(key.empty() ? runs->front().key : key, id, *runs);
    if (done || done.error().code != ErrorCode::kConflict) break;
  }
  return done;
}

Result<void> KeyRunStore::Remove(const std::string& key, const std::string& id,
                                 const group::KeyRuns& rows) {
  const std::string name = group::Names(group_, &kube::GroupHash).Runs(key);
  const std::string path = kube::LeasesPath(name_space_) + "/" + name;
  const Result<std::string> read =
      kube::ResponseBody("read lease " + name, api_->Send("GET", path));
  if (!read) return std::unexpected(read.error());
  group::Object lease = kube::DecodeGroupObject(*read);
  if (lease.runs_unreadable || !lease.unreadable.empty()) {
    return Undecodable(name);
  }
  // An attempt that has ended since the list is another entry, and stays.
  const group::RunRecords before = lease.runs;
  for (const group::KeyRun& row : rows) std::erase(lease.runs.rows, row);
  lease.runs.earlier = group::WithoutDigest(before.earlier, key, id);
  // Otherwise the deliberate repeat would count as an accidental one.
  std::erase_if(lease.runs.lost, [&](const group::KeyRun& run) {
    return run.key == key && run.id == id;
  });
  status::Attempts attempts = kube::AttemptsOfLease(lease.document);
  const auto erased = std::erase_if(attempts, [&](const status::Attempt& one) {
    return one.key == key && one.id == id;
  });
  if (lease.runs == before && erased == 0) return {};
  nlohmann::json document = http::JsonOrNull(lease.document);
  kube::SetAttempts(attempts, &document["metadata"]["annotations"]);
  lease.document = http::JsonText(document);
  const Result<std::string> written =
      kube::ResponseBody("update lease " + name,
                         api_->Send("PUT", path, kube::EncodeUpdate(lease)));
  if (!written) return std::unexpected(written.error());
  return {};
}

}  // namespace tenure::admin
