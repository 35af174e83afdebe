// RunLines: one log line for each run that ends in this pod.
//
// Thread safety: the server's thread only.
// Invariants: it remembers at most kMostOpen runs.
#ifndef TENURE_DAEMON_RUN_LINES_H_
#define TENURE_DAEMON_RUN_LINES_H_

#include <cstddef>
#include <map>
#include <string>

#include "sidecar/core/status/run_step.h"
#include "sidecar/daemon/telemetry/telemetry.h"
#include "sidecar/support/base/instant.h"

namespace tenure::daemon {

class RunLines {
 public:
  // A caller that dies without a bound connection never reports an end.
  static constexpr std::size_t kMostOpen = 1024;

  explicit RunLines(telemetry::Telemetry* telemetry) : telemetry_(telemetry) {}

  void On(const status::RunStep& step, const Instant& now);

 private:
  struct OpenRun {
    status::RunStep start;
    Instant since;
    bool recorded = false;
  };

  telemetry::Telemetry* const telemetry_;
  std::map<std::string, OpenRun> open_;  // by caller
};

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_RUN_LINES_H_
