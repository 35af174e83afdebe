// WorkRegistry: guarded work that was registered and is not yet done, by the
// generation it runs under (S10). It outlives terms: work of a lost term is
// still presumed running until its `done`.
//
// A guard identifies itself and keeps reporting while its work runs. If it is
// silent for long enough, it has died or has stopped the work at the deadline
// we gave it, so we forget the work. Work registered by hand has no guard and
// stays until its `done`.
//
// Work may have a run id (`exec --once`). Start refuses a second run with the
// same id while the first is under way.
//
// Thread safety: one thread at a time.
// Invariants: at most one run per id is under way.
#ifndef TENURE_AUTHORITY_KERNEL_WORK_REGISTRY_H_
#define TENURE_AUTHORITY_KERNEL_WORK_REGISTRY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

class WorkRegistry {
 public:
  static constexpr std::int32_t kMaxRunning = 1024;
  // Limited because the status document lists every run under way.
  static constexpr std::size_t kMaxRuns = 32;

  // Work whose guard was silent for `forget_after` does not run any more.
  explicit WorkRegistry(Duration forget_after) : forget_after_(forget_after) {}

  enum class Verdict { kTaken, kFull, kRunsFull, kRunUnderWay };

  // `run` names the guard and the run id; both may be empty.
  Verdict Start(std::int64_t generation, const WorkRun& run,
                const Instant& now);

  // False if `run` is empty and `generation` has no work registered by hand.
  // Always true for guarded work, even if we have already forgotten it.
  bool Finish(std::int64_t generation, const WorkRun& run);

  // Notes that the guard `run.by` is still alive.
  void Keep(const WorkRun& run, const Instant& now);

  // The guard `by` closed its connection: it may have been killed.
  void Disconnect(const std::string& by);

  // Gives every guard at least `wait` from now to report.
  void Spare(const Instant& now, Duration wait);

  // Forgets the work of guards that were silent too long, measured by the
  // shortest time that can have passed (S2).
  void ForgetSilent(const Instant& now);
  // How long until the next guard times out; Duration::max(): no guards.
  Duration ForgetsIn(const Instant& now) const;

  std::int32_t running() const;
  // Whether some work is known to run, and not merely presumed to.
  bool AnyConnected() const;
  // Whether any work is registered that `by` does not guard.
  bool AnyBut(const std::string& by) const;
  // Whether `by` is "OUTER.INNER", an exec inside the registered work OUTER.
  bool IsNested(std::int64_t generation, const std::string& by) const;
  // The ids of the runs under way, oldest first.
  std::vector<std::string> Runs() const;

 private:
  struct Guarded {
    std::int64_t generation;
    WorkRun run;
    Instant heard;
    bool connected = true;
  };

  Duration forget_after_;
  std::map<std::int64_t, std::int32_t> by_hand_;  // how many, by generation
  std::vector<Guarded> guarded_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_WORK_REGISTRY_H_
