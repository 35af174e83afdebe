// Rollouts of shard workers, under a model of Kubernetes' controllers. A
// release that finishes in a plain workload has to finish, and one that crashes
// has to leave the old pods working.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <ostream>
#include <set>
#include <string>

#include "tests/group_sim/worker_pod.h"
#include "tests/group_sim/world.h"

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

constexpr Duration kForGood = Duration::max();

struct Shape {
  const char* name;
  int replicas;
  std::int32_t shards;
  int surge = 1;
  int unavailable = 0;
  std::int32_t max_shards = 0;
  bool stateful = false;  // a pod is created once its predecessor is gone

  friend void PrintTo(const Shape& shape, std::ostream* out) {
    *out << shape.name;
  }
};

class ShardRollout : public testing::TestWithParam<Shape> {
 protected:
  ~ShardRollout() override {
    EXPECT_THAT(world_.checker.violations(), testing::IsEmpty());
  }

  static const Shape& shape() { return GetParam(); }
  static Release Good(const std::string& name) {
    return {name, shape().shards, shape().max_shards};
  }
  static Release Crashing(const std::string& name, TrueTime until = kForGood) {
    Release release = Good(name);
    release.crashes_until = until;
    return release;
  }
  static Release Slow(const std::string& name, Duration warm_up) {
    Release release = Good(name);
    release.warm_up = warm_up;
    return release;
  }

  void Install(const Release& release) {
    ASSERT_LT(RollOut(release, 1h), 3600);
    Pass(2min);
  }
  // The seconds until all pods are of `release` and available; at most `limit`.
  std::int64_t RollOut(const Release& release, Duration limit) {
    release_ = release;
    idle_.clear();
    longest_idle_ = idle_seconds_ = 0;
    std::int64_t passed = 0;
    for (; passed < limit / 1s && !Finished(); ++passed) Pass(1s);
    return passed;
  }
  void Pass(Duration length) {
    for (; length > 0s; length -= 1s) {
      Reconcile();
      world_.Run(1s);
      Observe();
    }
  }

  int Count(const std::string& name, bool available = false) const {
    return static_cast<int>(
        std::ranges::count_if(pods_, [&](const WorkerPod& pod) {
          return !pod.deleted() && (!available || IsAvailable(pod)) &&
                 (name.empty() || pod.release().name == name);
        }));
  }
  int Sum(int (WorkerPod::*count)() const) const {
    int sum = 0;
    for (const WorkerPod& pod : pods_) sum += (pod.*count)();
    return sum;
  }
  bool AllWork() const { return std::ssize(Working()) == release_.shards; }
  void ExpectStalled() {
    EXPECT_GE(Count("a"), shape().replicas - shape().unavailable);
    for (int i = 0; i < 600 && !AllWork(); ++i) Pass(1s);
    EXPECT_TRUE(AllWork());
  }
  // The most new pods that exist while none is available.
  static int Tried() { return shape().surge + shape().unavailable; }

  World world_{1};
  std::deque<WorkerPod> pods_;
  int replicas_ = shape().replicas;
  std::int64_t min_ready_seconds_ = 0;
  // Since the last rollout began: of any shard, and the sum over all.
  std::int64_t longest_idle_ = 0;
  std::int64_t idle_seconds_ = 0;

 private:
  bool IsAvailable(const WorkerPod& pod) const {
    return ready_for_.contains(&pod) &&
           ready_for_.at(&pod) > min_ready_seconds_;
  }
  bool Finished() const {
    return Count("") == replicas_ && Count(release_.name, true) == replicas_;
  }
  std::set<std::int32_t> Working() const {
    std::set<std::int32_t> working;
    for (const WorkerPod& pod : pods_) working.merge(pod.Working());
    return working;
  }

  // Old pods that are not available go first, and then the newest.
  void Reconcile() {
    const auto leaves = [](const WorkerPod& pod) {
      return pod.deleted() && !pod.gone();
    };
    while (Count("") < replicas_ + shape().surge &&
           Count(release_.name) < replicas_ &&
           !(shape().stateful && std::ranges::any_of(pods_, leaves))) {
      SidecarSettings settings;
      settings.max_shards = release_.max_shards;
      if (release_.has_trials) settings.revision = release_.name;
      pods_.emplace_back(&world_, world_.AddSidecar(settings), release_);
    }
    const int least = replicas_ - shape().unavailable;
    for (const bool available : {false, true}) {
      for (auto pod = pods_.rbegin(); pod != pods_.rend(); ++pod) {
        const int starting = Count(release_.name) - Count(release_.name, true);
        if (!pod->deleted() && pod->release().name != release_.name &&
            IsAvailable(*pod) == available &&
            (available ? Count("", true) : Count("") - starting) > least) {
          pod->Quit();
        }
      }
    }
  }
  void Observe() {
    for (const WorkerPod& pod : pods_) {
      ready_for_[&pod] = pod.IsReady() ? ready_for_[&pod] + 1 : 0;
    }
    const std::set<std::int32_t> working = Working();
    for (std::int32_t shard = 0; shard < release_.shards; ++shard) {
      idle_[shard] = working.contains(shard) ? 0 : idle_[shard] + 1;
      longest_idle_ = std::max(longest_idle_, idle_[shard]);
      idle_seconds_ += idle_[shard] > 0 ? 1 : 0;
    }
  }

  Release release_;
  std::map<const WorkerPod*, std::int64_t> ready_for_;  // seconds
  std::map<std::int32_t, std::int64_t> idle_;           // seconds, by shard
};

TEST_P(ShardRollout, AHealthyReleaseNeedsOneProof) {
  Install(Good("a"));
  EXPECT_LE(RollOut(Good("b"), 1h), 20 + 9 * shape().replicas);
  EXPECT_LE(longest_idle_, 2);
  Pass(2min);
  world_.CheckShares(shape().shards, shape().replicas);
  EXPECT_LE(RollOut(Good("a"), 1h), 20 + 9 * shape().replicas);
}

TEST_P(ShardRollout, ACommandThatLingersIdlesNoShardForLong) {
  Release release = Good("a");
  Install(release);
  // Its own first installation would wait for a move, as a scale-up does.
  for (WorkerPod& pod : pods_) pod.Linger();
  release.lingers = true;
  for (const char* const name : {"b", "c"}) {
    release.name = name;
    EXPECT_LE(RollOut(release, 1h), 60 + 45 * shape().replicas);
    // A StatefulSet's rollout ends with moves between its new pods.
    if (shape().stateful) continue;
    Pass(5min);
    EXPECT_LE(longest_idle_, 40) << name;
  }
}

TEST_P(ShardRollout, AScaleUpKillsNoTask) {
  replicas_ = 1;
  Release release = Good("a");
  release.lingers = true;
  Install(release);
  replicas_ = shape().replicas + 1;
  Pass(10min);
  EXPECT_EQ(Sum(&WorkerPod::kills), 0);
  EXPECT_EQ(Count("a", true), replicas_);
}

TEST_P(ShardRollout, ACrashingReleaseStallsUntilTheRollback) {
  Install(Good("a"));
  EXPECT_EQ(RollOut(Crashing("b"), 1h), 3600);
  ExpectStalled();
  // Each new pod has had five tries of one shard.
  EXPECT_LE(idle_seconds_, 60 * Tried());
  EXPECT_LE(RollOut(Good("a"), 1h), 10);
  Pass(5s);
  EXPECT_TRUE(AllWork());
}

TEST_P(ShardRollout, AFixFollowsACrashingRelease) {
  Install(Good("a"));
  RollOut(Crashing("b"), 3min);
  EXPECT_LE(RollOut(Good("c"), 1h), 20 + 9 * shape().replicas);
}

TEST_P(ShardRollout, AFixFollowsABadFirstInstallation) {
  RollOut(Crashing("a"), 3min);
  EXPECT_LE(RollOut(Slow("b", kForGood), 3min), 180);
  EXPECT_LT(RollOut(Good("c"), 1h), 660);
}

TEST_P(ShardRollout, ACrashAfterTheProofStallsWithinMinReadySeconds) {
  Install(Good("a"));
  min_ready_seconds_ = 60;
  Release release = Crashing("b");
  release.crashes_after = 20s;
  EXPECT_EQ(RollOut(release, 10min), 600);
  EXPECT_GE(Count("a"), shape().replicas - shape().unavailable);
}

TEST_P(ShardRollout, ADependencyThatIsFiveMinutesLateMeetsTheProgressDeadline) {
  Install(Good("a"));
  EXPECT_LT(RollOut(Crashing("b", world_.queue.now() + 5min), 1h), 600);
}

TEST_P(ShardRollout, AFirstInstallationWaitsForItsDependency) {
  EXPECT_LT(RollOut(Crashing("a", 5min), 1h), 600);
}

TEST_P(ShardRollout, ASlowStartIsNotInterrupted) {
  Install(Good("a"));
  EXPECT_LT(RollOut(Slow("b", 7min), 2h), (shape().replicas + 1) * 450);
  Release longer = Slow("c", 25min);
  longer.startup_allowance = 30min;
  Pass(30min);
  EXPECT_LT(RollOut(longer, 8h), (shape().replicas + 1) * 1530);
}

TEST_P(ShardRollout, AFirstInstallationMayOutlastTheTimeout) {
  EXPECT_LT(RollOut(Slow("a", 15min), 1h), 2000);
}

TEST_P(ShardRollout, AReleaseThatIsNeverReadyGetsTenMinutesEverMoreRarely) {
  Install(Good("a"));
  RollOut(Slow("b", kForGood), 590s);
  EXPECT_GE(longest_idle_, 570);
  Pass(4h);
  EXPECT_LE(idle_seconds_, 3 * 610 * Tried());
  ExpectStalled();
}

TEST_P(ShardRollout, AStartupProbeThatNeverPassesIsTriedEverMoreRarely) {
  Install(Good("a"));
  Release release = Slow("b", kForGood);
  release.startup_allowance = 1min;
  RollOut(release, 2h);
  EXPECT_LE(idle_seconds_, 5 * 65 * Tried());
  ExpectStalled();
}

TEST_P(ShardRollout, ReadinessNeverMovesAShardFromAProvenRevision) {
  Install(Slow("a", 1s));
  RollOut(Crashing("b"), 45min);
  for (WorkerPod& pod : pods_) {
    if (pod.release().name == "a") pod.TurnUnready();
  }
  const std::int64_t moves = world_.checker.count("shardGranted");
  Pass(12min);
  EXPECT_EQ(world_.checker.count("shardGranted"), moves);
}

TEST_P(ShardRollout, OneBrokenShardDoesNotBlockAGoodRelease) {
  if (shape().shards == 1) GTEST_SKIP() << "nothing else would work";
  Release release = Good("a");
  release.broken_shard = 1;
  Install(release);
  release.name = "b";
  EXPECT_LT(RollOut(release, 1h), 600);
}

TEST_P(ShardRollout, TheCountChanges) {
  Install(Slow("a", 1s));
  Release release = Slow("b", 1s);
  release.shards += 1;
  EXPECT_LE(RollOut(release, 1h), 30 + 9 * shape().replicas);
  Pass(2min);
  EXPECT_TRUE(AllWork());
}

TEST_P(ShardRollout, WorkersWithoutTrialsComeAndGo) {
  Release client = Good("a");
  client.has_trials = false;
  Install(client);
  client.name = "b";
  EXPECT_LE(RollOut(client, 1h), 9 * shape().replicas);
  EXPECT_LE(RollOut(Good("c"), 1h), 55 + 9 * shape().replicas);
  Pass(2min);
  EXPECT_LE(RollOut(client, 1h), 9 * shape().replicas);
  Pass(2min);
  world_.CheckShares(shape().shards, shape().replicas);
}

INSTANTIATE_TEST_SUITE_P(
    Shapes, ShardRollout,
    testing::Values(Shape{"OneReplica", 1, 4}, Shape{"OneShard", 1, 1},
                    Shape{"ThreeReplicas", 3, 8}, Shape{"FewShards", 3, 4},
                    Shape{"AsManyShardsAsPods", 2, 2},
                    Shape{"MorePodsThanShards", 3, 1},
                    Shape{"EightReplicas", 8, 32, 2, 2},
                    Shape{"NoSurge", 3, 8, 0, 1},
                    Shape{"MaxShards", 3, 9, 1, 0, 4},
                    Shape{"StatefulSet", 3, 8, 0, 1, 0, true},
                    Shape{"StatefulSetOfOneShard", 3, 1, 0, 1, 0, true}),
    testing::PrintToStringParamName());

}  // namespace
}  // namespace tenure::group_sim
