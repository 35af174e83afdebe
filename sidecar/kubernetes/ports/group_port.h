// The ports of a group member: to the API server, and for the local API.
#ifndef TENURE_PORTS_GROUP_PORT_H_
#define TENURE_PORTS_GROUP_PORT_H_

#include <cstdint>
#include <functional>
#include <string>

#include "sidecar/core/group/api.h"
#include "sidecar/core/group/calls.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// Thread safety: the group's loop only. Callbacks come on it too, and never
// from inside a call.
class GroupStore {
 public:
  virtual ~GroupStore() = default;

  // Sends one request once, and calls `done` exactly once (S15).
  virtual void Start(const group::Request& request,
                     std::function<void(group::Response)> done) = 0;
  // Replaces the watch. It reopens by itself until kExpired or kDenied.
  virtual void Watch(std::uint64_t version,
                     std::function<void(group::Event)> sink) = 0;
  virtual void StopWatch() = 0;
};

// Thread safety: any thread.
class GroupPort {
 public:
  using Done = std::function<void(group::Reply)>;

  virtual ~GroupPort() = default;

  // Sets the call's id. `done` is called on the group's loop.
  virtual void Submit(group::Call call, Done done) = 0;
  virtual group::Stats Stats() const = 0;
  // Why the pod is not ready; empty if the group does not prevent it.
  virtual std::string NotReady(const Moment& now) const = 0;
  // When the slower of the group's loops last made progress (S12).
  virtual Instant LastBeat() const = 0;
};

}  // namespace tenure

#endif  // TENURE_PORTS_GROUP_PORT_H_
