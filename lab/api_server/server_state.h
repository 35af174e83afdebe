// ServerState: what all connections of one ApiServer share: the Leases, the
// faults, the open watches. Private to this folder.
//
// Thread safety: the server's one thread.
// Invariants: a change reaches every open watch before the writer is answered.
#ifndef TENURE_LAB_API_SERVER_SERVER_STATE_H_
#define TENURE_LAB_API_SERVER_SERVER_STATE_H_

#include <cstdint>
#include <functional>
#include <list>
#include <optional>

#include "lab/api_server/api_message.h"
#include "lab/api_server/faults.h"
#include "lab/api_server/lease_api.h"
#include "lab/api_server/open_watch.h"

namespace tenure::api_server {

class ServerState {
 public:
  ServerState(bool faults, std::function<void(std::uint64_t)> on_version);
  ServerState(const ServerState&) = delete;
  ServerState& operator=(const ServerState&) = delete;

  LeaseTable& table() { return api_.table(); }

  // The fault that strikes this request, if any.
  std::optional<Fault> TakeFault(const http::Request& request,
                                 const ApiRoute& route);
  bool Frozen(const FaultTarget& watch) const { return faults_.Frozen(watch); }

  // `fault` matters here only if it makes a read stale.
  LeaseApi::Answer Handle(const http::Request& request, const ApiRoute& route,
                          const std::optional<Fault>& fault);

  // Handles the request after `delay`, whatever becomes of its connection.
  void HandleLater(http::Server* server, Duration delay,
                   const http::Request& request, const ApiRoute& route);

  // The caller must remove `watch` before destroying it.
  void Add(OpenWatch* watch) { watches_.push_back(watch); }
  void Remove(OpenWatch* watch) { watches_.remove(watch); }

 private:
  template <typename Tell>
  void TellAll(const Tell& tell);

  const bool with_faults_;
  LeaseApi api_;
  Faults faults_;
  std::list<OpenWatch*> watches_;
  std::list<http::Timer> late_requests_;
};

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_SERVER_STATE_H_
