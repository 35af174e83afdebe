#include "sidecar/daemon/server/run_watch.h"

#include <utility>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/status/holder_text.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/core/work/run_rules.h"

namespace tenure::server {
namespace {

using RunEventKind = status::RunEvent::Kind;

std::string WhyNoStart(const status::LeaseStatus& state,
                       const std::string& id) {
  const work::LeaseView lease = work::ViewOf(state, state.asked);
  if (work::IsUnderWay({id}, lease)) return "run " + id + " is under way";
  if (const auto refusal = work::Refusal({id}, lease)) return refusal->detail;
  if (work::ObstacleTo({id}, lease) == work::Obstacle::kRenewalsFail) {
    return work::RenewalsFailText(lease);
  }
  return state.draining ? "the sidecar is ending" : status::WhyNotHeld(state);
}

}  // namespace

void RunWatch::Waits(status::RunEvent event) {
  waiting_ = std::make_unique<status::RunEvent>(event);
  Tell(RunEventKind::kWaits, std::move(event));
}

void RunWatch::ExecWaits(const std::string& caller, const std::string& id,
                         std::string_view document) {
  const Result<status::LeaseStatus> state = status::ReadStatus(document);
  if (!state || state->slot) return;
  if (WasDone(id, state->runs)) return Ended(caller);
  Waits({RunEventKind::kWaits, caller, state->lease, "", id,
         WhyNoStart(*state, id)});
}

void RunWatch::Started() {
  if (waiting_) Tell(RunEventKind::kStarted, *std::exchange(waiting_, nullptr));
}

void RunWatch::Left(const std::string& cause) {
  if (!waiting_) return;
  waiting_->cause = cause;
  Tell(RunEventKind::kLeft, *std::exchange(waiting_, nullptr));
}

void RunWatch::Ended(const std::string& caller) {
  waiting_.reset();
  Tell(RunEventKind::kEnded, {RunEventKind::kEnded, caller, "", "", "", ""});
}

void RunWatch::Tell(RunEventKind kind, status::RunEvent event) const {
  event.kind = kind;
  if (options_->on_run) options_->on_run(event);
}

}  // namespace tenure::server
