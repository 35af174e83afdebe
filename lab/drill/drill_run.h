// RunDrills: one drill after another, each on a rig of its own, and what came
// of them.
//
// Thread safety: the main thread of a process that has no other: it forks.
#ifndef TENURE_LAB_DRILL_DRILL_RUN_H_
#define TENURE_LAB_DRILL_DRILL_RUN_H_

#include <cstdint>
#include <string>
#include <vector>

#include "lab/drill/event.h"
#include "lab/drill/options.h"
#include "lab/drill/verdict.h"
#include "sidecar/support/base/instant.h"

namespace tenure::drill {

struct DrillResult {
  std::string name;
  std::string what;
  Verdict verdict;
  Duration took{0};
  std::string stale_id;
  std::vector<DrillEvent> events;
  // What the store holds at the end.
  std::string value;
  std::int64_t token = 0;
};

struct DrillResults {
  std::vector<DrillResult> drills;
  // Left out of --all because the adapter lacks an optional part of the
  // protocol. Unlike skipped drills, they do not change the exit code.
  std::vector<DrillResult> unsupported;
  bool fenced = true;
  std::size_t contenders = 0;
  std::string preset;
  std::string store;    // "SQLite", or the URL's scheme
  std::string server;   // "embedded", or "given"
  int interrupted = 0;  // the signal; 0: none
};

// REQUIRES: each name in `options.drills` is one of Drills().
DrillResults RunDrills(const DrillOptions& options);

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_DRILL_RUN_H_
