// One request to the API server, on a connection of its own.
//
// Thread safety: the thread that runs the given context.
#ifndef TENURE_KUBE_SINGLE_EXCHANGE_H_
#define TENURE_KUBE_SINGLE_EXCHANGE_H_

#include <functional>
#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/support/base/instant.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace tenure::kube {

// Sends `text`, a whole HTTP request made for `access`. Calls `done` once,
// within `limit`, and never from inside. `source` must outlive that call.
void ExchangeOnce(boost::asio::io_context& context,
                  access::AccessSource* source,
                  std::shared_ptr<const access::ApiAccess> access,
                  std::string text, Duration limit,
                  std::function<void(HttpOutcome)> done);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_SINGLE_EXCHANGE_H_
