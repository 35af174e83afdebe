// The options and limits of the local HTTP API.
//
// Thread safety: values.
#ifndef TENURE_SERVER_OPTIONS_H_
#define TENURE_SERVER_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "sidecar/core/authority/lease_set.h"
#include "sidecar/core/status/run_event.h"
#include "sidecar/core/status/run_step.h"
#include "sidecar/kubernetes/ports/group_port.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/server.h"

namespace tenure::server {

// Limits for each listener, so that readers of one cannot block the others. At
// most a quarter of its connections. The loop takes as many fresh checks as
// four listeners may have.
inline constexpr int kMaxEventStreams = 32;
inline constexpr int kMaxFreshChecks = 64;
// Probes: the loop beats at least every 4 s (S12).
inline constexpr Duration kLivenessLimit = std::chrono::seconds(10);

// Only tests change them.
struct ServerWaits {
  http::Waits http;
  Duration control = std::chrono::seconds(5);      // for the loop to answer
  Duration comment = std::chrono::seconds(15);     // silence on an event stream
  Duration port_retry = std::chrono::seconds(10);  // somebody has our port
};

enum class ReadinessPolicy { kCertain, kConnected, kHolder };

// Who asked for what on the control socket, for a log. The ids are those the
// kernel saw at connect(); pid 0 across pid namespaces.
struct ControlCall {
  std::string route;  // "work", "done", "release", "run", "floor", "check"
  std::string lease;
  std::int64_t generation = 0;  // the floor, for "floor"
  int status = 0;               // what was answered
  std::int64_t pid = 0;
  std::int64_t uid = -1;
  std::int64_t gid = -1;
  int code = 0;         // the work's exit code, for "done"
  bool of_run = false;  // it belongs to a run that on_run_step is told of
};

// For each of 1,024 callers: its bound connection, and one to ask on.
inline constexpr int kGrantConnections = 2048;
// Two sockets, and the status port for IPv4 and IPv6.
inline constexpr int kGrantListeners = 4;

struct LocalServerOptions {
  std::string name_space;
  std::string status_socket;  // path; "" for none. Mode 0666
  // Whether the server may go on without it where it cannot be made, if readers
  // have the status port.
  bool status_socket_optional = false;
  bool status_tcp = true;            // 127.0.0.1 and [::1]
  std::uint16_t status_port = 7421;  // 0: any free one
  std::string control_socket;        // path; "" for none
  bool control_optional = false;     // as status_socket_optional
  unsigned control_mode = 0660;
  std::string control_group;        // name or number; "" leaves it
  bool probe = true;                // [::], or 0.0.0.0 where IPv6 is off
  bool probe_on_loopback = false;   // 127.0.0.1 and ::1 instead
  std::uint16_t probe_port = 7422;  // 0: any free one
  ReadinessPolicy readiness = ReadinessPolicy::kCertain;
  LeaseSetPolicy lease_set = LeaseSetPolicy::kAll;
  // How long a client's term may last after it was told to stop.
  Duration hand_over_timeout = std::chrono::minutes(10);
  bool take_turns = false;  // leaving a term releases it
  // For --await-decision: how long /decidedz can fail. 0 without that flag.
  Duration decision_timeout{0};
  std::uint16_t embedded_port = 0;  // of the API server of --embedded
  std::string group;
  GroupPort* group_port = nullptr;  // null without a group
  // More connections, of which each listener with grants takes up to
  // kGrantConnections. The control socket, which has the locks, comes first.
  int grant_connections = 0;
  int max_connections = 256;  // on each listener
  // On all of them together: each gets an equal part, so that no crowd of
  // readers shuts out the probes, and the rest of the process keeps the
  // descriptors it needs to renew (S13).
  int max_all_connections = 5 * 256;
  ServerWaits waits;
  // Called on the server's thread, once for each listener and reason, when it
  // first turns readers away or they cannot find it any more; may be empty.
  // Must not block.
  std::function<void(const std::string& why)> on_refusal;
  // Called on the server's thread when the status port, taken at the start, is
  // served after all; may be empty. Must not block.
  std::function<void(std::uint16_t port)> on_status_port;
  // Another reason to fail readiness, or ""; may be empty. Called on the
  // server's thread. Must not block.
  std::function<std::string()> why_unready;
  // Called on the server's thread after each control request; may be empty.
  // Must not block.
  std::function<void(const ControlCall&)> on_control;
  // Called on the server's thread; may be empty. Must not block.
  std::function<void(const status::RunEvent&)> on_run;
  // A run starts, is recorded or ends. On the server's thread; may be empty.
  std::function<void(const status::RunStep&)> on_run_step;
  // Called on the server's thread when terms have waited for a minute behind an
  // idle holder; may be empty. Must not block.
  std::function<void(const std::string& lease, const std::string& holder)>
      on_idle_holder;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_OPTIONS_H_
