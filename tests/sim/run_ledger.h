// A scheduled job in the simulation. Several callers in each pod try the same
// run at each tick, and a ledger notes what really happened to each of them.
// The checkers judge the ledger by O2 and O3 of docs/development/protocol.md.
//
// Thread safety: pure functions; the simulations share nothing.
#ifndef TENURE_TESTS_SIM_RUN_LEDGER_H_
#define TENURE_TESTS_SIM_RUN_LEDGER_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/work/run_rules.h"
#include "tests/sim/event_queue.h"

namespace tenure::sim {

struct LedgerEntry {
  int node = 0;
  bool client = false;
  std::string run_id;  // It is empty for a term or a plain command.
  std::int64_t generation = 0;
  std::optional<TrueTime> started;
  std::optional<TrueTime> completed;
  // What the caller was told, and when. A killed caller is told nothing.
  std::optional<work::Outcome::Kind> outcome;
  TrueTime concluded{0};
  bool terminated = false;  // Its pod got SIGTERM.
  // These come from the API server, not from the sidecar.
  bool stored_at_start = false;
  bool stored_at_outcome = false;
  bool superseded_at_completion = false;  // A later term had begun.
};

struct RunLedger {
  std::deque<LedgerEntry> entries;
  std::vector<std::string> violations;
};

// Runs the job under those faults of `seed` that the contract covers: clocks
// keep to their allowance, and nobody deletes, edits or restores the Lease.
RunLedger SimulateRuns(std::uint64_t seed);

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_RUN_LEDGER_H_
