#include "sidecar/core/work/run_rules.h"

#include <algorithm>
#include <vector>

#include "sidecar/core/authority/canary.h"
#include "sidecar/core/authority/first_format.h"
#include "sidecar/core/authority/input.h"
#include "sidecar/core/group/runs/record_limit.h"

namespace tenure::work {

std::optional<Outcome> Refusal(const Run& run, const LeaseView& lease) {
  if (run.id.empty()) return std::nullopt;
  if (lease.slot) {
    return Outcome{Outcome::Kind::kUnsupported,
                   "does not work with --slots, because each slot records runs "
                   "of its own"};
  }
  if (run.rerun) return std::nullopt;
  if (WasDone(run.id, *lease.runs)) {
    return Outcome{Outcome::Kind::kAlreadyDone, ""};
  }
  const std::optional<std::string> mark = MarkAbove(run.id, *lease.runs);
  if (!mark) return std::nullopt;
  return Outcome{Outcome::Kind::kMaybeDone,
                 "run " + run.id +
                     " may be done already: an earlier release recorded only "
                     "its newest run, " +
                     *mark};
}

bool IsUnderWay(const Run& run, const LeaseView& lease) {
  return std::ranges::count(lease.runs_under_way, run.id) > 0;
}

Obstacle ObstacleTo(const Run& run, const LeaseView& lease) {
  if (!lease.held()) return Obstacle::kNotHeld;
  // Such a run would probably be interrupted or go unrecorded, and be repeated.
  if (!run.id.empty() && !lease.renewal_error.empty()) {
    return Obstacle::kRenewalsFail;
  }
  if (IsUnderWay(run, lease)) return Obstacle::kUnderWay;
  return lease.closing ? Obstacle::kClosing : Obstacle::kNone;
}

std::string RenewalsFailText(const LeaseView& lease) {
  return "no run starts while renewals fail: " +
         std::string(lease.renewal_error);
}

bool IsUrgent(Duration time_left) { return time_left <= kUrgentWithin; }

Duration RecordLimit(const LeaseView& lease) {
  if (CANARY(kStopsRecordingWithTheTerm)) return lease.valid_for;
  return group::RecordLimit(lease.lease_duration);
}

std::optional<FinishedRun> RecordedSuccess(const Run& run,
                                           const LeaseView& lease) {
  if (run.id.empty() || !WasDone(run.id, *lease.runs)) return std::nullopt;
  const std::vector<FinishedRun> known = KnownRuns(*lease.runs);
  const auto listed = std::ranges::find(known, run.id, &FinishedRun::id);
  return listed == known.end() ? FinishedRun{} : *listed;
}

std::optional<Outcome> RecordedOutcome(const Run& run,
                                       const std::optional<FinishedRun>& before,
                                       const LeaseView& lease) {
  const std::optional<FinishedRun> entry = RecordedSuccess(run, lease);
  if (!entry || entry == before) return std::nullopt;
  if (entry->pod.empty() || entry->pod == lease.pod) {
    return Outcome{Outcome::Kind::kSucceeded, ""};
  }
  return Outcome{Outcome::Kind::kRepeated, entry->pod};
}

}  // namespace tenure::work
