// LeaseAnswer: what an HTTP outcome means for a Lease request (S5).
//
// Thread safety: values and pure functions.
#ifndef TENURE_KUBE_LEASE_ANSWER_H_
#define TENURE_KUBE_LEASE_ANSWER_H_

#include <expected>
#include <string>

#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/output.h"
#include "sidecar/kubernetes/kube/http_outcome.h"

namespace tenure::kube {

// The Lease that a request was for, for error messages.
struct LeaseTarget {
  std::string name_space;
  std::string lease;
  // NOLINTBEGIN(readability-redundant-member-init)
  std::string group{};  // if it belongs to one
  std::string verb{};   // if the RequestKind does not say it
  // NOLINTEND(readability-redundant-member-init)
};

inline constexpr char kGroupRule[] =
    "for a group, a Role in that namespace, bound to this service account, "
    "needs the rule {apiGroups: [coordination.k8s.io], resources: [leases], "
    "verbs: [get, list, watch, create, update, delete]}";

// The status and what the server said: "500, etcdserver: ...".
std::string DescribeAnswer(const HttpAnswer& answer);

std::expected<LeaseReply, StoreError> LeaseAnswer(RequestKind kind,
                                                  const LeaseTarget& target,
                                                  HttpOutcome outcome);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_LEASE_ANSWER_H_
