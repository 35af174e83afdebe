// The overview of jobs as `tenure runs` prints it.
//
// Thread safety: pure functions.
#ifndef TENURE_ADMIN_RUNS_OVERVIEW_TEXT_H_
#define TENURE_ADMIN_RUNS_OVERVIEW_TEXT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sidecar/admin/runs/overview.h"

namespace tenure::admin {

const char* SummaryKindName(JobSummary::Kind kind);
// "GROUP/KEY", "cronjob/NAME" or "lease/NAME".
std::string JobTitle(const JobSummary& job);

// Sets the commands that remove retired jobs. `cluster_flags` are those by
// which the user has chosen the cluster, such as "--context=prod".
void AddRemoveCommands(const std::vector<std::string>& cluster_flags,
                       JobOverview* overview);

// A table and its totals. With 0 `columns`, each row is one line.
// REQUIRES: there is a job.
std::string OverviewTable(const JobOverview& overview, std::size_t columns,
                          bool color);

// {"jobs": [...], "forbidden": [...]}, in ASCII.
std::string OverviewJson(const JobOverview& overview);

// A sentence for each job that fails `tenure runs --check`.
std::vector<std::string> ProblemNotes(const JobOverview& overview);

// Sentences that name the namespaces which were not read in full.
std::vector<std::string> ForbiddenNotes(const JobOverview& overview);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_OVERVIEW_TEXT_H_
