// The table of routes: where each is served, who answers it, and its
// parameters.
//
// Thread safety: immutable.
#ifndef TENURE_SERVER_ROUTE_TABLE_H_
#define TENURE_SERVER_ROUTE_TABLE_H_

#include <array>
#include <span>
#include <string_view>

#include "sidecar/daemon/coordinator/control_port.h"
#include "sidecar/daemon/server/route_parameters.h"
#include "sidecar/daemon/server/routes.h"

namespace tenure::server {

// kSockets is kStatus without the status port, which every local user can read.
enum class Where { kStatus, kSockets, kControl, kProbe };

struct RouteEntry {
  std::string_view path;
  Route route;
  Where where;
  bool post;  // POST; else GET and HEAD
  Answerer answerer;
  // Read in this order; the rest are null. Probes accept anything: users often
  // cannot change what asks them, and a refusal would restart pods.
  std::array<const Parameter*, 8> parameters{};
  ControlRequest::Kind loop_request = ControlRequest::Kind::kKeep;
};

std::span<const RouteEntry> RouteTable();

}  // namespace tenure::server

#endif  // TENURE_SERVER_ROUTE_TABLE_H_
