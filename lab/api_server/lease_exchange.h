// The API server on one connection: answers each request, or lets a fault
// strike it. Private to this folder.
//
// Thread safety: the server's one thread.
#ifndef TENURE_LAB_API_SERVER_LEASE_EXCHANGE_H_
#define TENURE_LAB_API_SERVER_LEASE_EXCHANGE_H_

#include <memory>

#include "lab/api_server/server_state.h"
#include "sidecar/support/http/server.h"

namespace tenure::api_server {

std::unique_ptr<http::Exchange> NewLeaseExchange(http::Server* server,
                                                 ServerState* state,
                                                 http::Channel* channel);

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_LEASE_EXCHANGE_H_
