// The overview of jobs as Prometheus metrics. docs/reference/metrics.md lists
// the series.
//
// Thread safety: pure functions.
#ifndef TENURE_CLI_RUNS_OVERVIEW_METRICS_H_
#define TENURE_CLI_RUNS_OVERVIEW_METRICS_H_

#include <cstddef>
#include <string>

#include "sidecar/cli/runs/failure_history.h"
#include "sidecar/cli/runs/overview.h"
#include "sidecar/support/base/instant.h"

namespace tenure::cli {

inline constexpr std::size_t kMostServedJobs = 20'000;

// `read` is when the last complete reading began, by this machine's clock.
// REQUIRES: HideKeys has changed the jobs.
std::string OverviewMetrics(const JobOverview& overview,
                            const FailureHistory& failures, WallTime read);
// Says that there is no current reading, and nothing about jobs.
std::string OutOfDateMetrics(WallTime read);

}  // namespace tenure::cli

#endif  // TENURE_CLI_RUNS_OVERVIEW_METRICS_H_
