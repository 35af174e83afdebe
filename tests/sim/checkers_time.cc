// Claims about instants: who could be told what, and when.
#include <algorithm>
#include <chrono>

#include "tests/sim/checkers.h"
#include "tests/sim/readers.h"

namespace tenure::sim {
namespace {

using std::chrono::seconds;

std::string Nodes(int a, int b, int lease) {
  return "nodes " + std::to_string(a) + " and " + std::to_string(b) +
         " on lease " + std::to_string(lease);
}

// Call it only for an overlap that was found, so that each count is of real
// ones.
bool OverlapIsExcused(Excuses* excuses, bool bad_clock, bool copy,
                      bool restore) {
  return Excuse(excuses, bad_clock, "an overlap on a faulty clock") ||
         Excuse(excuses, copy, "an overlap with an identical copy") ||
         Excuse(excuses, restore,
                "an overlap after a restore or a copy's takeover");
}

}  // namespace

Verdict NoTwoHeldAtOnce(const History& history, Excuses* excuses) {
  if (!OverlapIsJudged(history, excuses)) return std::nullopt;
  Readers readers(history);
  const auto look = [&](TrueTime at, int lease) -> Verdict {
    for (int a = 0; a < readers.nodes(); ++a) {
      if (!readers.Held(a, lease, at)) continue;
      for (int b = a + 1; b < readers.nodes(); ++b) {
        if (readers.Held(b, lease, at) &&
            !OverlapIsExcused(excuses,
                              readers.Unreliable(a) || readers.Unreliable(b),
                              readers.OverlapByCopy(a, b, lease, at),
                              readers.Excused(lease, at))) {
          return Nodes(a, b, lease) + At(at);
        }
      }
    }
    return std::nullopt;
  };
  return readers.Replay(look, nullptr);
}

Verdict NoClaimOutlivesATakeOver(const History& history, Excuses* excuses) {
  if (!OverlapIsJudged(history, excuses)) return std::nullopt;
  Readers readers(history);
  const auto look = [&](TrueTime at, int lease) -> Verdict {
    for (int holder = 0; holder < readers.nodes(); ++holder) {
      if (!readers.Held(holder, lease, at)) continue;
      for (int other = 0; other < readers.nodes(); ++other) {
        if (other != holder &&
            readers.Ask(other, lease, at).until_valid_until > Duration{0} &&
            !OverlapIsExcused(
                excuses,
                readers.EverUnreliable(holder) || readers.EverUnreliable(other),
                readers.OverlapByCopy(holder, other, lease, at),
                readers.Excused(lease, at))) {
          return Nodes(holder, other, lease) + At(at);
        }
      }
    }
    return std::nullopt;
  };
  return readers.Replay(look, nullptr);
}

Verdict NoneHeldWhenAForeignElectorAcquires(const History& history,
                                            Excuses* excuses) {
  if (!OverlapIsJudged(history, excuses)) return std::nullopt;
  Readers readers(history);
  const auto on_incident = [&](const Incident& incident) -> Verdict {
    if (incident.kind != Incident::Kind::kForeignAcquired) {
      return std::nullopt;
    }
    for (int node = 0; node < readers.nodes(); ++node) {
      if (readers.Held(node, incident.lease, incident.at) &&
          !OverlapIsExcused(excuses, readers.Unreliable(node), false, false)) {
        return "node " + std::to_string(node) + At(incident.at);
      }
    }
    return std::nullopt;
  };
  return readers.Replay([](TrueTime, int) -> Verdict { return std::nullopt; },
                        on_incident);
}

Verdict EndedTermsStayEnded(const History& history, Excuses*) {
  struct Lane {
    const Published* last = nullptr;
    std::int64_t ended = 0;  // the highest generation whose term is over
  };
  std::vector<Lane> lanes(history.clocks.size() *
                          static_cast<std::size_t>(history.leases));
  for (const Published& published : history.published) {
    Lane& lane = lanes[static_cast<std::size_t>(
        published.node * history.leases + published.lease)];
    if (!published.alive) {
      lane = Lane{};
      continue;
    }
    const NodeClock& clock =
        history.clocks[static_cast<std::size_t>(published.node)];
    if (lane.last != nullptr && lane.last->grounds.term) {
      const TermSnapshot& before = *lane.last->grounds.term;
      const bool goes_on =
          published.grounds.term &&
          published.grounds.term->generation == before.generation;
      const bool over =
          LongestElapsed(before.sent.instant, clock.At(published.at).instant) >=
          before.valid_for;
      if (over || !goes_on) {
        lane.ended = std::max(lane.ended, before.generation);
      }
    }
    lane.last = &published;
    if (published.grounds.term &&
        published.grounds.term->generation <= lane.ended) {
      return "node " + std::to_string(published.node) + " lease " +
             std::to_string(published.lease) + " generation " +
             std::to_string(published.grounds.term->generation) +
             At(published.at);
    }
  }
  return std::nullopt;
}

Verdict NobodyHoldsWhileAReaderRelies(const History& history,
                                      Excuses* excuses) {
  if (!OverlapIsJudged(history, excuses)) return std::nullopt;
  Readers readers(history);
  std::size_t next = 0;
  std::vector<const Told*> last(history.clocks.size() *
                                static_cast<std::size_t>(history.leases));
  const auto slot = [&history](int node, int lease) {
    return static_cast<std::size_t>(node * history.leases + lease);
  };
  const auto look = [&](TrueTime at, int lease) -> Verdict {
    for (; next < history.told.size() && history.told[next].at <= at; ++next) {
      const Told& told = history.told[next];
      last[slot(told.node, told.lease)] = &told;
    }
    for (int reader = 0; reader < readers.nodes(); ++reader) {
      const Told* const told = last[slot(reader, lease)];
      const auto now = history.clocks[static_cast<std::size_t>(reader)].At(at);
      if (told == nullptr ||
          LongestElapsed(told->asked, now.instant) >= told->remaining) {
        continue;
      }
      for (int other = 0; other < readers.nodes(); ++other) {
        if (other != reader && readers.Held(other, lease, at) &&
            !OverlapIsExcused(
                excuses,
                readers.EverUnreliable(reader) || readers.EverUnreliable(other),
                readers.IsCopyOf(told->identity, other, lease) ||
                    readers.ReleasedByCopy(*told, at),
                readers.Excused(lease, at))) {
          return Nodes(reader, other, lease) + At(at);
        }
      }
    }
    return std::nullopt;
  };
  return readers.Replay(look, nullptr);
}

}  // namespace tenure::sim
