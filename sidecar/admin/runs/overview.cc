#include "sidecar/admin/runs/overview.h"

#include <algorithm>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/guarded_cronjobs.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/lease_jobs.h"
#include "sidecar/admin/runs/namespace_jobs.h"
#include "sidecar/admin/runs/public_keys.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"

namespace tenure::admin {
namespace {

struct ListedResource {
  const char* api;
  const char* kind;
  const char* name;
  void (*add)(const nlohmann::json& item, NamespaceJobs* to);
};

constexpr ListedResource kLeaseResource{
    "/apis/coordination.k8s.io/v1", "Lease", "leases",
    [](const nlohmann::json& item, NamespaceJobs* to) {
      to->leases.Add(item, to->now);
    }};
constexpr ListedResource kCronJobResource{
    "/apis/batch/v1", "CronJob", "cronjobs",
    [](const nlohmann::json& item, NamespaceJobs* to) {
      to->cronjobs.AddCronJob(item, to->now);
    }};
constexpr ListedResource kJobResource{
    "/apis/batch/v1", "Job", "jobs",
    [](const nlohmann::json& item, NamespaceJobs* to) {
      to->cronjobs.AddJob(item);
    }};

class OverviewReader {
 public:
  OverviewReader(std::vector<std::string> own, bool all, kube::ApiClient* api)
      : own_(std::move(own)), all_(all), api_(api) {}

  Result<JobOverview> Read(const JobChoice& choice, const ShownKeys& shown) {
    for (const ListedResource& resource : {kLeaseResource, kCronJobResource}) {
      if (!all_ || !List(resource, "")) ListEach(resource, Namespaces());
    }
    std::vector<std::string> with_jobs;
    for (const auto& [name, found] : found_) {
      if (!found.cronjobs.empty() || found.leases.has_runs_of_jobs()) {
        with_jobs.push_back(name);
      }
      for (const auto& [name_space, cronjob] : found.cronjobs.elsewhere()) {
        const auto other = found_.find(name_space);
        if (other == found_.end()) continue;
        other->second.cronjobs.AddFromElsewhere(cronjob);
      }
    }
    if (!all_ || with_jobs.size() < 2 || !List(kJobResource, "")) {
      ListEach(kJobResource, with_jobs);
    }
    if (failure_) return Fail(ErrorCode::kUnavailable, failure_->message);
    overview_.now = Now();
    const auto& forbidden = overview_.forbidden;
    for (auto& [name, found] : found_) {
      const bool complete =
          !forbidden.contains(name) && (std::ranges::count(own_, name) > 0 ||
                                        !forbidden.contains(kOtherNamespaces));
      overview_.last_runs[name] = found.leases.TakeLastRuns(name, shown);
      NoteSubjects(name, found.cronjobs, shown);
      JudgeNamespace(choice, complete, &found,
                     [this, &in = name](JobSummary job) {
                       job.name_space = in;
                       job.KeepRecentRuns();
                       overview_.jobs.push_back(std::move(job));
                     });
      found = {};
    }
    std::ranges::stable_sort(overview_.jobs, {}, [](const JobSummary& job) {
      const JobHealth urgency = std::min(job.health, JobHealth::kRunning);
      return std::make_tuple(urgency, std::cref(job.name_space),
                             std::cref(job.group), std::cref(job.name));
    });
    return std::move(overview_);
  }

 private:
  WallTime Now() const {
    return api_->server_time().value_or(os::ReadClocks().wall);
  }

  void NoteSubjects(const std::string& name_space,
                    const GuardedCronJobs& cronjobs, const ShownKeys& shown) {
    const std::string path = name_space + "/";
    for (const auto& [subject, names] : cronjobs.users()) {
      if (subject.contains('/') && !shown.contains(path + subject)) continue;
      for (const std::string& name : names) {
        overview_.subjects.push_back({name_space, name, subject});
      }
    }
  }

  // Returns false if the list is forbidden. Any other error ends the reading.
  bool Allowed(const char* kind, const std::string& path,
               const kube::ApiClient::OnItem& on_item) {
    if (failure_) return true;
    const Result<void> listed = api_->List(kind, path, on_item);
    if (listed) return true;
    const ErrorCode code = listed.error().code;
    if (code == ErrorCode::kForbidden) return false;
    // `tenure dev` serves only Leases.
    if (code != ErrorCode::kNotFound || !path.starts_with(kJobResource.api)) {
      failure_ = listed.error();
    }
    return true;
  }

  // An empty `name_space` means the whole cluster.
  bool List(const ListedResource& resource, const std::string& name_space) {
    const std::string scope =
        name_space.empty() ? "/"
                           : "/namespaces/" + PercentEncoded(name_space) + "/";
    std::optional<WallTime> listed;  // later pages continue the same snapshot
    const auto add = [&](const nlohmann::json& item) {
      if (!listed) listed = Now();
      const auto [entry, added] = found_.try_emplace(
          http::TextMember(http::Member(item, "metadata"), "namespace"));
      if (added) entry->second.now = *listed;
      resource.add(item, &entry->second);
    };
    return Allowed(resource.kind, resource.api + scope + resource.name, add);
  }

  void ListEach(const ListedResource& resource,
                const std::vector<std::string>& namespaces) {
    for (const std::string& name : namespaces) {
      if (name == kOtherNamespaces || !List(resource, name)) {
        overview_.forbidden[name].emplace_back(resource.name);
      }
    }
  }

  std::vector<std::string> Namespaces() {
    if (!all_) return own_;
    std::vector<std::string> names;
    const auto add = [&names](const nlohmann::json& item) {
      names.push_back(http::TextMember(http::Member(item, "metadata"), "name"));
    };
    if (Allowed("Namespace", "/api/v1/namespaces", add)) return names;
    names = own_;
    names.emplace_back(kOtherNamespaces);
    return names;
  }

  const std::vector<std::string> own_;
  const bool all_;
  kube::ApiClient* const api_;
  std::map<std::string, NamespaceJobs> found_;
  std::optional<Error> failure_;
  JobOverview overview_;
};

}  // namespace

Result<JobOverview> ReadOverview(const std::vector<std::string>& own, bool all,
                                 kube::ApiClient* api, const JobChoice& choice,
                                 const ShownKeys& shown) {
  return OverviewReader(own, all, api).Read(choice, shown);
}

}  // namespace tenure::admin
