#include "sidecar/daemon/report/holder_requests.h"

#include <chrono>
#include <cstdint>

#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/text.h"

namespace tenure::report {
namespace {

// All sidecars are one manager, so each status replaces the last as a whole.
constexpr char kManager[] = "?fieldManager=tenure-sidecar&force=true";

// The Event is on the Lease if `lease_uid` is given, and otherwise on the pod.
kube::ApiRequest EventRequest(const Report& report, const Source& source,
                              const std::string* lease_uid) {
  const bool on_lease = lease_uid != nullptr;
  const std::chrono::nanoseconds time = report.event->at.since_epoch;
  const std::string name =
      EventName(on_lease ? report.lease : source.pod,
                static_cast<std::uint64_t>(time.count()) +
                    static_cast<std::uint64_t>(report.serial));
  const std::string& name_space =
      on_lease ? source.lease_namespace : source.pod_namespace;
  return {"POST",
          "/apis/events.k8s.io/v1/namespaces/" + PercentEncoded(name_space) +
              "/events",
          EventJson(source, report.lease, lease_uid, *report.event, name)};
}

kube::ApiRequest TenureRequest(const Report& report, const Source& source) {
  const std::string path = TenurePath(source.lease_namespace, report.lease);
  if (report.kind == Report::Kind::kReadTenure) return {"GET", path, ""};
  if (report.prepare) {
    return {"PATCH", path + kManager, TenureJson(source, report.lease),
            kube::kApplyBody};
  }
  return {"PATCH", path + "/status" + kManager,
          StatusJson(source, report.lease, *report.status), kube::kApplyBody};
}

kube::ApiRequest LabelRequest(const LabelPatch& patch, const Source& source) {
  const std::string target =
      "/api/v1/namespaces/" + PercentEncoded(source.pod_namespace) + "/pods/" +
      PercentEncoded(patch.pod) + (patch.dry_run ? "?dryRun=All" : "");
  if (patch.dry_run && !patch.predecessor_uid.empty()) {
    return {"PATCH", target, PredecessorJson(patch.predecessor_uid),
            "application/json-patch+json"};
  }
  return {"PATCH", target, LabelJson(patch.holder, patch.version),
          kube::kMergePatchBody};
}

// Returns the permission that the report needs, as a Role would list it.
std::string RbacRule(const Report& report, const std::string& pod) {
  if (report.topic() == Topic::kTenure) {
    return "{apiGroups: [tenure.dev], resources: [tenures, tenures/status], "
           "resourceNames: [" +
           report.lease + "], verbs: [get, create, patch]}";
  }
  if (report.topic() == Topic::kLabel) {
    return "{apiGroups: [\"\"], resources: [pods], resourceNames: [" + pod +
           "], verbs: [patch]}";
  }
  return "{apiGroups: [events.k8s.io], resources: [events], verbs: [create]}";
}

}  // namespace

kube::ApiRequest HolderRequest(const Report& report, const Source& source,
                               const std::string& lease_uid) {
  CHECK(!report.IsAboutRuns());
  if (report.topic() == Topic::kTenure) return TenureRequest(report, source);
  if (report.kind == Report::Kind::kLabel) {
    return LabelRequest(report.label, source);
  }
  if (report.prepare) {
    return {"GET",
            kube::LeasesPath(source.lease_namespace) + "/" +
                PercentEncoded(report.lease),
            ""};
  }
  return EventRequest(
      report, source,
      report.kind == Report::Kind::kLeaseEvent ? &lease_uid : nullptr);
}

const char* LogName(const Report& report) {
  if (report.topic() == Topic::kTenure) return "Tenure resource";
  if (report.topic() != Topic::kLabel) return "Events";
  return report.label.predecessor_uid.empty() ? "label on the pod"
                                              : "label on the predecessor";
}

std::string ExplainRefusal(const Report& report, const Source& source,
                           int status, const std::string& message) {
  if (status == 403) {
    return "RBAC forbids it (" + message +
           "); the lease does not need it. To have it, add " +
           RbacRule(report, source.pod) + " to the Role";
  }
  return "the API server does not have it (" + message +
         "); the lease does not need it";
}

}  // namespace tenure::report
