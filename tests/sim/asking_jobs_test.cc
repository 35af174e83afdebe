// Jobs that ask once skip their work only for a pod that does it.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <optional>

#include "sidecar/daemon/server/decision.h"
#include "tests/sim/calm_world.h"
#include "tests/sim/checkers.h"

namespace tenure::sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

constexpr Duration kNeverStarts = 100h;

// The kubelet's part: the sidecar, its two hooks, and a script that asks once.
class JobPod {
 public:
  // `start`: from the end of the start hook to the query.
  JobPod(World* world, int node, Duration start)
      : scene_(world->scene()),
        node_(world->node(node)),
        start_(start),
        began_(scene_.now()) {
    node_.StartProcess();
    RunStartHook();
  }

  // The script ignores SIGTERM, as process 1 does.
  void Delete(Duration grace) {
    node_.Control({ControlRequest::Kind::kPodStopping},
                  [](const ControlReply&) {});
    scene_.queue.In(grace, [this] { node_.Drain(); });
    node_.SetOnStart([this](int) { node_.Crash(100h); });  // no restart
  }

  int status = 0;  // of the query

 private:
  template <typename Rule>
  bool Judge(Rule rule) {
    const auto snapshot = node_.Snapshot(0);
    const std::array leases{server::LeaseView{"lease", snapshot.get()}};
    server::BoardView view;
    view.leases = leases;
    view.now = node_.Now();
    return rule(view);
  }
  void RunStartHook() {
    const bool over = Judge([this](const server::BoardView& view) {
      return wait_.IsOver(view, scene_.now() - began_);
    });
    if (over) return scene_.queue.In(start_, [this] { Ask(); });
    scene_.queue.In(50ms, [this] { RunStartHook(); });
  }
  void Ask() {
    const bool decided = Judge(
        [](const server::BoardView& view) { return server::IsDecided(view); });
    const bool held = node_.Ask(0).value().certainty == Certainty::kHeld;
    status = held ? 200 : 409;
    if (!decided) status = 503;
  }

  Scene& scene_;
  SimNode& node_;
  const Duration start_;
  const TrueTime began_;
  server::DecisionWait wait_{30s};
};

class AskingJobs : public testing::TestWithParam<std::uint64_t> {
 protected:
  static constexpr int kPods = 3;

  AskingJobs() {
    Run(20s);
    for (int pod = 0; pod < kPods; ++pod) world_.node(pod).Crash(100h);
    Run(1min);
  }
  void TearDown() override {
    EXPECT_EQ(NoTwoHeldAtOnce(world_.history()), std::nullopt);
  }

  JobPod& Start(Duration start) {
    return pods_.emplace_back(&world_, static_cast<int>(pods_.size()), start);
  }
  JobPod& StartHolder(Duration start) {
    JobPod& pod = Start(start);
    RunUntilHeld(world_, kPods, -1, world_.scene().now() + 1min);
    return pod;
  }
  static bool Watches() { return GetParam() % 4 != 0; }
  void Run(Duration time) { world_.RunUntil(world_.scene().now() + time); }
  Duration UpTo(Duration most) {
    return world_.scene().chance.Between(100ms, most);
  }

 private:
  static WorldPlan Plan() {
    WorldPlan plan = CalmPlan(kPods, 1h);
    plan.seed = GetParam();
    plan.watch = Watches();
    plan.traits.applications.assign(kPods, Application::kNeverAsks);
    plan.traits.jobs_ask = plan.traits.ends_after_application = true;
    return plan;
  }

  World world_{Plan()};
  std::deque<JobPod> pods_;
};

TEST_P(AskingJobs, OfTwoThatStartTogetherOneWorksAndOneSkips) {
  const JobPod& one = Start(UpTo(55s));
  const JobPod& other = Start(UpTo(55s));
  Run(3min);
  EXPECT_EQ(std::min(one.status, other.status), 200);
  EXPECT_EQ(std::max(one.status, other.status), 409);
}

TEST_P(AskingJobs, WaitOutTheGracePeriodOfADeletedHolder) {
  JobPod& hung = StartHolder(1s);
  Run(1s + UpTo(10min));
  ASSERT_EQ(hung.status, 200);
  const Duration grace = GetParam() % 2 == 0 ? 30s : UpTo(4min);
  hung.Delete(grace);
  Run(UpTo(2s));
  const JobPod& next = Start(1s);
  Run(grace + 20s);
  EXPECT_EQ(next.status, 200);
}

// A kubelet often starts one pod before it begins to stop another.
TEST_P(AskingJobs, WaitForADeletedHolderWhoseHookRunsAfterTheirStart) {
  JobPod& hung = StartHolder(1s);
  Run(1s + UpTo(1min));
  ASSERT_EQ(hung.status, 200);
  const JobPod& next = Start(100ms);
  // Without a watch, what a pod reads may be a renew interval old.
  Run(Watches() ? 2900ms : 900ms);
  hung.Delete(30s);
  Run(50s);
  EXPECT_EQ(next.status, 200);
}

TEST_P(AskingJobs, OvertakeAHolderThatNeverStarts) {
  StartHolder(kNeverStarts);
  Run(GetParam() % 2 == 0 ? 0s : UpTo(2min));
  const JobPod& next = Start(UpTo(20s));
  Run(90s);
  EXPECT_EQ(next.status, 200);
}

TEST_P(AskingJobs, OvertakeTwoOfThem) {
  StartHolder(kNeverStarts);
  Start(kNeverStarts);
  const JobPod& next = Start(UpTo(20s));
  Run(160s);
  EXPECT_EQ(next.status, 200);
}

// Its pod lives on, and its sidecar acquires the free lease.
TEST_P(AskingJobs, DoNotSkipForAPodThatHasSkipped) {
  JobPod& first = StartHolder(1s);
  const JobPod& skipped = Start(1s);
  Run(10s);
  ASSERT_EQ(skipped.status, 409);
  first.Delete(0s);
  Run(20s);
  const JobPod& next = Start(1s);
  Run(90s);
  EXPECT_EQ(next.status, 200);
}

INSTANTIATE_TEST_SUITE_P(Seeds, AskingJobs,
                         testing::Range<std::uint64_t>(1, 21));

}  // namespace
}  // namespace tenure::sim
