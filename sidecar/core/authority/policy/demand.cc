#include "sidecar/core/authority/policy/demand.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "sidecar/core/authority/policy/job_mark.h"

namespace tenure {
namespace {

// An exec reports at least every 5 s. A stopped one must not keep its demand.
constexpr Duration kExecSilence = std::chrono::seconds(10);
// Three polls on one schedule enclose a whole tick of every other pod on that
// schedule, however their phases and delays differ. Two polls do not.
constexpr int kPollsToRequest = 3;
// A holder that polls may work for this long before it polls again. The
// kubelet's pauses in a crash loop grow beyond it.
constexpr Duration kLongestRound = std::chrono::minutes(2);
// Closer polls count once: they are retries, or several workers in one tick.
constexpr Duration kPollSpacing = std::chrono::milliseconds(2500);
// A client may close its watch only to open the next one.
constexpr Duration kReopenWithin = std::chrono::milliseconds(500);
// Until then, a holder whose application has not asked is taken to be starting.
constexpr Duration kStuckAfter = std::chrono::minutes(1);
constexpr int kJobsUnderRequest = 2;
constexpr Duration kCourtesy = std::chrono::seconds(1);
// After `tenure hand-over` to one pod, all other pods wait this long.
constexpr Duration kChosenFirst = std::chrono::seconds(5);

Duration Left(Duration of, const std::optional<Instant>& since,
              const Instant& now) {
  return since ? AtLeastZero(of - ShortestElapsed(*since, now)) : Duration{0};
}

int Urgency(const std::string& request) {
  if (request.empty()) return 0;
  return IsForJob(request) ? 2 : 1;
}

}  // namespace

void Demand::OnExec(const std::string& id, const Instant& now) {
  // An evicted exec returns with its next report.
  if (execs_.size() >= kMaxExecs) execs_.erase(execs_.begin());
  execs_[id] = now;
  ++activity_;
}

void Demand::OnExecLeft(const std::string& id, const Instant& now) {
  if (execs_.erase(id) > 0) EndDeclaration(now);
}

void Demand::OnWatch(bool open, const Instant& now) {
  regular_use_.OnUse(now, /*ongoing=*/std::exchange(watched_, open));
  ++activity_;
  if (!open) EndDeclaration(now);
}

void Demand::OnTermLeft(const Instant& now, Duration validity) {
  term_left_ = now;
  validity_when_left_ = validity;
  given_up_ = job_works_ = false;
}

void Demand::OnGivenUp() {
  job_works_ = used_ = false;
  term_left_.reset();
  regular_use_.Forget();
  given_up_ = true;
}

void Demand::OnWorkEnded(const Instant& now) {
  work_ended_ = now;
  used_ = true;
}

void Demand::OnJobEnded(bool requested) {
  jobs_under_request_ =
      requested ? std::min(jobs_under_request_ + 1, kJobsUnderRequest) : 0;
}

void Demand::EndDeclaration(const Instant& now) {
  declaration_ended_ = now;
  grace_from_.reset();
  ForgetPolls();  // a client polls while it waits
}

void Demand::ForgetPolls() {
  unmatched_polls_ = 0;
  poll_awaits_renewal_ = false;
}

void Demand::OnPoll(const Instant& now) {
  regular_use_.OnUse(now, /*ongoing=*/watched_);
  unused_since_.reset();
  ++activity_;
  if (Left(kPollSpacing, counted_, now) == Duration{0}) {
    counted_ = now;
    poll_awaits_renewal_ = true;
  }
  polled_ = now;
}

// Another thread answers polls, so this one may precede the acquisition.
void Demand::OnPollInTerm(const Instant& polled) {
  if (ShortestElapsed(polled, acquired_) == Duration{0}) used_ = true;
}

void Demand::OnRecord(const LeaseRecord& before, const LeaseRecord& after,
                      const Instant& now) {
  if (after.wanted != before.wanted && WhoWishes(after.wanted) != identity_) {
    requested_ = false;
  }
  if (after.activity != before.activity) activity_seen_ = now;
  if (after.holder != identity_) job_works_ = false;
  if (after.holder == identity_ && !unused_since_) unused_since_ = now;
  // Another pod's whole term can fall between two reads.
  if (after.generation != before.generation) others_turn_ = Deadline{};
  // The polls still count after a release, so that the requester goes first.
  if (after.holder.empty()) return;
  // Only the pod of a Job marks itself.
  holder_stuck_ = HolderIsStuck(after) ||
                  (IsUnused(after) && HolderIdleFor(after, now) >= kStuckAfter);
  if (after.holder != identity_) {
    others_turn_ = Deadline{};
    used_ = false;
  }
  if (after.holder != before.holder) {
    handed_over_ = HandedTo(before).has_value();
    ForgetPolls();
  } else if (after.holder == identity_ || after.activity != before.activity ||
             IsWorking(ActivityOf(after))) {
    ForgetPolls();
  } else if (after.write != before.write &&
             std::exchange(poll_awaits_renewal_, false)) {
    unmatched_polls_ = std::min(unmatched_polls_ + 1, kPollsToRequest);
  }
}

void Demand::OnRequestSent(const std::string& request) {
  requested_ = true;
  requested_for_job_ = IsForJob(request);
}

void Demand::OnAcquired(const Instant& now) {
  if (activity_ == 0 || handed_over_) grace_from_ = now;
  given_up_ = false;
  acquired_ = now;
  work_ended_.reset();
  jobs_under_request_ = 0;
}

bool Demand::WasBusy(const Instant& now, Duration delay) const {
  return work_ended_ && ShortestElapsed(*work_ended_, now) - delay <=
                            ShortestElapsed(acquired_, *work_ended_);
}

void Demand::OnReleased(const Instant& now, Duration turn) {
  others_turn_ = Deadline{now, turn};
}

Duration Demand::JobDeclaredFor(const Instant& now) const {
  Duration longest{0};
  for (const auto& [id, heard] : execs_) {
    longest = std::max(longest, Left(kExecSilence, heard, now));
  }
  return longest;
}

Duration Demand::DeclaredFor(const Instant& now) const {
  return Ongoing() ? Duration::max() : JobDeclaredFor(now);
}

bool Demand::Declared(const Instant& now) const {
  return DeclaredFor(now) > Duration{0};
}

bool Demand::IsStuck(const Instant& now) const {
  const bool never_starts =
      unused_since_ && !used_ && !Declared(now) &&
      Left(kStuckAfter, unused_since_, now) == Duration{0};
  return await_decision_ && (stopping_ || never_starts);
}

// A Job's containers wait for the decision, so they cannot ask yet.
bool Demand::Overtakes(const Instant& now) const {
  return await_decision_ && holder_stuck_ && !IsStuck(now);
}

bool Demand::Requests(const Instant& now) const {
  return Declared(now) || Overtakes(now) || unmatched_polls_ == kPollsToRequest;
}

bool Demand::HolderMayBeInRound(const LeaseRecord& record,
                                const Instant& now) const {
  return ActivityOf(record) == Activity::kIdle && !IsUnused(record) &&
         HolderIdleFor(record, now) < kLongestRound;
}

std::string Demand::RequestFor(const LeaseRecord& record,
                               const Instant& now) const {
  if (!Requests(now)) return "";
  if (!Declared(now) && !Overtakes(now) && HolderMayBeInRound(record, now))
    return "";
  // Rule 5 holds back only an idle holder. A request that has the mark keeps
  // it, so that it is not rewritten whenever the holder's activity changes.
  if (JobDeclaredFor(now) > Duration{0} &&
      (ActivityOf(record) == Activity::kIdle || IsForJob(record.wanted))) {
    return JobRequest(identity_);
  }
  return identity_;
}

bool Demand::Replaces(const std::string& request,
                      const LeaseRecord& record) const {
  const bool own = requested_ && WhoWishes(record.wanted) == identity_;
  if (request.empty()) return own;
  // Our job has stopped waiting. The mark of a copy with our identity stays.
  if (own && requested_for_job_ && !IsForJob(request)) return true;
  // The Lease has room for one request.
  return Urgency(request) > Urgency(record.wanted);
}

Duration Demand::WithdrawsIn(const Instant& now) const {
  return Left(kReopenWithin, declaration_ended_, now);
}

bool Demand::HasWork(const Instant& now) const {
  return Requests(now) || Left(step_aside_after_, polled_, now) > Duration{0} ||
         Left(step_aside_after_, term_left_, now) > Duration{0};
}

bool Demand::IsRequested(const LeaseRecord& record, Duration write) const {
  return !record.wanted.empty() ||
         (given_up_ && Yields() && TooSlowForRequests(write, renew_deadline_));
}

Duration Demand::GivesWayIn(const LeaseRecord& record, const Instant& now,
                            bool owes_turn) const {
  if (!Yields()) return Duration::max();
  const Duration expected_back =
      IsForJob(record.wanted)
          ? Duration{0}
          : std::max(Left(validity_when_left_, term_left_, now),
                     regular_use_.ExpectedFor(now));
  const bool had_turn =
      (owes_turn || jobs_under_request_ == kJobsUnderRequest) && !Ongoing();
  // The lease may have arrived between two requests of a waiting client.
  const Duration returns_in = WithdrawsIn(now);
  const bool in_gap = returns_in < Left(kReopenWithin, acquired_, now);
  return std::max({had_turn ? Duration{0} : DeclaredFor(now),
                   in_gap ? returns_in : Duration{0},
                   Left(step_aside_after_, term_left_, now), expected_back,
                   Left(step_aside_after_, polled_, now),
                   Left(step_aside_after_, grace_from_, now)});
}

Duration Demand::HolderIdleFor(const LeaseRecord& record,
                               const Instant& now) const {
  return ActivityOf(record) == Activity::kIdle
             ? ShortestElapsed(activity_seen_, now)
             : Duration{0};
}

Duration Demand::AcquireDelay(const LeaseRecord& record, Duration round_trip,
                              const Instant& now) const {
  const std::string_view chosen = HandedTo(record).value_or("");
  // A hand-over applies only after a release, not if the holder died.
  if (!chosen.empty() && record.holder.empty()) {
    return chosen == PodOf(identity_) ? Duration{0} : kChosenFirst;
  }
  // Between two polls, only another pod's request is a reason to wait: a tick
  // that falls into the delay runs nowhere.
  const bool requested = !record.wanted.empty();
  const bool polls = polled_ || await_decision_;
  if (Needed(now) || (polls && !requested)) return Duration{0};
  // The pod that requested it may first have to finish a slow read.
  return requested ? std::max(kCourtesy, round_trip / 2 * 3) : kCourtesy;
}

}  // namespace tenure
