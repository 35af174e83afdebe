// The parameters of the routes. A parameter is its name together with its
// reader, so a route cannot accept one that nothing reads.
//
// Thread safety: constants and pure functions.
#ifndef TENURE_SERVER_ROUTE_PARAMETERS_H_
#define TENURE_SERVER_ROUTE_PARAMETERS_H_

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/daemon/server/routes.h"
#include "sidecar/support/http/message.h"

namespace tenure::server {

struct ParameterSource {
  const http::Request& request;
  std::string_view query;
  const std::vector<std::string>& leases;
  std::optional<std::size_t> slot;  // see Resolve
  bool json;                        // the form of a refusal
};

using Reading = std::expected<void, http::Reply>;

struct Parameter {
  bool AppliesOn(Surface surface) const {
    return !control_only || surface == Surface::kControl;
  }

  std::string_view names;  // "lease", or several: "schedule, timeZone"
  // Called even if the query lacks the parameter. It may depend on the route,
  // and on the parameters before it in the route's row.
  Reading (*read)(const ParameterSource& source, Call* call);
  bool control_only = false;
};

struct Parameters {
  static const Parameter kLease, kGeneration, kFloor, kFresh, kAlone, kFailed,
      kExitCode, kRunToRecord, kAgain, kRunOfWork, kBy, kWaitsFor, kUrgent,
      kHealthy, kStartLimit;
  // Of the grant routes.
  static const Parameter kGrant, kKey, kShards, kRunByKey, kRunInTerm, kCode,
      kRequiredCode, kAcquireWait, kQueryWait, kHoldAtLeast, kHoldAtMost, kBind,
      kRelease, kJobOptions, kErrorText, kWithdraw, kWorkerTrial;
  // These are headers, so they have no name in the query.
  static const Parameter kApplicationHeaders, kLapseHeader, kHoldHeader,
      kRunHeaders, kWaitHeader;
};

// In quotes and shortened, for a refusal.
std::string Quoted(std::string_view text);

}  // namespace tenure::server

#endif  // TENURE_SERVER_ROUTE_PARAMETERS_H_
