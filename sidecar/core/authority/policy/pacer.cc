#include "sidecar/core/authority/policy/pacer.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tenure {
namespace {

// So many conflicts of renewals or releases in a row are retried at once.
constexpr int kPromptRetries = 5;
constexpr Duration kWaitForWinner = std::chrono::milliseconds(1500);

}  // namespace

Pacer::Pacer(const LeaseKernel& kernel)
    : kernel_(kernel),
      schedule_(kernel.options().times, kernel.options().jitter_seed) {}

void Pacer::OnSent(const Request& request) {
  timeout_ = request.limit;
  // Somebody may keep deleting the Lease.
  if (request.kind == RequestKind::kCreate)
    create_after_ = Deadline{kernel_.now().instant, schedule_.Interval()};
}

Response Pacer::OnResponse(const RequestDone& done) {
  const SentRequest& request = *kernel_.in_flight();
  const Duration elapsed =
      LongestElapsed(request.sent.instant, kernel_.now().instant);
  Response response{.request = request,
                    .error = done.result ? nullptr : &done.result.error(),
                    .timeout = timeout_,
                    .took = AtLeastZero(elapsed - done.connect_delay),
                    .timed_out = elapsed >= timeout_ / 4 * 3};
  Measure(response);
  if (!done.result && !IsNote(request.kind)) BackOff(response);
  return response;
}

void Pacer::Measure(const Response& response) {
  const bool read = response.Is(RequestKind::kRead);
  bool& timed_out = read ? read_timed_out_ : write_timed_out_;
  if (!response.WasAnswered()) {
    server_error_ = response.error->message;
    if (response.timed_out) {
      schedule_.AddTimeout(response.took);
      timed_out = true;
    }
    return;
  }
  OnServerSeen();
  const bool succeeded = response.error == nullptr;
  // A dry run that failed shows no record, so it must not postpone a read.
  if (succeeded || !response.Is(RequestKind::kCheck))
    record_heard_ = server_seen_;
  schedule_.AddRoundTrip(response.took);
  server_error_.clear();
  timed_out = false;
  // A conflict skips the storage, so it can only show that writes are slower.
  if (!read && response.WasPermitted() &&
      (succeeded || response.took > write_time_)) {
    write_time_ =
        std::min(std::exchange(last_write_, response.took), response.took);
  }
}

// The pause counts from sending. It does not grow, because a term has a
// deadline.
void Pacer::BackOff(const Response& response) {
  const Duration interval = schedule_.Interval();
  const Duration pause = kernel_.holding_or_releasing() || response.timed_out
                             ? schedule_.Spacing()
                             : interval;
  read_after_ = write_after_ = Deadline{response.request.sent.instant, pause};
  const Duration retry_after = RetryAfter(*response.error);
  if (retry_after > Duration{0}) {
    read_after_ = write_after_ = poll_after_ =
        Deadline{kernel_.now().instant,
                 std::max(retry_after, std::min(pause, interval))};
  }
  // Another pod has created the Lease.
  if (response.Is(RequestKind::kCreate) &&
      response.FailedWith(ErrorCode::kConflict))
    AllowRead();
}

Duration Pacer::RetryAfter(const StoreError& error) const {
  const bool may_hold = kernel_.holding_or_releasing() ||
                        !kernel_.own_writes().unsettled().empty();
  return std::min<Duration>(
      error.retry_after,
      may_hold ? std::max(schedule_.Spacing(), schedule_.Interval())
               : std::chrono::seconds(times().lease_duration_seconds));
}

void Pacer::OnOutcome(const Response& response, const Effects& effects,
                      bool watching) {
  const Instant& now = kernel_.now().instant;
  const bool acquisition = response.Is(RequestKind::kAcquire);
  if (response.Is(RequestKind::kRead) && response.error == nullptr) {
    read_after_ =
        kernel_.must_read() ? Deadline{now, schedule_.Interval()} : Deadline{};
  }
  switch (effects.write) {
    case Effects::Write::kNone:
    case Effects::Write::kApplied:
      break;
    case Effects::Write::kOvertaken:
      AllowRead();
      break;
    case Effects::Write::kUnknown:
      if (acquisition) AllowRead();  // The pod is not ready until we know.
      break;
    case Effects::Write::kLostRace:
      AllowWrite();  // If only a note came in between, the lease is still free.
      break;
    case Effects::Write::kConflict:
      AllowRead();
      // The watch will report the winner, so that not every loser has to read.
      if (acquisition && watching &&
          kernel_.own_writes().unsettled().size() == 1) {
        read_after_ =
            Deadline{now, std::min(schedule_.Interval(), kWaitForWinner)};
      }
      // With a pause, a frequent writer would make every renewal conflict, and
      // a standby's request would delay the release that it asks for.
      if (kernel_.holding_or_releasing() && ++conflicts_ <= kPromptRetries)
        AllowWrite();
      break;
    case Effects::Write::kAltered:
      write_after_ =
          Deadline{response.request.sent.instant,
                   response.Is(RequestKind::kRelease) ? schedule_.Spacing()
                                                      : schedule_.Interval()};
      if (effects.role_before == Role::kStandby)
        acquire_after_ = Deadline{now, ValidFor(times())};
      break;
  }
}

void Pacer::OnEffects(const Effects& effects) {
  if (effects.seen == Effects::Seen::kUnreadable)
    write_after_ = Deadline{kernel_.now().instant, schedule_.Interval()};
  if (effects.seen == Effects::Seen::kAbsent && effects.restarted_wait)
    AllowWrite();
  const bool renewed = effects.change == Effects::Change::kRenewed;
  if (renewed) ++renewals_;
  if (renewed || effects.change == Effects::Change::kAcquired) {
    renew_after_ = schedule_.NextRenewal();
    conflicts_ = 0;
  }
}

void Pacer::OnWatchNews() {
  record_heard_ = kernel_.now().instant;
  // The server is up, and a plain standby needs no more than that.
  if (kernel_.role() == Role::kStandby) server_error_.clear();
}

void Pacer::OnRefusal() {
  const Instant& now = kernel_.now().instant;
  if (!kernel_.holding() && acquire_after_.Passed(now)) {
    acquire_after_ = Deadline{now, schedule_.Interval()};
  }
}

Duration Pacer::PollIn(const Instant& now) const {
  return std::max(ReadIn(now), poll_after_.Remaining(now));
}

Duration Pacer::CreateIn(const Instant& now) const {
  return std::max(WriteIn(now), create_after_.Remaining(now));
}

Duration Pacer::AcquireIn(const Instant& now) const {
  return std::max(WriteIn(now), acquire_after_.Remaining(now));
}

// A write that timed out was probably slow rather than lost, because of
// admission webhooks or the storage. So the next one gets most of the remaining
// time.
Duration Pacer::TimeoutFor(RequestKind kind) const {
  const Duration usual = schedule_.TryLimit();
  const bool read = kind == RequestKind::kRead;
  if (!kernel_.holding()) {
    // A release may follow a failed request without a read between them. It
    // must not wait for long on a connection that an outage has swallowed.
    if (kind == RequestKind::kRelease && !server_error_.empty()) return usual;
    // A standby has time to wait for a read, too.
    const bool slow = read ? read_timed_out_ : write_timed_out_;
    return slow ? std::max(usual, LongestWrite()) : usual;
  }
  if (!write_timed_out_) {
    // Fast reads shorten the tuned timeout, also while every write is slow.
    const Duration write = std::min(write_time_ / 2 * 3, LongestWrite());
    return read ? usual : std::max(usual, write);
  }
  const Duration age =
      LongestElapsed(kernel_.term().sent.instant, kernel_.now().instant);
  const Duration end =
      age < times().renew_deadline ? times().renew_deadline : ValidFor(times());
  // L4: no request gets all of it, because another try must still fit if this
  // one is lost. A read gets half, since slow storage delays reads too.
  const Duration left = end - age;
  return std::max(usual, read ? left / 2 : left / 8 * 7);
}

Duration Pacer::SilentIn(const Instant& now) const {
  return Deadline{server_seen_,
                  std::chrono::seconds(times().lease_duration_seconds)}
      .Remaining(now);
}

}  // namespace tenure
