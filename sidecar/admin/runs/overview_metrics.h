// The overview of jobs as Prometheus metrics. docs/reference/metrics.md lists
// the series.
//
// Thread safety: pure functions.
#ifndef TENURE_ADMIN_RUNS_OVERVIEW_METRICS_H_
#define TENURE_ADMIN_RUNS_OVERVIEW_METRICS_H_

#include <cstddef>
#include <string>

#include "sidecar/admin/runs/failure_history.h"
#include "sidecar/admin/runs/overview.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

inline constexpr std::size_t kMostServedJobs = 20'000;

// `read` is when the last complete reading began, by this machine's clock.
// REQUIRES: HideKeys has changed the jobs.
std::string OverviewMetrics(const JobOverview& overview,
                            const FailureHistory& failures, WallTime read);
// Says that there is no current reading, and nothing about jobs.
std::string OutOfDateMetrics(WallTime read);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_OVERVIEW_METRICS_H_
