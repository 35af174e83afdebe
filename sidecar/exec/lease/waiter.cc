#include "sidecar/exec/lease/waiter.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/status/holder_text.h"
#include "sidecar/core/work/run_rules.h"
#include "sidecar/exec/lease/outcome_text.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"

namespace tenure::exec {
namespace {

// A running sidecar answers within milliseconds. If several leases are taken in
// turn, the last may have less time left than this; then no answer does not
// mean that the sidecar is stopped.
constexpr Duration kSilence = std::chrono::milliseconds(250);
// With a timeout of 0: for the sidecar to find out who holds the lease, and to
// take it if nobody does.
constexpr Duration kOneTry = std::chrono::seconds(5);
// How old a renewal may be when a sidecar sees it.
constexpr Duration kSeenWithin = std::chrono::seconds(2);

// Names come from other programs' records: nothing of them may steer a
// terminal.
std::string Plain(const std::string& text) {
  return OneLine(text, text.size());
}

std::string Since(const status::LeaseStatus& report) {
  const std::string& time = report.holder_since;
  if (time.empty() || report.holder == report.identity) return "";
  return ", since " + Plain(time.substr(0, time.find('.'))) + "Z";
}

}  // namespace

Waiter::Waiter(const WaiterOptions& options, const Instant& now)
    : options_(options),
      clock_(now, options_.timeout),
      reached_(now),
      holder_seen_(now) {}

void Waiter::OnReport(const status::LeaseStatus& report) {
  if (report_ && report_->holder_generation != report.holder_generation) {
    holder_seen_ = report.asked;
  }
  report_ = report;
  reached_ = report.asked;
  unreachable_.clear();
  // Nobody repairs the credentials or the namespace of a --direct command.
  const bool denied =
      report.forbidden() ||
      (options_.own_sidecar && (report.refusal_reason == "unauthenticated" ||
                                report.refusal_reason == "notFound"));
  if (!denied) forbidden_.reset();
  if (denied && !forbidden_) forbidden_ = report.asked;
  if (!report.refusal.empty() && !said_refusal_) {
    clock_.ReportAgain();
  }
  // A run that is skipped says one line, so give the holder time to renew.
  if (options_.skip_if_held && Taken()) {
    clock_.DelayFirstLine(kSeenWithin + report.renew_interval);
  }
  if (auto refusal = RefusalExit(options_, Lease())) judged_ = refusal;
  JudgeNesting(report);
  if (nested_) report_->draining = false;
}

// REQUIRES: there was a report.
work::LeaseView Waiter::Lease() const {
  return work::ViewOf(*report_, report_->asked);
}

bool Waiter::UnderWay() const {
  return report_ && work::IsUnderWay({options_.once}, Lease());
}

// An inner exec joins the enclosing work, unless it would have to wait for it.
void Waiter::JudgeNesting(const status::LeaseStatus& report) {
  for (const Enclosing& outer : options_.enclosing) {
    if (outer.lease != report.lease || outer.holder != report.holder) continue;
    nested_ = outer.holder == report.identity;
    if (!nested_ && !report.slot) {
      judged_ =
          NotRun{kExitUsage,
                 "nothing was run: an enclosing `tenure exec` holds lease " +
                     Plain(report.lease) +
                     " until this one ends; run the inner command without "
                     "`tenure exec`, or name another --lease"};
    } else if (!options_.once.empty() && outer.once == options_.once) {
      judged_ = NotRun{kExitUsage,
                       "nothing was run: " + options_.once +
                           " is the run of an enclosing `tenure exec`; give "
                           "the inner one a --run-id of its own, or no --once"};
    }
  }
}

void Waiter::OnUnreachable(const std::string& why, const Instant& now) {
  if (unreachable_.empty()) reached_ = now;
  unreachable_ = Plain(why);
}

void Waiter::OnRefused(const std::string& why) { refused_ = Plain(why); }

void Waiter::OnWorkRefused(const std::string& why) {
  work_refused_ = Plain(why);
}

// Whether the lease is not available, for a caller that does not wait.
bool Waiter::Taken() const {
  if (!report_) return false;
  // The watch may show our own acquisition before that is answered.
  const bool others = report_->certainty == Certainty::kStandby &&
                      !report_->holder.empty() &&
                      report_->holder != report_->identity;
  return others || report_->draining || UnderWay();
}

// Whether another command runs in this pod. The registration of a command that
// crashed stays for a while, so it is no proof.
bool Waiter::WorksHere() const {
  if (report_->certainty != Certainty::kHeld) return false;
  return report_->holder_activity == ActivityName(Activity::kCommand) &&
         (UnderWay() || report_->draining || !work_refused_.empty());
}

// Whether another pod has reported work since this exec started. A dead holder
// keeps the lease for a while, so only a new renewal counts.
bool Waiter::WorksElsewhere() const {
  if (report_->certainty != Certainty::kStandby || report_->holder.empty() ||
      report_->holder == report_->identity || !report_->holder_silent) {
    return false;
  }
  // A client-go elector reports no activity, and works whenever it leads.
  return report_->holder_activity != ActivityName(Activity::kIdle) &&
         *report_->holder_silent + kSeenWithin <
             ShortestElapsed(clock_.start(), report_->asked);
}

std::optional<NotRun> Waiter::Skip() const {
  if (!options_.skip_if_held || !report_ || nested_) return std::nullopt;
  if (report_->slot) {
    return NotRun{kExitUsage,
                  "--skip-if-held does not work with --slots, because another "
                  "slot may be free; nothing was run. Use --timeout"};
  }
  const std::string skipped = "skipped; nothing was run: ";
  if (WorksHere()) {
    return NotRun{
        0, skipped +
               (UnderWay() ? Situation() : "another command runs in this pod")};
  }
  const std::string held = "lease " + Plain(report_->lease) + " is " +
                           Plain(status::HolderText(*report_));
  if (WorksElsewhere()) return NotRun{0, skipped + held};
  // The caller does not expect to wait, and exit 0 would claim that work runs.
  const bool kept_idle =
      !options_.timeout && report_->certainty == Certainty::kStandby &&
      report_->holder_activity == ActivityName(Activity::kIdle) &&
      report_->holder_silent &&
      *report_->holder_silent + options_.patience + report_->take_over <
          ShortestElapsed(holder_seen_, report_->asked);
  if (!kept_idle) return std::nullopt;
  return NotRun{
      options_.not_obtained,
      "nothing was run: " + held +
          ", which runs no command and does not give way; does its application "
          "poll, or does it have --step-aside-after=never?"};
}

bool Waiter::OutOfTime(const Instant& now) const {
  if (!options_.timeout) return false;
  if (*options_.timeout > Duration{0}) return TimeLeft(now) == Duration{0};
  // It takes a moment to see whether the holder is alive.
  return (Taken() && !options_.skip_if_held) ||
         Deadline{clock_.start(), kOneTry}.Passed(now);
}

bool Waiter::OutOfPatience(const Instant& since, const Instant& now) const {
  return OutOfTime(now) ||
         (!options_.timeout && Deadline{since, options_.patience}.Passed(now));
}

std::optional<NotRun> Waiter::Decide(const Instant& now) const {
  if (signal_ != 0) {
    return NotRun{kExitSignal + signal_, "stopped by signal " +
                                             std::to_string(signal_) +
                                             " while waiting for the lease"};
  }
  if (judged_) return judged_;
  if (!refused_.empty()) {
    return NotRun{kExitUsage, "the sidecar rejected the request: " + refused_};
  }
  if (const auto skipped = Skip()) return skipped;
  if (!unreachable_.empty() && !options_.own_sidecar &&
      OutOfPatience(reached_, now)) {
    return NotRun{kExitUnreachable, unreachable_};
  }
  // This may pass: a Role may just have been bound, or a quota or a webhook may
  // have refused.
  if (forbidden_ && OutOfPatience(*forbidden_, now)) {
    return NotRun{kExitForbidden, Plain(report_->refusal)};
  }
  if (OutOfTime(now)) return NotObtained();
  return std::nullopt;
}

// Why this sidecar does not have the lease, and how long that can last.
std::string Waiter::Obstacle() const {
  if (!unreachable_.empty() && !options_.own_sidecar) return unreachable_;
  if (!report_) return Situation();
  if (!report_->refusal.empty()) {
    // The full text, with the rule that the Role needs, comes if we give up.
    const std::string why =
        report_->refusal.substr(0, report_->refusal.find("; "));
    const bool ends = forbidden_ && !options_.timeout;
    return "this sidecar cannot take it: " + Plain(why) +
           (ends ? "; giving up after " + TimeText(options_.patience) : "");
  }
  if (report_->certainty != Certainty::kStandby) return Situation();
  if (!status::ServerSilence(*report_).empty()) return Situation();
  const std::string free = status::FreeAfter(std::max(
      report_->take_over - report_->holder_silent.value_or(Duration{0}),
      Duration{std::chrono::seconds(1)}));
  return report_->holder.empty() ? "nobody holds it; it is " + free
                                 : Situation() + Since(*report_) +
                                       "; if that one has died, it is " + free;
}

std::optional<std::string> Waiter::TakeLine(const Instant& now) {
  if (!clock_.next_line().Passed(now)) return std::nullopt;
  said_refusal_ = report_ && !report_->refusal.empty();
  const std::string lease =
      report_ ? "lease " + Plain(report_->lease) : "the lease";
  return clock_.TakeLine(now, lease + ": " + Obstacle());
}

bool Waiter::NoServer() const {
  return report_ && report_->certainty == Certainty::kUncertain &&
         !report_->server_error.empty();
}

std::string Waiter::Situation() const {
  if (!report_ && options_.own_sidecar) {
    return "its own sidecar was still starting";
  }
  if (!report_) return "the sidecar has not answered";
  if (!report_->refusal.empty()) return Plain(report_->refusal);
  switch (report_->certainty) {
    case Certainty::kHeld:
      if (report_->draining) {
        return "the sidecar is shutting down and accepts no new work";
      }
      if (UnderWay()) {
        return "run " + options_.once + " is under way in another command";
      }
      if (work::ObstacleTo({options_.once}, Lease()) ==
          work::Obstacle::kRenewalsFail) {
        return Plain(work::RenewalsFailText(Lease()));
      }
      return work_refused_.empty() ? "it was acquired too late" : work_refused_;
    case Certainty::kStandby:
      if (const std::string silence = status::ServerSilence(*report_);
          !silence.empty()) {
        return Plain(status::HolderText(*report_) + "; " + silence);
      }
      return report_->holder.empty() ? "nobody holds it yet"
                                     : Plain(status::HolderText(*report_));
    case Certainty::kUncertain:
      if (NoServer()) {
        return "no answer from the API server: " + Plain(report_->server_error);
      }
      if (report_->reason == "unsettled") {
        return "the API server has not yet reported a holder";
      }
      return "the sidecar is uncertain" +
             (report_->reason.empty() ? ""
                                      : " (" + Plain(report_->reason) + ")");
  }
  return "";
}

NotRun Waiter::NotObtained() const {
  const Duration timeout = *options_.timeout;
  if (!report_ && !options_.own_sidecar &&
      (timeout >= kSilence || timeout == Duration{0})) {
    return NotRun{kExitUnreachable,
                  "the sidecar did not answer within " +
                      TimeText(timeout == Duration{0} ? kOneTry : timeout) +
                      "; it may be stopped"};
  }
  if (timeout == Duration{0}) {
    std::string text = "the lease is not available: " + Situation() +
                       "; omit --timeout to wait";
    const bool standby = report_ && report_->certainty == Certainty::kStandby;
    // The last report of a holder that was not seen to renew may be very old.
    const bool lives = standby && report_->holder_silent &&
                       *report_->holder_silent < report_->take_over / 2;
    if (lives && !report_->slot &&
        report_->holder_activity == ActivityName(Activity::kIdle)) {
      text +=
          "; its holder runs no command: to take the lease from an idle "
          "holder, use --skip-if-held in place of --timeout";
    } else if (standby && !lives) {
      text +=
          "; a new lease, or that of a dead holder, is free once pods have "
          "observed it for " +
          TimeText(report_->take_over) +
          " in all, which tries cannot do with a --drain-timeout of 2 s or "
          "less; to skip only while another pod works, use --skip-if-held in "
          "place of --timeout";
    }
    return NotRun{options_.not_obtained, text};
  }
  std::string text =
      "timed out after " + TimeText(timeout) + ": " + Situation();
  // A longer timeout helps only if the API server answers and refuses nothing.
  if (report_ && report_->certainty == Certainty::kStandby &&
      report_->refusal.empty() && status::ServerSilence(*report_).empty() &&
      timeout < report_->take_over) {
    text += (report_->holder.empty()
                 ? "; queued pods go first, and a new lease is free only after "
                 : "; if the holder has died, its lease is free only after ") +
            TimeText(report_->take_over) +
            ": try again, or use a longer --timeout";
  }
  return NotRun{options_.not_obtained, text};
}

Duration Waiter::NextDeadline(const Instant& now) const {
  Duration next = std::min(TimeLeft(now), clock_.next_line().Remaining(now));
  const auto at = [&](const Instant& since, Duration after) {
    next = std::min(next, Deadline{since, after}.Remaining(now));
  };
  if (options_.timeout == Duration{0}) at(clock_.start(), kOneTry);
  if (options_.timeout) return next;
  if (!unreachable_.empty() && !options_.own_sidecar) {
    at(reached_, options_.patience);
  }
  if (forbidden_) at(*forbidden_, options_.patience);
  return next;
}

}  // namespace tenure::exec
