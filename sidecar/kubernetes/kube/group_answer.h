// What an HTTP outcome means for a request of a group (S15, S18).
//
// Thread safety: pure functions.
#ifndef TENURE_KUBE_GROUP_ANSWER_H_
#define TENURE_KUBE_GROUP_ANSWER_H_

#include <expected>
#include <string>

#include "sidecar/core/group/api.h"
#include "sidecar/kubernetes/kube/http_outcome.h"

namespace tenure::kube {

std::expected<group::Found, StoreError> GroupAnswer(
    const group::Request& request, const std::string& name_space,
    const std::string& group, const HttpOutcome& outcome);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_GROUP_ANSWER_H_
