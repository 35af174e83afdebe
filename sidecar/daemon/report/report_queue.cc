#include "sidecar/daemon/report/report_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sidecar/core/status/attempts.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/http/status_codes.h"

namespace tenure::report {
namespace {

bool IsEvent(const Report& report) { return report.topic() == Topic::kEvents; }

std::size_t IndexOf(Topic topic) { return static_cast<std::size_t>(topic); }

// Attempts add up, and any other content is replaced. A report about
// runs keeps its pause, or else each new run would repeat a refused request.
void Merge(Report newer, Report* older) {
  if (!newer.IsAboutRuns()) {
    *older = std::move(newer);
    return;
  }
  status::Attempts& all = older->attempts;
  std::ranges::move(newer.attempts, std::back_inserter(all));
  if (all.size() > status::kMaxAttempts) {
    all.erase(all.begin(), all.end() - status::kMaxAttempts);
  }
}

}  // namespace

void ReportQueue::Disable(Topic topic) {
  lanes_[IndexOf(topic)].disabled = true;
}

void ReportQueue::Put(Report report) {
  if (lanes_[IndexOf(report.topic())].disabled) return;
  if (Report* older = FindSameSubject(report)) {
    return Merge(std::move(report), older);
  }
  if (IsEvent(report) &&
      std::cmp_greater_equal(std::ranges::count_if(reports_, IsEvent),
                             kMostEvents)) {
    reports_.erase(std::ranges::find_if(reports_, IsEvent));
  }
  reports_.push_back(std::move(report));
}

void ReportQueue::CancelAttempts(const status::RecordedRuns& results) {
  for (Report& report : reports_)
    status::DropSettled(results, &report.attempts);
  std::erase_if(reports_, [](const Report& report) {
    return report.kind == Report::Kind::kAttempts && report.attempts.empty();
  });
}

void ReportQueue::CancelStatus(const std::string& lease) {
  reports_.remove_if([&lease](const Report& report) {
    return report.kind == Report::Kind::kStatus && report.lease == lease;
  });
}

void ReportQueue::SetLabel(const std::optional<LabelPatch>& patch) {
  reports_.remove_if(
      [](const Report& report) { return report.kind == Report::Kind::kLabel; });
  if (!patch) return;
  Put({.kind = Report::Kind::kLabel,
       .label = *patch,
       .not_before = patch->not_before});
}

void ReportQueue::Resume(Topic topic) {
  Lane& lane = lanes_[IndexOf(topic)];
  if (lane.refusals == 0) lane.pause = {};
}

std::optional<Report> ReportQueue::Take(const Instant& now) {
  const auto next =
      std::ranges::min_element(reports_, {}, [&](const Report& one) {
        return std::pair(DueIn(one, now), IsEvent(one));
      });
  if (next == reports_.end() || DueIn(*next, now) > Duration{0}) {
    return std::nullopt;
  }
  Report report = std::move(*next);
  reports_.erase(next);
  lanes_[IndexOf(report.topic())].busy = true;
  if (report.IsAboutRuns()) {
    run_burst_restored_ = {now,
                           run_burst_restored_.Remaining(now) + kRunInterval};
  }
  if (report.kind == Report::Kind::kStatus &&
      without_tenure_.erase(report.lease) > 0) {
    report.prepare = true;
  }
  return report;
}

ReportQueue::Verdict ReportQueue::OnResponse(Report report, int status,
                                             Duration retry_after,
                                             const Instant& now) {
  Lane& lane = lanes_[IndexOf(report.topic())];
  CHECK(lane.busy);
  lane.busy = false;
  // For an Event, 409 means that an earlier try has created it.
  if (http::MayPass(status) || (status == 409 && !IsEvent(report))) {
    lane.pause = {
        now, std::max(backoff::kReport.WithJitter(lane.failures++, &jitter_),
                      retry_after)};
    PutBack(std::move(report));
    return Verdict::kAgain;
  }
  lane.failures = 0;
  // An Event is sent even if its Lease is gone.
  if (report.prepare && (status < 300 || IsEvent(report))) {
    report.prepare = false;
    PutBack(std::move(report));
    return Verdict::kAgain;
  }
  if (status == 403 || status == 404) {
    return OnRefusal(std::move(report), status == 404, now);
  }
  if (status >= 300) return Verdict::kDropped;
  lane.refusals = 0;
  return Verdict::kDelivered;
}

// A failure pauses only this report, because a Role may allow one Lease and
// forbid another.
void ReportQueue::OnWritten(Report report, const Result<void>& result,
                            const Instant& now) {
  Lane& lane = lanes_[IndexOf(report.topic())];
  CHECK(lane.busy);
  lane.busy = false;
  if (result) return;
  const ErrorCode code = result.error().code;
  const bool temporary = code == ErrorCode::kUnavailable ||
                         code == ErrorCode::kConflict ||
                         code == ErrorCode::kThrottled;
  report.not_before = {now, temporary ? kRunRetryDelay : kLongestRefusal};
  report.failed = true;
  if (Report* newer = FindSameSubject(report)) {
    Merge(*newer, &report);
    *newer = std::move(report);
    return;
  }
  reports_.push_back(std::move(report));
}

Duration ReportQueue::DueIn(const Instant& now) const {
  Duration due = Duration::max();
  for (const Report& report : reports_) due = std::min(due, DueIn(report, now));
  return due;
}

bool ReportQueue::Idle(Topic topic, const Instant& now) const {
  const Lane& lane = lanes_[IndexOf(topic)];
  return !lane.busy &&
         std::ranges::none_of(reports_, [&](const Report& report) {
           return report.topic() == topic &&
                  (topic == Topic::kLabel ? lane.pause.Passed(now)
                                          : DueIn(report, now) <= Duration{0});
         });
}

Duration ReportQueue::DueIn(const Report& report, const Instant& now) const {
  const Lane& lane = lanes_[IndexOf(report.topic())];
  if (lane.busy) return Duration::max();
  const Duration spacing =
      !exiting_ && report.IsAboutRuns()
          ? run_burst_restored_.Remaining(now) - kRunInterval * (kRunBurst - 1)
          : Duration{0};
  return std::max(
      {spacing, lane.pause.Remaining(now), report.not_before.Remaining(now)});
}

Report* ReportQueue::FindSameSubject(const Report& report) {
  if (IsEvent(report)) return nullptr;
  for (Report& other : reports_) {
    if (other.kind == report.kind && other.lease == report.lease) return &other;
  }
  return nullptr;
}

ReportQueue::Verdict ReportQueue::OnRefusal(Report report, bool not_found,
                                            const Instant& now) {
  if (report.kind == Report::Kind::kReadTenure) {
    if (not_found) without_tenure_.insert(report.lease);
    return Verdict::kDropped;
  }
  Lane& lane = lanes_[IndexOf(report.topic())];
  const int refusals = ++lane.refusals;
  // A missing Tenure is created at once. If that also returns 404, the API
  // server does not know the resource type.
  if (not_found && report.kind == Report::Kind::kStatus && !report.prepare) {
    report.prepare = true;
  } else {
    lane.pause = {now,
                  backoff::kReportRefused.WithJitter(refusals - 1, &jitter_)};
  }
  PutBack(std::move(report));
  return refusals == kFewRefusals ? Verdict::kRefused : Verdict::kAgain;
}

void ReportQueue::PutBack(Report report) {
  if (Report* newer = FindSameSubject(report)) {
    newer->prepare = report.prepare;
    return;
  }
  reports_.push_front(std::move(report));
}

}  // namespace tenure::report
