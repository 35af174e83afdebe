#include "tests/group_sim/random_run.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <optional>

#include "tests/group_sim/world.h"

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

constexpr Duration kFaultsLast = 120s;
// The longest fault, a grace period, and both waits of S18 at 30 s.
constexpr Duration kRecovery = 140s;
constexpr Duration kLongestHold = 8s;

class Script {
 public:
  explicit Script(std::uint64_t seed)
      : world_(seed,
               std::array{Versions::kCounted, Versions::kNanoseconds,
                          Versions::kCrossing}
                   .at(seed % 3),
               seed % 2 == 0 ? 200 : 4),
        keys_(chance().Between(1, 4)),
        mixed_durations_(chance().Permille(600)),
        mixed_releases_(chance().Permille(200)),
        shards_(chance().Permille(300) ? 0 : DrawShards()),
        pods_(static_cast<std::size_t>(chance().Between(2, 4))) {
    const bool counts_race = shards_ != 0 && chance().Permille(200);
    for (Pod& pod : pods_) {
      if (counts_race) shards_ = DrawShards();
      Replace(&pod);
    }
  }

  RunResult Play(bool faults_only) {
    InjectFaults();
    if (!faults_only) {
      Recover();
      KillAHolder();
      CleanUp();
    }
    if (trace_) world_.PrintWrites();
    return {world_.checker.violations(), world_.checker.counts()};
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
  std::int32_t DrawShards() {
    return static_cast<std::int32_t>(chance().Between(1, 12));
  }

  Job NextJob(bool released) {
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
    if (chance().Permille(150)) {
      job.hold.at_least = chance().Between(1ms, kLongestHold);
      job.hold.needs_success = chance().Permille(300);
      job.fails = chance().Permille(300);
    } else if (!released && chance().Permille(100)) {
      job.hold.at_most = chance().Between(1ms, 4 * kLongestHold);
    } else if (!released && chance().Permille(250)) {
      job.run = "r" + std::to_string(now() / 20s);
      job.fails = chance().Permille(300);
    }
    return job;
  }

  Locker* NewLocker(Sidecar* sidecar) {
    return world_.AddLocker(
        sidecar, {[this, sidecar] { return NextJob(sidecar->released()); }});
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
    settings.released = mixed_releases_ && chance().Permille(500);
    *pod = {};
    pod->sidecar = world_.AddSidecar(settings);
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

  void InjectFaults();
  void Recover();
  void KillAHolder();
  void CleanUp();

  const bool trace_ = std::getenv("TENURE_SIM_TRACE") != nullptr;
  World world_;
  const std::int64_t keys_;
  const bool mixed_durations_;
  const bool mixed_releases_;
  std::int32_t shards_;
  std::vector<Pod> pods_;
  bool calm_ = false;
  std::optional<Server::Backup> backup_;
};

std::vector<Script::Fault> Script::NetworkFaults() {
  return {
      {"partition",
       [](Script* s, Pod* p, Duration d) {
         p->sidecar->link().faults().no_requests = s->now() + d;
       }},
      {"responsesCut",
       [](Script* s, Pod* p, Duration d) {
         p->sidecar->link().faults().no_responses = s->now() + d;
       }},
      {"renewalsCut",
       [](Script* s, Pod* p, Duration d) {
         p->sidecar->link().faults().no_renewals = s->now() + d;
       }},
      {"recordsCut",
       [](Script* s, Pod* p, Duration d) { s->CutRecords(p->sidecar, d); }},
      {"forbidden",
       [](Script* s, Pod* p, Duration d) {
         p->sidecar->link().faults().forbidden = s->now() + d;
       }},
      {"watchStalled",
       [](Script* s, Pod* p, Duration d) {
         p->sidecar->link().faults().watch_stalled = s->now() + d;
       }},
      {"watchLags",
       [](Script* s, Pod* p, Duration d) {
         p->sidecar->link().faults().watch_lags = s->now() + 2 * d;
         p->sidecar->link().faults().lag = s->chance().Between(50ms, 4s);
       }},
      {"watchSilent",
       [](Script*, Pod* p, Duration) { p->sidecar->link().StopWatch(); }},
      {"compaction",
       [](Script* s, Pod*, Duration) { s->world_.server.Compact(); }},
      {"rollback", [](Script* s, Pod*, Duration d) { s->RollBack(d); }},
      {"quotaFull",
       [](Script* s, Pod*, Duration d) {
         s->world_.server.SetQuota(s->world_.server.quota_used());
         s->world_.queue.In(d, [s] { s->world_.server.SetQuota(SIZE_MAX); });
       }},
  };
}

std::vector<Script::Fault> Script::ProcessFaults() {
  return {
      {"sidecarFrozen",
       [](Script*, Pod* p, Duration d) { p->sidecar->Freeze(d, 0s); }},
      {"frozenInCreate",
       [](Script* s, Pod* p, Duration d) {
         p->sidecar->AfterCreate([s, d, sidecar = p->sidecar] {
           if (!s->calm_) sidecar->Freeze(d, 1s);
         });
       }},
      {"groupThreadStalled",
       [](Script*, Pod* p, Duration d) { p->sidecar->StallGroup(d); }},
      {"suspended", [](Script* s, Pod* p, Duration d) { s->Suspend(p, d); }},
      {"wallStepped",
       [](Script* s, Pod* p, Duration d) { s->StepWall(p->sidecar, d); }},
      {"sidecarKilled",
       [](Script* s, Pod* p, Duration) {
         p->sidecar->Kill();
         s->Replace(p);
       }},
      {"drained", [](Script* s, Pod* p, Duration) { s->Terminate(p); }},
      {"applicationFrozen",
       [](Script*, Pod* p, Duration d) { PauseApplications(p, d); }},
      {"applicationKilled",
       [](Script* s, Pod* p, Duration) { s->KillApplication(p, false); }},
      {"boundCallerKilled",
       [](Script* s, Pod* p, Duration) { s->KillApplication(p, true); }},
      {"workerQuit",
       [](Script* s, Pod* p, Duration) {
         if (p->worker != nullptr) p->worker->Quit();
         s->NewWorker(p);
       }},
      {"leaseDeleted",
       [](Script* s, Pod* p, Duration) { s->DeleteLease(*p->sidecar); }},
      {"leaseEdited",
       [](Script* s, Pod* p, Duration) { s->EditLease(*p->sidecar); }},
      {"countChanged",
       [](Script* s, Pod*, Duration) {
         for (Pod& pod : s->pods_) {
           if (s->shards_ == 0) return;
           if (s->chance().Permille(500)) s->shards_ = s->DrawShards();
           s->Terminate(&pod);
         }
       }},
  };
}

void Script::InjectFaults() {
  std::vector<Fault> all = NetworkFaults();
  for (const Fault& fault : ProcessFaults()) all.push_back(fault);
  // Each run has a few kinds, so that they meet each other often.
  std::vector<Fault> kinds;
  for (std::int64_t i = chance().Between(2, 8); i > 0; --i) {
    kinds.push_back(all.at(chance().Next() % all.size()));
  }
  world_.mishap_permille = std::array{0, 20, 100, 300}.at(chance().Next() % 4);
  while (now() < kFaultsLast) {
    world_.Run(chance().Between(0s, 10s));
    const Fault& fault = kinds.at(chance().Next() % kinds.size());
    Pod* const pod = &pods_.at(chance().Next() % pods_.size());
    const Duration length = chance().LongTail(8s, 35s);
    if (trace_) {
      std::cout << now() / 1ms << " " << fault.name << " "
                << pod->sidecar->identity() << " " << length / 1ms << "\n";
    }
    world_.checker.Count(fault.name);
    fault.inject(this, pod, length);
  }
}

void Script::Recover() {
  calm_ = true;
  world_.mishap_permille = 0;
  world_.server.CatchUp();
  for (Pod& pod : pods_) {
    if (pod.shards != shards_) Terminate(&pod);
  }
  world_.Run(kRecovery);
  std::map<const Locker*, std::int64_t> before;
  for (const Pod& pod : pods_) {
    for (const Locker* locker : pod.lockers) before[locker] = locker->granted();
  }
  const std::int64_t moves = world_.checker.count("shardGranted");
  world_.Run(40s);
  if (std::ranges::any_of(before, [](const auto& one) {
        return one.first->granted() == one.second;
      })) {
    world_.checker.Fail("served", "a waiter has got no lock for 40 s");
  }
  world_.CheckShares(shards_, static_cast<int>(pods_.size()));
  if (world_.checker.count("shardGranted") != moves) {
    world_.checker.Fail("shares", "shards still move");
  }
}

void Script::KillAHolder() {
  Sidecar* const holder = pods_.back().sidecar;
  Sidecar* const waiter = pods_.front().sidecar;
  const Locker::Habits habits{[] { return Job{.key = "last", .work = 1h}; }};
  const Locker* const first = world_.AddLocker(holder, habits);
  world_.Run(3s);
  const Locker* const second = world_.AddLocker(waiter, habits);
  world_.Run(chance().Between(0s, 2s));
  holder->Kill();
  pods_.pop_back();
  world_.Run(std::max(holder->take_over(), waiter->take_over()) + 3s);
  if (first->granted() != 1 || second->granted() != 1) {
    world_.checker.Fail("failover", "a dead member's lock is not passed on");
  }
  world_.Run(5s);
  world_.CheckShares(shards_, static_cast<int>(pods_.size()));
}

void Script::CleanUp() {
  for (Locker& locker : world_.lockers) locker.Quit();
  for (Worker& worker : world_.workers) worker.Quit();
  world_.Run(35s);
  for (const Pod& pod : pods_) {
    if (pod.sidecar->owes_replies()) {
      world_.checker.Fail("reply", pod.sidecar->identity() + " owes one");
    }
    pod.sidecar->Terminate();
  }
  world_.Run(1s);
  for (const auto& [name, object] : world_.server.objects()) {
    if (name.starts_with("g.runs.")) continue;
    world_.checker.Fail("garbage", name + " of " + object.holder + " is left");
  }
}

}  // namespace

RunResult RandomRun(std::uint64_t seed, bool faults_only) {
  return Script(seed).Play(faults_only);
}

}  // namespace tenure::group_sim
