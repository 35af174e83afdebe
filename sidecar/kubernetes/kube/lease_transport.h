// LeaseTransport: reads and writes one Lease over HTTP. Only its answers can
// start or extend a term. The watch has a connection of its own.
//
// Every call carries ?timeout= and an absolute deadline of its own. A server
// that hangs, drips, swallows or half-closes is given up at the limit and the
// socket is reset (linger 0), so that a given-up write is not sent later. No
// replay, no redirects; header and body sizes are capped. An outcome is *not
// sent*, *maybe sent* or *answered* (S5).
//
// Thread safety: the loop thread only.
#ifndef TENURE_KUBE_LEASE_TRANSPORT_H_
#define TENURE_KUBE_LEASE_TRANSPORT_H_

#include <functional>
#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/ports/lease_store.h"

namespace boost::asio {
class io_context;
}

namespace tenure::kube {

// `access` and `context` must outlive the store.
std::unique_ptr<LeaseStore> NewLeaseTransport(
    boost::asio::io_context& context, access::AccessSource* access,
    const std::shared_ptr<access::TlsMaterial>& tls,
    const std::string& name_space, const std::string& lease,
    const std::string& user_agent,
    // Called once if the Lease is set up for coordinated leader election.
    std::function<void(const std::string&)> warn = nullptr,
    const std::string& group = "");

}  // namespace tenure::kube

#endif  // TENURE_KUBE_LEASE_TRANSPORT_H_
