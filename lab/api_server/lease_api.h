// LeaseApi: one request in, one answer out, or a watch to serve. Everything
// that the server knows of Leases, without a socket, a thread or a clock.
// Private to this folder.
//
// Thread safety: one thread.
#ifndef TENURE_LAB_API_SERVER_LEASE_API_H_
#define TENURE_LAB_API_SERVER_LEASE_API_H_

#include <cstddef>
#include <variant>

#include "lab/api_server/api_message.h"
#include "lab/api_server/lease_rules.h"
#include "lab/api_server/lease_table.h"
#include "lab/api_server/watch_feed.h"
#include "sidecar/support/base/instant.h"

namespace tenure::api_server {

// What a request needs from outside: the wall clock for timestamps, random bits
// for a uid.
struct RequestContext {
  WallTime now;
  Entropy entropy{};
};

class LeaseApi {
 public:
  using Answer = std::variant<http::Reply, WatchFeed>;

  LeaseTable& table() { return table_; }

  // Never throws. `steps_back`: answer a read as of so many changes ago, as a
  // replica does that lags behind; only faults ask for it.
  Answer Handle(const http::Request& request, const ApiRoute& route,
                const RequestContext& context, std::size_t steps_back = 0);

 private:
  struct Call;

  ApiResult<http::Reply> Dispatch(const Call& call, std::size_t steps_back);
  ApiResult<http::Reply> Get(const Call& call, std::size_t steps_back) const;
  ApiResult<http::Reply> List(const Call& call, std::size_t steps_back) const;
  ApiResult<http::Reply> Create(const Call& call, nlohmann::json lease);
  ApiResult<http::Reply> Update(const Call& call, nlohmann::json lease);
  ApiResult<http::Reply> Patch(const Call& call);
  ApiResult<http::Reply> Delete(const Call& call);
  ApiResult<http::Reply> DeleteMany(const Call& call);

  LeaseTable table_;
};

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_LEASE_API_H_
