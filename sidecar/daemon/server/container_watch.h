// ContainerWatch: ends registered work and grants as soon as their container is
// gone. A caller opts in by attaching the pidfd of its container's init to the
// request; see os/container_init.h.
//
// Thread safety: the server's thread only.
// Invariants: only a readable pidfd ends anything. At most kMaxWatched
// descriptors are kept; work beyond that lapses as it does without a pidfd.
#ifndef TENURE_SERVER_CONTAINER_WATCH_H_
#define TENURE_SERVER_CONTAINER_WATCH_H_

#include <cstddef>
#include <map>
#include <string>

#include "sidecar/daemon/coordinator/control_port.h"
#include "sidecar/daemon/server/grant_source.h"
#include "sidecar/daemon/server/loop_calls.h"
#include "sidecar/support/http/server.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::server {

class ContainerWatch {
 public:
  // One exec can hold this many leases or locks.
  static constexpr std::size_t kMaxWatched = 16;

  // REQUIRES: `server` is stopped before this is destroyed.
  ContainerWatch(http::Server* server, LoopCalls* calls)
      : server_(server), calls_(calls) {}

  // These ignore a `pidfd` that is missing or cannot be an init's.
  void WatchWork(os::Descriptor pidfd, const ControlRequest& work);
  // True if the container is now watched.
  bool WatchGrant(os::Descriptor pidfd, const std::string& grant,
                  GrantSource* source);

  // The request was refused, or its caller has reported the end itself.
  void ForgetWork(const ControlRequest& work);
  void ForgetGrant(const std::string& grant) { Forget(grant); }

  // `grant` has become the pod's worker. Its shards outlast its unlock while
  // they drain, so it stays watched until the next worker replaces it.
  void KeepAsWorker(const std::string& grant);

 private:
  bool Watch(os::Descriptor pidfd, const std::string& key, http::Task end);
  void Forget(const std::string& key);

  http::Server* const server_;
  LoopCalls* const calls_;
  // An exec registers again after a lost response, so a key can repeat.
  std::multimap<std::string, http::ReadWatch> watches_;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_CONTAINER_WATCH_H_
