#include "sidecar/core/authority/server_inputs.h"

namespace tenure {

void ServerInputs::On(const RequestDone& input) {
  if (!kernel_.in_flight() || kernel_.in_flight()->id != input.id) return;
  Pacer& pacer = policies_.pacer;
  const Response response = pacer.OnResponse(input);
  policies_.holder_return.OnResponse(response);
  policies_.diagnostics.OnResponse(
      response, policies_.turns.WaitsForHolder(kernel_.now().instant));
  if (response.Is(RequestKind::kRead) && input.result)
    policies_.watch.OnRead(input.result->record);
  const bool watching = policies_.watch.health().watching();
  const bool has_newer_record =
      watching &&
      response.request.based_on != kernel_.observation().resource_version();
  if (policies_.notes.OnResponse(response) && !has_newer_record) {
    kernel_.RequireRead();
    pacer.AllowRead();
  }

  const Effects effects = kernel_.OnResponse(input);
  policies_.OnEffects(effects);
  pacer.OnOutcome(response, effects, watching);
  policies_.diagnostics.OnOutcome(input, response, effects);
}

void ServerInputs::On(const WatchEvent& input) {
  switch (input.kind) {
    case WatchEvent::Kind::kOpened:
    case WatchEvent::Kind::kBookmark:
      policies_.watch.OnOpened();
      policies_.diagnostics.OnWatchOpened();
      policies_.pacer.OnServerSeen();
      break;
    case WatchEvent::Kind::kExpired:
      if (!kernel_.holding()) kernel_.RequireRead();
      [[fallthrough]];
    case WatchEvent::Kind::kClosed:
      policies_.watch.OnClosed();
      break;
    case WatchEvent::Kind::kDenied:
      policies_.watch.OnDenied();
      policies_.diagnostics.OnWatchDenied(input.message);
      break;
    case WatchEvent::Kind::kChanged:
    case WatchEvent::Kind::kDeleted:
      OnWatchedState(input);
      break;
  }
}

void ServerInputs::OnWatchedState(const WatchEvent& input) {
  Pacer& pacer = policies_.pacer;
  pacer.OnServerSeen();
  // A late watch may deliver a state that we have already read.
  if (kernel_.observation().IsOld(input.record)) return;
  pacer.OnWatchNews();
  policies_.watch.OnNews();
  if (input.kind == WatchEvent::Kind::kDeleted) {
    policies_.OnEffects(kernel_.OnAbsent());
    return;
  }
  // The holder's writes pass. Only a poll would reveal a stall after this one.
  if (Changed(kernel_.record(), input.record)) pacer.AllowPoll();
  policies_.OnEffects(kernel_.OnWatchEvent(input.record), /*watched=*/true);
  if (input.record.unreadable.empty()) {
    pacer.AllowRead();
    pacer.AllowWrite();
  }
}

Result<void> ServerInputs::On(const FreshRead& input) {
  if (!input.result && !Answered(input.result.error().code))
    return Fail(ErrorCode::kDeadlineExceeded, input.result.error().message);
  policies_.pacer.OnServerSeen();
  if (!input.result && input.result.error().code != ErrorCode::kNotFound)
    return Fail(input.result.error().code, input.result.error().message);
  const LeaseRecord* const record =
      input.result ? &input.result->record : nullptr;
  if (record != nullptr &&
      (!record->unreadable.empty() || record->resource_version.empty())) {
    return Fail(ErrorCode::kUnavailable,
                "expected a Lease from the API server, found none that can "
                "be read: " +
                    (record->unreadable.empty() ? "it has no resourceVersion"
                                                : record->unreadable));
  }
  // A read is current even if its version is lower, as after a restore, unless
  // another response arrived while it was in flight.
  if (input.asked.boot > policies_.pacer.record_heard().boot ||
      (record != nullptr && !kernel_.observation().IsOld(*record))) {
    policies_.OnEffects(record != nullptr ? kernel_.OnOtherRead(*record)
                                          : kernel_.OnAbsent());
    return {};
  }
  if (!kernel_.holding() ||
      (record != nullptr && record->uid == kernel_.term().uid &&
       record->holder == kernel_.options().identity))
    return {};
  kernel_.RequireRead();
  return Fail(
      ErrorCode::kUnavailable,
      "the API server returned a Lease that differs from this sidecar's "
      "copy, and may be outdated; it is being read again, so retry");
}

}  // namespace tenure
