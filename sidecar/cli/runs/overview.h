// JobOverview: every job of a namespace or a cluster, read with paged lists of
// Leases, CronJobs and Jobs.
//
// Thread safety: the thread that owns the client.
#ifndef TENURE_CLI_RUNS_OVERVIEW_H_
#define TENURE_CLI_RUNS_OVERVIEW_H_

#include <map>
#include <string>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/cli/runs/job_summary.h"
#include "sidecar/kube/api_client.h"

namespace tenure::cli {

// In JobOverview::forbidden, all namespaces but the user's own.
inline constexpr char kOtherNamespaces[] = "*";

struct JobOverview {
  WallTime now;                  // by the API server's clock
  std::vector<JobSummary> jobs;  // problems first
  // By namespace, the resources that the user may not list.
  std::map<std::string, std::vector<std::string>> forbidden;
};

// Reads the user's own `name_space`, or `all` that the user may read.
// Errors: kUnavailable.
Result<JobOverview> ReadOverview(const std::string& name_space, bool all,
                                 kube::ApiClient* api);

}  // namespace tenure::cli

#endif  // TENURE_CLI_RUNS_OVERVIEW_H_
