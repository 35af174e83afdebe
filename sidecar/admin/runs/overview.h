// JobOverview: every job of a namespace or a cluster, read with paged lists of
// Leases, CronJobs and Jobs.
//
// Thread safety: the thread that owns the client.
#ifndef TENURE_ADMIN_RUNS_OVERVIEW_H_
#define TENURE_ADMIN_RUNS_OVERVIEW_H_

#include <map>
#include <string>
#include <vector>

#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/last_runs.h"
#include "sidecar/admin/runs/namespace_jobs.h"
#include "sidecar/admin/runs/public_keys.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// In JobOverview::forbidden, all namespaces but the user's own.
inline constexpr char kOtherNamespaces[] = "*";

// A CronJob's manifest names a lease, or a key that may be shown.
struct CronJobSubject {
  std::string name_space;
  std::string cronjob;
  std::string subject;  // LEASE or GROUP/KEY
};

struct JobOverview {
  WallTime now;                  // by the API server's clock
  std::vector<JobSummary> jobs;  // problems first
  std::map<std::string, std::vector<LastRuns>> last_runs;  // by namespace
  std::vector<CronJobSubject> subjects;
  // By namespace, the resources that the user may not list.
  std::map<std::string, std::vector<std::string>> forbidden;
};

// Reads the user's `own` namespaces, or `all` that the user may read.
// `shown` applies to `last_runs` and `subjects`; `jobs` has all keys.
// Errors: kUnavailable.
Result<JobOverview> ReadOverview(const std::vector<std::string>& own, bool all,
                                 kube::ApiClient* api,
                                 const JobChoice& choice = {},
                                 const ShownKeys& shown = {});

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_OVERVIEW_H_
