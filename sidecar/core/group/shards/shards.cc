#include "sidecar/core/group/shards/shards.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <ranges>
#include <tuple>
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
// A renewal wakes no plan.
constexpr Duration kCheckRenewals = milliseconds(1000);
// Workers that keep changing must not prevent balance for ever.
constexpr Duration kBalanceAtLatest = std::chrono::minutes(5);
// A shard that failed elsewhere may be about to fail here.
constexpr Duration kProbation = milliseconds(45'000);
constexpr std::ptrdiff_t kMaxDraining = 8;
constexpr std::size_t kMostHolders = 64;  // remembered for each shard

std::size_t HashOf(const std::string& identity) {
  return std::hash<std::string>{}(identity);
}

}  // namespace

Shards::Shards(Context* context, View* view, ViewFeed* feed, Grants* grants,
               Records* records)
    : context_(context),
      view_(view),
      feed_(feed),
      grants_(grants),
      records_(records),
      worker_name_(context->names.Worker(context->options.identity)) {}

void Shards::Join(const Call& call) {
  if (!grants_->Admit(call)) return;
  // Without its marks, a restarted container would be tried again at once.
  Time next = kNever;
  grants_->Add<WorkerGrant>(&had_worker_, tries_.Marked(context_->now, &next),
                            call);
}

void Shards::Advance() {
  WorkerGrant* const worker = grants_->Holder<WorkerGrant>(worker_name_);
  if (worker != nullptr && worker->state() == State::kVerifying) {
    return Verify(worker);
  }
  if (worker == nullptr || worker->lost() || !view_->fresh()) {
    context_->stats.shards_free = context_->stats.shards_failing = 0;
    if (worker == nullptr || worker->lost()) EndTry();
    shards_.clear();
    health_.TakeRelapses();
    return;
  }
  const Task task{Topic::kShards, ""};
  if (context_->now < next_plan_) return context_->agenda.Add(task, next_plan_);
  next_plan_ = context_->now + kBetweenPlans;
  context_->agenda.Add(task, Balance(worker));
}

// S19: of two workers with different counts, the later list shows the other.
void Shards::Verify(WorkerGrant* worker) {
  if (view_->last_complete_list() <= worker->after_list()) {
    if (std::exchange(list_requested_for_, worker->version()) !=
        worker->version()) {
      feed_->ListAgain();
    }
  } else if (view_->OtherShardCount(worker->facts().shards) != 0 ||
             !context_->MemberIsHeld()) {
    worker->Withdraw();
  } else {
    worker->Confirm();
  }
}

void Shards::ReadWorkers(std::int32_t count) {
  const std::string& self = context_->options.identity;
  std::map<std::string, PlannedWorker> found{{self, {}}};
  live_until_ = renewed_since_ = kNever;
  for (const auto& [name, entry] :
       view_->Under(context_->names.Prefix(Kind::kWorker))) {
    if (entry.deleted || entry.terminating || entry.owner == nullptr ||
        entry.shards != count) {
      continue;
    }
    found[entry.owner->identity] = {
        {entry.failing.begin(), std::ranges::lower_bound(entry.failing, count)},
        entry.max_shards,
        entry.revision,
        entry.proven && !entry.revision.empty()};
    if (view_->IsOwn(entry)) continue;
    live_until_ = std::min(live_until_, entry.owner->live_until);
    renewed_since_ = std::min(renewed_since_, entry.owner->unchanged_since);
  }
  found[self].max_shards = context_->options.max_shards;
  found[self].revision = context_->options.revision;
  std::vector<std::string> identities;
  workers_.clear();
  for (auto& [identity, worker] : found) {
    identities.push_back(identity);
    workers_.push_back(std::move(worker));
  }
  if (identities != identities_) {
    identities_ = std::move(identities);
    workers_changed_ = context_->now;
  }
  self_ = WorkerNamed(self);
}

int Shards::WorkerNamed(const std::string& identity) const {
  const auto found = std::ranges::lower_bound(identities_, identity);
  return found != identities_.end() && *found == identity
             ? static_cast<int>(found - identities_.begin())
             : kHeldByNoWorker;
}

bool Shards::IsMarked(std::int32_t number) const {
  return std::ranges::any_of(workers_, [number](const PlannedWorker& worker) {
    return worker.Marks(number);
  });
}

// Of the workers that have never had it, the one after its last holder goes
// first. Shares then stay as they are if all shards take turns together. Full
// workers come last.
int Shards::NextTurn(const Shard& shard,
                     const std::vector<PlannedShard>& owners) const {
  const std::size_t count = identities_.size();
  const auto last = static_cast<std::size_t>(
      std::ranges::find(identities_, shard.holders.back(), &HashOf) -
      identities_.begin());
  std::vector<int> held(count);
  for (const PlannedShard& one : owners) {
    if (one.owner >= 0) ++held[static_cast<std::size_t>(one.owner)];
  }
  const auto last_turn = [&](std::size_t place) {
    const auto found =
        std::ranges::find(shard.holders, HashOf(identities_[place % count]));
    return std::pair(
        workers_[place % count].IsFullWith(held[place % count]),
        found == shard.holders.end() ? -1 : found - shard.holders.begin());
  };
  return static_cast<int>(
      std::ranges::min(std::views::iota(last + 1, last + 1 + count), {},
                       last_turn) %
      count);
}

// The view, with our own requests counted as if they had succeeded.
std::vector<PlannedShard> Shards::ReadOwners(const WorkerGrant& worker) const {
  std::vector<PlannedShard> owners(shards_.size());
  for (const auto& [name, entry] :
       view_->Under(context_->names.Prefix(Kind::kShard))) {
    const std::int32_t number = context_->names.ShardNumber(name).value_or(-1);
    if (entry.deleted || number < 0 || number >= worker.facts().shards)
      continue;
    owners[static_cast<std::size_t>(number)].owner =
        entry.owner == nullptr || view_->IsOwn(entry)
            ? kHeldByNoWorker
            : WorkerNamed(entry.owner->identity);
  }
  for (const auto& [number, shard] : worker.shards()) {
    owners[static_cast<std::size_t>(number)].owner = self_;
  }
  for (std::size_t i = 0; i < owners.size(); ++i) {
    if (owners[i].owner != kFreeShard || !shards_[i].failed_there) continue;
    owners[i].next_turn = NextTurn(shards_[i], owners);
    owners[i].moved_before = shards_[i].holders.size() > 1;
  }
  return owners;
}

Time Shards::Balance(WorkerGrant* worker) {
  shards_.resize(static_cast<std::size_t>(worker->facts().shards));
  if (std::exchange(health_for_, worker->facts().shards) !=
      worker->facts().shards) {
    health_ = {};
    tries_ = {};
  }
  ReadWorkers(worker->facts().shards);
  const std::vector<PlannedShard> owners = ReadOwners(*worker);
  const bool revision_proven =
      std::ranges::any_of(workers_, [this](const PlannedWorker& one) {
        return &one != &own() && one.proven && one.revision == own().revision;
      });
  FollowTry(*worker, revision_proven || own().proven);
  const Time health_due = PublishHealth(*worker, owners);
  moves_.Observe(owners, workers_, identities_, context_->now);
  DrainFailing(*worker, owners);
  const ShardPlan plan = PlanShards(owners, workers_, self_);
  if (worker->trial() == WorkerTrial::kUnready && plan.other_revision_takes) {
    DrainUnready(*worker);
  }
  const bool spare = plan.quota == 0 && workers_.size() > owners.size();
  // A revision that has trials will give this one a shard.
  const bool awaits_try =
      tries_.has_failed() ||
      std::ranges::any_of(workers_, [this](const PlannedWorker& one) {
        return !one.revision.empty() && one.revision != own().revision;
      });
  worker->SetStanding(spare && !awaits_try, revision_proven);
  if (!std::exchange(spare_, spare) && spare) {
    context_->out.notices.push_back({false, "Standing by without a shard",
                                     worker->name(),
                                     "the group has more workers than shards"});
  }
  const std::ptrdiff_t free =
      std::ranges::count(owners, kFreeShard, &PlannedShard::owner);
  // Nobody runs a shard whose record a finalizer keeps.
  context_->stats.shards_free =
      free + std::ranges::count_if(
                 view_->Under(context_->names.Prefix(Kind::kShard)),
                 [](const auto& named) { return named.second.terminating; });
  const Time next = TakeFree(worker, owners, plan);
  if (free > 0) return std::min(health_due, next);
  return std::min(health_due, plan.starts_trial ? StartTrial(*worker)
                                                : DrainExcess(worker, plan));
}

void Shards::OnResult(const Call& call) {
  WorkerGrant* const worker = grants_->Find<WorkerGrant>(call.grant);
  if (call.trial && worker != nullptr) {
    worker->set_trial(*call.trial);
    context_->Respond(call.id, Reply::Outcome::kOk);
    return context_->Wake(Topic::kShards);
  }
  const ShardGrant* const shard = grants_->Find<ShardGrant>(call.grant);
  if (call.trial || shard == nullptr) {
    context_->Respond(call.id, Reply::Outcome::kLost,
                      std::string(call.trial ? "the worker's" : "the shard's") +
                          " grant has ended, or is unknown");
    return;
  }
  context_->Respond(call.id, Reply::Outcome::kOk);
  if (call.code != 0) ++context_->stats.shard_failures;
  if (health_.OnResult(shard->facts().shard, call.code != 0, context_->now)) {
    context_->out.notices.push_back(
        {true, "A shard keeps failing", shard->name(),
         "its last exit code was " + std::to_string(call.code) +
             "; it moves if another pod may do better"});
  }
  context_->Wake(Topic::kShards);
}

// Plans use only what is published, so that all workers agree.
Time Shards::PublishHealth(const WorkerGrant& worker,
                           const std::vector<PlannedShard>& owners) {
  using Place = ShardHealth::Place;
  std::vector<Place> places(owners.size(), Place::kElsewhere);
  for (std::size_t i = 0; i < owners.size(); ++i) {
    if (owners[i].owner < 0) continue;
    const auto owner = static_cast<std::size_t>(owners[i].owner);
    Shard& shard = shards_[i];
    const auto number = static_cast<std::int32_t>(i);
    const bool fails = workers_[owner].Marks(number);
    const std::size_t holder = HashOf(identities_[owner]);
    if (owners[i].owner == self_) {
      places[i] = Place::kHere;
    } else if (fails) {
      places[i] = Place::kFailingElsewhere;
    } else if (shard.failed_there && shard.holders.back() == holder) {
      places[i] = Place::kRecoveredElsewhere;
    }
    if (shard.holders.empty() || shard.holders.back() != holder) {
      std::erase(shard.holders, holder);
      if (!IsMarked(number)) shard.holders.clear();
      if (shard.holders.size() > kMostHolders)
        shard.holders.erase(shard.holders.begin());
      shard.holders.push_back(holder);
    }
    shard.failed_there = fails;
  }
  Time next = kNever;
  ShardNumbers marked;
  std::ranges::set_union(health_.Marked(places, context_->now, &next),
                         tries_.Marked(context_->now, &next),
                         std::back_inserter(marked));
  context_->stats.shards_failing =
      std::ranges::count_if(marked, [&](std::int32_t number) {
        return places[static_cast<std::size_t>(number)] == Place::kHere;
      });
  records_->SetHealth(worker_name_, std::move(marked),
                      worker.trial() == WorkerTrial::kProven);
  return next;
}

std::vector<ShardGrant*> Shards::KeptShards(const WorkerGrant& worker) {
  std::vector<ShardGrant*> kept;
  for (const auto& [number, shard] : worker.shards()) {
    if (shard->state() == State::kHeld && !shard->facts().draining &&
        !shard->lost()) {
      kept.push_back(shard);
    }
  }
  return kept;
}

// A worker that has no other revision beside it keeps no pod from working.
void Shards::FollowTry(const WorkerGrant& worker, bool revision_proven) {
  if (revision_proven || own().revision.empty() ||
      std::ranges::all_of(workers_, [this](const PlannedWorker& one) {
        return one.revision == own().revision;
      })) {
    tries_ = {};
  } else if (worker.shards().empty()) {
    EndTry();
  } else {
    for (const ShardGrant* const shard : KeptShards(worker)) {
      tries_.OnHeld(shard->facts().shard, context_->now);
    }
  }
}

// The marks of the try replace those of its failures.
void Shards::EndTry() {
  if (tries_.OnIdle(context_->now)) health_ = {};
}

void Shards::DrainUnready(const WorkerGrant& worker) {
  if (tries_.GiveUp()) {
    context_->stats.shard_failures += std::ssize(worker.shards());
    context_->Warn("A shard keeps failing", worker.name(),
                   "the readiness check has not passed within the trial "
                   "timeout; the shards move to another revision");
    context_->Wake(Topic::kShards);
  }
  for (ShardGrant* const shard : KeptShards(worker)) {
    // Until its mark is published, the shard would be dealt back to this pod.
    if (own().Marks(shard->facts().shard)) shard->Drain();
  }
}

void Shards::DrainFailing(const WorkerGrant& worker,
                          const std::vector<PlannedShard>& owners) {
  for (const ShardHealth::Relapse& relapse : health_.TakeRelapses()) {
    const std::vector<ShardGrant*> kept = KeptShards(worker);
    const auto shard = std::ranges::find(
        kept, relapse.shard,
        [](const ShardGrant* one) { return one->facts().shard; });
    // Until its mark is published, the shard would be dealt back to this pod.
    if (shard != kept.end() && own().Marks(relapse.shard) &&
        moves_.Leaves(
            relapse, workers_, self_,
            NextTurn(shards_[static_cast<std::size_t>(relapse.shard)], owners),
            static_cast<int>(kept.size()), context_->now)) {
      (*shard)->Drain();
    }
  }
}

Time Shards::TakeFree(WorkerGrant* worker,
                      const std::vector<PlannedShard>& owners,
                      const ShardPlan& plan) {
  const Time now = context_->now;
  Time next = kNever;
  std::vector<std::int32_t> overdue;
  for (std::size_t i = 0; i < shards_.size(); ++i) {
    Shard& shard = shards_[i];
    if (owners[i].owner != kFreeShard) {
      shard.free_since = kNever;
      continue;
    }
    shard.free_since = std::min(shard.free_since, now);
    const auto number = static_cast<std::int32_t>(i);
    const bool ours = std::ranges::binary_search(plan.take, number);
    const Time for_all = std::clamp(own().Marks(number) ? kNever : live_until_,
                                    shard.free_since + kFreeForAll,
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
  const auto requested = [](const auto& shard) {
    return shard.second->state() == State::kWaiting;
  };
  if (!overdue.empty() && !worker->IsFull() &&
      std::ranges::none_of(worker->shards(), requested)) {
    Take(worker, overdue[context_->random.Below(overdue.size())]);
    took_overdue_ = now;
  }
  return next;
}

void Shards::Take(WorkerGrant* worker, std::int32_t number) {
  shards_[static_cast<std::size_t>(number)].take_after =
      context_->now + kBetweenTakes;
  worker->Take(number);
}

Time Shards::MoveAt(bool trial) {
  const Time now = context_->now;
  unbalanced_since_ = std::min(unbalanced_since_, now);
  const Duration delay = context_->options.rebalance_delay;
  Time at = trial && took_overdue_ < workers_changed_
                ? now
                : After(std::max(workers_changed_, took_overdue_), delay);
  // The worker that would get the shards may be dead.
  if (now >= live_until_ || renewed_since_ < took_overdue_) {
    at = std::max(at, now + kCheckRenewals);
  }
  return std::min(at,
                  After(unbalanced_since_, std::max(delay, kBalanceAtLatest)));
}

// A shard that drains already goes to the trial, so no second one stops.
Time Shards::StartTrial(const WorkerGrant& worker) {
  const auto shards = worker.shards() | std::views::values;
  for (const ShardGrant* const shard : shards) {
    // The response to its request wakes us.
    if (shard->state() != State::kHeld) return kNever;
  }
  if (const Time at = MoveAt(/*trial=*/true); context_->now < at) return at;
  ShardGrant* const given =
      std::ranges::max(shards, {}, [this](const ShardGrant* shard) {
        return std::tuple(shard->facts().draining,
                          !own().Marks(shard->facts().shard), shard->version());
      });
  given->Move();
  given->Drain();
  return kNever;
}

Time Shards::DrainExcess(WorkerGrant* worker, const ShardPlan& plan) {
  const Time now = context_->now;
  for (const auto& [number, shard] : worker->shards()) {
    // The response to its request wakes us.
    if (shard->state() != State::kHeld) return kNever;
  }
  const std::vector<ShardGrant*> kept = KeptShards(*worker);
  std::ptrdiff_t excess = std::ssize(kept) - plan.quota;
  std::vector<ShardGrant*> movable;
  Time next = kNever;
  // A shard that works does not move to make room for one that fails.
  for (ShardGrant* const shard : kept) {
    const std::int32_t number = shard->facts().shard;
    if (std::ranges::binary_search(plan.movable, number)) {
      movable.push_back(shard);
    } else if (own().Marks(number)) {
      --excess;
    } else if (now < shard->asked() + kProbation && IsMarked(number)) {
      --excess;
      next = std::min(next, shard->asked() + kProbation);
    }
  }
  const std::ptrdiff_t draining =
      std::ssize(worker->shards()) - std::ssize(kept);
  if (plan.donates) excess = std::max(excess, 1 - draining);
  if (excess <= 0) {
    unbalanced_since_ = kNever;
    return next;
  }
  if (const Time at = MoveAt(/*trial=*/false); now < at) return at;
  std::ranges::sort(movable, std::greater{}, [this](const ShardGrant* shard) {
    const std::int32_t number = shard->facts().shard;
    return std::tuple(!own().Marks(number), !IsMarked(number),
                      shard->version());
  });
  movable.resize(static_cast<std::size_t>(std::clamp<std::ptrdiff_t>(
      kMaxDraining - draining, 0, std::min(excess, std::ssize(movable)))));
  for (ShardGrant* const shard : movable) {
    health_.OnRebalanced(shard->facts().shard);
    shard->Move();
    // A rollout stops the work within the grace period anyway.
    if (plan.other_revision_takes) shard->Drain();
  }
  return next;
}

}  // namespace tenure::group
