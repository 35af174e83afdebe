// A lease that a person paused, which nobody holds until the annotation is
// gone, or handed over to another pod.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;
using Bench = AuthorityBench;

void SetPause(Bench* bench, const std::string& why) {
  bench->server.EditByHand([&](LeaseRecord* lease) { lease->paused = why; });
}

void PassSeconds(Bench* bench, int by) {
  for (int i = 0; i < by; ++i) {
    bench->Run(seconds(1));
    while (bench->request) bench->Deliver(Duration{0});
  }
}

TEST(Pause, AHolderGivesTheLeaseUpAndTakesItAgainAfterwards) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  SetPause(&bench, "moving the database");
  PassSeconds(&bench, 5);
  EXPECT_EQ(bench.server.lease()->holder, "");
  EXPECT_EQ(bench.Told(), Certainty::kStandby);
  const AuthoritySnapshot paused = bench.core.Snapshot();
  EXPECT_THAT(paused.refusal, HasSubstr("paused: moving the database"));
  EXPECT_STREQ(paused.refusal_reason, "paused");
  EXPECT_TRUE(paused.can_take_part);
  PassSeconds(&bench, 60);
  EXPECT_EQ(bench.server.lease()->holder, "");
  SetPause(&bench, "");
  PassSeconds(&bench, 20);
  EXPECT_GT(bench.Ask().generation, generation);
  EXPECT_EQ(bench.core.Snapshot().refusal, "");
}

TEST(Pause, AnOpenTermIsToldToStopAndIsWaitedFor) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(ClientTerm{generation, "a", true});
  bench.Step(ClientTerm{generation, "b", true});
  EXPECT_FALSE(bench.core.Snapshot().clients_must_stop);
  SetPause(&bench, "moving the database");
  PassSeconds(&bench, 30);
  EXPECT_TRUE(bench.core.Snapshot().clients_must_stop);
  EXPECT_EQ(ReplyCode(bench.Step(ClientTerm{generation, "c", true})),
            ErrorCode::kConflict);
  bench.Step(ClientTerm{generation, "a", false});
  bench.Step(ClientTerm{generation, "a", false});
  bench.Step(ClientTerm{generation - 1, "b", false});
  PassSeconds(&bench, 2);
  EXPECT_EQ(bench.Ask().generation, generation);
  bench.Step(ClientTerm{generation, "b", false});
  PassSeconds(&bench, 1);
  EXPECT_EQ(bench.server.lease()->holder, "");
}

TEST(OpenTerm, IsRefusedWithoutTheLease) {
  Bench bench;
  EXPECT_EQ(ReplyCode(bench.Step(ClientTerm{1, "a", true})),
            ErrorCode::kConflict);
}

TEST(OpenTerm, CausesNoWarningWhileItLasts) {
  Bench bench;
  bench.Step(ClientTerm{bench.Acquire(), "a", true});
  PassSeconds(&bench, 5);
  EXPECT_THAT(bench.core.Snapshot().warnings, testing::IsEmpty());
}

TEST(OpenTerm, IsToldToStopAtShutdownOnlyWithAReaderGrace) {
  for (const Duration grace : {Duration{seconds(1)}, Duration::max()}) {
    AuthorityOptions options = Bench::Options();
    options.reader_grace = grace;
    Bench bench(options);
    bench.Step(ClientTerm{bench.Acquire(), "a", true});
    bench.Step(Drain{});
    PassSeconds(&bench, 5);
    EXPECT_EQ(bench.Told(), Certainty::kHeld);
    EXPECT_EQ(bench.core.Snapshot().clients_must_stop, grace == seconds(1));
  }
}

TEST(OpenTerm, DelaysAReleaseUnlessTheCallerConfirmsThatWorkHasStopped) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(ClientTerm{generation, "a", true});
  bench.Step(GiveUp{generation, /*readers_may_rely=*/true});
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
  EXPECT_TRUE(bench.core.Snapshot().clients_must_stop);
  bench.Step(GiveUp{generation});
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
}

TEST(Pause, WorkThatRunsIsNotInterruptedAndNoneBegins) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  SetPause(&bench, "moving the database");
  PassSeconds(&bench, 30);
  EXPECT_EQ(bench.Ask().generation, generation);
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation})),
            ErrorCode::kUnavailable);
  EXPECT_THAT(bench.WarnedOf("endsAfterWork"),
              HasSubstr("to be paused: moving the database. That waits"));
  bench.Step(FinishWork{generation});
  PassSeconds(&bench, 2);
  EXPECT_EQ(bench.server.lease()->holder, "");
  EXPECT_EQ(bench.WarnedOf("endsAfterWork"), "");
}

TEST(Pause, OneThatIsTakenBackIsWarnedOfNoMore) {
  Bench bench;
  bench.Step(StartWork{bench.Acquire()});
  SetPause(&bench, "moving the database");
  PassSeconds(&bench, 5);
  SetPause(&bench, "");
  PassSeconds(&bench, 5);
  EXPECT_EQ(bench.WarnedOf("endsAfterWork"), "");
}

// A roll-out must go on meanwhile.
TEST(Pause, ASidecarThatStartsThenIsReady) {
  Bench first;
  first.Acquire();
  SetPause(&first, "moving the database");
  PassSeconds(&first, 5);
  Bench second;
  second.server = first.server;
  PassSeconds(&second, 30);
  EXPECT_THAT(second.core.Snapshot().refusal, HasSubstr("paused"));
  EXPECT_TRUE(second.core.Snapshot().can_take_part);
}

void HandOver(Bench* bench, std::int64_t generation, const std::string& to) {
  bench->server.EditByHand([&](LeaseRecord* lease) {
    lease->hand_over = std::to_string(generation) + to;
  });
}

// A second sidecar that looks at the Lease of the first.
std::unique_ptr<Bench> Beside(const Bench& first, const std::string& identity) {
  AuthorityOptions options = Bench::Options();
  options.identity = identity;
  auto second = std::make_unique<Bench>(options);
  second->server = first.server;
  second->Step(Tick{});
  while (second->request) second->Deliver(Duration{0});
  return second;
}

TEST(HandOver, TheHolderReleasesAndLetsOthersGoFirst) {
  Bench bench;
  HandOver(&bench, bench.Acquire(), "");
  PassSeconds(&bench, 3);
  EXPECT_EQ(bench.server.lease()->holder, "");
  EXPECT_EQ(bench.Told(), Certainty::kStandby);
  // Nobody wants it: the same pod may have it again.
  PassSeconds(&bench, 10);
  EXPECT_EQ(bench.Told(), Certainty::kHeld);
  EXPECT_EQ(bench.server.lease()->hand_over, "");
}

TEST(HandOver, TheChosenPodGoesFirst) {
  Bench bench;
  HandOver(&bench, bench.Acquire(), " pod-b");
  PassSeconds(&bench, 3);
  ASSERT_EQ(bench.server.lease()->holder, "");
  const auto chosen = Beside(bench, "pod-b_uid_1");
  const auto other = Beside(bench, "pod-c_uid_1");
  other->Step(Asked{other->now.instant, false});  // though it needs it
  PassSeconds(chosen.get(), 1);
  PassSeconds(other.get(), 4);
  EXPECT_EQ(chosen->Told(), Certainty::kHeld);
  EXPECT_EQ(other->Told(), Certainty::kStandby);
  // One that does not exist keeps nobody waiting for long.
  PassSeconds(other.get(), 3);
  EXPECT_EQ(other->Told(), Certainty::kHeld);
}

TEST(HandOver, OfAHolderThatDiedKeepsNobodyWaiting) {
  Bench bench;
  HandOver(&bench, bench.Acquire(), " pod-c");
  const auto other = Beside(bench, "pod-b_uid_1");
  PassSeconds(other.get(), 20);
  EXPECT_EQ(other->Told(), Certainty::kHeld);
}

TEST(HandOver, OneOfAnEarlierTermOrToTheHolderItselfIsNone) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  HandOver(&bench, generation - 1, "");
  PassSeconds(&bench, 10);
  EXPECT_EQ(bench.Ask().generation, generation);
  HandOver(&bench, generation, " pod");
  PassSeconds(&bench, 10);
  EXPECT_EQ(bench.Ask().generation, generation);
}

TEST(HandOver, PeopleMayTypeMoreBlanks) {
  LeaseRecord record;
  record.generation = "42";
  for (const char* typed : {"42 pod-b", "42  pod-b", "42 pod-b "}) {
    record.hand_over = typed;
    EXPECT_EQ(HandedTo(record), "pod-b") << typed;
  }
  for (const char* typed : {"42", "42 "}) {
    record.hand_over = typed;
    EXPECT_EQ(HandedTo(record), "") << typed;
  }
  for (const char* typed : {"", " ", "421", "4 pod-b", "pod-b"}) {
    record.hand_over = typed;
    EXPECT_FALSE(HandedTo(record)) << typed;
  }
}

TEST(HandOver, WorkThatRunsIsNotInterruptedAndNoneBegins) {
  Bench bench;
  const std::int64_t generation = bench.Acquire();
  bench.Step(StartWork{generation});
  HandOver(&bench, generation, " pod-b");
  PassSeconds(&bench, 30);
  EXPECT_EQ(bench.Ask().generation, generation);
  EXPECT_EQ(ReplyCode(bench.Step(StartWork{generation})),
            ErrorCode::kUnavailable);
  EXPECT_THAT(bench.WarnedOf("endsAfterWork"),
              HasSubstr("to be handed over to pod-b. That"));
  HandOver(&bench, generation, "");
  PassSeconds(&bench, 5);
  EXPECT_THAT(bench.WarnedOf("endsAfterWork"), HasSubstr("handed over. That"));
  bench.Step(FinishWork{generation});
  PassSeconds(&bench, 2);
  EXPECT_EQ(bench.server.lease()->holder, "");
}

}  // namespace
}  // namespace tenure
