// What a starting sidecar says of itself: the effective times with the margin
// arithmetic, where it listens, and how to read the generation.
//
// Thread safety: the main thread only.
#ifndef TENURE_DAEMON_START_REPORT_H_
#define TENURE_DAEMON_START_REPORT_H_

#include <cstdint>
#include <string>

#include "sidecar/config/sidecar_setup.h"
#include "sidecar/daemon/telemetry/telemetry.h"

namespace tenure::daemon {

struct StartFacts {
  const config::SidecarSetup& setup;
  std::string name_space;
  std::string identity;
  std::string api_server;
  bool embedded = false;
  // 0 or empty: not served.
  std::uint16_t status_port = 0;
  std::uint16_t probe_port = 0;
  std::string status_socket;
  std::string control_socket;
};

// The command that reads the generation; empty if nothing serves it.
std::string CurlLine(const StartFacts& facts);

// For a person at a terminal, several lines.
std::string StartText(const StartFacts& facts);

// The same as log lines.
void LogStart(const StartFacts& facts, telemetry::Telemetry* telemetry);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_START_REPORT_H_
