// These functions write the JSON of the reports about a lease's holder, and
// read the responses to them.
//
// Thread safety: pure functions.
#ifndef TENURE_REPORT_DOCUMENTS_H_
#define TENURE_REPORT_DOCUMENTS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "sidecar/daemon/report/holder_tracker.h"

namespace tenure::report {

// The sidecar that the reports come from.
struct Source {
  std::string identity;
  std::string pod;
  std::string pod_uid;  // empty: not known
  std::string pod_namespace;
  std::string lease_namespace;
};

std::string TenurePath(const std::string& name_space, const std::string& name);

// For server-side apply: a Tenure without a spec, to make one that is missing,
// and its whole status.
std::string TenureJson(const Source& source, const std::string& lease);
std::string StatusJson(const Source& source, const std::string& lease,
                       const TenureStatus& status);

// Names an Event as client-go does, by its object and its time. The result is
// a valid object name.
std::string EventName(std::string_view regarding, std::uint64_t time);

// An events.k8s.io/v1 Event on the Lease if `lease_uid` is given, else on the
// pod. `name` is its own.
std::string EventJson(const Source& source, const std::string& lease,
                      const std::string* lease_uid, const Event& event,
                      const std::string& name);

// For a merge patch of the pod.
// Unless `version` is empty, the pod must have that resourceVersion.
std::string LabelJson(bool holds, const std::string& version);
// A JSON patch to "standby", which fails unless the pod has this uid and is
// labelled "holder".
std::string PredecessorJson(const std::string& uid);

// Returns the first resourceVersion in a response, or "". The response may be
// cut off, as that of a large pod is.
std::string VersionOf(std::string_view body);

// Whether each container of the pod is ready, unless it takes part in trials or
// is the sidecar. A response that is cut off counts as ready.
bool OtherContainersReady(std::string_view pod);

// Returns metadata.uid, or "" if there is none.
std::string UidOf(std::string_view body);

// Returns the number that this sidecar's generations must exceed, or 0. That is
// the higher of spec.minGeneration and status.generation, which does not count
// if `identity` wrote it.
std::int64_t FloorOf(std::string_view tenure, const std::string& identity);

}  // namespace tenure::report

#endif  // TENURE_REPORT_DOCUMENTS_H_
