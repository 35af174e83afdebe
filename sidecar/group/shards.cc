#include "sidecar/group/shards.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <utility>

namespace tenure::group {
namespace {

using std::chrono::milliseconds;
using State = Grant::State;

// A plan reads all shards, and a roll-out changes them in bursts.
constexpr Duration kBetweenPlans = milliseconds(10);
// The worker that a shard was dealt to may be dead, or else slow.
constexpr Duration kFreeForAll = milliseconds(2000);
constexpr Duration kFreeForAllLive = milliseconds(10'000);
constexpr Duration kBetweenTakes = milliseconds(500);
// Workers that keep changing must not prevent balance for ever.
constexpr Duration kBalanceAtLatest = std::chrono::minutes(5);
constexpr std::ptrdiff_t kMaxDraining = 8;

}  // namespace

Shards::Shards(Context* context, View* view, ViewFeed* feed, Grants* grants,
               Records* records)
    : context_(context),
      view_(view),
      feed_(feed),
      grants_(grants),
      records_(records),
      worker_name_(context->names.Worker(context->options.identity)) {}

void Shards::Advance() {
  Grant* const worker = grants_->Holder(worker_name_);
  if (worker != nullptr && worker->state == State::kVerifying) {
    return Verify(worker);
  }
  if (worker == nullptr || worker->lost || !view_->fresh()) {
    context_->stats.shards_free = context_->stats.shards_failing = 0;
    shards_.clear();
    return;
  }
  const Task task{Topic::kShards, ""};
  if (context_->now < next_plan_) return context_->agenda.Add(task, next_plan_);
  next_plan_ = context_->now + kBetweenPlans;
  context_->agenda.Add(task, Balance(worker));
}

// S19: of two workers with different counts, the later list shows the other.
void Shards::Verify(Grant* worker) {
  if (view_->last_complete_list() <= worker->after_list) {
    if (std::exchange(list_requested_for_, worker->version) !=
        worker->version) {
      feed_->ListAgain();
    }
  } else if (view_->OtherShardCount(worker->facts.shards) != 0 ||
             context_->certainty.certainty != Certainty::kHeld) {
    grants_->Withdraw(worker);
  } else {
    grants_->Confirm(worker);
  }
}

int Shards::ReadWorkers(std::int32_t count) {
  const std::string& self = context_->options.identity;
  std::map<std::string, ShardNumbers> found{{self, {}}};
  live_until_ = kNever;
  for (const auto& [name, entry] :
       view_->Under(context_->names.Prefix(Kind::kWorker))) {
    if (entry.deleted || entry.terminating || entry.owner == nullptr ||
        entry.shards != count) {
      continue;
    }
    found[entry.owner->identity].assign(
        entry.failing.begin(), std::ranges::lower_bound(entry.failing, count));
    if (view_->IsOwn(entry)) continue;
    live_until_ = std::min(live_until_, entry.owner->live_until);
  }
  std::vector<std::string> workers;
  std::vector<ShardNumbers> failing;
  for (auto& [identity, shards] : found) {
    workers.push_back(identity);
    failing.push_back(std::move(shards));
  }
  if (workers != workers_ || failing != failing_) {
    workers_ = std::move(workers);
    failing_ = std::move(failing);
    workers_changed_ = context_->now;
  }
  return static_cast<int>(std::ranges::lower_bound(workers_, self) -
                          workers_.begin());
}

// The view, with our own requests counted as if they had succeeded.
std::vector<int> Shards::ReadOwners(const Grant& worker, int self) const {
  std::vector<int> owners(shards_.size(), kFreeShard);
  for (const auto& [name, entry] :
       view_->Under(context_->names.Prefix(Kind::kShard))) {
    const std::int32_t number = context_->names.ShardNumber(name).value_or(-1);
    if (entry.deleted || number < 0 || number >= worker.facts.shards) continue;
    int owner = kHeldByNoWorker;
    if (entry.owner != nullptr && !view_->IsOwn(entry)) {
      const auto found =
          std::ranges::lower_bound(workers_, entry.owner->identity);
      if (found != workers_.end() && *found == entry.owner->identity) {
        owner = static_cast<int>(found - workers_.begin());
      }
    }
    owners[static_cast<std::size_t>(number)] = owner;
  }
  for (const auto& [number, id] : worker.shards) {
    owners[static_cast<std::size_t>(number)] = self;
  }
  return owners;
}

Time Shards::Balance(Grant* worker) {
  shards_.resize(static_cast<std::size_t>(worker->facts.shards));
  if (std::exchange(health_for_, worker->facts.shards) !=
      worker->facts.shards) {
    health_ = {};
  }
  const int self = ReadWorkers(worker->facts.shards);
  const std::vector<int> owners = ReadOwners(*worker, self);
  const Time health_due = PublishFailing(owners, self);
  const ShardPlan plan = PlanShards(owners, failing_, self);
  const bool spare = plan.quota == 0 && workers_.size() > owners.size();
  if (!std::exchange(spare_, spare) && spare) {
    context_->out.notices.push_back({false, "Standing by without a shard",
                                     worker->name,
                                     "the group has more workers than shards"});
  }
  for (const std::int32_t number : plan.give) {
    grants_->Drain(grants_->Find(worker->shards.at(number)));
  }
  const std::ptrdiff_t free = std::ranges::count(owners, kFreeShard);
  // Nobody runs a shard whose record a finalizer keeps.
  context_->stats.shards_free =
      free + std::ranges::count_if(
                 view_->Under(context_->names.Prefix(Kind::kShard)),
                 [](const auto& named) { return named.second.terminating; });
  const Time next = TakeFree(worker, owners, plan);
  return std::min(health_due, free > 0 ? next : DrainExcess(worker, plan));
}

void Shards::OnResult(const Call& call) {
  const Grant* const shard = grants_->Find(call.grant);
  if (shard == nullptr || shard->kind != Kind::kShard ||
      shard->state != State::kHeld) {
    return grants_->Fail(call.id, Reply::Outcome::kLost,
                         "the shard's grant has ended, or is unknown");
  }
  grants_->Fail(call.id, Reply::Outcome::kOk, "");
  if (call.code != 0) ++context_->stats.shard_failures;
  if (health_.OnResult(shard->facts.shard, call.code != 0, context_->now)) {
    context_->out.notices.push_back(
        {true, "A shard keeps failing", shard->name,
         "its last exit code was " + std::to_string(call.code) +
             "; it moves if another pod can try it"});
  }
  context_->Wake(Topic::kShards);
}

// Plans use only what is published, so that all workers agree.
Time Shards::PublishFailing(const std::vector<int>& owners, int self) {
  using Place = ShardHealth::Place;
  std::vector<Place> places;
  for (std::int32_t number = 0; const int owner : owners) {
    const bool fails =
        owner >= 0 && std::ranges::binary_search(
                          failing_[static_cast<std::size_t>(owner)], number);
    places.push_back(owner == self ? Place::kHere
                     : fails       ? Place::kFailingElsewhere
                                   : Place::kElsewhere);
    ++number;
  }
  Time next = kNever;
  ShardNumbers failing = health_.Failing(places, context_->now, &next);
  context_->stats.shards_failing =
      std::ranges::count_if(failing, [&](std::int32_t number) {
        return owners[static_cast<std::size_t>(number)] == self;
      });
  records_->SetFailing(worker_name_, std::move(failing));
  return next;
}

Time Shards::TakeFree(Grant* worker, const std::vector<int>& owners,
                      const ShardPlan& plan) {
  const Time now = context_->now;
  Time next = kNever;
  std::vector<std::int32_t> overdue;
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    Shard& shard = shards_[i];
    if (owners[i] != kFreeShard) {
      shard.free_since = kNever;
      continue;
    }
    shard.free_since = std::min(shard.free_since, now);
    const auto number = static_cast<std::int32_t>(i);
    const bool ours = std::ranges::binary_search(plan.take, number);
    if (std::ranges::binary_search(plan.avoid, number)) continue;
    const Time for_all = std::clamp(live_until_, shard.free_since + kFreeForAll,
                                    shard.free_since + kFreeForAllLive);
    const Time at = std::max(shard.take_after, ours ? now : for_all);
    if (now < at) {
      next = std::min(next, at);
    } else if (ours) {
      Take(worker, number);
    } else {
      overdue.push_back(number);
    }
  }
  const auto requested = [this](const auto& shard) {
    return grants_->Find(shard.second)->state == State::kWaiting;
  };
  if (!overdue.empty() && std::ranges::none_of(worker->shards, requested)) {
    Take(worker, overdue[context_->random.Below(overdue.size())]);
  }
  return next;
}

void Shards::Take(Grant* worker, std::int32_t number) {
  shards_[static_cast<std::size_t>(number)].take_after =
      context_->now + kBetweenTakes;
  Grant* const shard =
      grants_->AddInternal(Kind::kShard, context_->names.Shard(number));
  shard->facts.shard = number;
  shard->facts.shards = worker->facts.shards;
  shard->worker = worker->facts.grant;
  worker->shards[number] = shard->facts.grant;
}

Time Shards::DrainExcess(Grant* worker, const ShardPlan& plan) {
  std::vector<Grant*> kept;
  std::ptrdiff_t draining = 0;
  for (const auto& [number, id] : worker->shards) {
    Grant* const shard = grants_->Find(id);
    if (shard->state != State::kHeld) return kNever;  // its answer wakes us
    if (shard->facts.draining || shard->lost) {
      ++draining;
    } else {
      kept.push_back(shard);
    }
  }
  const std::ptrdiff_t excess = std::ssize(kept) - plan.quota;
  if (excess <= 0) {
    unbalanced_since_ = kNever;
    return kNever;
  }
  unbalanced_since_ = std::min(unbalanced_since_, context_->now);
  const Duration delay = context_->options.rebalance_delay;
  const Time at =
      std::min(After(workers_changed_, delay),
               After(unbalanced_since_, std::max(delay, kBalanceAtLatest)));
  if (context_->now < at) return at;
  std::erase_if(kept, [&plan](const Grant* shard) {
    return std::ranges::binary_search(plan.pinned, shard->facts.shard);
  });
  std::ranges::sort(kept, std::greater{}, &Grant::version);
  kept.resize(static_cast<std::size_t>(std::clamp<std::ptrdiff_t>(
      kMaxDraining - draining, 0, std::min(excess, std::ssize(kept)))));
  for (Grant* const shard : kept) grants_->Drain(shard);
  return kNever;
}

}  // namespace tenure::group
