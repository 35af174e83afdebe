#include "tests/exhaustive/small_world.h"

#include <memory>
#include <utility>

#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/support/base/check.h"

namespace tenure::exhaustive {
namespace {

using std::chrono::milliseconds;

constexpr std::int64_t kDriftPpm = 200'000;
constexpr std::int64_t kSlewPpm = 250'000;
constexpr Duration kTick = milliseconds(500);

// What matters falls on whole ticks of true time: a claim and the wait for its
// end both last exactly D = 2 s, on the slowest and on the fastest clock.
LeaseTimes Times() {
  LeaseTimes times;
  times.lease_duration_seconds = 2;
  times.renew_deadline = milliseconds(1'200);
  times.renew_interval = milliseconds(400);
  times.min_renew_interval = times.renew_interval;
  times.min_try_limit = milliseconds(150);
  times.max_try_limit = times.min_try_limit;
  times.drift_ppm = kDriftPpm;
  const Result<LeaseTimes> effective = EffectiveTimes(times);
  CHECK(effective.has_value());
  return *effective;
}

// Beyond 2^52 generations rise more slowly than versions: by one for each of
// these.
constexpr std::int64_t kLargeStep = 4096;
constexpr std::int64_t kLargeVersion =
    (std::int64_t{1} << 52) + 430'000'000'000'000 * kLargeStep;

sim::ApiServerModel Server(bool large_versions) {
  sim::ApiServerModel server(large_versions ? kLargeVersion : 6);
  if (large_versions) {
    server.SetNumbering([](std::int64_t last) { return last + kLargeStep; });
  }
  return server;
}

// Each a beginning of the next: whoever compares a part of a name mistakes one
// for the other (S8).
std::string Identity(int node, int restarts) {
  return "pod_uid_" +
         std::string(static_cast<std::size_t>(1 + node + kMostNodes * restarts),
                     '1');
}

}  // namespace

SmallWorld::SmallWorld(int nodes, int most_events, RuleCounts* counts,
                       bool large_versions)
    : counts_(counts),
      count_(nodes),
      most_events_(most_events),
      server_(Server(large_versions)) {
  // A Lease that nobody holds: the interesting part begins at once.
  LeaseRecord free;
  free.duration_seconds = 1;
  server_.CreateByHand(free);
  server_.Compact();
  for (int node = 0; node < count_; ++node) Start(node);
}

void SmallWorld::Start(int index) {
  Node& node = At(index);
  // What the killed process sent is still on its way.
  std::optional<Flight> lost = std::move(node.lost);
  if (node.flight && !node.flight->answer) lost = std::move(node.flight);
  if (lost && lost->request.kind == RequestKind::kRead) lost.reset();
  const Duration wall_ahead = node.wall_ahead;
  const Deadline relies = node.relies;
  std::destroy_at(&node);
  std::construct_at(&node);
  node.lost = std::move(lost);
  node.wall_ahead = wall_ahead;
  node.relies = relies;
  node.identity = Identity(index, restarts_);
  AuthorityOptions options;
  options.identity = node.identity;
  options.times = Times();
  node.kernel.emplace(options);
  node.kernel->PassTime(Now(index), false);
}

Moment SmallWorld::At(int node, Duration true_time) const {
  const std::int64_t sign = node == 0 ? -1 : 1;
  const auto read = [&](std::int64_t ppm) {
    return true_time + true_time.count() / 1'000'000 * Duration(sign * ppm);
  };
  Moment moment;
  moment.instant = Instant{read(kSlewPpm), read(kDriftPpm)};
  moment.wall.since_epoch =
      std::chrono::duration_cast<std::chrono::microseconds>(
          moment.instant.boot + At(node).wall_ahead);
  return moment;
}

std::vector<Move> SmallWorld::Moves() const {
  std::vector<Move> moves{Wait(1), Wait(2), Wait(3), Wait(4)};
  for (int i = 0; i < count_; ++i) AddMovesOf(i, &moves);
  if (events_ == most_events_) return moves;
  if (server_.lease()) {
    const LeaseRecord& lease = *server_.lease();
    moves.push_back({Choice::kDelete, 0});
    moves.push_back({Choice::kRelabel, 0});
    moves.push_back({Choice::kForeign, 0});
    // The release form written by hand means that it is free: an operator's
    // word, which is believed.
    const bool one = lease.duration_seconds == 1;
    if (!lease.holder.empty()) moves.push_back({Choice::kShorten, 0});
    // An elector's own release is another matter.
    if (WrittenByHolder(lease)) moves.push_back({Choice::kBlind, 0});
    if (!lease.holder.empty() && !one) moves.push_back({Choice::kEmpty, 0});
  }
  return moves;
}

void SmallWorld::AddMovesOf(int i, std::vector<Move>* moves) const {
  const Node& node = At(i);
  const LeaseKernel& kernel = *node.kernel;
  const auto can = [moves, i](Choice choice) {
    moves->push_back(By(i, choice));
  };
  for (std::size_t request = 0; request < kRequestKinds.size(); ++request) {
    if (kernel.SafeIn(kRequestKinds[request], Now(i).instant) > Duration{0})
      continue;
    can(static_cast<Choice>(request));
    moves->push_back(By(i, static_cast<Choice>(request), true));
  }
  if (kernel.MayStepDown()) can(Choice::kStepDown);
  if (node.flight) {
    if (node.flight->answer) {
      can(Choice::kAnswer);
    } else {
      can(Choice::kDeliver);
      can(Choice::kApply);
    }
    can(Choice::kBreak);
  }
  if (node.lost) can(Choice::kLand);
  if (!server_.lease() || !kernel.observation().IsOld(*server_.lease()))
    can(Choice::kTell);
  if (node.work) can(Choice::kDone);
  if (node.client_term != 0) can(Choice::kLeave);
  if (events_ == most_events_) return;
  can(Choice::kRestart);
  if (!kernel.holding()) return;
  if (server_.lease()) can(Choice::kFresh);
  can(Choice::kFloor);
  can(Choice::kStep);
  if (!node.work) can(Choice::kStopped);
  if (node.client_term == 0) can(Choice::kEnter);
  if (!kernel.Holds(kernel.term().generation)) return;
  if (!node.work) can(Choice::kWork);
  if (!kernel.term().stopped) can(Choice::kAsk);
}

SmallWorld::Broken SmallWorld::Pass(unsigned quarters) {
  now_ += quarters * kTick;
  // S1: applications may ask before a frozen kernel has learned the time.
  if (Broken broken = CheckAnswers()) return broken;
  for (int i = 0; i < count_; ++i) {
    At(i).kernel->PassTime(Now(i), false);
    if (Broken broken = Publish(i)) return broken;
  }
  return std::nullopt;
}

SmallWorld::Broken SmallWorld::CheckLiveness() {
  constexpr int kRounds = 6;
  Count(Rule::kSomebodyHoldsInTheEnd);
  if (Broken broken = At(0).flight ? Deliver(0) : Broken()) return broken;
  for (int round = 0; round < kRounds; ++round) {
    for (const Choice choice :
         {Choice::kRead, Choice::kCreate, Choice::kAcquire}) {
      const RequestKind kind = kRequestKinds[static_cast<std::size_t>(choice)];
      if (At(0).kernel->SafeIn(kind, Now(0).instant) > Duration{0}) continue;
      if (Broken broken = Make(By(0, choice, true))) return broken;
    }
    if (Holder() == 0) return std::nullopt;
    if (Broken broken = Pass(4)) return broken;
  }
  return "S12: the kernel does not let A hold, though nothing is in the way";
}

}  // namespace tenure::exhaustive
