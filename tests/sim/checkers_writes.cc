// Claims about requests, acquisitions and the guarded stores.
#include <algorithm>
#include <chrono>
#include <map>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "tests/sim/checkers.h"
#include "tests/sim/lanes.h"

namespace tenure::sim {
namespace {

std::string Describe(const Sent& sent) {
  return "node " + std::to_string(sent.node) + " lease " +
         std::to_string(sent.lease) + " " + RequestKindName(sent.kind) +
         " generation " + std::to_string(sent.generation) + " (at " +
         std::to_string(
             std::chrono::duration_cast<std::chrono::milliseconds>(sent.at)
                 .count()) +
         " ms)";
}

template <typename Bad>
Verdict FirstSent(const History& history, Bad bad) {
  for (const Sent& sent : history.sent) {
    if (bad(sent)) return Describe(sent);
  }
  return std::nullopt;
}

// No restore, or (`bumped` allowed) only with revisions that jump ahead: then
// compare-and-swap still means something.
bool NeverRestored(const History& history, bool bumped_allowed) {
  return std::none_of(history.incidents.begin(), history.incidents.end(),
                      [&](const Incident& incident) {
                        return incident.kind == Incident::Kind::kRestored &&
                               !(bumped_allowed && incident.number == 1);
                      });
}

// The first that comes within a second of the one before it in its process,
// without an excuse.
template <typename Excused>
const Beside* FirstTooSoon(const History& history,
                           const std::vector<Beside>& all, Excused excused) {
  std::map<Lane, const Beside*> last;
  for (const Beside& one : all) {
    const Lane lane{one.node, one.lease, one.process};
    const Beside* before = std::exchange(last[lane], &one);
    if (before == nullptr || excused(lane, before->at, one.at)) continue;
    const NodeClock& clock = history.clocks[static_cast<std::size_t>(one.node)];
    if (LongestElapsed(clock.At(before->at).instant, clock.At(one.at).instant) <
        std::chrono::seconds(1)) {
      return &one;
    }
  }
  return nullptr;
}

std::string Describe(const Beside& one, const char* what) {
  return std::string(what) + " of node " + std::to_string(one.node) +
         " lease " + std::to_string(one.lease) + " (at " +
         std::to_string(
             std::chrono::duration_cast<std::chrono::milliseconds>(one.at)
                 .count()) +
         " ms)";
}

bool Grants(RequestKind kind) {
  return kind == RequestKind::kAcquire || kind == RequestKind::kRenew;
}

}  // namespace

Verdict AuthorityComesFromAnAppliedWrite(const History& history, Excuses*) {
  std::unordered_map<std::string, TrueTime> applied;  // by mark, first time
  for (const Applied& one : history.applied) applied.emplace(one.mark, one.at);
  std::map<std::pair<int, int>, std::vector<const Sent*>> writes;
  for (const Sent& sent : history.sent) {
    if (Grants(sent.kind)) writes[{sent.node, sent.lease}].push_back(&sent);
  }
  std::map<std::pair<int, int>, Moment> last;
  for (const Published& published : history.published) {
    if (!published.grounds.term) continue;
    const TermSnapshot& term = *published.grounds.term;
    Moment& seen = last[{published.node, published.lease}];
    if (seen.instant == term.sent.instant) continue;
    seen = term.sent;
    // Newest first, back to the one that the deadline counts from.
    const auto& sent_here = writes[{published.node, published.lease}];
    auto sent = std::upper_bound(
        sent_here.begin(), sent_here.end(), published.at,
        [](TrueTime at, const Sent* one) { return at < one->at; });
    bool justified = false;
    while (!justified && sent != sent_here.begin()) {
      const Sent& write = **--sent;
      if (write.moment.instant.boot < term.sent.instant.boot) break;
      const auto when = applied.find(write.mark);
      justified = write.generation == term.generation &&
                  write.moment.instant.raw >= term.sent.instant.raw &&
                  when != applied.end() && when->second <= published.at;
    }
    if (!justified) {
      return "node " + std::to_string(published.node) + " lease " +
             std::to_string(published.lease) + " generation " +
             std::to_string(term.generation) + " at " +
             std::to_string(published.at.count()) + " ns";
    }
  }
  return std::nullopt;
}

Verdict WritesAreIdentified(const History& history, Excuses*) {
  for (const Applied& applied : history.applied) {
    if (applied.created && applied.kind != RequestKind::kCreate) {
      return "created by a " + std::string(RequestKindName(applied.kind));
    }
    if (applied.kind == RequestKind::kCreate && !applied.holder.empty()) {
      return std::string("a create names a holder");
    }
  }
  return FirstSent(history, [](const Sent& sent) {
    return sent.kind != RequestKind::kRead &&
           sent.kind != RequestKind::kCreate && !sent.identified;
  });
}

Verdict MarksAreFresh(const History& history, Excuses* excuses) {
  if (Excuse(excuses, history.clones_share_entropy, "an identical copy"))
    return std::nullopt;
  std::unordered_set<std::string> marks;
  return FirstSent(history, [&](const Sent& sent) {
    return sent.kind != RequestKind::kRead && !IsNote(sent.kind) &&
           (sent.mark.empty() || !marks.insert(sent.mark).second);
  });
}

Verdict OwnReturnWaitsForTheWork(const History& history, Excuses* excuses) {
  // Who relies on the fence alone takes an emptied lease at once.
  if (Excuse(excuses, history.absent_is_taken, "--absent-lease=take") ||
      Excuse(excuses, history.clones_share_entropy, "an identical copy")) {
    return std::nullopt;
  }
  std::unordered_map<std::string, const Sent*> under_work;  // by mark
  for (const Sent& sent : history.sent) {
    if (sent.kind == RequestKind::kAcquire && sent.work_running) {
      under_work.emplace(sent.mark, &sent);
    }
  }
  // A restore may bring back the release of a term before.
  const auto restored = [&history](int lease, TrueTime from, TrueTime to) {
    return std::ranges::any_of(history.incidents, [&](const Incident& one) {
      return one.kind == Incident::Kind::kRestored && one.lease == lease &&
             one.at >= from && one.at <= to;
    });
  };
  // The deadline that the work was given may be older than the last write.
  const auto after_deadline = [&history](const Sent& sent) {
    std::optional<TermSnapshot> term;
    for (const Published& one : history.published) {
      if (one.at <= sent.at && one.node == sent.node &&
          one.lease == sent.lease && one.grounds.term) {
        term = one.grounds.term;
      }
    }
    return term && LongestElapsed(term->sent.instant, sent.moment.instant) >=
                       term->valid_for;
  };
  std::vector<const Applied*> last(static_cast<std::size_t>(history.leases));
  for (const Applied& applied : history.applied) {
    if (IsNote(applied.kind)) continue;
    const Applied* const before =
        std::exchange(last[static_cast<std::size_t>(applied.lease)], &applied);
    const auto sent = under_work.find(applied.mark);
    if (sent != under_work.end() && before != nullptr && Grants(before->kind) &&
        before->node == applied.node && before->process == applied.process &&
        applied.at - before->at <
            std::chrono::seconds(history.times.lease_duration_seconds) / 2 &&
        !after_deadline(*sent->second) &&
        !Excuse(excuses, restored(applied.lease, before->at, applied.at),
                "a restore")) {
      return Describe(*sent->second);
    }
  }
  return std::nullopt;
}

Verdict GenerationsRise(const History& history, Excuses* excuses) {
  std::vector<std::int64_t> highest(static_cast<std::size_t>(history.leases));
  std::size_t next = 0;
  for (const Applied& applied : history.applied) {
    for (; next < history.incidents.size() &&
           history.incidents[next].at <= applied.at;
         ++next) {
      // Only the store still knows; the fence is judged by its own checker.
      const Incident& incident = history.incidents[next];
      if (incident.lease < 0) continue;
      std::int64_t& last = highest[static_cast<std::size_t>(incident.lease)];
      const bool bumped = incident.number == 1;
      // Though revisions jump ahead, the restored record keeps its old one.
      if (Excuse(excuses, incident.kind == Incident::Kind::kRestored,
                 "a restore"))
        last = bumped ? 0 : -1;
      if (incident.kind == Incident::Kind::kRevisionsNew) last = 0;
    }
    if (applied.kind != RequestKind::kAcquire) continue;
    std::int64_t& last = highest[static_cast<std::size_t>(applied.lease)];
    if (Excuse(excuses, last < 0, "revisions that recur")) continue;
    if (applied.generation <= last) {
      return "node " + std::to_string(applied.node) + " acquired " +
             std::to_string(applied.generation) + " after " +
             std::to_string(last) + " at " +
             std::to_string(applied.at.count()) + " ns";
    }
    last = applied.generation;
  }
  return std::nullopt;
}

Verdict ReleaseEndsItsTerm(const History& history, Excuses*) {
  for (const auto& [lane, all] : ByLane(history)) {
    std::int64_t released = 0;
    for (const Sent* sent : all) {
      if (Grants(sent->kind) && sent->generation <= released) {
        return Describe(*sent) + " after its release";
      }
      if (sent->kind != RequestKind::kRelease) continue;
      released = std::max(released, sent->generation);
      if (sent->told_held) return Describe(*sent) + " while told held";
      if (sent->work_running) return Describe(*sent) + " under work";
    }
  }
  return std::nullopt;
}

Verdict OthersFieldsAreKept(const History& history, Excuses* excuses) {
  if (Excuse(excuses, !NeverRestored(history, true), "a plain restore"))
    return std::nullopt;
  for (const Applied& applied : history.applied) {
    if (!applied.document_kept) return "lost by " + applied.mark;
  }
  return std::nullopt;
}

Verdict OneRequestInFlight(const History& history, Excuses*) {
  return FirstSent(history,
                   [](const Sent& sent) { return sent.other_in_flight; });
}

Verdict FreshReadsAndWatchesAreSpaced(const History& history, Excuses*) {
  const auto never = [](const Lane&, TrueTime, TrueTime) { return false; };
  if (const Beside* bad = FirstTooSoon(history, history.fresh_reads, never)) {
    return Describe(*bad, "fresh read");
  }
  std::map<Lane, std::vector<TrueTime>> writes;
  for (const Sent& sent : history.sent) {
    if (sent.kind == RequestKind::kRead) continue;
    writes[{sent.node, sent.lease, sent.process}].push_back(sent.at);
  }
  // Where a term began or ended meanwhile, who watches is another matter.
  for (const Transitioned& one : history.transitions) {
    if (one.generation == 0) continue;
    for (auto& [lane, times] : writes) {
      if (std::get<0>(lane) != one.node || std::get<1>(lane) != one.lease) {
        continue;
      }
      times.insert(std::upper_bound(times.begin(), times.end(), one.at),
                   one.at);
    }
  }
  const auto wrote = [&](const Lane& lane, TrueTime from, TrueTime to) {
    const std::vector<TrueTime>& sent = writes[lane];
    const auto first = std::lower_bound(sent.begin(), sent.end(), from);
    return first != sent.end() && *first <= to;
  };
  if (const Beside* bad = FirstTooSoon(history, history.watch_starts, wrote)) {
    return Describe(*bad, "watch");
  }
  return std::nullopt;
}

Verdict NoStaleWriteIsAccepted(const History& history, Excuses* excuses) {
  const bool unique = NeverRestored(history, false);
  for (const StoreWrite& write : history.store_writes) {
    // After a restore two terms may bear one number: no fence can tell them
    // apart, and docs/concepts/guarantees.md says so.
    if (write.accepted && write.term < write.newest_raised_term &&
        !Excuse(excuses, !unique && write.generation == write.fence_before,
                "a stale write with a generation that a restore repeated")) {
      return "generation " + std::to_string(write.generation) + " of term " +
             std::to_string(write.term) + " after term " +
             std::to_string(write.newest_raised_term) + " at " +
             std::to_string(write.at.count()) + " ns";
    }
  }
  return std::nullopt;
}

bool UnfencedStoreWasCorrupted(const History& history) {
  return std::any_of(history.store_writes.begin(), history.store_writes.end(),
                     [](const StoreWrite& write) { return write.corrupts; });
}

const std::vector<Checker>& AllCheckers() {
  static const std::vector<Checker> kCheckers = {
      {"S1 NoTwoHeldAtOnce", NoTwoHeldAtOnce},
      {"S2 NoClaimOutlivesATakeOver", NoClaimOutlivesATakeOver},
      {"S3 AuthorityComesFromAnAppliedWrite", AuthorityComesFromAnAppliedWrite},
      {"S4 WritesAreIdentified", WritesAreIdentified},
      {"S5 MarksAreFresh", MarksAreFresh},
      {"S6 EndedTermsStayEnded", EndedTermsStayEnded},
      {"S6 OwnReturnWaitsForTheWork", OwnReturnWaitsForTheWork},
      {"S7 GenerationsRise", GenerationsRise},
      {"S7 AcquiresAboveTheFloor", AcquiresAboveTheFloor},
      {"S9 NoneHeldWhenAForeignElectorAcquires",
       NoneHeldWhenAForeignElectorAcquires},
      {"S10 ReleaseEndsItsTerm", ReleaseEndsItsTerm},
      {"S10 NobodyHoldsWhileAReaderRelies", NobodyHoldsWhileAReaderRelies},
      {"S10 ChildrenDieBeforeTheClaimEnds", ChildrenDieBeforeTheClaimEnds},
      {"S11 OthersFieldsAreKept", OthersFieldsAreKept},
      {"S13 OneRequestInFlight", OneRequestInFlight},
      {"S13 RequestsAreBounded", RequestsAreBounded},
      {"S13 FreshReadsAndWatchesAreSpaced", FreshReadsAndWatchesAreSpaced},
      {"fence NoStaleWriteIsAccepted", NoStaleWriteIsAccepted},
      {"L2 SomeoneHoldsAfterFaultsStop", SomeoneHoldsAfterFaultsStop},
      {"L2 AKilledHolderIsFollowedInTime", AKilledHolderIsFollowedInTime},
      {"L5 NoTermIsLostToSlowness", NoTermIsLostToSlowness},
      {"L6 WhoNeedsTheLeaseGetsIt", WhoNeedsTheLeaseGetsIt},
      {"L7 NoWorkIsImagined", NoWorkIsImagined},
  };
  return kCheckers;
}

std::vector<std::string> Violations(const History& history, Judged* judged) {
  std::vector<std::string> found;
  for (const Checker& checker : AllCheckers()) {
    Excuses excuses;
    if (const Verdict bad = checker.check(history, &excuses)) {
      found.push_back(std::string(checker.name) + ": " + *bad);
    }
    if (judged == nullptr) continue;
    if (excuses.empty()) excuses.insert("");
    for (const std::string_view reason : excuses)
      ++(*judged)[{checker.name, reason}];
  }
  return found;
}

}  // namespace tenure::sim
