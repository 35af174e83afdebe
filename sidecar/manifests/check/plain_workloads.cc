#include "sidecar/manifests/check/plain_workloads.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "sidecar/manifests/check/json_path.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/support/http/json.h"

namespace tenure::check {

using nlohmann::json;

void PlainWorkloads::Add(const std::string& kind, const json& object) {
  const json& metadata = At(object, {"metadata"});
  const json& policy = At(object, {"spec", "restartPolicy"});
  if (workload::FindKind(kind)->makes_jobs || policy == "Never" ||
      policy == "OnFailure" || !At(metadata, {"deletionTimestamp"}).is_null()) {
    return;
  }
  const std::string owner = kind == "Pod" ? WorkloadOf(object) : "";
  if (owner.empty()) {
    workloads_.push_back(ReadPlainWorkload(kind, object));
    return;
  }
  Pods& pods = pods_[owner];
  if (++pods.count == 1) pods.example = http::TextMember(metadata, "name");
}

void PlainWorkloads::AddRevision(const json& revision) {
  const std::string owner = WorkloadOf(revision);
  if (PodsOf(owner).count < 2 || HadTenure(owner)) return;
  // The data of a ControllerRevision has a template as a ReplicaSet does.
  const json& data = At(revision, {"data"});
  const auto read =
      ReadWorkload("ReplicaSet", data.is_object() ? data : revision);
  if (read && !read->Misplaced()) had_tenure_.insert(owner);
}

bool PlainWorkloads::HasCopies(const std::string& kind) const {
  return std::ranges::any_of(workloads_, [&](const Workload& one) {
    return one.kind == kind && PodsOf(one.Title()).count > 1;
  });
}

PlainWorkloads::Pods PlainWorkloads::PodsOf(const std::string& title) const {
  const auto found = pods_.find(title);
  return found == pods_.end() ? Pods{} : found->second;
}

}  // namespace tenure::check
