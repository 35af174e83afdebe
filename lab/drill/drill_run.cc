#include "lab/drill/drill_run.h"

#include <sys/auxv.h>

#include <algorithm>
#include <string>
#include <utility>

#include "lab/drill/drill_rig.h"
#include "lab/drill/late_requests.h"
#include "lab/drill/scripts.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/signals.h"

namespace tenure::drill {
namespace {

// `late`: something that had to happen did not happen in time.
DrillResult PlayOnce(const Drill& drill, const DrillOptions& options,
                     os::SignalSource* signals, int* interrupted, bool* late) {
  DrillResult result;
  result.name = drill.name;
  result.what = drill.what;
  // Only a dynamic loader reads LD_PRELOAD. `tenure` is linked as this program.
  if (drill.needs_faketime && ::getauxval(AT_BASE) == 0) {
    result.verdict.outcome = DrillOutcome::kSkipped;
    result.verdict.why =
        "this static build cannot load libfaketime to step wall clocks; use "
        "the development build";
    return result;
  }
  DrillRig rig(options, drill.name, signals);
  std::string trouble;
  try {
    rig.Open();
    if (drill.needs_pause && !rig.StoreCanPause()) {
      result.verdict.outcome = DrillOutcome::kSkipped;
      result.verdict.why =
          "the adapter cannot pause a write; implement \"pause\" as "
          "docs/guides/test-your-store.md describes";
      return result;
    }
    result.stale_id = drill.run(&rig);
    if (options.fenced) DeliverTheRest(&rig, result.stale_id);
  } catch (const DrillEnded& ended) {
    trouble = ended.what();
    *late = ended.late;
  }
  result.took = rig.Now();
  result.events = rig.events();
  *interrupted = rig.interrupted();
  result.verdict = Judge(result.events, result.stale_id, trouble);
  if (!result.stale_id.empty()) {
    const StoreAnswer now = rig.AskStore({});
    result.value = now.value;
    result.token = now.token;
  }
  rig.Close();
  return result;
}

// A machine that stands still for seconds can take the lease from the holder
// before the drill does. That says nothing of a store, so it is played again.
DrillResult Play(const Drill& drill, const DrillOptions& options,
                 os::SignalSource* signals, int* interrupted) {
  bool late = false;
  DrillResult result = PlayOnce(drill, options, signals, interrupted, &late);
  if (!late || *interrupted != 0 ||
      result.verdict.outcome != DrillOutcome::kNothing) {
    return result;
  }
  if (options.narrate) {
    options.narrate("  no verdict: " + result.verdict.why + "; once more");
  }
  return PlayOnce(drill, options, signals, interrupted, &late);
}

}  // namespace

DrillResults RunDrills(const DrillOptions& options) {
  DrillResults results;
  results.fenced = options.fenced;
  results.contenders = options.contenders;
  results.preset = options.preset;
  results.server = options.embedded ? "embedded" : "given";
  results.store =
      options.store ? Split(options.store->back(), ':').front() : "SQLite";
  os::SignalSource signals;
  for (const std::string& name : options.drills) {
    const auto drill = std::ranges::find_if(
        Drills(), [&](const Drill& known) { return name == known.name; });
    if (drill == Drills().end()) continue;
    if (options.narrate) {
      options.narrate(name + ": " + drill->what);
    }
    std::string why = WhySkipped(*drill, options);
    DrillResult result;
    const bool playable = why.empty();
    if (!playable) {
      result.name = name;
      result.what = drill->what;
      result.verdict.outcome = DrillOutcome::kSkipped;
      result.verdict.why = std::move(why);
    } else {
      result = Play(*drill, options, &signals, &results.interrupted);
    }
    if (options.narrate) {
      options.narrate(std::string("  ") +
                      DrillOutcomeName(result.verdict.outcome) + ": " +
                      result.verdict.why);
    }
    const bool unsupported = options.all && playable &&
                             result.verdict.outcome == DrillOutcome::kSkipped;
    (unsupported ? results.unsupported : results.drills)
        .push_back(std::move(result));
    if (results.interrupted != 0) break;
  }
  return results;
}

}  // namespace tenure::drill
