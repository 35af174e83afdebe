// RunIdentity: the id under which `exec --once` records a run.
//
// If two runs share an id, the second is skipped. So new ids are checked more
// strictly here than CheckRunId checks the ids that are stored on a Lease.
//
// Thread safety: pure functions.
#ifndef TENURE_CONFIG_RUN_IDENTITY_H_
#define TENURE_CONFIG_RUN_IDENTITY_H_

#include <optional>
#include <string>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/support/base/instant.h"

namespace tenure::config {

// The Job from which a run id was derived.
struct JobRun {
  std::string name;
  std::string uid;         // "": unknown
  std::string index;       // "": not an Indexed Job
  bool scheduled = false;  // by a CronJob, so no other Job has its name
  WallTime started;        // when this exec started
};

struct RunIdentity {
  std::string id;
  // Why the id cannot be recorded, with the remedy; empty: it can.
  std::string error;
  // Why another run may have the same id, with the remedy. Such an id may run,
  // but finding it recorded does not prove that this run was done.
  std::string doubt;
  std::optional<JobRun> job;  // if the id was derived from one
};

// From --run-id, else TENURE_RUN_ID, else JOB_NAME[:JOB_UID][:INDEX]. The Jobs
// of a CronJob get no UID: a Job that is created twice for one scheduled minute
// is one run. `now` tells such a minute from other numbers.
RunIdentity IdentifyRun(const ParsedFlags& flags,
                        const Environment& environment, WallTime now);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_RUN_IDENTITY_H_
