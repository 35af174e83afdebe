// Gauges of authority, computed from the board at the moment of the scrape
// (S1). Private to this folder: it names a type of prometheus-cpp.
//
// Thread safety: any thread.
#ifndef TENURE_TELEMETRY_BOARD_GAUGES_H_
#define TENURE_TELEMETRY_BOARD_GAUGES_H_

#include <prometheus/metric_family.h>

#include <vector>

#include "sidecar/core/group/calls.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/support/base/instant.h"

namespace tenure::telemetry {

// `client_go_alias`: leader_election_master_status too.
std::vector<prometheus::MetricFamily> BoardGauges(const SnapshotBoard& board,
                                                  const Moment& now,
                                                  bool client_go_alias);

// tenure_lease_holder_missing. `slots`: the process needs any one of its
// leases. Otherwise it needs all of them, and acquires them in the board's
// order.
prometheus::MetricFamily HolderMissing(const SnapshotBoard& board,
                                       const Moment& now, bool slots);

// The process_* families.
std::vector<prometheus::MetricFamily> ProcessGauges();

std::vector<prometheus::MetricFamily> GroupMetrics(const std::string& group,
                                                   const group::Stats& stats);

// At most three series for each job that this pod has declared.
std::vector<prometheus::MetricFamily> JobGauges(const std::string& group,
                                                const group::Stats& stats,
                                                WallTime now);

}  // namespace tenure::telemetry

#endif  // TENURE_TELEMETRY_BOARD_GAUGES_H_
