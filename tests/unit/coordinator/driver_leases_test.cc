// Several leases in one process: all in sorted order, or any one slot.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "tests/unit/coordinator/driver_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Bench = DriverBench;

// Answers every read with a free Lease; leaves writes alone.
void AnswerReads(Bench& bench) {
  for (std::size_t i = 0; i < bench.stores.size(); ++i) {
    if (bench.InFlight(i) == RequestKind::kRead) {
      bench.AnswerRead(i, Bench::Free());
    }
  }
}

TEST(DriverLeases, AreAcquiredInSortedOrder) {
  Bench bench({"a", "b", "c"});
  bench.Pump();
  AnswerReads(bench);
  EXPECT_EQ(bench.InFlight(0), RequestKind::kAcquire);
  EXPECT_EQ(bench.InFlight(1), std::nullopt);
  EXPECT_EQ(bench.InFlight(2), std::nullopt);
  bench.AnswerWrite(0);
  EXPECT_EQ(bench.InFlight(1), RequestKind::kAcquire);
  EXPECT_EQ(bench.InFlight(2), std::nullopt);
  bench.AnswerWrite(1);
  EXPECT_EQ(bench.InFlight(2), RequestKind::kAcquire);
  bench.AnswerWrite(2);
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(bench.Ask(i).certainty, Certainty::kHeld);
  }
}

TEST(DriverLeases, ALaterOneIsReleasedWhenAnEarlierOneIsLost) {
  Bench bench({"a", "b"});
  bench.Pump();
  AnswerReads(bench);
  bench.AnswerWrite(0);
  bench.AnswerWrite(1);
  bench.driver->Control({ControlRequest::Kind::kFreshRead, 0, 0},
                        [](ControlReply) {});
  bench.Pump();
  bench.stores[0].fresh(
      FreshRead{LeaseReply{false, Bench::HeldBy("other", "90")}});
  bench.Pump();
  EXPECT_NE(bench.Ask(0).certainty, Certainty::kHeld);
  EXPECT_EQ(bench.InFlight(1), RequestKind::kRelease);
}

TEST(DriverLeases, ALaterOneIsNotReleasedUnderRunningWork) {
  Bench bench({"a", "b"});
  bench.Pump();
  AnswerReads(bench);
  bench.AnswerWrite(0);
  bench.AnswerWrite(1);
  const std::int64_t generation = bench.Ask(1).generation;
  bench.driver->Control({ControlRequest::Kind::kWork, 1, generation},
                        [](ControlReply) {});
  bench.driver->Control({ControlRequest::Kind::kFreshRead, 0, 0},
                        [](ControlReply) {});
  bench.Pump();
  bench.stores[0].fresh(
      FreshRead{LeaseReply{false, Bench::HeldBy("other", "90")}});
  bench.Pump();
  EXPECT_NE(bench.InFlight(1), RequestKind::kRelease);
  bench.driver->Control({ControlRequest::Kind::kDone, 1, generation},
                        [](ControlReply) {});
  bench.Pump();
  EXPECT_EQ(bench.InFlight(1), RequestKind::kRelease);
}

TEST(DriverLeases, OneSlotIsTakenAndTheOthersAreLeft) {
  Bench bench({"a-0", "a-1", "a-2"}, LeaseSetPolicy::kAny);
  bench.Pump();
  bench.AnswerRead(0, Bench::HeldBy("other"));
  bench.AnswerRead(1, Bench::Free());
  bench.AnswerRead(2, Bench::Free());
  int acquiring = 0;
  std::size_t which = 0;
  for (std::size_t i = 0; i < 3; ++i) {
    if (bench.InFlight(i) != RequestKind::kAcquire) continue;
    ++acquiring;
    which = i;
  }
  ASSERT_EQ(acquiring, 1);
  bench.AnswerWrite(which);
  for (int i = 0; i < 30; ++i) {
    bench.Pass(seconds(1));
    bench.Pump();
    for (std::size_t slot = 0; slot < 3; ++slot) {
      if (slot == which && bench.InFlight(slot) == RequestKind::kRenew) {
        bench.AnswerWrite(slot);
      } else if (bench.InFlight(slot) == RequestKind::kRead) {
        bench.AnswerRead(slot,
                         slot == 0 ? Bench::HeldBy("other") : Bench::Free());
      }
      EXPECT_NE(bench.InFlight(slot), RequestKind::kAcquire);
    }
  }
  EXPECT_EQ(bench.Ask(which).certainty, Certainty::kHeld);
}

// One of them may have a holder that does not need it.
TEST(DriverLeases, OfSlotsThatAreAllTakenEachIsAskedFor) {
  constexpr std::size_t kSlots = 3;
  Bench bench({"a-0", "a-1", "a-2"}, LeaseSetPolicy::kAny);
  std::vector<int> wishes(kSlots);
  int renewals = 0;
  bench.board.Follow(0, true);
  for (int i = 0; i < 4; ++i) {
    bench.Pump();
    for (std::size_t slot = 0; slot < kSlots; ++slot) {
      if (!bench.InFlight(slot)) continue;
      wishes[slot] += bench.InFlight(slot) == RequestKind::kWant ? 1 : 0;
      LeaseRecord record =
          Bench::HeldBy("other", std::to_string(100 + renewals));
      record.renew_time = WallTime{seconds(++renewals)};
      bench.AnswerRead(slot, record);
    }
    bench.Pass(milliseconds(250));
  }
  EXPECT_THAT(wishes, testing::Each(testing::Gt(0)));
}

// A wrapper that waits for the last of them.
TEST(DriverLeases, WhoNeedsOneNeedsThoseBeforeIt) {
  Bench bench({"a", "b", "c"}, LeaseSetPolicy::kAll, true, "default",
              seconds(5));
  bench.Pump();
  EXPECT_FALSE(bench.board.Read(0)->in_need);
  bench.driver->Control({ControlRequest::Kind::kKeep, 1, 0, {"", "x"}},
                        [](ControlReply) {});
  bench.Pump();
  EXPECT_TRUE(bench.board.Read(0)->in_need);
  EXPECT_TRUE(bench.board.Read(1)->in_need);
  EXPECT_FALSE(bench.board.Read(2)->in_need);
  bench.driver->Control({ControlRequest::Kind::kLeft, 0, 0, {"", "x"}},
                        [](ControlReply) {});
  for (const bool watches : {true, false}) {
    bench.board.Follow(1, watches);
    bench.Pump();
    EXPECT_EQ(bench.board.Read(0)->in_need, watches);
    EXPECT_EQ(bench.board.Read(1)->in_need, watches);
    EXPECT_FALSE(bench.board.Read(2)->in_need);
  }
}

TEST(DriverLeases, APlainTextPollNeedsThoseBeforeItToo) {
  Bench bench({"a", "b"}, LeaseSetPolicy::kAll, true, "default", seconds(5));
  bench.board.Ask(1, bench.now.instant, Duration::max(), FromWork::kUnstated);
  bench.Pump();
  EXPECT_TRUE(bench.board.Read(0)->in_need);
}

TEST(DriverLeases, WhoNeedsOneSlotNeedsThemAll) {
  Bench bench({"a-0", "a-1"}, LeaseSetPolicy::kAny, true, "default",
              seconds(5));
  bench.Pump();
  EXPECT_FALSE(bench.board.Read(1)->in_need);
  bench.driver->Control({ControlRequest::Kind::kKeep, 0, 0, {"", "x"}},
                        [](ControlReply) {});
  EXPECT_TRUE(bench.board.Read(1)->in_need);
}

TEST(DriverLeases, OnlyASlotIsLimitedToOneCommand) {
  for (const auto policy : {LeaseSetPolicy::kAny, LeaseSetPolicy::kAll}) {
    Bench bench({"a"}, policy);
    bench.Acquire(0);
    for (const char* guard : {"x", "y"}) {
      bench.driver->Control(
          {ControlRequest::Kind::kWork, 0, bench.Ask().generation, {"", guard}},
          [](ControlReply) {});
    }
    EXPECT_EQ(bench.board.Read(0)->work_running,
              policy == LeaseSetPolicy::kAny ? 1 : 2);
  }
}

TEST(DriverLeases, AreNotReleasedWhileAClientIsInTheTerm) {
  Bench bench;
  bench.Acquire(0);
  const std::int64_t generation = bench.Ask().generation;
  const auto client = [&](ControlRequest::Kind kind) {
    bench.driver->Control({kind, 0, generation, {"", "x"}},
                          [](ControlReply) {});
  };
  client(ControlRequest::Kind::kOpenTerm);
  bench.driver->StartDraining();
  EXPECT_EQ(bench.InFlight(), std::nullopt);
  client(ControlRequest::Kind::kCloseTerm);
  EXPECT_EQ(bench.InFlight(), RequestKind::kRelease);
}

TEST(DriverLeases, AreFinishedWhenEachIs) {
  Bench bench({"a", "b"});
  bench.Pump();
  AnswerReads(bench);
  bench.AnswerWrite(0);
  bench.AnswerWrite(1);
  bench.driver->StartDraining();
  bench.Pump();
  bench.AnswerWrite(0);
  EXPECT_FALSE(bench.driver->Finished());
  bench.AnswerWrite(1);
  EXPECT_TRUE(bench.driver->Finished());
}

TEST(DriverLeases, AllStayHeldWhileThePodIsStoppingAndAJobsSayStuck) {
  for (const bool job : {false, true}) {
    SCOPED_TRACE(job);
    Bench bench({"a", "b"}, LeaseSetPolicy::kAll, true, "default",
                job ? seconds(5) : Duration::max(), job);
    bench.Pump();
    AnswerReads(bench);
    bench.AnswerWrite(0);
    bench.AnswerWrite(1);
    bool answered = false;
    bench.driver->Control({ControlRequest::Kind::kPodStopping, 0, 0},
                          [&](ControlReply) { answered = true; });
    bench.Pump();
    EXPECT_TRUE(answered);
    bench.Pass(seconds(4));
    bench.Pump();
    for (const std::size_t i : {0U, 1U}) {
      EXPECT_EQ(bench.Ask(i).certainty, Certainty::kHeld);
      ASSERT_EQ(bench.InFlight(i), RequestKind::kRenew);
      const std::string& activity = bench.stores[i].in_flight->write.activity;
      EXPECT_EQ(activity.contains("stuck"), job);
    }
  }
}

TEST(DriverLeases, AnUrgentCallerShortensTheTurnsOfOtherPods) {
  for (const bool urgent : {false, true}) {
    Bench bench;
    bench.Pump();
    if (urgent) {
      bench.driver->Control({ControlRequest::Kind::kUrgent, 0, 0},
                            [](ControlReply) {});
    }
    LeaseRecord released = Bench::Free();
    released.released = released.renew_time = bench.now.wall;
    released.queue = "other 9000";
    bench.AnswerRead(0, released);
    bench.Pass(milliseconds(1500));
    bench.Pump();
    EXPECT_EQ(bench.InFlight() == RequestKind::kAcquire, urgent);
  }
}

}  // namespace
}  // namespace tenure
