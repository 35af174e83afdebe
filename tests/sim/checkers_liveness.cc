// Claims about who holds when nothing fails any more, and how soon.
#include <algorithm>
#include <chrono>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "sidecar/core/authority/policy/demand.h"
#include "tests/sim/checkers.h"
#include "tests/sim/readers.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// What a take-over may take beyond the wait, whatever the watch does; and the
// round trips, of which each write is as slow as admission.
constexpr Duration kLookedAtLeast = seconds(2);
constexpr Duration kRoundTrips = milliseconds(100);
// Who is not in need lets others go first.
constexpr Duration kCourtesy = seconds(1);

// D(1+rho), by a clock at the slow end.
Duration LongestWait(std::int32_t lease_seconds, std::int32_t drift_ppm) {
  return std::chrono::microseconds(lease_seconds *
                                   (1'000'000LL + 2 * drift_ppm));
}

bool Has(const History& history, Fault fault) {
  return history.faults[static_cast<std::size_t>(fault)] > 0;
}

// Where writes take this long, one that is given up has to be followed by one
// that takes all the time that is left.
bool MayLoseTerms(const History& history) {
  return history.traits.admission > history.times.renew_deadline * 7 / 20;
}

// Where writes are too slow for requests, a standby asks only an idle holder,
// because the conflict can delay its renewal beyond the deadline.
bool WasAskedWhileIdle(const History& history, const Transitioned& loss) {
  const Duration deadline = history.times.renew_deadline;
  const auto is_idle_request = [&](const Applied& write) {
    const auto is_use = [&](const auto& use) {
      return use.node == loss.node && use.lease == loss.lease &&
             use.at <= write.at && write.at - use.at < deadline;
    };
    const auto was_running = [&](const ChildRun& child) {
      return child.node == loss.node && child.lease == loss.lease &&
             child.started <= write.at && child.ended > write.at - deadline;
    };
    return write.kind == RequestKind::kWant && write.lease == loss.lease &&
           write.node != loss.node && write.at < loss.at &&
           loss.at - write.at < deadline &&
           std::ranges::none_of(history.told, is_use) &&
           std::ranges::none_of(history.store_writes, is_use) &&
           std::ranges::none_of(history.children, was_running);
  };
  return loss.kind == Transition::Kind::kUncertain &&
         TooSlowForRequests(history.traits.admission, deadline) &&
         std::ranges::any_of(history.applied, is_idle_request);
}

const Incident* KilledHolder(const History& history) {
  for (const Incident& incident : history.incidents) {
    if (incident.kind == Incident::Kind::kHolderKilled) return &incident;
  }
  return nullptr;
}

// Nodes whose process has run since `since`, at least.
std::vector<bool> RunningSince(const History& history, TrueTime since) {
  std::vector<bool> running(history.clocks.size(), false);
  for (const Published& one : history.published) {
    const auto node = static_cast<std::size_t>(one.node);
    if (!one.alive) running[node] = false;
    if (one.alive && one.at <= since) running[node] = true;
  }
  return running;
}

// How much faster the last write of `node` was applied than its slowest since
// another holder had the lease.
Duration WriteSpeedUp(const History& history, int node) {
  std::unordered_map<std::string_view, TrueTime> sent;  // by mark
  for (const Sent& one : history.sent) {
    if (one.node == node) sent.emplace(one.mark, one.at);
  }
  Duration slowest{0};
  Duration speed_up{0};
  for (const Applied& one : history.applied) {
    if (one.kind != RequestKind::kAcquire && one.kind != RequestKind::kRenew) {
      continue;
    }
    if (one.node != node) {
      slowest = Duration{0};
      continue;
    }
    const Duration took = one.at - sent.at(one.mark);
    slowest = std::max(slowest, took);
    speed_up = slowest - took;
  }
  return speed_up;
}

// The lag of a watch that a standby cannot detect. It sees only the age of an
// event: lag + the write's duration - how far its clock is behind the holder's.
// It accepts an age that a read has shown to be timely under this holder. So a
// clock that is behind hides as much lag, and so do writes that became faster.
Duration HiddenLateness(const History& history, const Incident& killed,
                        const std::vector<bool>& able) {
  const bool late = history.traits.watch_lag > Duration{0} ||
                    history.traits.watch_creep > Duration{0};
  if (!late) return Duration{0};
  const auto wall = [&](std::size_t node) {
    return history.clocks[node].At(killed.at).wall.since_epoch;
  };
  Duration most{0};
  for (std::size_t node = 0; node < able.size(); ++node) {
    if (!able[node]) continue;
    most = std::max<Duration>(
        most, wall(static_cast<std::size_t>(killed.node)) - wall(node));
  }
  const Duration speed_up = WriteSpeedUp(history, killed.node);
  const bool grows = history.traits.watch_creep > Duration{0};
  return most +
         (grows ? speed_up : std::min(speed_up, history.traits.watch_lag));
}

}  // namespace

Verdict SomeoneHoldsAfterFaultsStop(const History& history, Excuses* excuses) {
  const TrueTime quiet = QuietFrom(history);
  if (Excuse(excuses, quiet >= history.length, "the faults never stop"))
    return std::nullopt;
  // The longest recorded duration by a clock at the slow end, then round trips,
  // back-offs, tries: one whose answer is lost may take half the renew
  // deadline.
  const std::int32_t longest =
      std::max(history.times.lease_duration_seconds, 30);
  const Duration bound = seconds(longest) * 104 / 100 + kLookedAtLeast +
                         seconds(20) + history.times.renew_deadline / 2 +
                         3 * history.traits.admission;
  const Incident* const killed = KilledHolder(history);
  std::vector<TrueTime> first(static_cast<std::size_t>(history.leases),
                              TrueTime{-1});
  Readers readers(history);
  const auto look = [&](TrueTime at, int lease) -> Verdict {
    TrueTime& seen = first[static_cast<std::size_t>(lease)];
    if (at < quiet || seen >= TrueTime{0}) return std::nullopt;
    for (int node = 0; node < readers.nodes(); ++node) {
      if (readers.Held(node, lease, at)) seen = at;
    }
    return std::nullopt;
  };
  readers.Replay(look, nullptr);
  for (int lease = 0; lease < history.leases; ++lease) {
    const TrueTime seen = first[static_cast<std::size_t>(lease)];
    if (seen < TrueTime{0} || seen > quiet + bound) {
      return "lease " + std::to_string(lease) + " was free for too long" +
             At(quiet) + (seen < TrueTime{0} ? "; never held" : At(seen));
    }
    int holders = 0;
    for (int node = 0; node < readers.nodes(); ++node) {
      holders += readers.Held(node, lease, history.length) ? 1 : 0;
    }
    // Who follows one that was killed may still have to wait in a short world.
    const bool waits =
        killed != nullptr && killed->at + bound >= history.length;
    // One that was released just before the end is on its way to the next,
    // and so is one that L5 allows to be lost.
    const Duration way = seconds(3) + 2 * history.traits.admission;
    const auto late_release = [&](const auto& write) {
      const bool regains =
          write.kind == RequestKind::kAcquire && MayLoseTerms(history);
      return write.lease == lease &&
             (regains || write.kind == RequestKind::kRelease) &&
             write.at + way >= history.length;
    };
    const bool released = std::ranges::any_of(history.applied, late_release) ||
                          std::ranges::any_of(history.sent, late_release);
    if (Excuse(excuses, holders == 0 && released, "a handover at the end"))
      continue;
    if (holders != 1 && !Excuse(excuses, waits, "a failover at the end") &&
        !Excuse(excuses, history.clones_share_entropy, "an identical copy")) {
      return std::to_string(holders) + " nodes hold lease " +
             std::to_string(lease) + " in the end";
    }
  }
  return std::nullopt;
}

Verdict AKilledHolderIsFollowedInTime(const History& history,
                                      Excuses* excuses) {
  const Incident* const killed = KilledHolder(history);
  if (Excuse(excuses, killed == nullptr, "no holder was killed") ||
      Excuse(excuses, !history.clocks_within_allowance,
             "clocks beyond the allowance") ||
      Excuse(excuses, history.clones_share_entropy, "an identical copy")) {
    return std::nullopt;
  }
  const std::vector<bool> able =
      RunningSince(history, killed->at - CalmAfter(history.times) / 2);
  if (Excuse(excuses, std::find(able.begin(), able.end(), true) == able.end(),
             "no standby")) {
    return std::nullopt;
  }
  TrueTime changed{0};
  TrueTime followed = TrueTime::max();
  for (const Applied& one : history.applied) {
    if (one.node == killed->node) changed = one.at;
    if (one.node != killed->node && one.at > killed->at &&
        one.kind == RequestKind::kAcquire) {
      followed = std::min(followed, one.at);
    }
  }
  // The longest that was ever recorded under this holder is waited for.
  const bool edited =
      Has(history, Fault::kEditDuration) || Has(history, Fault::kWebhook);
  const std::int32_t recorded =
      std::max(history.times.lease_duration_seconds, edited ? 30 : 0);
  const std::vector<Application>& applications = history.traits.applications;
  bool needed = applications.empty();
  for (std::size_t node = 0; node < applications.size(); ++node) {
    needed = needed || (able[node] && static_cast<int>(node) != killed->node &&
                        IsNeedy(applications[node]));
  }
  const TrueTime bound =
      changed + LongestWait(recorded, history.times.drift_ppm) +
      kLookedAtLeast + kRoundTrips + 2 * history.traits.admission +
      (needed ? Duration{0} : kCourtesy) +
      HiddenLateness(history, *killed, able);
  if (followed <= bound ||
      Excuse(excuses, bound >= history.length, "a failover at the end"))
    return std::nullopt;
  return "node " + std::to_string(killed->node) + " changed the lease last" +
         At(changed) + ", and " +
         (followed == TrueTime::max() ? "nobody followed"
                                      : "was followed" + At(followed));
}

Verdict NoTermIsLostToSlowness(const History& history, Excuses* excuses) {
  if (Excuse(excuses, !history.clocks_within_allowance,
             "clocks beyond the allowance") ||
      Excuse(excuses, MayLoseTerms(history), "writes above 0.35 R"))
    return std::nullopt;
  const TrueTime calm = QuietFrom(history) + CalmAfter(history.times);
  for (const Transitioned& one : history.transitions) {
    const bool lost = one.kind == Transition::Kind::kLost ||
                      one.kind == Transition::Kind::kUncertain;
    if (one.at >= calm && lost &&
        (one.reason == "renewBy" || one.reason == "expired") &&
        !Excuse(excuses, WasAskedWhileIdle(history, one),
                "a slow request to an idle holder")) {
      return "node " + std::to_string(one.node) + " lease " +
             std::to_string(one.lease) + " " + one.reason + At(one.at);
    }
  }
  return std::nullopt;
}

Verdict WhoNeedsTheLeaseGetsIt(const History& history, Excuses* excuses) {
  const std::vector<Application>& applications = history.traits.applications;
  // Slow writes take longer, and have a scene of their own in demand_test.cc.
  if (Excuse(excuses,
             applications.empty() || history.leases > 1 ||
                 !history.traits.steps_aside,
             "no idle application to give way") ||
      Excuse(excuses, history.traits.admission > Duration{0},
             "slow admission")) {
    return std::nullopt;
  }
  const TrueTime from = QuietFrom(history) +
                        LongestWait(2 * history.times.lease_duration_seconds,
                                    history.times.drift_ppm) +
                        seconds(15);
  const std::vector<bool> running = RunningSince(history, from);
  bool needed = false;
  for (std::size_t node = 0; node < running.size(); ++node) {
    needed = needed || (running[node] && IsNeedy(applications[node]));
  }
  if (Excuse(excuses, !needed, "no demand")) return std::nullopt;
  TrueTime had = from;
  // It is 5 s until the holder's application is not thought to need it any
  // more, and until then it relies on what it was told. Each that reads once
  // may have it first.
  const auto others = std::count(applications.begin(), applications.end(),
                                 Application::kReadsOnce);
  const Duration most = std::max<Duration>(
      seconds(15), (history.times.renew_deadline + seconds(5)) *
                       std::max<std::int64_t>(others, 1));
  const auto too_long = [&](TrueTime at) { return at - had > most; };
  for (const Published& one : history.published) {
    if (one.at < from || !one.grounds.term ||
        !MayKeep(applications[static_cast<std::size_t>(one.node)])) {
      continue;
    }
    if (too_long(one.at)) break;
    had = one.at;
  }
  if (!too_long(history.length)) return std::nullopt;
  return "no application that needs the lease had it" + At(had);
}

Verdict NoWorkIsImagined(const History& history, Excuses*) {
  for (const DrainGivenUp& one : history.drains_given_up) {
    if (one.work_running > 0 && one.work_until + seconds(1) < one.at) {
      return "node " + std::to_string(one.node) + " after SIGTERM" + At(one.at);
    }
  }
  return std::nullopt;
}

}  // namespace tenure::sim
