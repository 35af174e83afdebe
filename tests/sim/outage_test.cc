// Clients that ignore their stop signal, through an outage of all pods.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "tests/sim/caller.h"
#include "tests/sim/calm_world.h"
#include "tests/sim/checkers.h"

namespace tenure::sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

constexpr int kOutagePods = 3;

// Every pod wants the same term or run. The first one stays inside.
class StubbornClients {
 public:
  struct Client {
    std::shared_ptr<Caller> caller;
    std::optional<TrueTime> entered;
    std::optional<work::Outcome::Kind> outcome;
  };

  StubbornClients(std::uint64_t seed, const std::string& run)
      : world(Plan(seed)) {
    Run(20s + world.scene().chance.Between(0s, 2s));
    for (int pod = 0; pod < kOutagePods; ++pod) Add(pod, run);
    for (int step = 0; step < 300 && !first; ++step) Run(100ms);
    // The Lease may not show the work yet.
    Run(world.scene().chance.Between(0s, 3s));
  }

  void Run(Duration time) {
    for (const TrueTime end = now() + time; now() < end;) {
      world.RunUntil(now() + 100ms);
      if (first) clients[*first].caller->Poll();
    }
  }
  // The first caller's pod comes back last, after `lag`.
  void Outage(bool Link::* how, Duration length, Duration lag = 0s) {
    for (int pod = 0; pod < kOutagePods; ++pod) Cut(pod, how, true);
    Run(length);
    for (int pod = 0; pod < kOutagePods; ++pod) Cut(pod, how, pod == holder());
    Run(lag);
    Cut(holder(), how, false);
  }
  void Cut(int pod, bool Link::* how, bool cut) {
    world.service().link(pod).*how = cut;
    if (cut && how == &Link::refused) world.service().BreakWatches(pod);
  }
  int entries() const {
    return static_cast<int>(std::ranges::count_if(
        clients, [](const Client& one) { return one.entered.has_value(); }));
  }
  int holder() const { return static_cast<int>(first.value()); }
  Client& inside() { return clients[first.value()]; }
  TrueTime now() { return world.scene().now(); }

  World world;
  std::deque<Client> clients;
  std::optional<std::size_t> first;

 private:
  static WorldPlan Plan(std::uint64_t seed) {
    WorldPlan plan = CalmPlan(kOutagePods, 1h);
    plan.seed = seed;
    plan.traits.applications.assign(kOutagePods, Application::kNeverAsks);
    return plan;
  }
  void Add(int pod, const std::string& run) {
    const std::size_t index = clients.size();
    Client* const client = &clients.emplace_back();
    CallerOptions options;
    options.run = {run, "client"};
    options.client = true;
    options.wait = Duration::max();
    if (run.empty()) options.lapse = group::Lapse::kYes;
    options.on_start = [this, client, index] {
      client->entered = now();
      if (!first) first = index;
    };
    options.on_outcome = [client](const work::Outcome& outcome) {
      client->outcome = outcome.kind;
    };
    client->caller =
        std::make_shared<Caller>(&world.scene(), &world.node(pod), options);
    client->caller->Poll();
  }
};

// The parameter is the run's id, and empty for a term.
class OutageOfAllPods : public testing::TestWithParam<const char*> {};

TEST_P(OutageOfAllPods, LetsNoSecondPodInUntilTheCallerLeaves) {
  for (std::uint64_t seed = 1; seed <= 120; ++seed) {
    SCOPED_TRACE(seed);
    StubbornClients pods(seed, GetParam());
    Chance& chance = pods.world.scene().chance;
    bool Link::* const kinds[] = {&Link::refused, &Link::partitioned,
                                  &Link::half_open, &Link::connects_hang};
    // Outages that end as the lease expires are the hardest.
    const Duration length = chance.Between(11s, seed % 2 == 0 ? 17s : 60s);
    pods.Outage(kinds[seed / 2 % 4], length, chance.Between(0s, 3s));
    pods.Run(90s);
    ASSERT_EQ(pods.entries(), 1);
    EXPECT_TRUE(length < 16s || pods.inside().caller->MustStop());
    pods.inside().caller->Finish(1);
    pods.Run(15s);
    EXPECT_EQ(pods.entries(), 2);
    EXPECT_EQ(NoTwoHeldAtOnce(pods.world.history()), std::nullopt);
  }
}

TEST_P(OutageOfAllPods, IncludesRefusalsAndLostWrites) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    StubbornClients pods(seed, GetParam());
    const Duration length = pods.world.scene().chance.Between(22s, 60s);
    if (seed % 2 == 0) {
      pods.Outage(&Link::writes_lost, length);
    } else {
      pods.world.service().ForbidUntil(pods.now() + length);
    }
    pods.Run(length + 60s);
    EXPECT_EQ(pods.entries(), 1) << "seed " << seed;
  }
}

// The holder sees that renewal only after the outage, and the standbys before.
TEST_P(OutageOfAllPods, MayBeginBetweenARenewalAndItsResponse) {
  StubbornClients pods(1, GetParam());
  pods.world.service().link(pods.holder()).reply_lost = 1000;
  pods.Run(2100ms);
  pods.Outage(&Link::partitioned, 20s);
  pods.world.service().link(pods.holder()).reply_lost = 0;
  pods.Run(90s);
  EXPECT_EQ(pods.entries(), 1);
}

TEST_P(OutageOfAllPods, DelaysTheSuccessorOfADeadHolderByALeaseDuration) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    StubbornClients pods(seed, GetParam());
    pods.world.node(pods.holder()).Crash(1h);
    pods.Outage(&Link::refused, pods.world.scene().chance.Between(16s, 60s));
    pods.Run(15s + 700ms);  // A caller polls twice a second.
    EXPECT_EQ(pods.entries(), 2) << "seed " << seed;
  }
}

// Seconds down and up, as with an API server in a crash loop.
constexpr std::pair<Duration, Duration> kSpells[] = {
    {12s, 8s}, {16s, 8s}, {15s, 5s}, {40s, 10s}};

TEST_P(OutageOfAllPods, OnlyPausesTheWaitForADeadHolderIfItRecurs) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    StubbornClients pods(seed, GetParam());
    const auto [down, up] = kSpells[seed % 4];
    pods.world.node(pods.holder()).Crash(1h);
    pods.Run(pods.world.scene().chance.Between(0s, 10s));
    // It needs up to a lease duration, and notices each return up to 2 s late.
    for (Duration noticed = 0s; noticed < 24s; noticed += up - 2s) {
      pods.Outage(seed % 8 < 4 ? &Link::refused : &Link::partitioned, down);
      pods.Run(up);
    }
    EXPECT_GE(pods.entries(), 2) << "seed " << seed;
  }
}

TEST_P(OutageOfAllPods, LetsALiveHolderReturnEachTimeIfItRecurs) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    StubbornClients pods(seed, GetParam());
    const auto [down, up] = kSpells[seed % 4];
    for (int spell = 0; spell < 8; ++spell) {
      pods.Outage(seed % 8 < 4 ? &Link::refused : &Link::partitioned, down);
      pods.Run(up);
    }
    EXPECT_EQ(pods.entries(), 1) << "seed " << seed;
  }
}

TEST_P(OutageOfAllPods, IsNotShortenedByABriefOneThatOnlyStandbysSawEnd) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    StubbornClients pods(seed, GetParam());
    pods.Outage(&Link::refused, 1s, /*lag=*/3s);
    pods.Outage(&Link::refused, 60s, /*lag=*/3s);
    pods.Run(60s);
    EXPECT_EQ(pods.entries(), 1) << "seed " << seed;
  }
}

// As when a webhook starts later than the API server.
TEST_P(OutageOfAllPods, MayEndForReadsLongBeforeWrites) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    StubbornClients pods(seed, GetParam());
    for (int pod = 0; pod < kOutagePods; ++pod)
      pods.Cut(pod, &Link::writes_lost, true);
    pods.Outage(&Link::refused, 20s);
    pods.Outage(&Link::writes_lost,
                pods.world.scene().chance.Between(30s, 60s));
    pods.Run(60s);
    EXPECT_EQ(pods.entries(), 1) << "seed " << seed;
  }
}

TEST_P(OutageOfAllPods, DiffersFromThatOfTheHolderAlone) {
  StubbornClients pods(1, GetParam());
  pods.Cut(pods.holder(), &Link::refused, true);
  pods.Run(16s);
  EXPECT_EQ(pods.entries(), 2);
}

INSTANTIATE_TEST_SUITE_P(TermsAndRuns, OutageOfAllPods,
                         testing::Values("", "night"));

TEST(AKeptTerm, EndsAfterTenMinutesAndAKeptRunDoesNot) {
  for (const std::string run : {"", "night"}) {
    StubbornClients pods(1, run);
    pods.Outage(&Link::refused, 20s);
    pods.Run(9min + 45s);
    EXPECT_EQ(pods.entries(), 1);
    pods.Run(15s);
    EXPECT_EQ(pods.entries(), run.empty() ? 2 : 1);
  }
}

TEST(AKeptRun, IsRecordedWhenItCompletes) {
  for (const Duration late : {0s, 30s}) {
    StubbornClients pods(1, "night");
    pods.Outage(&Link::refused, 20s);
    pods.Run(late);
    pods.inside().caller->Finish(0);
    pods.Run(30s);
    EXPECT_EQ(pods.inside().outcome, work::Outcome::Kind::kSucceeded);
    EXPECT_EQ(pods.entries(), 1);
  }
}

TEST(AKeptRun, IsLostIfAnotherPodHasHadTheLease) {
  StubbornClients pods(1, "night");
  pods.Cut(pods.holder(), &Link::refused, true);
  pods.Run(20s);
  pods.inside().caller->Finish(0);
  pods.Cut(pods.holder(), &Link::refused, false);
  pods.Run(10s);
  EXPECT_EQ(pods.inside().outcome, work::Outcome::Kind::kLost);
}

}  // namespace
}  // namespace tenure::sim
