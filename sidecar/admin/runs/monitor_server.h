// MonitorServer: serves the monitor's last reading, and never waits for the API
// server.
//
// Thread safety: one thread calls it; requests are served on another.
// Invariants: a scrape gets no job from a reading that has expired, or that a
// failed one has followed.
#ifndef TENURE_ADMIN_RUNS_MONITOR_SERVER_H_
#define TENURE_ADMIN_RUNS_MONITOR_SERVER_H_

#include <memory>
#include <mutex>
#include <string>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/listening_socket.h"
#include "sidecar/support/http/server.h"

namespace tenure::admin {

class MonitorServer {
 public:
  // Serves /metrics and /readyz on `socket`. Errors: kUnavailable.
  Result<void> Start(http::ListeningSocket* socket);

  // `metrics` are of a reading that began at `began`.
  void Publish(std::string metrics, WallTime began, const Deadline& expiry);
  // After a failed reading.
  void Withdraw();

  std::shared_ptr<const std::string> MetricsAt(const Instant& now) const;
  // Whether a reading has ended, even in a failure.
  bool IsReady() const;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const std::string> metrics_;
  Deadline expiry_;
  WallTime last_read_;
  bool ready_ = false;
  std::unique_ptr<http::Server> server_;  // last, so that it stops first
};

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_MONITOR_SERVER_H_
