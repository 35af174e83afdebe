// WatchStream: the watch on one Lease, on the same kind of connection as its
// renewals, but never on the same one. A hint only (S3): its loss costs
// latency, never safety, and it can be switched off.
//
// Thread safety: the loop thread only.
#ifndef TENURE_KUBE_WATCH_STREAM_H_
#define TENURE_KUBE_WATCH_STREAM_H_

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/ports/lease_watch.h"
#include "sidecar/support/base/instant.h"

namespace boost::asio {
class io_context;
}

namespace tenure::kube {

struct WatchTiming {
  // The timeout for connecting, the TLS handshake and the response headers.
  Duration opening = std::chrono::seconds(10);
  // A watch that stays open this long resets the back-off.
  Duration stable = std::chrono::seconds(5);
  // Without a byte (the server sends a bookmark a minute) the watch is opened
  // afresh.
  Duration silence = std::chrono::seconds(90);
  // We ask the server to end the watch after this, plus up to 25 % jitter.
  std::chrono::seconds server_limit{240};
  // Back-off: the first delay, the maximum, and a lower maximum while no server
  // answers, because those retries cause no load.
  Duration first_delay = std::chrono::milliseconds(50);
  Duration longest_delay = std::chrono::seconds(10);
  Duration longest_unanswered_delay = std::chrono::seconds(2);
  // A server that has just started forbids what it will allow once its roles
  // are loaded: 403 is final only when it was said this often in a row.
  int forbidden_answers = 6;
};

// The lease that is watched, and who asks.
struct WatchTarget {
  std::string name_space;
  std::string lease;
  std::string user_agent;
  // If set, its Leases are watched instead.
  std::string group{};  // NOLINT(readability-redundant-member-init)
};

// `context` and `access` must outlive the watch. Equal seeds give equal delays.
std::unique_ptr<LeaseWatch> NewWatchStream(
    boost::asio::io_context& context, access::AccessSource* access,
    std::shared_ptr<access::TlsMaterial> tls, const WatchTarget& target,
    std::uint64_t jitter_seed, const WatchTiming& timing = {});

}  // namespace tenure::kube

#endif  // TENURE_KUBE_WATCH_STREAM_H_
