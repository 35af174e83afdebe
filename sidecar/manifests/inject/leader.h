// Gives the workload of a leader on trial what workload/trial_needs.h lists.
//
// Thread safety: pure functions.
// Invariants: a second pass changes nothing.
#ifndef TENURE_INJECT_LEADER_H_
#define TENURE_INJECT_LEADER_H_

#include <string>
#include <vector>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/services.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::inject {

// REQUIRES: the object has just been injected, and `subject` describes it.
// Pointers into the object become invalid. Returns the notes for the user.
std::vector<std::string> PrepareForTrials(const Object& object,
                                          workload::Subject subject,
                                          const Services& services);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_LEADER_H_
