// What a holder reports of its work, and which responses a release waits for.
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A holder whose exec "a" runs a command.
class RunningCommand : public testing::Test {
 protected:
  RunningCommand() {
    bench_.Step(KeepRun{{"", "a"}});
    generation_ = bench_.Acquire();
    bench_.Step(StartWork{generation_, {"", "a"}});
  }

  Activity Reported() {
    bench_.Run(seconds(2));
    bench_.Deliver();
    return ActivityOf(*bench_.server.lease());
  }
  void Poll(FromWork from, Duration validity = seconds(7)) {
    bench_.Step(Asked{bench_.now.instant, true, validity, from});
  }
  void Edit(const sim::ApiServerModel::Edit& edit) {
    bench_.server.EditByHand(edit);
    bench_.Step(
        WatchEvent{WatchEvent::Kind::kChanged, *bench_.server.lease(), ""});
  }
  // From the end of the command, while another pod waits.
  Duration ReleasedAfter() {
    Edit([](LeaseRecord* record) { record->wanted = "other"; });
    const Duration ended = bench_.now.instant.boot;
    bench_.Step(FinishWork{generation_, {"", "a"}});
    bench_.Step(ExecLeft{"a"});
    for (int i = 0; i < 50 && bench_.InFlight() != RequestKind::kRelease; ++i) {
      if (bench_.request) bench_.Deliver(Duration{0});
      bench_.Run(seconds(1));
    }
    return bench_.now.instant.boot - ended;
  }
  bool Starts(const char* by, bool alone) {
    return !ReplyCode(bench_.Step(StartWork{generation_, {"", by}, alone}));
  }

  AuthorityBench bench_{Yielding()};
  std::int64_t generation_ = 0;
};

TEST_F(RunningCommand, IsReportedOnlyWhileItsExecIsConnected) {
  bench_.Step(ExecLeft{"b"});
  EXPECT_EQ(Reported(), Activity::kCommand);
  bench_.Step(ExecLeft{"a"});
  EXPECT_EQ(Reported(), Activity::kIdle);
  EXPECT_EQ(bench_.core.Snapshot().work_running, 1);  // S10
  bench_.Step(Watched{true});
  EXPECT_EQ(Reported(), Activity::kWatch);
  bench_.Step(KeepRun{{"", "a"}});
  EXPECT_STREQ(bench_.core.Snapshot().holder_activity, "command");
}

TEST_F(RunningCommand, DoesNotDelayTheReleaseByItsOwnPolls) {
  Poll(FromWork::kYes);
  Poll(FromWork::kUnstated);
  EXPECT_EQ(ReleasedAfter(), seconds(0));
}

TEST_F(RunningCommand, IsFollowedByTheWaitAfterAClientsTerm) {
  bench_.Step(ClientTerm{generation_, "b", false, /*keep_lease=*/true});
  const Duration validity = bench_.Ask().until_renew_by;
  EXPECT_GT(validity, seconds(9));
  EXPECT_EQ(ReleasedAfter(), validity);
}

TEST_F(RunningCommand, IsFollowedByNoWaitIfTheLastTermWasGivenUp) {
  bench_.Step(ClientTerm{generation_, "b", false, /*keep_lease=*/true});
  bench_.Step(ClientTerm{generation_, "c", false, /*keep_lease=*/false});
  EXPECT_EQ(ReleasedAfter(), seconds(0));
}

TEST_F(RunningCommand, DoesNotShortenThePromiseToAnotherApplication) {
  Poll(FromWork::kNo);
  Poll(FromWork::kNo, milliseconds(1));
  Poll(FromWork::kYes, seconds(9));
  EXPECT_EQ(ReleasedAfter(), seconds(7));
}

TEST_F(RunningCommand, IsNotTakenForThePollerIfThereIsAnotherApplication) {
  Poll(FromWork::kNo, milliseconds(1));
  Poll(FromWork::kUnstated);
  EXPECT_EQ(ReleasedAfter(), seconds(7));
}

TEST_F(RunningCommand, HasItsResponsesWaitedForAfterSigterm) {
  Poll(FromWork::kUnstated);
  bench_.Step(Drain{});
  EXPECT_EQ(ReleasedAfter(), seconds(7));
}

TEST_F(RunningCommand, ExcludesOnlyWorkThatMustRunAlone) {
  EXPECT_FALSE(Starts("b", true));
  EXPECT_TRUE(Starts("a", true)) << "a repeated request";
  EXPECT_TRUE(Starts("b", false));
}

TEST_F(RunningCommand, AdmitsANestedExecDuringAPause) {
  Edit([](LeaseRecord* record) { record->paused = "maintenance"; });
  EXPECT_FALSE(Starts("ab", false));
  EXPECT_EQ(ReplyCode(bench_.Step(StartWork{generation_ + 1, {"", "a.b"}})),
            ErrorCode::kUnavailable);
  EXPECT_TRUE(Starts("a.b", true));
}

TEST_F(RunningCommand, FreesTheLeaseByFailingIfWritesAreTooSlowForRequests) {
  bench_.Run(seconds(2));
  bench_.Deliver(seconds(3));
  ASSERT_EQ(bench_.InFlight(), RequestKind::kRenew);
  FinishWork done{generation_, {"", "a"}};
  done.failed = true;
  bench_.Step(done);
  bench_.Deliver();
  EXPECT_EQ(bench_.InFlight(), RequestKind::kRelease);
}

TEST_F(RunningCommand, GoesFirstAfterAnOutage) {
  const auto standby_waits = [this] {
    AuthorityOptions options = Yielding();
    options.identity = "standby";
    AuthorityBench standby(options);
    standby.server = bench_.server;
    standby.Step(Watched{true});
    standby.Deliver();
    standby.Pass(seconds(17));
    standby.Step(Tick{});
    standby.Deliver();
    const Duration back = standby.now.instant.boot;
    standby.RunReading(seconds(10));
    EXPECT_EQ(standby.InFlight(), RequestKind::kAcquire);
    return standby.now.instant.boot - back;
  };
  EXPECT_EQ(standby_waits(), seconds(7)) << "no command is reported yet";
  EXPECT_EQ(Reported(), Activity::kCommand);
  EXPECT_EQ(standby_waits(), seconds(7));
}

// A standby whose first acquisition of that holder's expired lease is in
// flight.
class WriteOutage : public RunningCommand {
 protected:
  WriteOutage() {
    EXPECT_EQ(Reported(), Activity::kCommand);
    standby_.server = bench_.server;
    standby_.Step(Tick{});
    standby_.Deliver();
    EXPECT_EQ(NextWrite(), RequestKind::kAcquire);
  }

  static AuthorityOptions Standby() {
    AuthorityOptions options = Yielding();
    options.identity = "standby";
    return options;
  }
  std::optional<RequestKind> NextWrite() {
    if (standby_.InFlight() == RequestKind::kRead) standby_.Deliver();
    standby_.RunReading(seconds(20));
    return standby_.InFlight();
  }
  void TimeOut() {
    standby_.FailWith(ErrorCode::kOutcomeUnknown, standby_.request->limit);
  }
  void ExpectTheHolderToGoFirst() {
    const Duration back = standby_.now.instant.boot;
    EXPECT_EQ(NextWrite(), RequestKind::kAcquire);
    EXPECT_EQ(standby_.now.instant.boot - back, seconds(7));
  }

  AuthorityBench standby_{Standby()};
};

TEST_F(WriteOutage, IsProbedWithDryRunsAndThenTheHolderGoesFirst) {
  for (const ErrorCode code :
       {ErrorCode::kOutcomeUnknown, ErrorCode::kNotSent, ErrorCode::kThrottled,
        ErrorCode::kForbidden, ErrorCode::kUnauthenticated}) {
    standby_.FailWith(code);
    ASSERT_EQ(NextWrite(), RequestKind::kCheck);
  }
  standby_.Deliver();
  const Duration back = standby_.now.instant.boot;
  EXPECT_EQ(NextWrite(), RequestKind::kAcquire);
  // One lease duration counts from the last failure, which was 5 s earlier.
  EXPECT_EQ(std::chrono::round<seconds>(standby_.now.instant.boot - back),
            seconds(10));
}

TEST_F(WriteOutage, IsReportedInTheStatus) {
  for (int i = 0; i < 2; ++i) {
    standby_.FailWith(ErrorCode::kOutcomeUnknown);
    NextWrite();
  }
  EXPECT_EQ(standby_.core.Snapshot().refusal_reason, std::string("failed"));
}

TEST_F(WriteOutage, EndsAlsoIfDryRunsAreRefused) {
  standby_.FailWith(ErrorCode::kThrottled);
  ASSERT_EQ(NextWrite(), RequestKind::kCheck);
  standby_.FailWith(ErrorCode::kRefused);
  ExpectTheHolderToGoFirst();
}

TEST_F(WriteOutage, IsToldFromASlowWriteByTheLongestTimeout) {
  TimeOut();
  ASSERT_EQ(NextWrite(), RequestKind::kAcquire);
  TimeOut();
  ASSERT_EQ(NextWrite(), RequestKind::kCheck);
  EXPECT_EQ(standby_.request->limit, seconds(5));
}

TEST_F(WriteOutage, DelaysNobodyOnceTheLeaseHasChanged) {
  standby_.FailWith(ErrorCode::kThrottled);
  standby_.server.EditByHand([](LeaseRecord* record) { record->wanted = "c"; });
  standby_.Step(
      WatchEvent{WatchEvent::Kind::kChanged, *standby_.server.lease(), ""});
  EXPECT_EQ(NextWrite(), RequestKind::kAcquire);
}

TEST_F(RunningCommand, LosesItsTermToTheClockAfterAHiddenPause) {
  bench_.now.wall.since_epoch += seconds(30);
  bench_.Step(Tick{});
  bench_.Pass(seconds(15));
  EXPECT_EQ(bench_.Step(Tick{}).transitions.at(0).reason, "clock");
}

}  // namespace
}  // namespace tenure
