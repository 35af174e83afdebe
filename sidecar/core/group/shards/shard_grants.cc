#include "sidecar/core/group/shards/shard_grants.h"

#include <chrono>
#include <utility>

#include "sidecar/core/group/canary.h"

namespace tenure::group {
namespace {

// Between the tries of a worker that waits for another shard count.
constexpr Duration kShortestRetry = std::chrono::milliseconds(250);
constexpr Duration kRetryJitter = std::chrono::milliseconds(1500);
constexpr Duration kLongDrain = std::chrono::minutes(1);

}  // namespace

WorkerGrant::WorkerGrant(Grants* grants, bool* had_worker,
                         std::vector<std::int32_t> marked, const Call& call)
    : Grant(
          grants,
          grants->context()->names.Worker(grants->context()->options.identity),
          call),
      had_worker_(had_worker),
      marked_(std::move(marked)) {}

std::optional<Grant::Delay> WorkerGrant::DelayCreation() {
  const std::int32_t other = grants_->view().OtherShardCount(facts_.shards);
  if (other == 0) return std::nullopt;
  if (!busy) {
    context_->Warn("Waiting for workers with another shard count", name(),
                   "this pod wants " + std::to_string(facts_.shards) +
                       " shards, and the group still runs " +
                       std::to_string(other));
  }
  // Two workers that withdrew for each other must not retry in step.
  return Delay{{},
               context_->now + kShortestRetry + context_->Jitter(kRetryJitter),
               true};
}

void WorkerGrant::Describe(Object* record) const {
  Grant::Describe(record);
  record->key = "worker";
  record->max_shards = context_->options.max_shards;
  record->failing = marked_;
  record->revision = context_->options.revision;
}

void WorkerGrant::OnAwarded(const Object& /*sent*/, const Object& /*record*/) {
  after_list_ = grants_->view().lists_begun();
  if (GROUP_CANARY(kSkipsShardCheck)) return Confirm();
  SetState(State::kVerifying);
}

void WorkerGrant::Confirm() {
  *had_worker_ = true;
  Grant::Confirm();
}

bool WorkerGrant::IsFull() const {
  const std::int32_t most = context_->options.max_shards;
  return most != 0 && std::ssize(shards_) >= most;
}

void WorkerGrant::SetStanding(bool spare, bool revision_proven) {
  if (spare_ == spare && revision_proven_ == revision_proven) return;
  spare_ = spare;
  revision_proven_ = revision_proven;
  OnShardChanged();
}

void WorkerGrant::Take(std::int32_t number) {
  CHECK(!IsFull());
  CHECK_RULE(state() == State::kHeld && lost() == nullptr);  // S19
  shards_[number] = grants_->Add<ShardGrant>(this, number);
}

void WorkerGrant::GiveTime(std::uint64_t call, Call::Verb verb) {
  Grant::GiveTime(call, verb);
  if (verb != Call::Verb::kShards) return;
  Reply& reply = context_->out.replies.back();
  reply.spare = spare_;
  reply.trial = trial_;
  reply.revision_proven = revision_proven_;
  reply.trial_timeout = context_->options.trial_timeout;
  reply.lease_duration =
      std::chrono::seconds(context_->options.lease_duration_seconds);
  for (const auto& [number, shard] : shards_) {
    if (!shard->MayGetTime()) continue;
    grants_->ownership()->Promise(shard->id(), &reply);
    reply.shards.push_back(shard->facts());
  }
}

void WorkerGrant::Changed() {
  Grant::Changed();
  context_->Wake(Topic::kShards);
}

void WorkerGrant::OnShardChanged() {
  news_ = true;
  WakeAt(context_->now);
}

void WorkerGrant::Lose(const char* why) {
  const auto shards = shards_;
  if (bound_ && state() >= State::kHeld && lost() == nullptr) {
    keep_until_ = After(context_->now, context_->options.keep_timeout);
    if (state() == State::kHeld) GiveUpRecord();
  }
  Grant::Lose(why);
  for (const auto& [number, shard] : shards) shard->Lose(why);  // S19
}

Time WorkerGrant::LapsesAt() const {
  return std::min(Grant::LapsesAt(), keep_until_);
}

void WorkerGrant::End() {
  // The caller may still rely on a shard, so each lapses by itself.
  for (const auto& [number, shard] : std::exchange(shards_, {})) {
    shard->worker_ = nullptr;
    shard->Changed();
    shard->Lose("its worker has ended");
  }
  Grant::End();
}

void WorkerGrant::Unlock(const Call& call) {
  if (call.caller_gone && !shards_.empty()) {
    context_->stats.shard_failures += std::ssize(shards_);
    context_->Warn("A worker disconnected while it held shards", name(),
                   "its shards were released");
    for (const auto& [number, shard] : std::map(shards_)) {
      if (shard->has_record()) grants_->ownership()->Stopped(shard->id());
      shard->End();
    }
  }
  if (shards_.empty()) return Grant::Unlock(call);
  Leave();
  context_->Respond(call.id, Reply::Outcome::kOk);
}

void WorkerGrant::OnShutdown() {
  if (state() == State::kHeld) return Leave();
  Grant::OnShutdown();
}

void WorkerGrant::Leave() {
  if (state() == State::kLeaving) return;
  facts_.draining = news_ = true;
  GiveUpRecord();
  for (const auto& [number, shard] : std::map(shards_)) shard->Drain();
}

// Without its record, other workers take the shards as they become free, and
// this pod can join again.
void WorkerGrant::GiveUpRecord() {
  grants_->ownership()->Detach(id());
  SetState(State::kLeaving);
}

void WorkerGrant::Advance() {
  if (state() == State::kLeaving && shards_.empty()) return End();
  Grant::Advance();
}

std::string WorkerGrant::BusyText(const Blocker& /*blocker*/) const {
  const std::int32_t other = grants_->view().OtherShardCount(facts_.shards);
  if (other == 0) return "this pod already has a worker";
  return "the group still runs " + std::to_string(other) +
         " shards; a new count starts when all its workers have stopped";
}

// The setup has worked before, so a 403 is likely to pass.
bool WorkerGrant::OutlastsRefusal(const StoreError& refusal) const {
  return refusal.code == ErrorCode::kForbidden && *had_worker_;
}

ShardGrant::ShardGrant(Grants* grants, WorkerGrant* worker, std::int32_t number)
    : Grant(grants, grants->context()->names.Shard(number)), worker_(worker) {
  facts_.shard = number;
  facts_.shards = worker->facts().shards;
}

void ShardGrant::Describe(Object* record) const {
  Grant::Describe(record);
  record->key = std::to_string(facts_.shard);
}

void ShardGrant::Confirm() {
  CHECK(worker_ != nullptr);  // its end ends the shards that still wait
  silent_since_ = worker_->last_reply();
  Grant::Confirm();
}

void ShardGrant::Drain() {
  if (state() == State::kWaiting) return End();
  Stop(context_->options.drain_timeout,
       "it did not drain within --drain-timeout");
}

void ShardGrant::Move() {
  Stop(context_->options.move_timeout,
       "it did not drain within --move-timeout");
}

void ShardGrant::Stop(Duration timeout, const char* why_lost) {
  if (const Time until = After(context_->now, timeout); until < drain_until_) {
    drain_until_ = until;
    timeout_text_ = why_lost;
    WakeAt(context_->now);
  }
  if (std::exchange(facts_.draining, true)) return;
  news_ = true;
  stalls_at_ = context_->now + kLongDrain;
  Changed();
}

bool ShardGrant::MayGetTime() const {
  return state() == State::kHeld && lost() == nullptr &&
         context_->now < drain_until_;
}

void ShardGrant::Changed() {
  Grant::Changed();
  context_->Wake(Topic::kShards);
  if (worker_ != nullptr) worker_->OnShardChanged();
}

void ShardGrant::Lose(const char* why) {
  // Only a shard that is kept lasts until then.
  if (lost() == nullptr && !stalled_) stalls_at_ = context_->now + kLongDrain;
  Grant::Lose(why);
}

// S17: the work of a lost worker may go on for as long as that worker asks.
Time ShardGrant::LapsesAt() const {
  const Time own = Grant::LapsesAt();
  if (worker_ == nullptr || !award()->promised_at) return own;
  return std::max(
      own, worker_->refused_at_ + grants_->ownership()->LongestPromise());
}

void ShardGrant::End() {
  if (stalled_) --context_->stats.shards_stalled;
  if (worker_ != nullptr) worker_->shards_.erase(facts_.shard);
  Grant::End();
}

void ShardGrant::Advance() {
  if (context_->now >= drain_until_) Lose(timeout_text_);
  if (lost() == nullptr) WakeAt(drain_until_);
  if (context_->now >= stalls_at_) {
    stalls_at_ = kNever;
    stalled_ = true;
    ++context_->stats.shards_stalled;
    context_->Wake(Topic::kRecord, name());
    context_->Warn(
        "A shard has been draining for a minute", name(),
        std::string("it moves when its work returns; ") +
            (lost() == nullptr ? "--move-timeout" : "--hand-over-timeout") +
            " sets a limit");
  }
  WakeAt(stalls_at_);
  Grant::Advance();
}

std::int64_t* ShardGrant::Gauge() const {
  return state() == State::kHeld ? &context_->stats.shards_held : nullptr;
}

}  // namespace tenure::group
