// Readers: replays a History as those see it who ask the sidecars, for claims
// about who is told what, and when.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_READERS_H_
#define TENURE_TESTS_SIM_READERS_H_

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/checkers.h"

namespace tenure::sim {

inline std::string At(TrueTime time) {
  return " (at " +
         std::to_string(
             std::chrono::duration_cast<std::chrono::milliseconds>(time)
                 .count()) +
         " ms)";
}

// When the last fault stopped.
inline TrueTime QuietFrom(const History& history) {
  for (const Incident& incident : history.incidents) {
    if (incident.kind == Incident::Kind::kQuiet) return incident.at;
  }
  return history.length;
}

// --absent-lease=take relies on the fence alone, and beyond the allowance
// nothing else is left.
inline bool OverlapIsJudged(const History& history, Excuses* excuses) {
  return !Excuse(excuses, !history.clocks_within_allowance,
                 "clocks beyond the allowance") &&
         !Excuse(excuses, history.absent_is_taken, "--absent-lease=take");
}

// Replays what readers of every node could be told.
class Readers {
 public:
  explicit Readers(const History& history)
      : history_(history),
        boards_(history.clocks.size() *
                static_cast<std::size_t>(history.leases)),
        unreliable_(history.clocks.size(), 0),
        ever_unreliable_(history.clocks.size(), false),
        excused_until_(static_cast<std::size_t>(history.leases)) {}

  // Calls `look(time, lease)` after each change that can make an answer "held":
  // a term was published. Time by itself only ends answers.
  Verdict Replay(const std::function<Verdict(TrueTime, int)>& look,
                 const std::function<Verdict(const Incident&)>& on_incident) {
    std::size_t next = 0;
    for (const Published& published : history_.published) {
      while (next < history_.incidents.size() &&
             history_.incidents[next].at <= published.at) {
        if (Verdict bad = Take(history_.incidents[next++], on_incident)) {
          return bad;
        }
      }
      boards_[Slot(published.node, published.lease)] = &published;
      if (!published.grounds.term) continue;
      NoteCopyTookOver(published);
      if (Verdict bad = look(published.at, published.lease)) return bad;
    }
    return std::nullopt;
  }

  CertaintyAnswer Ask(int node, int lease, TrueTime at) const {
    const Published* board = boards_[Slot(node, lease)];
    if (board == nullptr || !board->alive) return CertaintyAnswer{};
    return CertaintyAt(board->grounds,
                       history_.clocks[static_cast<std::size_t>(node)].At(at));
  }
  bool Held(int node, int lease, TrueTime at) const {
    const Published* board = boards_[Slot(node, lease)];
    if (board == nullptr || !board->grounds.term) return false;
    return Ask(node, lease, at).certainty == Certainty::kHeld;
  }
  // Two processes with one identity and one stream of random bits: nobody can
  // tell them apart, themselves included (docs/concepts/guarantees.md).
  bool Indistinguishable(int a, int b, int lease) const {
    const Published* one = boards_[Slot(a, lease)];
    return one != nullptr && IsCopyOf(one->identity, b, lease);
  }
  // The same of a process that had `identity`, and may have ended since.
  bool IsCopyOf(int identity, int node, int lease) const {
    const Published* board = boards_[Slot(node, lease)];
    return history_.clones_share_entropy && board != nullptr &&
           board->identity == identity;
  }
  // Whether such a copy has released the lease during this node's term.
  // REQUIRES: the node has a term.
  bool ReleasedByCopy(int node, int lease, TrueTime at) const {
    if (!history_.clones_share_entropy) return false;
    const Published& board = *boards_[Slot(node, lease)];
    const std::string own =
        history_.identities[static_cast<std::size_t>(board.identity)] + ":";
    return std::ranges::any_of(history_.applied, [&](const Applied& write) {
      return write.kind == RequestKind::kRelease && write.lease == lease &&
             write.node != node && write.at <= at &&
             write.generation >= board.grounds.term->generation &&
             write.mark.starts_with(own);
    });
  }
  // The same since the process that gave this response last wrote the Lease.
  bool ReleasedByCopy(const Told& told, TrueTime at) const {
    const std::string own =
        history_.identities[static_cast<std::size_t>(told.identity)] + ":";
    bool released = false;
    for (const Applied& write : history_.applied) {
      if (write.at > at || write.lease != told.lease ||
          !write.mark.starts_with(own)) {
        continue;
      }
      released = write.node != told.node &&
                 (released || write.kind == RequestKind::kRelease);
    }
    return released && history_.clones_share_entropy;
  }
  // Whether such a copy explains that both nodes have a term.
  bool OverlapByCopy(int a, int b, int lease, TrueTime at) const {
    return Indistinguishable(a, b, lease) || ReleasedByCopy(a, lease, at) ||
           ReleasedByCopy(b, lease, at);
  }
  int nodes() const { return static_cast<int>(history_.clocks.size()); }
  // The node's clock is outside what is assumed of clocks, now or ever.
  bool Unreliable(int node) const {
    return unreliable_[static_cast<std::size_t>(node)] > 0;
  }
  bool EverUnreliable(int node) const {
    return ever_unreliable_[static_cast<std::size_t>(node)];
  }
  // A restore may bring back a released record under a live holder, and, while
  // revisions recur, compare-and-swap itself does not hold.
  bool Excused(int lease, TrueTime at) const {
    return at < excused_until_[static_cast<std::size_t>(lease)];
  }

 private:
  std::size_t Slot(int node, int lease) const {
    return static_cast<std::size_t>(node * history_.leases + lease);
  }

  // An indistinguishable copy can take the lease from its original, and then
  // release it to a third pod while the original's claim still runs.
  void NoteCopyTookOver(const Published& copy) {
    for (int node = 0; node < nodes(); ++node) {
      if (node == copy.node || !IsCopyOf(copy.identity, node, copy.lease))
        continue;
      const Duration claim = Ask(node, copy.lease, copy.at).until_valid_until;
      TrueTime& until = excused_until_[static_cast<std::size_t>(copy.lease)];
      until = std::max(until, copy.at + claim * 102 / 100);
    }
  }

  Verdict Take(const Incident& incident,
               const std::function<Verdict(const Incident&)>& on_incident) {
    const auto node = static_cast<std::size_t>(incident.node);
    if (incident.kind == Incident::Kind::kClockUnreliable) {
      ++unreliable_[node];
      ever_unreliable_[node] = true;
    }
    if (incident.kind == Incident::Kind::kClockReliable) --unreliable_[node];
    const bool restored = incident.kind == Incident::Kind::kRestored;
    if (restored || incident.kind == Incident::Kind::kRevisionsNew) {
      const Duration over =
          std::chrono::seconds(history_.times.lease_duration_seconds) * 13 /
              10 +
          std::chrono::seconds(5);
      excused_until_[static_cast<std::size_t>(incident.lease)] =
          restored && incident.number == 0 ? TrueTime::max()
                                           : incident.at + over;
    }
    return on_incident ? on_incident(incident) : std::nullopt;
  }

  const History& history_;
  std::vector<const Published*> boards_;
  std::vector<int> unreliable_;
  std::vector<bool> ever_unreliable_;
  std::vector<TrueTime> excused_until_;
};

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_READERS_H_
