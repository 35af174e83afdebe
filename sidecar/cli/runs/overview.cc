#include "sidecar/cli/runs/overview.h"

#include <algorithm>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/base/text.h"
#include "sidecar/cli/runs/guarded_cronjobs.h"
#include "sidecar/cli/runs/job_summary.h"
#include "sidecar/cli/runs/lease_jobs.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/api_client.h"
#include "sidecar/os/clock.h"

namespace tenure::cli {
namespace {

struct NamespaceJobs {
  // When its first object was listed. By the end of a slow listing, its members
  // would seem to have stopped renewing.
  WallTime now;
  LeaseJobs leases;
  GuardedCronJobs cronjobs;
};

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

std::vector<JobSummary> SummarizeNamespace(bool complete,
                                           NamespaceJobs* found) {
  std::vector<JobSummary> jobs;
  for (JobSummary& job : found->leases.Summarize(found->now)) {
    if (job.kind != JobSummary::Kind::kSchedule && !IsProblem(job.health)) {
      if (found->cronjobs.Claim(&job) || !complete) job.abandoned = false;
      if (job.runs.empty() && job.health != JobHealth::kRunning) continue;
      job.JudgeRuns(found->now);
    }
    jobs.push_back(std::move(job));
  }
  for (JobSummary& job : found->cronjobs.Summarize(found->now)) {
    if (!complete && IsHealthy(job.health)) {
      job.Raise(JobHealth::kUnknown, "you may not read all its results");
    }
    jobs.push_back(std::move(job));
  }
  return jobs;
}

class OverviewReader {
 public:
  OverviewReader(std::vector<std::string> own, bool all, kube::ApiClient* api)
      : own_(std::move(own)), all_(all), api_(api) {}

  Result<JobOverview> Read() {
    for (const ListedResource& resource : {kLeaseResource, kCronJobResource}) {
      if (!all_ || !List(resource, "")) ListEach(resource, Namespaces());
    }
    std::vector<std::string> with_cronjobs;
    for (const auto& [name, found] : found_) {
      if (!found.cronjobs.empty()) with_cronjobs.push_back(name);
    }
    if (!all_ || with_cronjobs.size() < 2 || !List(kJobResource, "")) {
      ListEach(kJobResource, with_cronjobs);
    }
    if (failure_) return Fail(ErrorCode::kUnavailable, failure_->message);
    overview_.now = Now();
    const auto& forbidden = overview_.forbidden;
    for (auto& [name, found] : found_) {
      const bool complete =
          !forbidden.contains(name) && (std::ranges::count(own_, name) > 0 ||
                                        !forbidden.contains(kOtherNamespaces));
      overview_.last_runs[name] = found.leases.ListLastRuns();
      for (JobSummary& job : SummarizeNamespace(complete, &found)) {
        overview_.jobs.emplace_back(std::move(job)).name_space = name;
      }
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
    const auto add = [&](const nlohmann::json& item) {
      const auto [entry, added] = found_.try_emplace(
          http::TextMember(http::Member(item, "metadata"), "namespace"));
      if (added) entry->second.now = Now();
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
                                 kube::ApiClient* api) {
  return OverviewReader(own, all, api).Read();
}

}  // namespace tenure::cli
