// The texts of the core's warnings. Each function that takes the kernel returns
// "" if its warning does not apply.
//
// Thread safety: pure functions.
#ifndef TENURE_AUTHORITY_POLICY_WARNINGS_H_
#define TENURE_AUTHORITY_POLICY_WARNINGS_H_

#include <string>

#include "sidecar/core/authority/kernel/lease_kernel.h"

namespace tenure {

// A pause or a handover waits for work to end.
std::string EndsAfterWorkWarning(const LeaseKernel& kernel);
// The holder is another kind of elector, and our settings do not allow for it.
std::string ForeignElectorWarning(const LeaseKernel& kernel);
// If the Lease were deleted now, the next holder could get a lower generation.
std::string LowVersionWarning(const LeaseKernel& kernel);
// A standby waits out an unusually long duration, even one that the Lease no
// longer shows (S9).
std::string LongDurationWarning(const LeaseKernel& kernel);
std::string RunsNotKeptWarning();

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_WARNINGS_H_
