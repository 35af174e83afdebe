// The requests of `tenure check`. They read, or are dry runs and access
// reviews, so they change nothing.
//
// Thread safety: the main thread only.
#ifndef TENURE_ADMIN_CLUSTER_SURVEY_H_
#define TENURE_ADMIN_CLUSTER_SURVEY_H_

#include <string>

#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/manifests/check/facts.h"
#include "sidecar/support/base/error.h"

namespace tenure::admin {

// Fails only if the API server does not tell its version. Other errors are
// among the facts.
Result<check::Facts> SurveyCluster(kube::ApiClient* api,
                                   const std::string& name_space,
                                   bool all_namespaces);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_CLUSTER_SURVEY_H_
