#include "sidecar/core/authority/policy/diagnostics.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "sidecar/core/authority/policy/warnings.h"

namespace tenure {

void Diagnostics::OnResponse(const Response& response, bool after_outage) {
  const bool read = response.Is(RequestKind::kRead);
  const bool note = IsNote(response.request.kind);
  const Cause cause = read ? Cause::kReads : Cause::kWrites;
  if (response.WasPermitted()) {
    EndRefusal(cause);
    if (!read) writes_accepted_ = true;
  } else if (kernel_.holding() && std::exchange(request_failed_, true)) {
    renewal_error_ = response.error->message;
  }
  if (read ? !response.WasAnswered() : response.WasPermitted())
    write_failed_ = false;
  if (response.error == nullptr) return;
  if (response.WasDenied()) {
    Refuse({ErrorCodeName(response.error->code), response.error->message},
           cause);
    // We cannot hold without this write, even if our notes were accepted.
    if (!note && refusal_.cause == Cause::kWrites) writes_accepted_ = false;
  }
  if (!note) settling_failed_ = read;
  if (!read && (!note || after_outage)) SuspectWrites(response);
}

// Reports writes that are slow or failing while reads work. If the read between
// two writes also went unanswered, the API server is down instead.
void Diagnostics::SuspectWrites(const Response& response) {
  if (pacer_.read_timed_out()) return;
  if (!response.timed_out) {
    if (!response.FailedWith(ErrorCode::kOutcomeUnknown) ||
        !std::exchange(write_failed_, true))
      return;
    Refuse(
        {"failed",
         "Reads of this Lease are answered, and writes fail (is an admission "
         "webhook down?): " +
             response.error->message},
        Cause::kWrites);
    return;
  }
  if (kernel_.holding() || response.timeout < pacer_.LongestWrite()) return;
  const auto most = pacer_.LongestWrite() / std::chrono::milliseconds(1);
  Refuse({"slow",
          "The API server did not finish a write of this Lease within " +
              std::to_string(most) +
              " ms, the most that a renew deadline of twice that allows. Find "
              "out what delays writes (an admission webhook, its storage), or "
              "raise --renew-deadline and --lease-duration"},
         Cause::kWrites);
}

void Diagnostics::OnOutcome(const RequestDone& done, const Response& response,
                            const Effects& effects) {
  if (effects.write == Effects::Write::kApplied) write_failed_ = false;
  if (effects.write == Effects::Write::kAltered) {
    OnObstacle(
        {"altered",
         "The API server stored our write changed (an admission webhook or "
         "policy?): expected our holder, duration, generation and " +
             std::string(kWriteAnnotation) +
             " as sent; exempt this Lease from what changes it"});
  }
  if (response.Is(RequestKind::kRead) && done.result &&
      kernel_.role() == Role::kUnsettled) {
    OnObstacle(UnreadableLease(done.result->record.unreadable));
  }
}

void Diagnostics::OnEffects(const Effects& effects,
                            std::optional<bool> runs_kept) {
  const bool absent = effects.seen == Effects::Seen::kAbsent;
  if (effects.restarted_wait) EndRefusal(Cause::kRecord);
  if (effects.seen == Effects::Seen::kRecord) OnRecord(effects);
  if (effects.seen == Effects::Seen::kUnreadable)
    OnObstacle(UnreadableLease(effects.unreadable));
  if (absent && effects.restarted_wait && effects.role_before < Role::kHolding)
    Emit(Transition::Kind::kHolderObserved, "absent");
  if (runs_kept)
    SetWarning(WarningReason::kRunsNotKept,
               *runs_kept ? "" : RunsNotKeptWarning());
  OnChange(effects);
  if (absent)
    SetWarning(WarningReason::kLongDuration, LongDurationWarning(kernel_));
}

void Diagnostics::OnRecord(const Effects& effects) {
  const LeaseRecord& record = kernel_.record();
  const std::optional<LeaseRecord>& before = effects.before;
  const bool held = effects.role_before == Role::kHolding;
  if (before && before->paused != record.paused) EndRefusal(Cause::kRecord);
  if (!held && (!before || before->holder != record.holder) &&
      record.holder != kernel_.options().identity) {
    Emit(Transition::Kind::kHolderObserved);
  }
  SetWarning(WarningReason::kLongDuration, effects.role_before < Role::kHolding
                                               ? LongDurationWarning(kernel_)
                                               : "");
  // This warning stays, because such programs come back.
  const std::string foreign = ForeignElectorWarning(kernel_);
  if (!foreign.empty()) SetWarning(WarningReason::kForeignElector, foreign);
  SetWarning(WarningReason::kEndsAfterWork,
             held ? EndsAfterWorkWarning(kernel_) : "");
}

void Diagnostics::OnChange(const Effects& effects) {
  const std::string& paused = kernel_.record().paused;
  switch (effects.change) {
    case Effects::Change::kNone:
      return;
    case Effects::Change::kAcquired:
      generation_ = kernel_.term().generation;
      Emit(Transition::Kind::kAcquired);
      [[fallthrough]];
    case Effects::Change::kRenewed:
      last_renewal_ = kernel_.term().sent.wall;
      refusal_ = Refusal{};
      reported_refusal_.clear();
      SetWarning(WarningReason::kGenerationAboveVersion,
                 LowVersionWarning(kernel_));
      break;
    case Effects::Change::kLost:
    case Effects::Change::kSteppedDown:
      Emit(effects.change == Effects::Change::kLost
               ? Transition::Kind::kLost
               : Transition::Kind::kReleasing,
           ReasonName(effects.reason));
      SetWarning(WarningReason::kGenerationAboveVersion, "");
      SetWarning(WarningReason::kEndsAfterWork, "");
      break;
    case Effects::Change::kReleased:
      Emit(Transition::Kind::kReleased, "",
           paused.empty() ? "" : "the lease is paused: " + paused);
      break;
    case Effects::Change::kReleaseAbandoned:
      break;
  }
  generation_ = kernel_.term().generation;
  request_failed_ = false;
  renewal_error_.clear();
}

void Diagnostics::OnWatchDenied(const std::string& message) {
  if (std::exchange(watch_denial_, message) != message)
    Emit(Transition::Kind::kWatchDenied, "denied", message);
}

void Diagnostics::ReportCertainty() {
  // One read usually settles an unanswered acquisition within milliseconds. Do
  // not log "uncertain" and "certain" unless that read fails.
  if (kernel_.MayHold(kernel_.now().instant) && !settling_failed_) return;
  const CertaintyAnswer answer = CertaintyAt(kernel_.Grounds(), kernel_.now());
  const bool uncertain = answer.certainty == Certainty::kUncertain;
  if (std::exchange(reported_uncertain_, uncertain) == uncertain) return;
  if (uncertain) {
    Emit(Transition::Kind::kUncertain, answer.reason);
  } else {
    Emit(Transition::Kind::kCertain, CertaintyName(answer.certainty));
  }
}

void Diagnostics::Emit(Transition::Kind kind, const char* reason,
                       std::string message) {
  const bool of_other_pod =
      generation_ == 0 && kind == Transition::Kind::kHolderObserved;
  transitions_.push_back(
      {kind, reason, std::move(message), kernel_.record().holder,
       of_other_pod ? kernel_.observation().holder_generation() : generation_});
}

// Each new message is reported once.
void Diagnostics::Refuse(const Obstacle& obstacle, Cause cause) {
  pacer_.OnRefusal();
  // If reads are denied too, only an accepted read ends the refusal.
  if (cause == Cause::kWrites && ReadsAreDenied()) cause = Cause::kReads;
  refusal_ = Refusal{obstacle, cause};
  if (std::exchange(reported_refusal_, obstacle.message) != obstacle.message) {
    Emit(Transition::Kind::kRefused, obstacle.reason, obstacle.message);
  }
}

void Diagnostics::EndRefusal(Cause cause) {
  if (refusal_.cause == cause) refusal_ = Refusal{};
}

void Diagnostics::SetWarning(WarningReason reason, const std::string& message) {
  const char* const name = ReasonName(reason);
  const auto known =
      std::ranges::find(warnings_, std::string_view(name), &Warning::reason);
  if (message.empty()) {
    if (known != warnings_.end()) warnings_.erase(known);
    return;
  }
  if (known == warnings_.end()) {
    warnings_.push_back(Warning{name, message});
  } else if (std::exchange(known->message, message) == message) {
    return;
  }
  Emit(Transition::Kind::kWarned, name, message);
}

void Diagnostics::Describe(AuthoritySnapshot* snapshot) const {
  snapshot->refusal = refusal_.obstacle.message;
  snapshot->refusal_reason = refusal_.obstacle.reason;
  // If the API server accepted our writes before, a refusal may be an outage
  // for all pods. Stay ready, or the Service would lose every endpoint.
  snapshot->can_take_part =
      last_renewal_ || snapshot->refusal.empty() ||
      !kernel_.record().paused.empty() ||
      (writes_accepted_ && refusal_.cause != Cause::kRecord);
  snapshot->warnings = warnings_;
  snapshot->server_error = pacer_.server_error();
  snapshot->renewal_error = renewal_error_;
  snapshot->renewals = pacer_.renewals();
  snapshot->last_renewal = last_renewal_.value_or(WallTime{});
  const RenewalSchedule& schedule = pacer_.schedule();
  snapshot->renew_interval = schedule.Interval();
  snapshot->try_limit = schedule.TryLimit();
  snapshot->round_trip_last = schedule.RoundTripLast();
  snapshot->round_trip_p99 = schedule.RoundTripP99();
  snapshot->margin = schedule.Margin();
}

}  // namespace tenure
