// Pods that run jobs without a break take turns at a lease, also if their
// requests take longer than the jobs.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/caller.h"
#include "tests/sim/calm_world.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr int kContestants = 3;

struct Contest {
  int round_trip_ms = 0;  // of all pods
  int admission_ms = 0;
  int further_ms = 0;  // the last pod's extra round trip
  int job_ms = 0;
  bool once = false;
  bool client = false;
  Duration timeout = minutes(30);
  // The last pod waits for only 2 s at a time, and then pauses for 1 s.
  bool last_retries = false;
};

struct JobStart {
  int pod = 0;
  TrueTime asked{0};
  TrueTime started{0};
};

// Repeats `tenure exec`, with the pause that starting a process takes.
class BusyPod {
 public:
  BusyPod(World* world, int pod, const Contest& contest, TrueTime from)
      : world_(world), pod_(pod), contest_(contest), next_at_(from) {}

  void Step(std::vector<JobStart>* starts) {
    if (!exec_) {
      if (Now() >= next_at_) Ask(starts);
    } else if (exec_->finished()) {
      exec_.reset();
      running_ = false;
      next_at_ = Now() + milliseconds(world_->scene().chance.Between(20, 250));
      if (Retries()) next_at_ += seconds(1);
    } else if (running_) {
      exec_->Poll();
      running_ = Now() < next_at_;
      if (!running_) exec_->Finish(0);
    }
  }

 private:
  TrueTime Now() const { return world_->scene().now(); }
  bool Retries() const {
    return contest_.last_retries && pod_ == kContestants - 1;
  }

  void Ask(std::vector<JobStart>* starts) {
    const std::string id = std::to_string(pod_) + ":" + std::to_string(++jobs_);
    CallerOptions options;
    options.run = {contest_.once ? id : "", id};
    options.wait = Retries() ? seconds(2) : contest_.timeout;
    options.client = contest_.client;
    options.longest_delay = milliseconds(3);
    options.on_start = [this, starts, asked = Now()] {
      starts->push_back({pod_, asked, Now()});
      running_ = true;
      next_at_ = Now() + milliseconds(contest_.job_ms);
    };
    options.on_outcome = [this](const work::Outcome& outcome) {
      EXPECT_TRUE(Retries() || outcome.kind != work::Outcome::Kind::kWithdrawn)
          << "pod " << pod_ << " timed out after " << Now() / seconds(1)
          << " s";
    };
    exec_ = std::make_shared<Caller>(&world_->scene(), &world_->node(pod_),
                                     std::move(options));
    exec_->Poll();
  }

  World* const world_;
  const int pod_;
  const Contest contest_;
  TrueTime next_at_;  // the start of the next job, or the end of this one
  std::shared_ptr<Caller> exec_;
  bool running_ = false;
  int jobs_ = 0;
};

// The last pod arrives when the others are taking turns already.
std::vector<JobStart> PlayContest(const Contest& contest, std::uint64_t seed) {
  WorldPlan plan = CalmPlan(kContestants, minutes(30));
  plan.seed = seed;
  plan.traits.applications.assign(kContestants, Application::kNeverAsks);
  plan.traits.admission = milliseconds(contest.admission_ms);
  World world(plan);
  std::deque<BusyPod> pods;
  for (int pod = 0; pod < kContestants; ++pod) {
    const bool last = pod == kContestants - 1;
    world.service().link(pod).distance =
        milliseconds(contest.round_trip_ms + (last ? contest.further_ms : 0)) /
        2;
    pods.emplace_back(&world, pod, contest, seconds(last ? 100 : 60 + pod));
  }
  world.RunUntil(minutes(1));
  std::vector<JobStart> starts;
  while (world.scene().now() < minutes(6)) {
    for (BusyPod& pod : pods) pod.Step(&starts);
    world.RunUntil(world.scene().now() + milliseconds(50));
  }
  return starts;
}

// A pod keeps its place from its second term on, at the latest.
void ExpectTurnsOf(int pod, const std::vector<JobStart>& starts,
                   Duration first_wait, int most_jobs) {
  std::vector<int> ahead(kContestants);
  int own = 0;
  for (const JobStart& start : starts) {
    if (start.pod == pod) {
      if (++own <= 2) {
        EXPECT_LE(start.started - start.asked, first_wait);
      }
      ahead.assign(kContestants, 0);
    } else if (own >= 2) {
      ASSERT_LE(++ahead[static_cast<std::size_t>(start.pod)], most_jobs);
    }
  }
  EXPECT_GE(own, 4);
}

void ExpectTurns(Contest contest, Duration first_wait) {
  std::uint64_t seed = 0;
  for (const int job_ms : {200, 800, 2000}) {
    for (const bool once : {false, true}) {
      SCOPED_TRACE(testing::Message()
                   << contest.round_trip_ms << " + " << contest.admission_ms
                   << " + " << contest.further_ms << " ms, jobs of " << job_ms
                   << " ms, once: " << once);
      contest.job_ms = job_ms;
      contest.once = once;
      ExpectTurnsOf(kContestants - 1, PlayContest(contest, ++seed), first_wait,
                    3);
    }
  }
}

TEST(Turns, APod50MsFurtherAwayGetsThem) {
  ExpectTurns({.further_ms = 50}, seconds(10));
}

TEST(Turns, AreKeptOnASlowNetwork) {
  for (const int round_trip_ms : {400, 1000, 1600, 2800}) {
    ExpectTurns({.round_trip_ms = round_trip_ms, .further_ms = 50}, minutes(1));
  }
}

TEST(Turns, AreKeptUnderSlowAdmission) {
  for (const int admission_ms : {500, 1500, 2800}) {
    ExpectTurns({.admission_ms = admission_ms, .further_ms = 20}, minutes(1));
  }
}

TEST(Turns, NoShortTimeoutRunsOutInAnOpenTurn) {
  for (const bool client : {false, true}) {
    const Contest contest{
        .job_ms = 200, .once = true, .client = client, .timeout = seconds(4)};
    ExpectTurnsOf(0, PlayContest(contest, 1), contest.timeout, 3);
  }
}

// Jobs as long as its period of 3 s could keep ending during its pauses.
TEST(Turns, ACallerThatTimesOutAndRetriesReturnsToItsPlace) {
  const std::vector<JobStart> starts =
      PlayContest({.further_ms = 20, .job_ms = 4000, .last_retries = true}, 1);
  const auto jobs = [&](int pod) {
    return std::ranges::count(starts, pod, &JobStart::pod);
  };
  EXPECT_GE(jobs(kContestants - 1) * 2, jobs(0));
  for (const int patient : {0, 1})
    ExpectTurnsOf(patient, starts, seconds(15), 3);
}

TEST(Turns, ASlowPodReachesAnIdleHolderAfterASlowMoment) {
  WorldPlan plan = CalmPlan(2, minutes(30));
  plan.traits.applications.assign(2, Application::kNeverAsks);
  World world(plan);
  world.RunUntil(minutes(1));
  const int slow = 1 - HolderOf(world, 2);
  world.service().link(slow).distance = milliseconds(600);
  world.service().server().admission = seconds(1);
  world.RunUntil(seconds(70));
  world.service().MendServer();
  std::vector<JobStart> starts;
  BusyPod pod(&world, slow, {}, seconds(70));
  pod.Step(&starts);
  world.RunUntil(seconds(100));
  EXPECT_EQ(starts.size(), 1U);
}

}  // namespace
}  // namespace tenure::sim
