// Routes: which question a request asks, or why it is refused.
//
// Thread safety: pure functions.
#ifndef TENURE_SERVER_ROUTES_H_
#define TENURE_SERVER_ROUTES_H_

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/daemon/coordinator/control_port.h"
#include "sidecar/daemon/server/grant_parameters.h"
#include "sidecar/support/http/message.h"

namespace tenure::server {

// Which listener a request came in on; it decides which routes there are.
enum class Surface {
  kStatusUnix,
  kStatusTcp,  // Host must be a loopback name
  kControl,    // the status routes too
  kProbe,      // Host must be localhost or an address: kubelets use the pod's
};

enum class Route {
  kStatus,
  kGeneration,
  kCheck,
  kWatch,
  kTerm,
  kGrant,
  kUnlock,
  kLock,
  kOnce,
  kSchedule,
  kHold,
  kJoin,
  kResult,
  kShards,
  kLocks,
  kWork,
  kDone,
  kRelease,
  kRun,
  kFloor,
  kStopping,
  kEmbedded,
  kStartup,
  kDecided,
  kLive,
  kReady,
  kMetrics,
};

// Who computes the response.
enum class Answerer {
  kSnapshot,
  kLoop,    // it must be asked first
  kGrants,  // a GrantExchange, which always answers with JSON
};

// A request that may be answered.
struct Call {
  Route route = Route::kStatus;
  Answerer answerer = Answerer::kSnapshot;
  // What the loop is asked, or told if the snapshot answers an exec.
  ControlRequest::Kind loop_request = ControlRequest::Kind::kKeep;
  Surface surface = Surface::kStatusUnix;
  GrantParameters grant;
  std::optional<std::size_t> lease;  // index; none: all of them
  std::int64_t generation =
      0;  // check, work, done, release, run; floor's floor
  // run: the id alone; work, done, and questions for the state on the control
  // socket: who guards the work, and the run that it carries out.
  WorkRun run;
  std::string waits_for;        // the id of the run that an exec wants to start
  bool fresh = false;           // check: ask the API server first
  bool failed = false;          // done: the work failed by itself
  int code = 0;                 // done: its exit code
  bool again = false;           // run
  bool alone = false;           // work
  bool urgent = false;          // the exec is about to time out
  std::optional<bool> healthy;  // the exec takes part in trials
  Duration start_limit{0};      // of its command
  bool repeats = false;         // term: `wait` is only a part of the timeout
  bool json = false;            // the client prefers JSON
  bool open_metrics = false;
  // The caller is an application: it needs the lease, and may rely on "held".
  bool application = false;
  Duration validity = Duration::max();  // the longest that it relies on "held"
  // The generation of the registered work that it is a part of; 0: none.
  std::int64_t work_generation = 0;
};

// One line of text, or {"error": text}; ends with a newline. `text` may hold
// anything: control characters become spaces.
void SetError(int status, bool json, std::string text, http::Reply* reply);
// The same as a reply of its own.
std::unexpected<http::Reply> Refuse(int status, bool json, std::string text);

const char* RouteName(Route route);  // "work", "done", ...

// `slot`: which of several leases a request is about that names none; without
// it such a request is refused.
std::expected<Call, http::Reply> Resolve(
    const http::Request& request, Surface surface,
    const std::vector<std::string>& leases,
    std::optional<std::size_t> slot = std::nullopt);

}  // namespace tenure::server

#endif  // TENURE_SERVER_ROUTES_H_
