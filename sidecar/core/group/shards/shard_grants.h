// The grants of a pod's worker and of its shards. The application queries the
// worker, and each reply also gives time to the shards that it lists.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_SHARDS_SHARD_GRANTS_H_
#define TENURE_GROUP_SHARDS_SHARD_GRANTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/group/grants/grants.h"

namespace tenure::group {

class ShardGrant;

class WorkerGrant final : public Grant {
 public:
  // `had_worker`: whether this sidecar has ever admitted a worker. `marked`:
  // the shards that its record marks from the start.
  WorkerGrant(Grants* grants, bool* had_worker,
              std::vector<std::int32_t> marked, const Call& call);

  // Requested, held, draining or lost; by number.
  const std::map<std::int32_t, ShardGrant*>& shards() const { return shards_; }
  // S19: a list that began after this one has to complete.
  std::uint64_t after_list() const { return after_list_; }
  bool IsFull() const;
  WorkerTrial trial() const { return trial_; }
  void set_trial(WorkerTrial trial) { trial_ = trial; }
  // The caller learns of a change at once. See Reply.
  void SetStanding(bool spare, bool revision_proven);
  // REQUIRES: it is held, and not full.
  void Take(std::int32_t number);

  std::optional<Delay> DelayCreation() override;
  void Describe(Object* record) const override;
  void Confirm() override;
  void Lose(const char* why) override;
  void End() override;
  void Unlock(const Call& call) override;
  void Advance() override;
  void OnShutdown() override;
  std::string BusyText(const Blocker& blocker) const override;
  bool OutlastsRefusal(const StoreError& refusal) const override;

 private:
  friend class ShardGrant;

  void OnAwarded(const Object& sent, const Object& record) override;
  void Changed() override;
  Time LapsesAt() const override;
  Call::Verb NewsVerb() const override { return Call::Verb::kShards; }
  void GiveTime(std::uint64_t call, Call::Verb verb) override;
  void OnShardChanged();
  void Leave();
  void GiveUpRecord();

  bool* const had_worker_;
  const std::vector<std::int32_t> marked_;
  WorkerTrial trial_ = WorkerTrial::kPending;
  bool spare_ = false;
  bool revision_proven_ = false;
  std::uint64_t after_list_ = 0;
  Time keep_until_ = kNever;  // its shards, after a loss
  std::map<std::int32_t, ShardGrant*> shards_;
};

class ShardGrant final : public Grant {
 public:
  ShardGrant(Grants* grants, WorkerGrant* worker, std::int32_t number);

  // Asks its work to stop. It is lost unless it is unlocked within
  // --drain-timeout.
  void Drain();
  // The same for balance, within --move-timeout. The earlier limit of the two
  // applies. REQUIRES: it is held.
  void Move();

  void Describe(Object* record) const override;
  void Confirm() override;
  // The next plan decides anew who takes it.
  void Block(Blocker /*blocker*/) override { End(); }
  void Lose(const char* why) override;
  void End() override;
  void Advance() override;
  bool IsStalled() const override { return stalled_; }
  std::int64_t* Gauge() const override;

 private:
  friend class WorkerGrant;

  void Changed() override;
  Time LapsesAt() const override;
  void Stop(Duration timeout, const char* why_lost);
  bool MayGetTime() const;

  WorkerGrant* worker_;  // null once that has ended
  Time drain_until_ = kNever;
  const char* timeout_text_ = "";
  Time stalls_at_ = kNever;  // if it still drains then
  bool stalled_ = false;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARDS_SHARD_GRANTS_H_
