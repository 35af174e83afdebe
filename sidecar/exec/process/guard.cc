#include "sidecar/exec/process/guard.h"

#include <algorithm>
#include <csignal>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/support/base/check.h"
#include "sidecar/support/base/duration_text.h"

namespace tenure::exec {
namespace {

constexpr std::size_t kMaxSignals = 64;
// SIGKILL takes milliseconds, unless something is in its way.
constexpr Duration kStuckAfter = std::chrono::seconds(5);

Deadline DoubtAt(const status::LeaseStatus& report) {
  return Deadline{report.asked, report.to_renew_by};
}

Duration MostMargin(const status::LeaseStatus& report) {
  return std::max(report.to_valid_until - report.to_renew_by, Duration{0}) / 2;
}

Deadline KillAt(const status::LeaseStatus& report, Duration margin) {
  return Deadline{report.asked, report.to_valid_until -
                                    std::min(std::max(margin, kLeastKillMargin),
                                             MostMargin(report))};
}

}  // namespace

std::string ShortenedMargin(const GuardOptions& options,
                            const status::LeaseStatus& grant) {
  // The report's times are whole milliseconds, rounded down.
  const Duration most = MostMargin(grant) + std::chrono::milliseconds(1);
  if (options.kill_margin <= most ||
      options.kill_margin == GuardOptions{}.kill_margin) {
    return "";
  }
  return "--kill-margin: expected at most half of the time between the renew "
         "deadline and the lease's expiry, " +
         MsText(MostMargin(grant)) + ", found " + MsText(options.kill_margin) +
         "; used " + MsText(MostMargin(grant));
}

Guard::Guard(const GuardOptions& options, const status::LeaseStatus& grant)
    : options_(options),
      generation_(grant.generation),
      doubt_at_(DoubtAt(grant)),
      kill_at_(KillAt(grant, options.kill_margin)) {
  CHECK(grant.certainty == Certainty::kHeld && grant.generation > 0);
}

bool Guard::Firm() const {
  return told_ || killing_ || gone_ || !loss_.empty() || !Works();
}

// Applies what time alone decides. This comes before any report is read, so
// that a guard that was stopped sees its deadline passed first.
void Guard::PassTime(const Instant& now) {
  if (gone_) return;
  if (kill_at_.Passed(now) && !killing_) {
    if (Works()) Lose("its validity expired");
    killing_ = true;
  }
  if (sweep_at_ && sweep_at_->Passed(now)) killing_ = true;
  if (doubt_at_.Passed(now)) {
    Doubt(sidecar_draining_
              ? "no renewal was acknowledged in time; the sidecar was shutting "
                "down, and waits for work only for its --drain-timeout"
              : "no renewal was acknowledged in time");
  }
  if (clock_doubt_ && clock_doubt_->Passed(now)) {
    Doubt("the sidecar cannot trust its clocks");
  }
  if (leftovers_until_ &&
      (leftovers_until_->Passed(now) || stop_requested_ || Firm())) {
    orders_.check_leftovers = !options_.daemons_are_work && !Firm();
    leftovers_until_.reset();
    cut_leftovers_ = true;
    Sweep(now);
  }
}

void Guard::TellToStop() {
  told_ = true;
  // A nested exec with the same scope would not pass it on to the workers.
  (options_.signal_command_alone ? orders_.to_all : orders_.to_group)
      .push_back(SIGTERM);
}

void Guard::Doubt(const std::string& why) {
  if (Firm()) return;
  switch (options_.on_uncertain) {
    case OnUncertain::kStop:
      loss_ = why;
      TellToStop();
      return;
    case OnUncertain::kPause:
      if (!paused_) orders_.to_all.push_back(SIGSTOP);
      paused_ = true;
      return;
    case OnUncertain::kIgnore:
      return;
  }
}

// Authority is lost for good: no later report gives it back (S6).
void Guard::Lose(const std::string& why) {
  if (loss_.empty()) loss_ = why;
  if (told_ || killing_) return;
  if (options_.on_uncertain == OnUncertain::kStop) {
    TellToStop();
  } else if (options_.on_uncertain == OnUncertain::kPause) {
    // A paused command can never continue now, so kill it at once.
    killing_ = true;
  }
}

void Guard::OnReport(const status::LeaseStatus& report, const Instant& now) {
  PassTime(now);
  if (Firm()) return;
  switch (report.certainty) {
    case Certainty::kHeld:
      if (report.generation == generation_) {
        Extend(report, now);
      } else {
        Lose("generation " + std::to_string(generation_) + " was followed by " +
             std::to_string(report.generation));
      }
      return;
    case Certainty::kStandby:
      Lose("the lease is no longer held");
      return;
    case Certainty::kUncertain:
      // Without a remaining claim the term is over.
      if (report.to_valid_until == Duration{0}) {
        Lose("the sidecar no longer holds the lease");
      } else if (report.reason == "clock") {
        if (!clock_doubt_) clock_doubt_ = Deadline{now, report.try_limit};
      } else {
        Doubt("the sidecar is uncertain");
      }
      return;
  }
}

void Guard::OnDoubt(const std::string& why, const Instant& now) {
  PassTime(now);
  Doubt(why);
}

void Guard::OnLoss(const std::string& why, const Instant& now) {
  PassTime(now);
  if (!Firm()) Lose(why);
}

void Guard::Extend(const status::LeaseStatus& report, const Instant& now) {
  sidecar_draining_ = report.draining;
  const Deadline doubt = DoubtAt(report);
  const Deadline kill = KillAt(report, options_.kill_margin);
  // Each report says for how long the lease is held at the least. A slow answer
  // says less than the one before, so the later deadline counts.
  doubt_at_ = Later(doubt_at_, doubt, now);
  kill_at_ = Later(kill_at_, kill, now);
  if (doubt_at_.Passed(now)) return;  // it was held, but is it still?
  clock_doubt_.reset();
  if (paused_) orders_.to_all.push_back(SIGCONT);
  paused_ = false;
}

void Guard::OnSignal(int signal) {
  if (signals_.size() < kMaxSignals) signals_.push_back(signal);
}

void Guard::Stop(Duration grace, const Instant& now) {
  OnStopRequest();
  if (!sweep_at_) sweep_at_ = Deadline{now, grace};
}

void Guard::OnPossibleStop(int signal, const Instant& now) {
  // Only the first counts: a command that survives it does not stop on it.
  if (exit_code_ || !possible_stops_.insert(signal).second) return;
  possible_stop_ = signal;
  reacts_by_ = Deadline{now, std::chrono::seconds(1)};
}

void Guard::OnExit(int code, const Instant& now) {
  PassTime(now);
  if (exit_code_ || gone_) return;
  if (reacts_by_.Passed(now)) possible_stop_ = 0;
  const bool waits = code == 0 && !stop_requested_ && !Firm() &&
                     options_.leftover_timeout > Duration{0};
  exit_code_ = code;
  if (!waits) return Sweep(now);
  leftovers_until_ = Deadline{now, options_.leftover_timeout};
}

void Guard::Sweep(const Instant& now) {
  sweep_at_ = Deadline{now, options_.sweep_grace};
  orders_.to_all.push_back(SIGTERM);
  // A paused command cannot react to SIGTERM.
  if (paused_) killing_ = true;
}

void Guard::OnOrphaned() {
  killing_ = true;
  cut_leftovers_ |= leftovers_until_.has_value();
}

void Guard::OnGone() {
  gone_ = true;
  orders_ = {};
}

GuardOrders Guard::Decide(const Instant& now) {
  PassTime(now);
  if (gone_) return {};
  for (const int signal : signals_) {
    // Only certainty lets a paused command go on.
    if (paused_ && signal == SIGCONT) continue;
    // Job control always concerns the whole group.
    const bool alone =
        options_.signal_command_alone && signal != SIGCONT && signal != SIGTSTP;
    (alone ? orders_.to_command : orders_.to_group).push_back(signal);
  }
  signals_.clear();
  if (exit_code_) orders_.to_group.clear();  // its group may be another's now
  orders_.kill = killing_;
  if (killing_ && !stuck_at_) stuck_at_ = Deadline{now, kStuckAfter};
  return std::exchange(orders_, {});
}

Duration Guard::NextDeadline(const Instant& now) const {
  constexpr Duration kAgain = std::chrono::milliseconds(10);
  constexpr Duration kSeldom = std::chrono::milliseconds(100);
  if (gone_) return Duration::max();
  if (killing_) return Stuck(now) ? kSeldom : kAgain;
  if (!orders_.to_group.empty() || !orders_.to_all.empty() ||
      !signals_.empty()) {
    return Duration{0};
  }
  Duration next = kill_at_.Remaining(now);
  if (leftovers_until_) next = std::min(next, leftovers_until_->Remaining(now));
  if (sweep_at_) next = std::min(next, sweep_at_->Remaining(now));
  if (!Firm() && !paused_ && options_.on_uncertain != OnUncertain::kIgnore) {
    next = std::min(next, doubt_at_.Remaining(now));
    if (clock_doubt_) next = std::min(next, clock_doubt_->Remaining(now));
  }
  return next;
}

bool Guard::Stuck(const Instant& now) const {
  return !gone_ && stuck_at_ && stuck_at_->Passed(now);
}

Duration Guard::Certain(const Instant& now) const {
  return Firm() ? Duration::max() : doubt_at_.Remaining(now);
}

}  // namespace tenure::exec
