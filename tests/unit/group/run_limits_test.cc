// Runs by key beside busy pods, with full records and at high rates.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/core/group/outbox.h"
#include "sidecar/core/group/runs/run_eviction.h"
#include "tests/unit/group/run_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr char kOwnTicket[] = "g.wait.runs-10.me";

class BusyLeaseOfRuns : public RunScene {
 protected:
  // Another pod's write overtakes the withheld one.
  void Overtake() {
    const Request update = TakeWithheld();
    RecordElsewhere("other", 0);
    Withhold("update");
    Give(Response{update.id, server.Apply(update)});
  }
  void AddTicket() {
    AddMember("x");
    Put(LeaseOf("g.wait.runs-10.x", "x"));
  }
};

TEST_F(BusyLeaseOfRuns, AConflictShowsThePermissionToWrite) {
  Put(LeaseOf(kRunsOfA, ""));
  Withhold("update");
  const auto& reply = Once("1", "r1");
  Overtake();
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(BusyLeaseOfRuns, AMemberThatIsHeldUpHasATicketUntilItHasWritten) {
  Once("1", "r1");
  Withhold("update");
  const auto& reply = Unlock("1");
  Overtake();
  EXPECT_FALSE(Has(kOwnTicket));
  Pass(500ms);
  Overtake();
  const std::string first = server.objects.at(kOwnTicket).uid;
  Pass(9s);
  Overtake();
  EXPECT_EQ(server.objects.at(kOwnTicket).uid, first);
  Pass(1s);
  Overtake();
  EXPECT_NE(server.objects.at(kOwnTicket).uid, first);
  Serve();
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
  EXPECT_FALSE(Has(kOwnTicket));
}

TEST_F(BusyLeaseOfRuns, AnOlderTicketDelaysResultsButNoStart) {
  Once("1", "r1");
  AddTicket();
  const auto& reply = Unlock("1");
  EXPECT_EQ(Once("2", "r1", "a2").value().outcome, Outcome::kOk);
  Pass(1s);
  EXPECT_FALSE(reply);
  EXPECT_TRUE(Has(kOwnTicket));
  Erase("g.wait.runs-10.x");
  Pass(20ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
}

TEST_F(BusyLeaseOfRuns, ATicketDelaysOthersForTenSecondsAtMost) {
  Once("1", "r1");
  AddTicket();
  Unlock("1");
  EXPECT_EQ(RunUntilSent("update g.runs.10"), 10s);
}

TEST_F(BusyLeaseOfRuns, ATicketInAStaleViewDelaysNothing) {
  Once("1", "r1");
  AddTicket();
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kRecorded);
}

TEST_F(BusyLeaseOfRuns, AMemberTakesATicketOnlyWithinATerm) {
  Once("1", "r1");
  AddTicket();
  Unlock("1");
  membership.grounds.term.reset();
  Pass(1s);
  EXPECT_FALSE(Has(kOwnTicket));
  BeginNewTerm();
  Pass(20ms);
  EXPECT_TRUE(Has(kOwnTicket));
}

TEST_F(BusyLeaseOfRuns, ReportsLearnOfTheTicketsOfLiveMembers) {
  AddTicket();
  Put(LeaseOf("g.wait.a.x", "x"));
  Put(LeaseOf("g.wait.runs-3.dead", "dead"));
  EXPECT_THAT(member.stats().awaited_run_leases, ElementsAre(kRunsOfA));
  Erase("g.wait.runs-10.x");
  EXPECT_THAT(member.stats().awaited_run_leases, ElementsAre());
}

class FullLeaseOfRuns : public RunScene {
 protected:
  void Fill(WallTime ended) {
    Object lease = LeaseOf(kRunsOfA, "");
    for (std::size_t i = 0; i < kMaxDigests + 1; ++i) {
      lease.runs.earlier += DigestOf("a", "old" + std::to_string(i), ended);
    }
    Put(lease);
  }
  // False if the run has to wait.
  bool RunAtOnce() {
    const std::string id = std::to_string(++runs_);
    return Once(id, id) && Unlock(id);
  }

 private:
  int runs_ = 0;
};

TEST_F(FullLeaseOfRuns, OnlyTheEvictionOfARecentRunIsReported) {
  constexpr char kWarning[] =
      "warning: Evicted a run that is less than an hour old";
  Fill(WallIn(-61min));
  RunAtOnce();
  EXPECT_THAT(TakeNotices(), Not(Contains(kWarning)));
  for (int i = 0; i < 2; ++i) {
    Fill(WallIn(-59min));
    RunAtOnce();
  }
  EXPECT_THAT(TakeNotices(), ElementsAre(kWarning));
  EXPECT_EQ(stats().recent_runs_evicted, 2);
}

TEST_F(FullLeaseOfRuns, AWriteThatOutlivesItsRunStillCountsItsEvictions) {
  Fill(WallIn(-59min));
  Once("1", "r1");
  Withhold("update");
  const auto& reply = Unlock("1");
  Pass(30s);
  EXPECT_EQ(reply.value().outcome, Outcome::kUnrecorded);
  Serve();
  EXPECT_GT(stats().recent_runs_evicted, 0);
}

TEST_F(FullLeaseOfRuns, ADigestFoundAfterAConflictIsAnotherCallersRun) {
  Once("1", "r1");
  Object lease = server.objects.at(kRunsOfA);
  lease.runs.earlier = DigestOf("a", "r1", now.wall);
  server.Store(lease);
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kRepeated);
}

TEST_F(FullLeaseOfRuns, ShortensTheRowsOfAnEarlierReleaseAndForgetsNone) {
  Object lease = LeaseOf(kRunsOfA, "");
  for (int i = 0; i < 512; ++i) {
    lease.runs.rows.push_back({"a", "old" + std::to_string(i), {}, "x", 0});
  }
  Put(lease);
  RunAtOnce();
  EXPECT_LE(EncodedSize(Records()), kSuccessBytes);
  EXPECT_EQ(Once("2", "old511").value().outcome, Outcome::kDone);
}

TEST_F(FullLeaseOfRuns, RunsBeyondTheLimitOnBytesWaitAndAreToldWhy) {
  for (int i = 0; i < 400; ++i) AddMember("x" + std::to_string(i));
  Fill({});
  int burst = 0;
  while (RunAtOnce()) ++burst;
  EXPECT_EQ(burst, 19);
  EXPECT_THAT(TakeNotices(),
              Contains("warning: Runs wait for the write limit"));
  const auto& second = Once("second", "r1", "a2");
  EXPECT_EQ(Lock("lock", "b").value().outcome, Outcome::kOk);
  Pass(5s);
  EXPECT_THAT(second.value().error, HasSubstr("limit on the bytes"));
}

TEST_F(FullLeaseOfRuns, ARunThatTheLimitHasAdmittedDoesNotBlameIt) {
  for (int i = 0; i < 400; ++i) AddMember("x" + std::to_string(i));
  Fill({});
  Withhold("create g.lock.b");
  const auto& admitted = Once("admitted", "r1", "b");
  for (int i = 0; i < 20; ++i) RunAtOnce();
  const auto& limited = Once("limited", "r1", "a2");
  Pass(5s);
  EXPECT_THAT(limited.value().error, HasSubstr("limit on the bytes"));
  EXPECT_THAT(admitted.value().error, HasSubstr("the API server is slow"));
}

TEST_F(FullLeaseOfRuns, ARunBehindSlowRequestsDoesNotBlameTheLimit) {
  Withhold("create");
  for (std::size_t i = 0; i < kMaxInFlight; ++i) {
    Lock(std::to_string(i), "b" + std::to_string(i));
  }
  const auto& reply = Once("run", "r1");
  Pass(5s);
  EXPECT_THAT(reply.value().error, HasSubstr("the API server is slow"));
  EXPECT_THAT(TakeNotices(), ElementsAre());
}

// The bytes that a member writes in ten minutes, if runs end at once.
std::size_t BytesInTenMinutes(std::int64_t members) {
  Outbox outbox(0);
  std::size_t bytes = 0;
  for (Time now{0}; now < 10min;) {
    if (outbox.Admit({}, Outbox::Queue::kNewRun, now)) {
      outbox.ChargeRunWrite(kSuccessBytes, members, now);
      bytes += kSuccessBytes;
    } else {
      now = outbox.Next();
      EXPECT_TRUE(outbox.TakeAdmitted(now));
    }
  }
  return bytes;
}

TEST(RunLimit, KeepsASidecarAndItsGroupWellInsideTheQuotaOfEtcd) {
  constexpr std::size_t kQuota = std::size_t{2} << 30U;
  EXPECT_GT(BytesInTenMinutes(1), kQuota / 15);
  EXPECT_LT(BytesInTenMinutes(1), kQuota / 10);
  EXPECT_LT(50 * BytesInTenMinutes(50), kQuota * 2 / 5);
}

}  // namespace
}  // namespace tenure::group
