// Guard: decides what becomes of a command while it runs under a lease: what it
// is told when authority is in doubt, and that it is dead before the claim
// ends.
//
// Values in, values out: it reads no clock and touches no process.
// command_run.cc carries its decisions out in the `tenure exec` process, which
// is also called the guard, and repeats its deadline to the watchdog.
//
// Thread safety: one thread at a time.
// Invariants: the kill deadline moves only by a report that the same generation
// is held (S3), never after it has passed and never once the command was told
// to stop; a loss is never withdrawn (S6).
#ifndef TENURE_EXEC_PROCESS_GUARD_H_
#define TENURE_EXEC_PROCESS_GUARD_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

// What the command is told at renew_by: SIGTERM; SIGSTOP, and SIGCONT if
// certainty returns; or nothing. It is dead before valid_until all the same.
enum class OnUncertain { kStop, kPause, kIgnore };

// Waking up, sending signals and dying take time, more so on a busy machine.
inline constexpr Duration kLeastKillMargin = std::chrono::milliseconds(50);

struct GuardOptions {
  OnUncertain on_uncertain = OnUncertain::kStop;
  // Killing begins this long before valid_until. At least kLeastKillMargin, and
  // at most half of the time between renew_by and valid_until.
  Duration kill_margin = std::chrono::milliseconds(500);
  // What the command leaves running is told to stop, and killed after this.
  Duration sweep_grace = std::chrono::seconds(2);
  // Before that, the leftovers of a successful command get this long to finish.
  Duration leftover_timeout{0};
  // Whether a leftover in a session of its own is unfinished work too.
  bool daemons_are_work = false;
  bool signal_command_alone = false;  // not its process group
};

struct GuardOrders {
  std::vector<int> to_group;    // signals for the command's process group
  std::vector<int> to_all;      // signals for every descendant
  std::vector<int> to_command;  // signals for the command alone
  bool kill = false;            // every descendant, again until none is left
  // Before the signals are sent: call OnOnlyDaemonsLeft if that is the case.
  bool check_leftovers = false;
};

// One line if a kill margin other than the usual one is longer than `grant`
// leaves room for; else "".
std::string ShortenedMargin(const GuardOptions& options,
                            const status::LeaseStatus& grant);

class Guard {
 public:
  // `grant` is the answer that registered the work. REQUIRES: it is held.
  Guard(const GuardOptions& options, const status::LeaseStatus& grant);

  void OnReport(const status::LeaseStatus& report, const Instant& now);
  // For a grant, whose errors come without a report.
  void OnDoubt(const std::string& why, const Instant& now);
  void OnLoss(const std::string& why, const Instant& now);
  void OnSignal(int signal);  // one to be passed on
  // The command was asked to stop, so its leftovers are not waited for.
  void OnStopRequest() { stop_requested_ = true; }
  // The command is to stop, and is killed after `grace`.
  void Stop(Duration grace, const Instant& now);
  // A signal was passed on that may or may not ask the command to stop.
  void OnPossibleStop(int signal, const Instant& now);
  // The command itself ended; `code` as shells report it.
  void OnExit(int code, const Instant& now);
  // The watchdog was killed, and the command with it: what is left is ours to
  // kill.
  void OnOrphaned();
  // Every leftover has detached into another session, as ssh-agent does.
  void OnOnlyDaemonsLeft() { only_daemons_ = true; }
  // Nothing of it is left.
  void OnGone();

  // What is to be done now; each order is given once, `kill` until OnGone.
  GuardOrders Decide(const Instant& now);
  // How long until Decide has more to say, if nothing is reported.
  Duration NextDeadline(const Instant& now) const;

  std::int64_t generation() const { return generation_; }
  const Deadline& kill_at() const { return kill_at_; }
  // How long the known answer stays certain, to decide when to ask again.
  Duration Certain(const Instant& now) const;
  bool gone() const { return gone_; }
  // Whether it was killed seconds ago, and something of it still is there.
  bool Stuck(const Instant& now) const;
  // Why authority was lost while the command ran; empty: it was not.
  const std::string& loss() const { return loss_; }
  // Whether leftovers of a successful command were stopped unfinished.
  bool cut_leftovers() const { return cut_leftovers_ && !only_daemons_; }
  // Whether the work was complete, and only daemons had to be stopped.
  bool stopped_daemons() const { return only_daemons_; }
  // The possible stop that the command's end followed within a second, or 0.
  int ended_by() const { return exit_code_ ? possible_stop_ : 0; }
  // Of the command; empty: it was never seen to end.
  std::optional<int> exit_code() const { return exit_code_; }

 private:
  void PassTime(const Instant& now);
  void Sweep(const Instant& now);
  bool Works() const { return !exit_code_ || leftovers_until_; }
  void TellToStop();
  void Doubt(const std::string& why);
  void Lose(const std::string& why);
  void Extend(const status::LeaseStatus& report, const Instant& now);
  bool Firm() const;  // no report changes anything any more

  const GuardOptions options_;
  const std::int64_t generation_;
  Deadline doubt_at_;
  Deadline kill_at_;
  // Set while the sidecar doubts its clocks: when the command is told.
  std::optional<Deadline> clock_doubt_;
  std::optional<Deadline> leftovers_until_;
  std::optional<Deadline> sweep_at_;
  std::optional<Deadline> stuck_at_;  // once killing has begun

  std::vector<int> signals_;  // waiting to be passed on; bounded
  GuardOrders orders_;
  bool told_ = false;    // SIGTERM was ordered
  bool paused_ = false;  // SIGSTOP was ordered, and no SIGCONT since
  bool killing_ = false;
  bool stop_requested_ = false;
  bool sidecar_draining_ = false;
  bool cut_leftovers_ = false;
  bool only_daemons_ = false;
  bool gone_ = false;
  std::set<int> possible_stops_;
  int possible_stop_ = 0;
  Deadline reacts_by_;  // to that signal
  std::string loss_;
  std::optional<int> exit_code_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_GUARD_H_
