#include "sidecar/daemon/report/reporter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/authority/kernel/certainty.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/names.h"
#include "sidecar/daemon/report/attempts_write.h"
#include "sidecar/daemon/report/holder_requests.h"
#include "sidecar/daemon/report/run_write_driver.h"
#include "sidecar/kubernetes/access/status_message.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/http/status_codes.h"
#include "sidecar/support/os/clock.h"

namespace tenure::report {
namespace {

using Kind = Report::Kind;
using Verdict = ReportQueue::Verdict;

// It counts from dialling to the end of the response.
constexpr Duration kRequestTimeout = std::chrono::seconds(10);
constexpr Duration kCheckContainers = std::chrono::seconds(5);
// After so many failures in a row, their cause counts as lasting.
constexpr int kLastingFailures = 3;

Instant Now() { return os::ReadClocks().instant; }

}  // namespace

Reporter::Reporter(ReporterOptions options, access::AccessSource* access,
                   const SnapshotBoard* snapshots, ReporterCallbacks callbacks)
    : options_(std::move(options)),
      access_(access),
      snapshots_(snapshots),
      callbacks_(std::move(callbacks)),
      pending_(std::string(PodOf(options_.source.identity))),
      label_(options_.source.pod, options_.single_holder),
      queue_(options_.jitter_seed) {
  if (!options_.events) queue_.Disable(Topic::kEvents);
  if (!options_.tenure_resource) queue_.Disable(Topic::kTenure);
  if (!options_.label_pod) queue_.Disable(Topic::kLabel);
  if (options_.events || options_.tenure_resource || options_.label_pod) {
    for (const std::string& lease : snapshots->leases()) {
      leases_.emplace(
          lease, TrackedLease{leases_.size(), {lease, options_.source.pod}});
    }
  }
}

void Reporter::Start() {
  if (leases_.empty()) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  for (const std::string& lease : snapshots_->leases()) {
    queue_.Put({.kind = Kind::kReadTenure, .lease = lease});
  }
  EnqueueLabel();
}

void Reporter::OnTransition(const std::string& lease,
                            const Transition& transition,
                            const AuthoritySnapshot& snapshot,
                            const Moment& now) {
  if (leases_.empty()) return;
  TrackedLease& tracked = leases_.at(lease);
  HolderUpdate update = tracked.tracker.OnTransition(transition, snapshot, now);
  tracked.holds = update.holds.value_or(tracked.holds);
  if (options_.label_pod) TrackLabel(transition, now.instant);
  Enqueue(lease, std::move(update), now.instant);
}

void Reporter::OnServing(bool serves, const Moment& now) {
  if (!options_.label_pod) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  label_.OnServing(serves, now.instant);
  EnqueueLabel();
}

void Reporter::OnRequest(const std::string& lease, RequestKind kind,
                         const std::optional<StoreError>& error,
                         Duration /*round_trip*/) {
  if (leases_.empty() || kind != RequestKind::kRenew || error) return;
  TrackedLease& tracked = leases_.at(lease);
  const auto snapshot = snapshots_->Read(tracked.index);
  Enqueue(lease, tracked.tracker.OnRenewal(*snapshot), Instant{});
  if (!options_.label_pod) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  if (label_.OnRenewal(Now())) {
    queue_.Resume(Topic::kLabel);
    EnqueueLabel();
  }
}

void Reporter::OnRunEvent(const status::RunEvent& event) {
  const std::lock_guard<std::mutex> lock(mutex_);
  pending_.On(event, os::ReadClocks());
  if (event.kind == status::RunEvent::Kind::kStarted ||
      event.kind == status::RunEvent::Kind::kLeft) {
    WakeWithin(PendingAttempts::kDelay);
  }
}

void Reporter::OnResultsStored(const status::RecordedRuns& results) {
  const std::lock_guard<std::mutex> lock(mutex_);
  queue_.CancelAttempts(results);
}

bool Reporter::Flush(Duration limit) {
  std::unique_lock<std::mutex> lock(mutex_);
  pending_.EndAll(os::ReadClocks());
  EnqueueAttempts(Now());
  queue_.PrepareForExit();
  WakeWithin(queue_.DueIn(Now()));
  if (!timer_) return true;
  const auto idle = [&](Topic topic) { return queue_.Idle(topic, Now()); };
  const auto holder_idle = [&] {
    return idle(Topic::kTenure) && idle(Topic::kEvents) && idle(Topic::kLabel);
  };
  idle_.wait_for(lock, limit,
                 [&] { return holder_idle() && idle(Topic::kAttempts); });
  const bool attempts_done = idle(Topic::kAttempts);
  const bool holder_done = holder_idle();
  lock.unlock();
  if (!attempts_done) {
    callbacks_.on_run_failure(
        {ErrorCode::kUnavailable,
         "the reports did not finish before the exit, so "
         "`tenure runs` may lack this pod's last attempt"});
  }
  return holder_done;
}

void Reporter::Enqueue(const std::string& lease, HolderUpdate update,
                       const Instant& now) {
  if (!update.cancels_status && !update.status && !update.event) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  if (update.cancels_status) queue_.CancelStatus(lease);
  if (update.status) {
    queue_.Put({.kind = Kind::kStatus,
                .lease = lease,
                .status = std::move(update.status),
                .not_before = {now, update.status_delay}});
  }
  if (update.event) {
    for (const Kind kind : {Kind::kPodEvent, Kind::kLeaseEvent}) {
      event_serial_ = (event_serial_ + 1) % 1000;
      queue_.Put({.kind = kind,
                  .lease = lease,
                  .event = update.event,
                  .serial = event_serial_,
                  .prepare = kind == Kind::kLeaseEvent});
    }
  }
  WakeWithin(Duration{0});
}

void Reporter::TrackLabel(const Transition& transition, const Instant& now) {
  const std::lock_guard<std::mutex> lock(mutex_);
  // A holder that finds its lease taken has no kHolderObserved for that.
  label_.OnHolderSeen(transition.holder);
  if (transition.kind == Transition::Kind::kAcquired) {
    label_.OnAcquired(now);
    queue_.Resume(Topic::kLabel);
  } else if (std::ranges::none_of(
                 leases_, [](const auto& one) { return one.second.holds; })) {
    label_.OnEnded(transition.kind == Transition::Kind::kReleasing, now);
  }
  EnqueueLabel();
}

void Reporter::EnqueueLabel() {
  stale_label_ = label_.stale();
  queue_.SetLabel(label_.Next());
  WakeWithin(Duration{0});
}

void Reporter::EnqueueAttempts(const Instant& now) {
  for (auto& [lease, attempt] : pending_.Take(now)) {
    Report report{.kind = Kind::kAttempts, .lease = lease};
    if (lease.empty()) {
      report.lease =
          group::Names(options_.group, &kube::GroupHash).Runs(attempt.key);
    }
    report.attempts.push_back(std::move(attempt));
    queue_.Put(std::move(report));
  }
}

// If the thread cannot start, the reports stay queued for the next call.
void Reporter::WakeWithin(Duration delay) {
  if (delay == Duration::max()) return;
  if (!timer_) {
    if (!StartReportThread()) return;
    timer_.emplace();
  }
  const Duration due = Now().raw + delay;
  if (wakes_at_ <= due) return;
  wakes_at_ = due;
  timer_->RunAfter(delay, [this] { SendAllDue(); });
}

void Reporter::SendAllDue() {
  while (std::optional<Report> report = TakeOrSleep()) {
    if (report->IsAboutRuns()) {
      SendAboutRuns(*std::move(report));
    } else if (report->kind == Kind::kLabel) {
      SendLabel(*report);
    } else {
      SendAboutHolder(*report);
    }
  }
  idle_.notify_all();
}

// If nothing is due, it sets the timer for the next report.
std::optional<Report> Reporter::TakeOrSleep() {
  const std::lock_guard<std::mutex> lock(mutex_);
  const Instant now = Now();
  EnqueueAttempts(now);
  std::optional<Report> report = queue_.Take(now);
  if (!report) {
    wakes_at_ = Duration::max();
    WakeWithin(std::min(queue_.DueIn(now), pending_.DueIn(now)));
  }
  return report;
}

void Reporter::SendAboutHolder(const Report& report) {
  RestRequest call;
  call.request =
      HolderRequest(report, options_.source, lease_uids_[report.lease]);
  call.access = access_->Current();
  // Each topic takes its own turns, so that its retry dials another address.
  call.address = AddressFor(*call.access, address_turns_[report.topic()]++);
  call.user_agent = options_.user_agent;
  call.timeout = kRequestTimeout;
  SendRestRequest(call, access_, [this, report](const RestResponse& response) {
    OnResponse(report, response);
  });
}

void Reporter::SendLabel(const Report& report) {
  if (!label_session_) {
    label_session_.emplace(ReportContext(), access_, kRequestTimeout);
  }
  label_session_->Send(
      kube::ApiRequestText(HolderRequest(report, options_.source, ""),
                           *access_->Current(), options_.user_agent),
      [this, report](const kube::HttpOutcome& outcome) {
        OnResponse(report, RestResponseOf(outcome));
      });
}

void Reporter::OnResponse(const Report& report, const RestResponse& response) {
  if (response.status == 401) access_->Refresh();
  if (response.status == 0) access_->RefreshEndpoint();
  if (report.kind == Kind::kLeaseEvent && report.prepare) {
    lease_uids_[report.lease] =
        response.status == 200 ? UidOf(response.message) : "";
  }
  const Verdict verdict = report.kind == Kind::kLabel
                              ? HandBackLabel(report, response)
                              : HandBack(report, response);
  HolderOutcome outcome;
  outcome.report = LogName(report);
  outcome.topic = report.topic();
  outcome.status = response.status;
  outcome.refused = verdict == Verdict::kRefused;
  outcome.unreadable = report.kind == Kind::kReadTenure &&
                       StaysUnreadable(response.status, verdict) &&
                       !std::exchange(logged_unreadable_, true);
  if (response.status / 100 != 2) {
    outcome.error = access::StatusMessage(response.message);
  }
  if (outcome.refused) {
    outcome.error =
        ExplainRefusal(report, options_.source, response.status, outcome.error);
  }
  callbacks_.on_holder_outcome(outcome);
  if (report.topic() == Topic::kTenure && verdict == Verdict::kDelivered) {
    RaiseFloor(report.lease, response.message);
  }
}

Verdict Reporter::HandBack(const Report& report, const RestResponse& response) {
  const std::lock_guard<std::mutex> lock(mutex_);
  const Verdict verdict =
      queue_.OnResponse(report, response.status, response.retry_after, Now());
  if (report.kind == Kind::kStatus && !report.prepare &&
      verdict == Verdict::kDropped) {
    // The CRD refuses a lower generation, so the Tenure may have a new floor.
    queue_.Put({.kind = Kind::kReadTenure, .lease = report.lease});
  }
  WakeWithin(Duration{0});
  return verdict;
}

Verdict Reporter::HandBackLabel(const Report& report,
                                const RestResponse& response) {
  const auto snapshot = snapshots_->Read(0);
  const Moment now = os::ReadClocks();
  const bool held = CertaintyAt(*snapshot, now).certainty == Certainty::kHeld;
  const std::lock_guard<std::mutex> lock(mutex_);
  const int status = label_.OnResponse(report.label, response.status,
                                       VersionOf(response.message), held);
  const Verdict verdict =
      queue_.OnResponse(report, status, response.retry_after, now.instant);
  AwaitContainers(report.label, response);
  EnqueueLabel();
  if (!label_.holds() && !label_.Next()) label_session_.reset();
  return verdict;
}

// REQUIRES: the mutex is held.
void Reporter::AwaitContainers(const LabelPatch& patch,
                               const RestResponse& response) {
  const bool accepted = response.status / 100 == 2;
  if (!callbacks_.on_containers_ready || containers_ready_ ||
      (accepted ? patch.dry_run
                : http::MayPass(response.status) || response.status == 409)) {
    return;
  }
  if (accepted && !label_.holds() && !OtherContainersReady(response.message)) {
    return label_.RepeatStandby({Now(), kCheckContainers});
  }
  containers_ready_ = true;
  callbacks_.on_containers_ready();
}

// A Tenure that does not exist has no minGeneration to miss.
bool Reporter::StaysUnreadable(int status, Verdict verdict) {
  if (verdict == Verdict::kAgain) return ++failed_reads_ >= kLastingFailures;
  failed_reads_ = 0;
  return verdict == Verdict::kDropped && status != 404;
}

void Reporter::RaiseFloor(const std::string& lease, const std::string& tenure) {
  const std::int64_t floor = FloorOf(tenure, options_.source.identity);
  if (floor <= floors_[lease]) return;
  floors_[lease] = floor;
  callbacks_.on_floor(leases_.at(lease).index, floor);
}

void Reporter::SendAboutRuns(Report report) {
  // Callers that keep giving up at a key could otherwise change its Lease
  // faster than a slow owner can record the run.
  if (callbacks_.is_awaited(report.lease)) {
    return OnWritten(report, Fail(ErrorCode::kUnavailable,
                                  "a pod waits to record a run in lease " +
                                      report.lease + ", and goes first"));
  }
  const bool by_key = !report.attempts.front().key.empty();
  AttemptsWrite write(options_.source.lease_namespace, report.lease,
                      by_key ? options_.group : "", report.attempts);
  DriveRunWrite(std::move(write), access_, options_.user_agent, kRequestTimeout,
                [this, report = std::move(report)](const Result<void>& result) {
                  OnWritten(report, result);
                });
}

void Reporter::OnWritten(const Report& report, const Result<void>& result) {
  // The failure is logged first, because an idle queue lets the process exit.
  if (!result && !report.failed) {
    callbacks_.on_run_failure(result.error());
  }
  const std::lock_guard<std::mutex> lock(mutex_);
  queue_.OnWritten(report, result, Now());
  WakeWithin(Duration{0});
}

}  // namespace tenure::report
