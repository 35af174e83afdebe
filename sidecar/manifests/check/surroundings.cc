#include "sidecar/manifests/check/surroundings.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/manifests/check/json_path.h"
#include "sidecar/support/http/json.h"

namespace tenure::check {

using http::TextMember;
using nlohmann::json;

namespace {

// None if the Service is of use without a named port.
std::set<std::string> TargetPortNames(const json& service) {
  if (At(service, {"spec", "clusterIP"}) == "None") return {};
  std::set<std::string> names;
  for (const json& port : Items(service, {"spec", "ports"})) {
    if (!At(port, {"targetPort"}).is_string()) return {};
    names.insert(TextMember(port, "targetPort"));
  }
  return names;
}

bool DeclaresAnyPort(const json& pod, const std::set<std::string>& names) {
  for (const char* list : {"initContainers", "containers"}) {
    for (const json& container : Items(pod, {"spec", list})) {
      for (const json& port : Items(container, {"ports"})) {
        if (names.contains(TextMember(port, "name"))) return true;
      }
    }
  }
  return false;
}

}  // namespace

void Surroundings::AddNeighbor(const std::string& kind, const json& object) {
  auto neighbor = workload::ReadNeighbor(kind, NodeOf(object));
  if (!neighbor) return;
  if (!neighbor->is_budget) {
    empty_[neighbor->name_space].push_back(
        {neighbors_.size(),
         At(object, {"spec", "publishNotReadyAddresses"}) == true,
         TargetPortNames(object)});
  }
  neighbors_.push_back(*std::move(neighbor));
}

void Surroundings::AddPod(const json& pod) {
  const auto services =
      empty_.find(TextMember(At(pod, {"metadata"}), "namespace"));
  if (services == empty_.end()) return;
  const bool ready = HasCondition(pod, "Ready");
  const json& labels = At(pod, {"metadata", "labels"});
  const auto has_label = [&](const auto& wanted) {
    return http::Member(labels, wanted.first) == wanted.second;
  };
  std::erase_if(services->second, [&](const Service& service) {
    const workload::Neighbor& own = neighbors_[service.index];
    if (!(ready || service.takes_unready) ||
        !std::ranges::all_of(own.selector, has_label)) {
      return false;
    }
    const std::set<std::string>& names = service.port_names;
    if (names.empty() || DeclaresAnyPort(pod, names)) return true;
    missing_ports_[{own.name_space, own.name}] = *names.begin();
    return false;
  });
}

// Its history may keep a failed Job longer than a later one that succeeded.
void Surroundings::AddCronJob(const json& cronjob) {
  const json& metadata = At(cronjob, {"metadata"});
  FinishedJob& last = last_jobs_[{TextMember(metadata, "namespace"),
                                  TextMember(metadata, "name")}];
  last.created = TextMember(At(cronjob, {"status"}), "lastSuccessfulTime");
}

void Surroundings::AddJob(const json& job) {
  const json& metadata = At(job, {"metadata"});
  const FinishedJob one{TextMember(metadata, "creationTimestamp"),
                        TextMember(metadata, "name"),
                        HasCondition(job, "Failed")};
  if (!one.failed && !HasCondition(job, "Complete")) return;
  for (const json& owner : Items(metadata, {"ownerReferences"})) {
    if (TextMember(owner, "kind") != "CronJob") continue;
    FinishedJob& last = last_jobs_[{TextMember(metadata, "namespace"),
                                    TextMember(owner, "name")}];
    if (one.created >= last.created) last = one;
  }
}

std::string Surroundings::MissingPort(const workload::Neighbor& service) const {
  const auto found = missing_ports_.find({service.name_space, service.name});
  return found == missing_ports_.end() ? "" : found->second;
}

std::string Surroundings::FailedJob(const std::string& name_space,
                                    const std::string& cronjob) const {
  const auto last = last_jobs_.find({name_space, cronjob});
  return last != last_jobs_.end() && last->second.failed ? last->second.name
                                                         : "";
}

std::vector<const workload::Neighbor*> Surroundings::EmptyServices(
    const std::string& name_space) const {
  std::vector<const workload::Neighbor*> all;
  const auto services = empty_.find(name_space);
  if (services == empty_.end()) return all;
  for (const Service& one : services->second) {
    all.push_back(&neighbors_[one.index]);
  }
  return all;
}

}  // namespace tenure::check
