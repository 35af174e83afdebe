// The parameters of the grant routes.
//
// Thread safety: pure functions.
#ifndef TENURE_SERVER_GRANT_PARAMETERS_H_
#define TENURE_SERVER_GRANT_PARAMETERS_H_

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/group/calls.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/job_spec.h"

namespace tenure::server {

inline constexpr Duration kLongestGrantQuery = std::chrono::seconds(2);

struct GrantParameters {
  std::string grant;  // empty when acquiring
  std::string run;
  std::string key;
  std::int32_t shards = 0;
  group::HoldLimits hold;
  Duration wait{0};  // max(): forever
  bool bind = false;
  bool constant_key = false;  // no variable is part of the key
  bool watched = false;       // it is bound, or its container is watched
  // Of a bound term or run, by the header Tenure-Lapse.
  group::Lapse lapse = group::Lapse::kNo;
  bool release = false;
  std::optional<int> code;
  std::optional<WorkerTrial> trial;  // of a worker's result
  // Of a scheduled job.
  std::shared_ptr<const cron::JobSpec> job;
  std::string error;
  bool withdraw = false;
};

// Each reads one parameter of the query, if it is there. Errors:
// kInvalidArgument, also if a parameter that the name calls required is
// missing.
using GrantReader = Result<void>(std::string_view query, GrantParameters* read);
GrantReader ReadRequiredGrant, ReadRequiredKey, ReadRequiredShards;
GrantReader ReadRun, ReadRequiredRun, ReadCode, ReadRequiredCode;
GrantReader ReadAcquireWait, ReadQueryWait, ReadHoldAtLeast, ReadHoldAtMost;
GrantReader ReadBind, ReadRelease;
GrantReader ReadJobOptions, ReadErrorText, ReadWithdraw, ReadWorkerTrial;

// The same for any parameter that is a duration.
Result<void> ReadDuration(std::string_view query, const char* name,
                          Duration* duration);

}  // namespace tenure::server

#endif  // TENURE_SERVER_GRANT_PARAMETERS_H_
