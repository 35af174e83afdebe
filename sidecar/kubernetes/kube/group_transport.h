// GroupTransport: a group's requests and its watch, on connections that no
// renewal uses.
//
// Thread safety: the group's loop only.
#ifndef TENURE_KUBE_GROUP_TRANSPORT_H_
#define TENURE_KUBE_GROUP_TRANSPORT_H_

#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/ports/group_port.h"

namespace boost::asio {
class io_context;
}

namespace tenure::kube {

// `context` and `access` must outlive the result.
std::unique_ptr<GroupStore> NewGroupTransport(boost::asio::io_context& context,
                                              access::AccessSource* access,
                                              const std::string& name_space,
                                              const std::string& group,
                                              const std::string& user_agent);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_GROUP_TRANSPORT_H_
