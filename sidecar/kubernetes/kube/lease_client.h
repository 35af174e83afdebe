// LeaseClient: blocking Lease requests for command-line verbs, one at a time.
// Sidecars use LeaseTransport.
//
// Thread safety: one thread; waits for each answer.
#ifndef TENURE_KUBE_LEASE_CLIENT_H_
#define TENURE_KUBE_LEASE_CLIENT_H_

#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::kube {

struct NamedLease {
  std::string name_space;
  std::string name;
  LeaseRecord record;
};

class LeaseClient {
 public:
  // `access` must outlive the client. `limit` is the timeout per request.
  LeaseClient(access::AccessSource* access, std::string user_agent,
              Duration limit);

  // Lists the Leases of a namespace; "" means all namespaces.
  Result<std::vector<NamedLease>> List(const std::string& name_space);
  Result<NamedLease> Read(const std::string& name_space,
                          const std::string& lease);
  // Writes `lease` as it was read, with this annotation; without a `value` it
  // is taken away. Errors: kConflict if another write came between.
  Result<void> Annotate(const NamedLease& lease, const std::string& annotation,
                        const std::optional<std::string>& value);
  // Writes `lease` as it was read, but released by an operator (S9) and without
  // its exemption from the guard policy. Errors: as for Annotate.
  // REQUIRES: its holder can no longer work.
  Result<void> ForceRelease(const NamedLease& lease);

  // For other resources, over the same connection.
  ApiClient& api() { return api_; }

 private:
  ApiClient api_;
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_LEASE_CLIENT_H_
