// Seeded runs of a scheduled job under faults. The product breaks no rule, and
// each seeded bug breaks one.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/group/canary.h"
#include "tests/group_sim/conditions.h"
#include "tests/group_sim/golden_digests.h"
#include "tests/group_sim/random_run.h"
#include "tests/group_sim/scheduled_replica.h"
#include "tests/sim/conditions.h"

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

class ScheduleRun {
 public:
  explicit ScheduleRun(std::uint64_t seed) : world_(seed) {}

  RunResult Play() {
    Deploy("@every 20s");
    for (auto i = world_.chance.Between(1, 4); i > 0; --i) {
      pods_.push_back(NewPod());
    }
    if (world_.chance.Permille(300)) AddPlainLocker();
    world_.Run(3s);
    listed_from_ = ledger_.now();
    InjectFaults();
    Recover();
    if (std::getenv("TENURE_SIM_TRACE") != nullptr) world_.PrintWrites();
    return {world_.checker.violations(), world_.checker.counts(),
            world_.digest.value()};
  }

 private:
  using Fault = std::function<void(ScheduledReplica**, Duration)>;

  TrueTime now() const { return world_.queue.now(); }

  void Deploy(const std::string& schedule) {
    sim::Chance& chance = world_.chance;
    spec_ = SpecOf({{"schedule", schedule},
                    {"retries", chance.Permille(500) ? "0" : "2"},
                    {"resumes", chance.Permille(300) ? "0" : "5"},
                    {"retryPause", "1s"},
                    {"overdueAfter", "30s"},
                    {"startDeadline", chance.Permille(500) ? "10s" : "none"}});
  }

  ScheduledReplica::Work NextWork() {
    sim::Chance& chance = world_.chance;
    if (calm_) return {chance.Between(10ms, 3s), 0, false};
    return {chance.LongTail(2s, 50s), chance.Permille(200) ? 1 : 0,
            chance.Permille(500)};
  }

  ScheduledReplica* NewReplica(Sidecar* sidecar) {
    return &replicas_.emplace_back(
        &world_, &ledger_, sidecar,
        ScheduledReplica::Habits{spec_, [this] { return NextWork(); },
                                 world_.chance.Permille(500)});
  }

  ScheduledReplica* NewPod() { return NewReplica(world_.AddSidecar()); }

  // It takes the job's key as a plain lock.
  void AddPlainLocker() {
    world_.checker.Count("plainLocker");
    world_.AddLocker(world_.AddSidecar(),
                     {[] { return Job{.key = kJobKey, .work = 300ms}; }});
  }

  void RollOut() {
    for (ScheduledReplica*& pod : pods_) {
      ScheduledReplica* const old = std::exchange(pod, NewPod());
      world_.Run(world_.chance.Between(0s, 8s));
      old->Terminate();
    }
  }

  void SetClock(Sidecar* sidecar, Duration length) {
    const Duration by = world_.chance.Permille(500)
                            ? world_.chance.Between(-30s, 30s)
                            : world_.chance.Between(-48h, 48h);
    sidecar->clock().StepWall(now(), by);
    world_.queue.In(2 * length, [this, sidecar, by] {
      sidecar->clock().StepWall(now(), -by);
    });
  }

  std::vector<std::pair<const char*, Fault>> PodFaults() {
    return {
        {"wrongClock",
         [this](auto p, auto d) { SetClock((*p)->sidecar(), d); }},
        {"startsWithWrongClock",
         [this](auto p, auto d) {
           std::exchange(*p, NewPod())->Terminate();
           SetClock((*p)->sidecar(), d);
         }},
        {"podKilled",
         [this](auto p, auto) {
           (*p)->sidecar()->Kill();
           std::exchange(*p, NewPod())->Kill();
         }},
        {"applicationKilled",
         [this](auto p, auto) {
           (*p)->Kill();
           *p = NewReplica((*p)->sidecar());
         }},
        {"podFrozen",
         [](auto p, auto d) {
           (*p)->Freeze(d);
           (*p)->sidecar()->Freeze(d, 0s);
         }},
        {"rollout", [this](auto, auto) { RollOut(); }},
        {"shortLivedPods",
         [this](auto, auto d) {
           for (ScheduledReplica* const pod : pods_) pod->Terminate();
           world_.Run(d);
           for (ScheduledReplica*& pod : pods_) pod = NewPod();
         }},
        {"scheduleEdited",
         [this](auto, auto) {
           edited_ = true;
           Deploy("@every " + std::to_string(world_.chance.Between(13, 29)) +
                  "s");
           RollOut();
         }},
    };
  }

  std::vector<std::pair<const char*, Fault>> ServerFaults() {
    const auto link = [this](TrueTime LinkFaults::* fault) -> Fault {
      return [this, fault](auto p, auto d) {
        (*p)->sidecar()->link().faults().*fault = now() + d;
      };
    };
    return {
        {"partition", link(&LinkFaults::no_requests)},
        {"responsesCut", link(&LinkFaults::no_responses)},
        {"recordsCut", link(&LinkFaults::only_renewals)},
        {"watchStalled", link(&LinkFaults::watch_stalled)},
        {"forbidden", [this](auto, auto d) { Forbid(&world_, d); }},
        {"outage", [this](auto, auto d) { WorkThroughOutage(&world_, d); }},
        {"quotaFull",
         [this](auto, auto d) {
           world_.server.SetQuota(world_.server.quota_used());
           world_.queue.In(d, [this] { world_.server.SetQuota(SIZE_MAX); });
         }},
        {"restore",
         [this](auto, auto d) {
           const Server::Backup backup = world_.server.Save();
           world_.Run(d);
           ledger_.OnRestore();
           world_.Restore(backup, true);
           restored_ = true;
         }},
    };
  }

  void InjectFaults() {
    sim::Chance& chance = world_.chance;
    auto all = PodFaults();
    for (auto& fault : ServerFaults()) all.push_back(std::move(fault));
    decltype(all) kinds;
    for (auto i = chance.Between(1, 5); i > 0; --i) {
      kinds.push_back(all.at(chance.Next() % all.size()));
    }
    world_.mishap_permille = std::array{0, 20, 100, 300}.at(chance.Next() % 4);
    while (now() < 200s) {
      world_.Run(chance.Between(0s, 20s));
      const auto& [name, inject] = kinds.at(chance.Next() % kinds.size());
      world_.checker.Count(name);
      const Duration length = chance.LongTail(8s, 35s);
      inject(&pods_.at(chance.Next() % pods_.size()), length);
    }
  }

  void Recover() {
    calm_ = true;
    world_.mishap_permille = 0;
    world_.Run(120s);
    const WallTime from = ledger_.now();
    world_.Run(70s);
    const WallTime to = ledger_.now();
    world_.Run(10s);
    ledger_.CheckAllDone(*spec_, from, to);
    // An edit and a restore may each leave firings out of the list.
    if (!edited_ && !restored_) {
      ledger_.CheckNoneSilent(*spec_, listed_from_, to);
    }
    const group::JobRecord& record =
        *world_.server.objects().at(GroupNames().Job(kJobKey)).job;
    if (group::OverdueAt(record) <= ledger_.now() ||
        record.schedule != spec_->schedule.expression()) {
      world_.checker.Fail("overdue", "a healthy job has the wrong due time");
    }
  }

  World world_;
  FiringLedger ledger_{&world_};
  std::shared_ptr<const cron::JobSpec> spec_;
  std::deque<ScheduledReplica> replicas_;
  std::vector<ScheduledReplica*> pods_;
  WallTime listed_from_;
  bool calm_ = false;
  bool edited_ = false;
  bool restored_ = false;
};

TEST(ScheduleSim, EveryRuleHoldsUnderFaults) {
  const std::uint64_t only = NumberIn("TENURE_GROUP_SEED", 0);
  const std::uint64_t seeds = NumberIn("TENURE_GROUP_SEEDS", kDefaultSeeds);
  const std::uint64_t runs =
      only != 0 ? 1 : std::max(std::min<std::uint64_t>(seeds, 150), seeds / 10);
  std::map<std::string, std::int64_t> totals;
  int failed = 0;
  for (std::uint64_t i = 1; i <= runs && failed < 10; ++i) {
    const std::uint64_t seed = only != 0 ? only : sim::SearchSeed(i);
    const RunResult result = ScheduleRun(seed).Play();
    for (const auto& [what, count] : result.counts) totals[what] += count;
    if (result.violations.empty()) continue;
    ++failed;
    ADD_FAILURE() << "TENURE_GROUP_SEED=" << seed << " "
                  << testing::PrintToString(result.violations);
  }
  std::cout << runs << " runs: " << testing::PrintToString(totals) << "\n";
  if (runs < 100 || failed > 0) return;
  for (const char* const what :
       {"laterAttempt", "attemptLostItsGrant", "firingWithoutWork",
        "wrongClock", "shortLivedPods", "scheduleEdited", "restore",
        "plainLocker"}) {
    EXPECT_GE(totals[what], 10) << what;
  }
}

TEST(ScheduleSim, SeedsGiveTheirRecordedOutput) {
  ExpectGoldenDigests(
      TENURE_SOURCE_DIR "/tests/group_sim/schedule_digests.txt",
      [](std::uint64_t seed) { return ScheduleRun(seed).Play(); });
}

TEST(ScheduleSim, EachSeededBugIsCaught) {
  for (const auto& [canary, checker] :
       {std::pair{group::Canary::kFiresUndeclared, "undeclared"},
        std::pair{group::Canary::kKeepsMark, "repeat"},
        std::pair{group::Canary::kTrustsOwnClock, "early"}}) {
    group::released_canary = canary;
    bool caught = false;
    for (std::uint64_t seed = 1; seed <= 200 && !caught; ++seed) {
      for (const std::string& found : ScheduleRun(seed).Play().violations) {
        caught = caught || found.starts_with(checker);
      }
    }
    EXPECT_TRUE(caught) << checker;
  }
  group::released_canary = group::Canary::kNone;
}

}  // namespace
}  // namespace tenure::group_sim
