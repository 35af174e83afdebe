// Shards whose work fails in one pod, in all pods, or for one shard only.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/group_sim/random_run.h"
#include "tests/group_sim/world.h"

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)
using testing::IsEmpty;
using testing::SizeIs;
// Whether the work of a shard fails in a pod.
using Fault = std::function<bool(int pod, std::int32_t shard)>;

bool Everything(int /*pod*/, std::int32_t /*shard*/) { return true; }
bool Nothing(int /*pod*/, std::int32_t /*shard*/) { return false; }

// Workers at the default timings.
class Workers {
 public:
  Workers(int pods, std::int32_t shards, std::uint64_t seed = 1)
      : world_(seed), shards_(shards) {
    for (int i = 0; i < pods; ++i) Join();
    world_.Run(1min);
  }
  ~Workers() {
    EXPECT_THAT(world_.checker.violations(), IsEmpty());
    if (std::getenv("TENURE_SIM_TRACE") != nullptr) world_.PrintWrites();
  }

  void Join(std::int32_t max_shards = 0) {
    SidecarSettings settings;
    settings.max_shards = max_shards;
    Worker* const worker =
        world_.AddWorker(world_.AddSidecar(settings), shards_, 100ms);
    worker->Break([this, pod = pods() - 1](std::int32_t shard) {
      return fault_(pod, shard);
    });
    world_.Run(1s);
  }
  // The shards that run notice it within `spread`.
  void Set(Fault fault, Duration spread = 1s) {
    fault_ = std::move(fault);
    for (Worker& worker : world_.workers) worker.NoticeFaults(spread);
  }
  std::int64_t MovesIn(Duration length) {
    const std::int64_t before = world_.checker.count("shardGranted");
    world_.Run(length);
    return world_.checker.count("shardGranted") - before;
  }
  // The shards that a pod could run, and that never do in the next `length`.
  std::set<std::int32_t> StalledFor(Duration length) {
    std::set<std::int32_t> stalled;
    for (std::int32_t shard = 0; shard < shards_; ++shard) {
      for (int pod = 0; pod < pods(); ++pod) {
        if (!fault_(pod, shard)) stalled.insert(shard);
      }
    }
    for (; length > 0s; length -= 1s) {
      world_.Run(1s);
      for (const Worker& worker : world_.workers) {
        for (const std::int32_t shard : worker.Working()) stalled.erase(shard);
      }
    }
    return stalled;
  }
  std::vector<std::set<std::int32_t>> Working() const {
    std::vector<std::set<std::int32_t>> working;
    working.reserve(world_.workers.size());
    for (const Worker& one : world_.workers) working.push_back(one.Working());
    return working;
  }
  std::int64_t Failing() const {
    std::int64_t failing = 0;
    for (const Sidecar& pod : world_.sidecars) {
      failing += pod.stats().shards_failing;
    }
    return failing;
  }
  // A line for each pod, with an x for each shard that fails there.
  std::string Faults() const {
    std::string text;
    for (int pod = 0; pod < pods(); ++pod) {
      for (std::int32_t shard = 0; shard < shards_; ++shard) {
        text += fault_(pod, shard) ? 'x' : '.';
      }
      text += '\n';
    }
    return text;
  }
  // The limit that docs/concepts/guarantees.md states.
  bool MayStall(std::int32_t shard) const {
    int failing_pairs = 0;
    int able_pods = 0;
    for (int pod = 0; pod < pods(); ++pod) {
      able_pods += fault_(pod, shard) ? 0 : 1;
      for (std::int32_t any = 0; any < shards_; ++any) {
        failing_pairs += fault_(pod, any) ? 1 : 0;
      }
    }
    return able_pods == 1 && 2 * failing_pairs > pods() * shards_;
  }
  void ExpectEvenShares() { world_.CheckShares(shards_, pods()); }
  int pods() const { return static_cast<int>(world_.workers.size()); }
  World& world() { return world_; }

 private:
  World world_;
  const std::int32_t shards_;
  Fault fault_ = &Nothing;
};

TEST(ABrokenPod, LosesItsShardsSoonAndIsTriedEverMoreRarely) {
  Workers group(3, 64);
  group.Set([](int pod, std::int32_t) { return pod == 1; });
  EXPECT_THAT(group.StalledFor(10s), IsEmpty());
  group.world().Run(4min);
  EXPECT_THAT(group.Working(),
              testing::ElementsAre(SizeIs(32), IsEmpty(), SizeIs(32)));
  EXPECT_EQ(group.MovesIn(6min), 0);
}

TEST(ABrokenPod, GetsItsShareAgainOnceItIsRepaired) {
  Workers group(2, 8);
  group.Set([](int pod, std::int32_t) { return pod == 1; });
  group.world().Run(90s);
  ASSERT_THAT(group.Working().at(1), IsEmpty());
  group.Set(&Nothing);
  group.world().Run(2min);
  group.ExpectEvenShares();
}

TEST(ABrokenPod, HandsEverythingToTheFirstHealthyOne) {
  Workers group(1, 12);
  group.Set([](int pod, std::int32_t) { return pod == 0; });
  group.world().Run(10min);
  group.Join();
  EXPECT_THAT(group.StalledFor(65s), IsEmpty());
}

TEST(ABrokenShard, MovesRarelyAndDisturbsNoOther) {
  for (const int pods : {2, 3, 10}) {
    Workers group(pods, 4 * pods);
    group.Set([](int, std::int32_t shard) { return shard == 5; });
    group.world().Run(2s);
    const auto working = group.Working();
    group.world().Run(3min);
    // Each pod tries it again every four to six minutes.
    EXPECT_LE(group.MovesIn(1h), 15 * pods);
    EXPECT_EQ(group.Working(), working);
    EXPECT_EQ(group.Failing(), 1);
  }
}

TEST(ABrokenShard, DoesNotKeepAJoiningPodFromItsShare) {
  Workers group(2, 12);
  group.Set([](int, std::int32_t shard) { return shard == 5; });
  group.world().Run(3min);
  group.Join();
  group.world().Run(1min);
  EXPECT_THAT(group.Working(), testing::Each(SizeIs(testing::Ge(3))));
}

TEST(ABrokenShard, LeavesNoPodIdleWhileAnotherRunsTwo) {
  for (const int pods : {2, 3, 4}) {
    for (std::int32_t broken = 0; broken <= pods; ++broken) {
      SCOPED_TRACE(testing::Message() << pods << " pods, shard " << broken);
      Workers group(pods, pods + 1);
      group.Set([broken](int, std::int32_t shard) { return shard == broken; });
      group.world().Run(5min);
      const auto working = group.Working();
      EXPECT_THAT(working, testing::Each(SizeIs(1)));
      group.world().Run(10min);
      EXPECT_EQ(group.Working(), working);
    }
  }
}

TEST(AFaultOfAllPods, MovesNothingIfItIsShort) {
  for (const Duration spread : {1s, 10s}) {
    Workers group(3, 12);
    group.Set(&Everything, spread);
    EXPECT_EQ(group.MovesIn(1min), 0);
    group.Set(&Nothing);
    EXPECT_EQ(group.MovesIn(2min), 0);
    EXPECT_EQ(group.Failing(), 0);
  }
}

TEST(AFaultOfAllPods, MovesAtMostOneShardInFiveSecondsIfItLasts) {
  Workers group(4, 32);
  group.Set(&Everything);
  EXPECT_LE(group.MovesIn(10min), 10min / 5s);
}

TEST(AFaultOfAllPods, GivesAJoiningPodOnlyItsShare) {
  Workers group(3, 12);
  group.Set(&Everything);
  group.world().Run(5s);
  group.Join();
  EXPECT_EQ(group.MovesIn(50s), 3);
  group.ExpectEvenShares();
}

TEST(AFaultOfAllPods, PilesNoShardsUpWhileThePodsTakeTurns) {
  std::int64_t sum_of_peaks = 0;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Workers group(3, 12, seed);
    group.Set(&Everything);
    group.world().Run(5min);
    group.Join();
    std::int64_t peak = 0;
    for (int second = 0; second < 300; ++second) {
      group.world().Run(1s);
      peak = std::max(peak, group.world().sidecars.back().stats().shards_held);
    }
    EXPECT_LT(peak, 12) << "seed " << seed;
    sum_of_peaks += peak;
  }
  // On average, less than twice its share. One run in five reaches that.
  EXPECT_LT(sum_of_peaks, 5 * 6);
}

auto Seeds() {
  const std::uint64_t only = NumberIn("TENURE_GROUP_SEED", 0);
  const std::uint64_t count =
      NumberIn("TENURE_GROUP_SEEDS", kDefaultSeeds) / 10;
  return only != 0 ? std::views::iota(only, only + 1)
                   : std::views::iota(std::uint64_t{1}, count + 1);
}

void ExpectFewExcused(std::uint64_t excused, const char* reason) {
  std::cout << "runs judged: " << Seeds().size() << "; " << reason << ": "
            << excused << "\n";
  EXPECT_LE(excused, Seeds().size() / 100);
}

int Draw(sim::Chance* chance, int least, int most) {
  return static_cast<int>(chance->Between(least, most));
}

TEST(AFaultOfAllPods, LeavesEvenSharesAMinuteAfterItEnds) {
  std::uint64_t excused = 0;
  for (const std::uint64_t seed : Seeds()) {
    SCOPED_TRACE("TENURE_GROUP_SEED=" + std::to_string(seed));
    sim::Chance chance(seed);
    const int pods = Draw(&chance, 2, 5);
    Workers group(pods, Draw(&chance, 1, 24), seed);
    const int every = Draw(&chance, 1, 2);
    group.Set([every](int, std::int32_t shard) { return shard % every == 0; },
              chance.LongTail(2s, 20s));
    group.world().Run(chance.LongTail(30s, 8min));
    const bool joins = chance.Permille(400);
    if (joins) group.Join();
    group.world().Run(chance.Between(0s, 40s));
    group.Set(&Nothing);
    group.world().Run(1min);
    // A new pod has not seen the earlier turns, so it may deal a shard to
    // another pod than the others do. Taking that shard late restarts the
    // rebalance delay.
    if (joins && group.MovesIn(30s) > 0) ++excused;
    group.ExpectEvenShares();
  }
  ExpectFewExcused(excused, "given 90 s, since a pod had joined");
}

Fault DrawFault(sim::Chance* chance) {
  const std::uint64_t pods = chance->Next() & chance->Next();
  const std::uint64_t shards = chance->Next() & chance->Next();
  const std::uint64_t pairs = chance->Next();
  const int kind = Draw(chance, 0, 4);
  return [=](int pod, std::int32_t shard) {
    const auto has = [](std::uint64_t set, int bit) {
      return (set >> (static_cast<unsigned>(bit) % 64U) & 1U) != 0;
    };
    return kind == 0 || (kind != 1 && has(pods, pod)) ||
           (kind != 2 && has(shards, shard)) ||
           (kind == 4 && has(pairs, shard * 7 + pod));
  };
}

TEST(AnyHistoryOfFaults, RunsEachShardThatAPodCanRunWithinFiveMinutes) {
  std::uint64_t excused = 0;
  for (const std::uint64_t seed : Seeds()) {
    SCOPED_TRACE("TENURE_GROUP_SEED=" + std::to_string(seed));
    sim::Chance chance(seed);
    const int pods = Draw(&chance, 2, 5);
    Workers group(pods, Draw(&chance, 1, 16), seed);
    for (int phase = Draw(&chance, 1, 3); phase > 0; --phase) {
      group.Set(DrawFault(&chance));
      group.world().Run(chance.LongTail(30s, 6min));
      if (chance.Permille(200)) group.Join();
    }
    group.Set(DrawFault(&chance));
    const std::set<std::int32_t> stalled = group.StalledFor(5min);
    if (stalled.empty()) continue;
    ++excused;
    const std::set<std::int32_t> still_stalled = group.StalledFor(5min);
    for (const std::int32_t shard : stalled) {
      EXPECT_TRUE(group.MayStall(shard) && !still_stalled.contains(shard))
          << "shard " << shard << " of\n"
          << group.Faults();
    }
  }
  ExpectFewExcused(excused, "given ten minutes, since most work failed");
}

TEST(MaxShards, SmallPodsThatStartInTurnEndWithEqualShares) {
  Workers workers(0, 32);
  for (int i = 0; i < 4; ++i) {
    workers.Join(12);
    workers.world().Run(4s);
    EXPECT_THAT(workers.Working(), testing::Each(SizeIs(testing::Le(12))));
  }
  workers.world().Run(1min);
  workers.ExpectEvenShares();
}

TEST(MaxShards, AFailingShardStaysWhileNoOtherPodHasRoom) {
  Workers workers(0, 4);
  workers.Join(2);
  workers.Join(2);
  workers.Set([](int pod, std::int32_t /*shard*/) { return pod == 0; });
  EXPECT_EQ(workers.MovesIn(6min), 0);
  workers.Join(2);
  EXPECT_THAT(workers.StalledFor(5min), IsEmpty());
}

TEST(MaxShards, AnyLimitsSettleWithAllTheShardsThatFit) {
  for (const std::uint64_t seed : Seeds()) {
    SCOPED_TRACE("TENURE_GROUP_SEED=" + std::to_string(seed));
    sim::Chance chance(seed);
    const auto shards = static_cast<std::int32_t>(chance.Between(1, 24));
    Workers workers(0, shards, seed);
    std::int32_t room = 0;
    for (auto i = chance.Between(1, 5); i > 0; --i) {
      const auto limit = static_cast<std::int32_t>(chance.Between(0, 8));
      room += limit == 0 ? shards : limit;
      workers.Join(limit);
      workers.world().Run(chance.Between(0s, 20s));
    }
    workers.Set(&Everything);
    workers.world().Run(chance.Between(0s, 4min));
    workers.Set(&Nothing);
    workers.world().Run(4min);
    EXPECT_EQ(workers.MovesIn(2min), 0);
    EXPECT_THAT(workers.StalledFor(1s), SizeIs(std::max(0, shards - room)));
  }
}

}  // namespace
}  // namespace tenure::group_sim
