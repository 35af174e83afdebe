#include "sidecar/core/group/shards/shard_plan.h"

#include <cstddef>
#include <functional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

namespace tenure::group {
namespace {

struct Share {
  const PlannedWorker* worker = nullptr;
  int held = 0;
  int running = 0;            // held, and not marked by this worker
  bool has_unmarked = false;  // holds a shard that no worker marks
  bool rests = false;
  bool on_trial = false;
  bool due = false;  // the shard of its revision's trial
  int quota = 0;

  bool IsFull() const { return worker->IsFullWith(held); }
  bool Accepts(std::int32_t shard) const {
    return !rests && !worker->Marks(shard);
  }
};

std::vector<Share> SharesOf(std::span<const PlannedShard> shards,
                            std::span<const PlannedWorker> workers) {
  std::vector<int> marks(shards.size());
  std::vector<Share> shares;
  for (const PlannedWorker& worker : workers) {
    shares.push_back({&worker});
    for (const std::int32_t shard : worker.marked) {
      ++marks[static_cast<std::size_t>(shard)];
    }
  }
  // A shard that fails in its holder and in another pod counts against neither.
  const auto counts = [&](std::int32_t shard) {
    const auto index = static_cast<std::size_t>(shard);
    const int owner = shards[index].owner;
    return marks[index] == 1 || owner < 0 ||
           !workers[static_cast<std::size_t>(owner)].Marks(shard);
  };
  for (std::size_t index = 0; index < shards.size(); ++index) {
    if (shards[index].owner < 0) continue;
    Share& share = shares[static_cast<std::size_t>(shards[index].owner)];
    ++share.held;
    if (!share.worker->Marks(static_cast<std::int32_t>(index))) ++share.running;
    if (marks[index] == 0) share.has_unmarked = true;
  }
  for (Share& share : shares) {
    share.rests = !share.has_unmarked &&
                  std::ranges::any_of(share.worker->marked, counts);
  }
  return shares;
}

void FindTrials(std::vector<Share>* shares) {
  std::set<std::string_view> proven;  // revisions
  std::set<std::string_view> served;
  for (const Share& share : *shares) {
    if (share.worker->proven) proven.insert(share.worker->revision);
    if (share.held > 0) served.insert(share.worker->revision);
  }
  for (Share& share : *shares) {
    const std::string_view revision = share.worker->revision;
    if (proven.empty() || revision.empty() || proven.contains(revision)) {
      continue;
    }
    share.on_trial = true;
    share.due = !share.rests && served.insert(revision).second;
    share.rests = !share.due;
  }
}

// A resting worker keeps at most an equal share, and the others divide the
// rest. Those that hold most keep the remainder.
void SetQuotas(int shards, std::vector<Share>* shares) {
  const int workers = static_cast<int>(shares->size());
  const int equal = (shards + workers - 1) / workers;
  const bool all_rest = std::ranges::all_of(*shares, &Share::rests);
  std::vector<Share*> sharers;
  for (Share& share : *shares) {
    if (share.due || (share.rests && !all_rest)) {
      share.quota = share.due ? 1 : std::min(share.held, equal);
      shards = std::max(shards - share.quota, 0);
    } else {
      sharers.push_back(&share);
    }
  }
  // A worker that cannot hold more than an equal part gets its limit, which may
  // raise the part of the others.
  while (!sharers.empty()) {
    const int part = shards / static_cast<int>(sharers.size());
    const auto small = std::ranges::find_if(
        sharers,
        [part](const Share* share) { return share->worker->IsFullWith(part); });
    if (small == sharers.end()) break;
    (*small)->quota = (*small)->worker->max_shards;
    shards -= (*small)->quota;
    sharers.erase(small);
  }
  if (sharers.empty()) return;
  const int count = static_cast<int>(sharers.size());
  // An excess does not count, or the order would change while it drains.
  const int counted = shards / count + 1;
  std::ranges::stable_sort(sharers, std::greater{}, [&](const Share* share) {
    return std::min(share->held, counted);
  });
  for (int rank = 0; Share* const share : sharers) {
    share->quota = shards / count + (rank++ < shards % count ? 1 : 0);
  }
}

bool IsMoving(const PlannedShard& shard) { return shard.owner < 0; }

// A shard that is moving already will go to the trial. A worker without a
// revision may not know of trials, and gives a shard only for balance.
bool StartsTrial(const Share& own, const std::vector<Share>& shares,
                 std::span<const PlannedShard> shards) {
  const auto offer = [](const Share& share) {
    return share.on_trial || share.worker->revision.empty() ? 0 : share.running;
  };
  return offer(own) > 0 &&
         &*std::ranges::max_element(shares, {}, offer) == &own &&
         std::ranges::any_of(shares, &Share::due) &&
         std::ranges::none_of(shards, IsMoving);
}

bool Donates(const Share& own, const std::vector<Share>& shares,
             std::span<const PlannedShard> shards) {
  // Without marks it needs no donor, since any shard can fill its quota.
  const auto idle = [](const Share& share) {
    return share.held == 0 && !share.rests && !share.worker->marked.empty();
  };
  // A shard that another worker marks may run nowhere else.
  const auto can_donate = [](const Share& share) {
    return share.running > 1 && share.has_unmarked;
  };
  const Share& donor =
      *std::ranges::max_element(shares, {}, [&](const Share& share) {
        return std::tuple(can_donate(share), share.running, -share.quota);
      });
  return &donor == &own && can_donate(own) &&
         std::ranges::any_of(shares, idle) &&
         std::ranges::none_of(shards, IsMoving);
}

Share& TakerOf(std::int32_t number, const PlannedShard& shard,
               std::vector<Share>* shares) {
  // The last key keeps a donated shard from returning to its donor.
  Share& best = *std::ranges::min_element(*shares, {}, [&](const Share& share) {
    return std::tuple(share.IsFull(), share.worker->Marks(number), share.rests,
                      !share.due, share.held,
                      !shard.next_turn && share.running > 0);
  });
  if (!shard.next_turn) return best;
  Share& next = (*shares)[static_cast<std::size_t>(*shard.next_turn)];
  if (next.IsFull()) return best;
  // The recovery of another shard clears marks, so they alone would let this
  // one go back and forth between two workers.
  return !best.Accepts(number) || (shard.moved_before && next.Accepts(number))
             ? next
             : best;
}

}  // namespace

ShardPlan PlanShards(std::span<const PlannedShard> shards,
                     std::span<const PlannedWorker> workers, int self) {
  std::vector<Share> shares = SharesOf(shards, workers);
  FindTrials(&shares);
  SetQuotas(static_cast<int>(shards.size()), &shares);
  const Share& own = shares[static_cast<std::size_t>(self)];
  ShardPlan plan;
  plan.quota = own.quota;
  plan.donates = Donates(own, shares, shards);
  plan.starts_trial = StartsTrial(own, shares, shards);
  plan.other_revision_takes =
      std::ranges::any_of(shares, [&](const Share& share) {
        return share.worker->revision != own.worker->revision && !share.rests &&
               !share.IsFull();
      });
  for (std::int32_t number = 0; const PlannedShard& shard : shards) {
    const auto wants = [number](const Share& share) {
      return share.held < share.quota && share.Accepts(number);
    };
    if (shard.owner == kFreeShard) {
      Share& taker = TakerOf(number, shard, &shares);
      if (!taker.IsFull()) {
        ++taker.held;
        ++taker.running;
        taker.rests |= std::exchange(taker.due, false);
        if (&taker == &own) plan.take.push_back(number);
      }
    } else if (shard.owner == self && std::ranges::any_of(shares, wants)) {
      plan.movable.push_back(number);
    }
    ++number;
  }
  return plan;
}

}  // namespace tenure::group
