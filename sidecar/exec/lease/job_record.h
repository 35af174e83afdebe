// Decides whose run it is that the Lease records under a Job's name alone.
// Releases dd7b0af and 0f8e0ab recorded every Job that way, without its uid or
// index, and a Job can outlive the upgrade.
//
// Thread safety: pure functions.
#ifndef TENURE_EXEC_LEASE_JOB_RECORD_H_
#define TENURE_EXEC_LEASE_JOB_RECORD_H_

#include <string_view>

#include "sidecar/config/run_identity.h"
#include "sidecar/core/authority/run_id.h"

namespace tenure::exec {

using config::JobRun;

enum class JobRecord {
  kOfAnotherRun,  // or there is no such record
  kOfThisRun,
  kAmbiguous,  // of this Job, or of an earlier one with the same name
};

// `pod` is the pod that wants to run.
JobRecord JudgeJobRecord(const JobRun& job, std::string_view pod,
                         const RunLog& log);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_LEASE_JOB_RECORD_H_
