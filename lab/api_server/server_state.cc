#include "lab/api_server/server_state.h"

#include <string>
#include <utility>

#include "lab/api_server/lease_rules.h"
#include "lab/api_server/storage.h"
#include "sidecar/support/os/clock.h"

namespace tenure::api_server {
namespace {

// The name of the requested Lease, from the body, the path or the selector.
std::string NameOf(const http::Request& request, const ApiRoute& route) {
  if (route.verb == "create") {
    const ApiResult<nlohmann::json> lease = ReadObject(request.body);
    const nlohmann::json::json_pointer name("/metadata/name");
    if (!lease || !lease->contains(name)) return "";
    return lease->at(name).is_string() ? lease->at(name) : "";
  }
  if (!route.name.empty()) return route.name;
  const ApiResult<Selector> selector = ReadSelector(route);
  return selector ? selector->name : "";
}

}  // namespace

// A watch may end and remove itself from the list during `tell`.
template <typename Tell>
void ServerState::TellAll(const Tell& tell) {
  for (auto at = watches_.begin(); at != watches_.end();) tell(*at++);
}

ServerState::ServerState(bool faults,
                         std::function<void(std::uint64_t)> on_version)
    : with_faults_(faults) {
  table().SetListener(
      [this, notify = std::move(on_version)](const LeaseChange& change) {
        notify(change.version);
        TellAll([&](OpenWatch* watch) { watch->OnChange(change); });
      });
}

std::optional<Fault> ServerState::TakeFault(const http::Request& request,
                                            const ApiRoute& route) {
  if (!with_faults_ || route.verb.empty()) return std::nullopt;
  return faults_.Take({route.verb, route.name_space, NameOf(request, route)});
}

LeaseApi::Answer ServerState::Handle(const http::Request& request,
                                     const ApiRoute& route,
                                     const std::optional<Fault>& fault) {
  const bool storage = route.path == "/storage";
  if (storage || route.path == "/faults") {
    if (!with_faults_) {
      return PlainText(404,
                       "404 page not found: /faults and /storage are served by "
                       "`tenure dev --faults` alone\n");
    }
    if (storage) {
      http::Reply response = HandleStorage(request, &table());
      if (request.method == "POST" && response.status == 200) {
        TellAll([](OpenWatch* watch) { watch->OnRestart(); });
      }
      return response;
    }
    http::Reply response = faults_.Handle(request);
    while (const auto match = faults_.TakeMute()) {
      TellAll([&](OpenWatch* watch) {
        if (match->Covers(watch->target())) watch->OnMute();
      });
    }
    TellAll([](OpenWatch* watch) { watch->OnThaw(); });
    return response;
  }
  const bool stale = fault && fault->action == FaultAction::kStale;
  return api_.Handle(request, route, {os::ReadClocks().wall, os::ReadEntropy()},
                     stale ? fault->steps : 0);
}

void ServerState::HandleLater(http::Server* server, Duration delay,
                              const http::Request& request,
                              const ApiRoute& route) {
  const auto timer = late_requests_.emplace(late_requests_.end(), server);
  timer->Start(delay, [this, timer, request, route] {
    Handle(request, route, std::nullopt);
    late_requests_.erase(timer);
  });
}

}  // namespace tenure::api_server
