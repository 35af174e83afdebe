// Watchers: the readers of GET /v1/watch on all listeners. Wakes their streams
// when the loop publishes their lease.
//
// Thread safety: OnPublish from any thread, the rest on the server's.
// Invariants: at most one task for each lease waits for the server's thread,
// however busy that is, and none while nobody watches.
#ifndef TENURE_SERVER_WATCHERS_H_
#define TENURE_SERVER_WATCHERS_H_

#include <atomic>
#include <cstddef>
#include <unordered_map>
#include <utility>
#include <vector>

#include "sidecar/support/http/server.h"

namespace tenure::server {

class Watchers {
 public:
  Watchers(std::size_t leases, http::Poster post)
      : pending_(leases), post_(std::move(post)) {}

  void Add(http::Channel* channel, std::size_t lease) {
    leases_.emplace(channel, lease);
    any_ = true;
  }

  void Remove(http::Channel* channel) {
    leases_.erase(channel);
    any_ = !leases_.empty();
  }

  void OnPublish(std::size_t lease) {
    if (!any_ || pending_[lease].exchange(true)) return;
    post_([this, lease] {
      pending_[lease] = false;
      // A stream that fails to send removes itself.
      for (auto next = leases_.begin(); next != leases_.end();) {
        const auto [channel, watched] = *next++;
        if (watched == lease) channel->WakeStream();
      }
    });
  }

 private:
  std::unordered_map<http::Channel*, std::size_t> leases_;
  std::atomic<bool> any_ = false;
  std::vector<std::atomic<bool>> pending_;
  const http::Poster post_;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_WATCHERS_H_
