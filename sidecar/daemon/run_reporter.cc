#include "sidecar/daemon/run_reporter.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <system_error>
#include <thread>
#include <vector>

#include "sidecar/daemon/build_info.h"
#include "sidecar/group/names.h"
#include "sidecar/kube/api_client.h"
#include "sidecar/kube/group_codec.h"
#include "sidecar/kube/run_reports.h"
#include "sidecar/os/clock.h"
#include "sidecar/os/signals.h"
#include "sidecar/status/run_times.h"

namespace tenure::daemon {
namespace {

// A busy queue worker must not double its load on the API server. Reports
// that have to wait are sent together.
constexpr Duration kReportEvery = std::chrono::seconds(5);
constexpr int kBurst = 8;
constexpr int kTriesAfterConflicts = 8;
constexpr Duration kRequestLimit = std::chrono::seconds(10);
constexpr Duration kPauseAfterFailure = std::chrono::seconds(15);
// A permission or the CRD may be added later.
constexpr Duration kPauseAfterRefusal = std::chrono::minutes(10);
constexpr Duration kLongestWait = std::chrono::hours(24);

Instant Now() { return os::ReadClocks().instant; }

void KeepNewest(status::Attempts* attempts) {
  if (attempts->size() <= status::kMaxAttempts) return;
  attempts->erase(attempts->begin(), attempts->end() - status::kMaxAttempts);
}

}  // namespace

RunReporter::RunReporter(Options options)
    : options_(std::move(options)), pending_(options_.pod) {}

void RunReporter::OnEvent(const status::RunEvent& event) {
  using EventKind = status::RunEvent::Kind;
  const std::lock_guard<std::mutex> lock(mutex_);
  pending_.On(event, os::ReadClocks());
  if (event.kind == EventKind::kStarted || event.kind == EventKind::kLeft) {
    Wake(status::PendingAttempts::kDelay);
  }
}

void RunReporter::OnRecorded(const std::string& lease,
                             status::RecordedRuns runs) {
  if (!options_.tenure_resource || runs.empty()) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  reports_[{Kind::kRuns, lease}].runs = std::move(runs);
  Wake(Duration{0});
}

void RunReporter::BeginFlush() {
  const std::lock_guard<std::mutex> lock(mutex_);
  flushing_ = true;
  pending_.EndAll(os::ReadClocks());
  if (started_ || pending_.DueIn(Now()) == Duration{0}) Wake(Duration{0});
}

void RunReporter::AwaitFlush(const Deadline& limit) {
  std::unique_lock<std::mutex> lock(mutex_);
  const bool flushed = idle_.wait_for(lock, limit.Remaining(Now()),
                                      [this] { return !started_ || flushed_; });
  lock.unlock();
  if (flushed) return;
  options_.on_failure({ErrorCode::kUnavailable,
                       "the reports did not finish before the exit, so "
                       "`tenure runs` may lack this pod's last attempt"});
}

void RunReporter::Wake(Duration within) {
  if (started_) {
    if (wakes_at_.Remaining(Now()) > within) wake_.notify_one();
    return;
  }
  const os::SignalsBlocked blocked;
  try {
    std::thread([this] { Run(); }).detach();
    started_ = true;
  } catch (const std::system_error&) {
    return;  // at the limit of pids; the next run tries again
  }
}

void RunReporter::Run() {
  std::unique_lock<std::mutex> lock(mutex_);
  while (true) {
    CollectAttempts(Now());
    const Duration due = SendNext(&lock);
    if (due == Duration{0}) continue;
    flushed_ = flushing_;
    idle_.notify_all();
    wakes_at_ = {Now(), std::min({due, pending_.DueIn(Now()), kLongestWait})};
    wake_.wait_for(lock, wakes_at_.after);
  }
}

void RunReporter::CollectAttempts(const Instant& now) {
  const group::Names names(options_.group, &kube::GroupHash);
  for (auto& [lease, attempt] : pending_.Take(now)) {
    const Subject subject{Kind::kAttempts,
                          lease.empty() ? names.Runs(attempt.key) : lease};
    reports_[subject].attempts.push_back(std::move(attempt));
    KeepNewest(&reports_[subject].attempts);
  }
}

Duration RunReporter::SendNext(std::unique_lock<std::mutex>* lock) {
  const Instant now = Now();
  const Duration debt = spent_.Remaining(now);
  const Duration allowed_in =
      flushing_ ? Duration{0} : debt - kReportEvery * (kBurst - 1);
  Duration due = Duration::max();
  // In turn, so that one busy Lease does not hold up the others.
  auto next = reports_.upper_bound(last_sent_);
  for (std::size_t i = 0; i < reports_.size(); ++i, ++next) {
    if (next == reports_.end()) next = reports_.begin();
    auto& [subject, report] = *next;
    if (report.attempts.empty() && report.runs.empty()) continue;
    due = std::min(due, std::max(report.pause.Remaining(now), allowed_in));
    if (due > Duration{0}) continue;
    last_sent_ = subject;
    spent_ = {now, debt + kReportEvery};
    Report sent = std::exchange(report, {{}, {}, {}, report.failing});
    lock->unlock();
    const Result<void> done = Write(subject, sent);
    if (!done && !sent.failing) options_.on_failure(done.error());
    lock->lock();
    report.failing = !done;
    if (!done) OnFailure(done.error(), std::move(sent), &report);
    break;
  }
  return due;
}

void RunReporter::OnFailure(const Error& error, Report sent, Report* report) {
  const bool passes = error.code == ErrorCode::kUnavailable ||
                      error.code == ErrorCode::kConflict;
  report->pause = {Now(), passes ? kPauseAfterFailure : kPauseAfterRefusal};
  if (report->runs.empty()) report->runs = std::move(sent.runs);
  std::ranges::move(report->attempts, std::back_inserter(sent.attempts));
  report->attempts = std::move(sent.attempts);
  KeepNewest(&report->attempts);
}

Result<void> RunReporter::Write(const Subject& subject,
                                const Report& report) const {
  const auto& [kind, lease] = subject;
  const std::vector<status::RunTimes> times = status::RunTimesOf(report.runs);
  if (kind == Kind::kRuns && times.empty()) return {};
  const bool by_key = kind == Kind::kRuns
                          ? !times.front().key.empty()
                          : !report.attempts.front().key.empty();
  // Reports are rare, so the connection is not kept.
  kube::ApiClient api(options_.access, std::string("tenure/") + BuildVersion(),
                      kRequestLimit);
  Result<void> done;
  for (int i = 0; i < kTriesAfterConflicts; ++i) {
    done = kind == Kind::kRuns
               ? kube::WriteRunTimes(options_.name_space,
                                     by_key ? options_.group + ".runs" : lease,
                                     times, &api)
               : kube::WriteAttempts(options_.name_space, lease,
                                     by_key ? options_.group : "",
                                     report.attempts, &api);
    if (done || done.error().code != ErrorCode::kConflict) break;
  }
  return done;
}

}  // namespace tenure::daemon
