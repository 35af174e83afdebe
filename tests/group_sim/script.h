// Script: the pods of one random run, and the actions on them. random_run.cc
// decides when each happens.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_SCRIPT_H_
#define TENURE_TESTS_GROUP_SIM_SCRIPT_H_

#include <array>
#include <cstdlib>
#include <optional>

#include "tests/group_sim/random_run.h"
#include "tests/group_sim/world.h"

namespace tenure::group_sim {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)
using sim::Condition;

inline constexpr Duration kLongestHold = 8s;

class Script {
 public:
  explicit Script(std::uint64_t seed)
      : seed_(seed),
        world_(seed,
               std::array{Versions::kCounted, Versions::kNanoseconds,
                          Versions::kCrossing}
                   .at(seed % 3),
               seed % 2 == 0 ? 200 : 4),
        keys_(chance().Between(1, 4)),
        mixed_durations_(chance().Permille(600)),
        shards_(chance().Permille(300) ? 0 : DrawShards()),
        pods_(static_cast<std::size_t>(chance().Between(2, 4))) {
    const bool counts_race = shards_ != 0 && chance().Permille(200);
    for (Pod& pod : pods_) {
      if (counts_race) shards_ = DrawShards();
      Replace(&pod);
    }
  }

  RunResult Play(bool faults_only) {
    PlanConditions();
    InjectFaults();
    if (!faults_only) {
      Recover();
      KillAHolder();
      CleanUp();
    }
    if (trace_) world_.PrintWrites();
    return {world_.checker.violations(), world_.checker.counts(),
            world_.digest.value()};
  }

 private:
  struct Pod {
    Sidecar* sidecar = nullptr;
    std::vector<Locker*> lockers;
    Worker* worker = nullptr;
    std::int32_t shards = 0;
  };
  struct Fault {
    const char* name;
    void (*inject)(Script* script, Pod* pod, Duration length);
  };
  static std::vector<Fault> NetworkFaults();
  static std::vector<Fault> ProcessFaults();

  sim::Chance& chance() { return world_.chance; }
  TrueTime now() const { return world_.queue.now(); }
  bool Has(Condition condition) const {
    return sim::HasCondition(seed_, condition);
  }
  std::int32_t DrawShards() {
    return static_cast<std::int32_t>(chance().Between(1, 12));
  }

  Job NextJob() {
    Job job;
    job.key = "k" + std::to_string(chance().Between(1, keys_));
    job.pause = chance().LongTail(500ms, 4s);
    job.work = chance().LongTail(calm_ ? 200ms : 1s, calm_ ? 1s : 60s);
    if (calm_) {
      job.pause = chance().Between(0s, 12s);
      return job;
    }
    if (chance().Permille(300)) job.work = 0s;
    if (chance().Permille(300)) job.wait = chance().Between(0s, 8s);
    if (chance().Permille(300)) job.wait = 0s;
    const bool many_runs =
        Has(Condition::kOldRecords) || Has(Condition::kRollout);
    if (chance().Permille(150)) {
      job.hold.at_least = chance().Between(1ms, kLongestHold);
      job.hold.needs_success = chance().Permille(300);
      job.fails = chance().Permille(300);
    } else if (chance().Permille(100)) {
      job.hold.at_most = chance().Between(1ms, 4 * kLongestHold);
    } else if (chance().Permille(many_runs ? 600 : 250)) {
      job.run = "r" + std::to_string(now() / 20s);
      job.fails = chance().Permille(300);
      job.keeps_key = chance().Permille(600);
    }
    return job;
  }

  Locker* NewLocker(Sidecar* sidecar) {
    return world_.AddLocker(sidecar, {[this] { return NextJob(); }});
  }

  void NewWorker(Pod* pod) {
    pod->shards = shards_;
    if (shards_ == 0) return;
    // Some overrun --drain-timeout.
    const Duration stop_time = !calm_ && chance().Permille(150) ? 25s : 1s;
    pod->worker = world_.AddWorker(pod->sidecar, shards_, stop_time);
  }

  void Replace(Pod* pod) {
    SidecarSettings settings;
    if (mixed_durations_) {
      const std::array<LeaseTimes, 3> times{
          {{3, 2s, 500ms}, {15, 10s, 2s}, {30, 20s, 4s}}};
      settings.times = times.at(chance().Next() % times.size());
    }
    const std::int64_t ppm = settings.times.drift_ppm - 100;
    const auto rate = [&] {
      return static_cast<std::int32_t>(chance().Between(-1, 1) * ppm);
    };
    settings.rates = {rate(), rate()};
    settings.rebalance_delay = 5s;
    settings.lock_rate = chance().Permille(200) ? 2 : 100;
    *pod = {};
    pod->sidecar = world_.AddSidecar(settings);
    if (Has(Condition::kFarPod) && pod == &pods_.front()) {
      pod->sidecar->link().faults().delay = sim::kFarPodDelay;
    }
    for (std::int64_t i = chance().Between(1, 3); i > 0; --i) {
      pod->lockers.push_back(NewLocker(pod->sidecar));
    }
    NewWorker(pod);
  }

  void Terminate(Pod* pod) {
    pod->sidecar->Terminate();
    Replace(pod);
  }

  static void PauseApplications(Pod* pod, Duration length) {
    for (Locker* const locker : pod->lockers) locker->thread().Pause(length);
    if (pod->worker != nullptr) pod->worker->thread().Pause(length);
  }

  void KillApplication(Pod* pod, bool bound) {
    if (pod->worker != nullptr && chance().Permille(400)) {
      pod->worker->Kill(bound);
      return NewWorker(pod);
    }
    Locker*& locker = pod->lockers.at(chance().Next() % pod->lockers.size());
    locker->Kill(bound);
    locker = NewLocker(pod->sidecar);
  }

  void Suspend(Pod* pod, Duration length) {
    Sidecar* const sidecar = pod->sidecar;
    sidecar->Freeze(length, 0s);
    PauseApplications(pod, length);
    sidecar->clock().Suspend(now());
    world_.queue.In(length,
                    [this, sidecar] { sidecar->clock().Resume(now()); });
  }

  void StepWall(Sidecar* sidecar, Duration length) {
    const Duration by = chance().Between(-60s, 60s);
    sidecar->clock().StepWall(now(), by);
    world_.queue.In(
        length, [this, sidecar, by] { sidecar->clock().StepWall(now(), -by); });
  }

  // Half the time, a term ends while the outcome of its create is unknown.
  void CutRecords(Sidecar* sidecar, Duration length) {
    sidecar->link().faults().only_renewals = now() + length;
    if (chance().Permille(500)) return;
    sidecar->AfterCreate([this, sidecar] {
      if (!calm_)
        world_.queue.In(20ms, [this, sidecar] { DeleteLease(*sidecar); });
    });
  }

  void DeleteLease(const Sidecar& sidecar) {
    world_.server.WithLease(sidecar.lease(), &sim::ApiServerModel::Delete);
  }

  void EditLease(const Sidecar& sidecar) {
    world_.server.WithLease(sidecar.lease(), [&](sim::ApiServerModel* lease) {
      lease->EditByHand([&](LeaseRecord* record) {
        const std::int64_t edit = chance().Between(0, 4);
        if (edit == 0) record->holder.clear();
        if (edit == 1) record->holder = "somebody";
        if (edit <= 2) record->duration_seconds = 1;
        if (edit == 3) record->duration_seconds = 30;
      });
    });
  }

  // One at a time, because a backup is of one history.
  void RollBack(Duration lost) {
    if (backup_) return;
    backup_ = world_.server.Save();
    world_.queue.In(lost, [this] {
      if (!calm_) world_.Restore(*backup_, chance().Permille(500));
      backup_.reset();
    });
  }

  void PlanConditions();
  void RollOut();
  void InjectFaults();
  void Recover();
  void KillAHolder();
  void CleanUp();

  const bool trace_ = std::getenv("TENURE_SIM_TRACE") != nullptr;
  const std::uint64_t seed_;
  World world_;
  const std::int64_t keys_;
  const bool mixed_durations_;
  std::int32_t shards_;
  std::vector<Pod> pods_;
  bool calm_ = false;
  std::optional<Server::Backup> backup_;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_SCRIPT_H_
