// Metrics: counters of what happened, and gauges computed from the board.
//
// Thread safety: the Count methods on the loop thread; Render from any.
// Invariants: every series exists, at zero, before the first event.
#ifndef TENURE_TELEMETRY_METRICS_H_
#define TENURE_TELEMETRY_METRICS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/authority/output.h"
#include "sidecar/daemon/coordinator/recorder.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/telemetry/telemetry.h"

namespace tenure::telemetry {

class Metrics {
 public:
  // `board` must outlive it.
  Metrics(const TelemetryOptions& options, SnapshotBoard* board);
  ~Metrics();

  // `lease` is one of the board's; others are not counted.
  void CountTransition(const std::string& lease, const Transition& transition);
  void CountRequest(const std::string& lease, RequestKind kind,
                    const std::optional<StoreError>& error,
                    Duration round_trip);

  std::string Render(const Moment& now, bool open_metrics,
                     const SurfaceFacts& surface,
                     std::uint64_t log_lines_dropped) const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

// `text` as prometheus-cpp writes it (0.0.4), made OpenMetrics 1.0.0: a
// counter's family is named without "_total", which no other family's name ends
// in; bucket bounds are floats; "# EOF" ends the text.
std::string ToOpenMetrics(std::string_view text);

}  // namespace tenure::telemetry

#endif  // TENURE_TELEMETRY_METRICS_H_
