// Telemetry: one recorder that makes each transition a log line and a counter,
// and the metrics text.
//
// Thread safety: the Recorder side on the loop thread; Render and Log from any
// thread.
#ifndef TENURE_TELEMETRY_TELEMETRY_H_
#define TENURE_TELEMETRY_TELEMETRY_H_

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include "sidecar/core/group/calls.h"
#include "sidecar/daemon/coordinator/recorder.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/support/base/instant.h"

namespace tenure::telemetry {

enum class LogFormat { kJson, kText };
enum class LogLevel { kDebug, kInfo, kWarn, kError };

struct TelemetryOptions {
  LogFormat format = LogFormat::kJson;
  LogLevel level = LogLevel::kInfo;
  bool color = false;  // of kText
  std::string name_space;
  std::string identity;
  std::string version;           // of tenure_build_info
  std::string revision;          // of tenure_build_info
  bool client_go_alias = false;  // leader_election_master_status
  bool slots = false;            // the process needs one of its leases, not all
};

// What the local surface says of itself for the metrics.
struct SurfaceFacts {
  std::size_t clients = 0;         // connections to it
  bool status_port_taken = false;  // by somebody else
  // NOLINTBEGIN(readability-redundant-member-init)
  std::string group{};  // empty: the sidecar is in none
  group::Stats group_stats{};
  // NOLINTEND(readability-redundant-member-init)
};

class Telemetry : public Recorder {
 public:
  using Field = std::pair<const char*, std::string>;

  // Logs go to stderr through a bounded queue: a reader of stderr that stops
  // reading loses lines (counted), never holds up a renewal (S13).
  static std::unique_ptr<Telemetry> New(const TelemetryOptions& options,
                                        SnapshotBoard* board);

  // One line: constant past-tense message, keys and values.
  virtual void Log(LogLevel level, const char* message,
                   std::initializer_list<Field> fields) = 0;

  // Prometheus text 0.0.4, or OpenMetrics 1.0.0. Gauges of authority are
  // computed from the board at `now`, like every answer (S1).
  virtual std::string Render(const Moment& now, bool open_metrics,
                             const SurfaceFacts& surface) = 0;

  // Writes what waits; at most `limit` long. For exits.
  virtual void Flush(Duration limit) = 0;
};

}  // namespace tenure::telemetry

#endif  // TENURE_TELEMETRY_TELEMETRY_H_
