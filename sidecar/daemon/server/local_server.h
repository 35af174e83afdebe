// LocalServer: the local surface. Status (Unix socket and loopback TCP),
// control (Unix socket) and probe (pod address) listeners on one thread of
// their own, so that they answer while the loop thread is stuck; every answer
// is computed from the board at reply time (S1).
//
// Thread safety: Open, Start and Stop from one thread.
#ifndef TENURE_SERVER_LOCAL_SERVER_H_
#define TENURE_SERVER_LOCAL_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/daemon/coordinator/control_port.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/server/options.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::server {

class LocalServer {
 public:
  // Binds everything or nothing, but for what readers can do without: a status
  // port that somebody has, where there is a status socket, and sockets that
  // are optional. Errors name the socket or port, who has it where that can be
  // known, and the flag that moves it.
  // The error's message may have several lines.
  static Result<std::unique_ptr<LocalServer>> Open(
      const LocalServerOptions& options, SnapshotBoard* board,
      ControlPort* control, std::function<Moment()> now,
      std::function<std::string(const Moment&, bool open_metrics)> metrics);

  virtual ~LocalServer() = default;

  // Starts its thread, with every signal blocked. Error: kUnavailable.
  virtual Result<void> Start() = 0;
  virtual void Stop() = 0;  // closes everything, joins, unlinks its sockets

  // Open now. Only from inside the metrics callback, which the server's own
  // thread calls.
  virtual std::size_t connections() const = 0;

  // What is really bound; 0 or "" for none. A status port that somebody has is
  // tried again until it is free.
  virtual std::uint16_t status_port() const = 0;
  virtual std::uint16_t probe_port() const = 0;
  virtual const std::string& status_socket() const = 0;
  virtual const std::string& control_socket() const = 0;
  // One line for each requested socket or port that did not open, saying why.
  virtual const std::vector<std::string>& left_out() const = 0;
  // Any thread.
  virtual bool status_port_taken() const = 0;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_LOCAL_SERVER_H_
