// Joins the Leases, CronJobs and Jobs of one namespace: it decides whose run
// each recorded run is, and which CronJobs have been deleted.
//
// Thread safety: one thread. It may read zone files.
#ifndef TENURE_ADMIN_RUNS_NAMESPACE_JOBS_H_
#define TENURE_ADMIN_RUNS_NAMESPACE_JOBS_H_

#include <string>

#include "sidecar/admin/runs/guarded_cronjobs.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/lease_jobs.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// The jobs that use one lease, one group or one key. If empty, all jobs.
struct JobChoice {
  bool empty() const { return lease.empty() && group.empty(); }

  std::string lease;
  std::string group;
  std::string key;  // empty: all keys of the group
};

struct NamespaceJobs {
  // When the list of its Leases was made. By the end of a slow listing, its
  // members would seem to have stopped renewing.
  WallTime now;
  LeaseJobs leases;
  GuardedCronJobs cronjobs;
};

// `complete`: no list was forbidden. It uses `found` up.
void JudgeNamespace(const JobChoice& choice, bool complete,
                    NamespaceJobs* found, const OnJob& on_job);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_NAMESPACE_JOBS_H_
