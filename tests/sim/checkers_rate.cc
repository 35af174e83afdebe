// The claim about how many requests a process sends.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tests/sim/checkers.h"
#include "tests/sim/lanes.h"

namespace tenure::sim {
namespace {

using Requests = std::vector<const Sent*>;
constexpr std::chrono::minutes kMinute(1);

int MostInAMinute(const Requests& requests, TrueTime from) {
  auto first = std::ranges::lower_bound(requests, from, {}, &Sent::at);
  std::ptrdiff_t most = 0;
  for (auto last = first; last != requests.end(); ++last) {
    while ((*last)->at - (*first)->at > kMinute) ++first;
    most = std::max(most, last - first + 1);
  }
  return static_cast<int>(most);
}

// Whether the last three are a renewal, a read and the repeated renewal, with
// another node's handover request applied between the first of the four and
// the read.
bool RepeatsForAHandoverRequest(const History& history,
                                std::span<const Sent* const> four) {
  const Sent& read = *four[2];
  if (four[1]->kind != RequestKind::kRenew || read.kind != RequestKind::kRead ||
      four[3]->kind != RequestKind::kRenew) {
    return false;
  }
  return std::any_of(
      std::ranges::lower_bound(history.applied, four[0]->at, {}, &Applied::at),
      std::ranges::upper_bound(history.applied, read.at, {}, &Applied::at),
      [&](const Applied& write) {
        return write.kind == RequestKind::kWant && write.lease == read.lease &&
               write.node != read.node;
      });
}

// A standby's handover request costs the holder a read and a second renewal,
// which are left out. The request counts for the standby, and a third renewal
// for the holder.
Requests WithoutRepeatsForHandoverRequests(const History& history,
                                           const Requests& requests) {
  Requests counted;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    counted.push_back(requests[i]);
    if (i > 0 && i + 2 < requests.size() &&
        RepeatsForAHandoverRequest(history,
                                   std::span(requests).subspan(i - 1, 4))) {
      i += 2;
    }
  }
  return counted;
}

}  // namespace

int BusiestMinute(const History& history) {
  int most = 0;
  for (const auto& [lane, requests] : ByLane(history)) {
    most = std::max(most, MostInAMinute(requests, TrueTime{0}));
  }
  return most;
}

Verdict RequestsAreBounded(const History& history, Excuses*) {
  // The worst that is not a storm: every answer is an error, and each write is
  // followed by the read that settles it; pairs come one retry spacing apart: a
  // quarter of the renew interval, or a second.
  const Duration spacing = std::min<Duration>(history.times.renew_interval / 4,
                                              std::chrono::seconds(1));
  const auto bound = 2 * static_cast<int>(kMinute / spacing) + 30;
  const int most = BusiestMinute(history);
  if (most > bound) return std::to_string(most) + " requests in one minute";
  // Nothing fails any more: renewals, as often as they are ever tuned to be and
  // by the fastest clock, and what it takes to find out who holds.
  TrueTime quiet = history.length;
  for (const Incident& incident : history.incidents) {
    if (incident.kind == Incident::Kind::kQuiet) quiet = incident.at;
  }
  // Or looks, at a watch that missed something.
  const Duration least = std::min<Duration>(history.times.min_renew_interval,
                                            std::chrono::milliseconds(1500));
  const auto calm_bound = static_cast<int>(kMinute * 3 / 2 / least) + 20;
  int calm = 0;
  for (const auto& [lane, requests] : ByLane(history)) {
    const Requests own = WithoutRepeatsForHandoverRequests(history, requests);
    calm = std::max(calm, MostInAMinute(own, quiet));
  }
  if (calm <= calm_bound) return std::nullopt;
  return std::to_string(calm) + " requests in one minute without a fault";
}

}  // namespace tenure::sim
