// The local API on one connection. A request goes this way: Resolve (routes.h)
// reads it; LoopCalls asks the loop, if the route needs that; ReplyComposer
// computes the answer from the board; http::Server sends it.
//
// Thread safety: the server's thread only.
// Invariants: an answer is true when its first byte leaves (S1). Work whose
// caller got no yes does not keep the lease. At most one event of a watch waits
// to be sent: a slow reader misses events and then sees the newest.
#ifndef TENURE_SERVER_API_EXCHANGE_H_
#define TENURE_SERVER_API_EXCHANGE_H_

#include <memory>

#include "sidecar/daemon/server/container_watch.h"
#include "sidecar/daemon/server/grant_source.h"
#include "sidecar/daemon/server/group_grants.h"
#include "sidecar/daemon/server/loop_calls.h"
#include "sidecar/daemon/server/reply_composer.h"
#include "sidecar/daemon/server/routes.h"
#include "sidecar/daemon/server/watchers.h"
#include "sidecar/support/http/exchange.h"
#include "sidecar/support/http/server.h"

namespace tenure::server {

// What the exchanges of one listener share.
struct ApiContext {
  Surface surface = Surface::kStatusUnix;
  http::Server* server = nullptr;
  ReplyComposer* composer = nullptr;
  LoopCalls* calls = nullptr;
  Watchers* watchers = nullptr;
  GrantSource* terms = nullptr;
  GroupGrants* group = nullptr;
  ContainerWatch* containers = nullptr;
  int max_connections = 0;
  int grant_callers = 0;  // that wait or are bound now
  int grant_queries = 0;  // that wait now
  int fresh_checks = 0;   // under way now
  int event_streams = 0;
};

std::unique_ptr<http::Exchange> NewApiExchange(ApiContext* context,
                                               http::Channel* channel);

}  // namespace tenure::server

#endif  // TENURE_SERVER_API_EXCHANGE_H_
