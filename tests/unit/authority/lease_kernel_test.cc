// LeaseKernel without the policies: it must refuse an unsafe action itself.
#include "sidecar/core/authority/kernel/lease_kernel.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <expected>
#include <utility>

#include "tests/passing_time.h"
#include "tests/sim/api_server_model.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class LeaseKernelTest : public testing::Test {
 protected:
  using enum RequestKind;

  static constexpr Duration kTakeOverWait = milliseconds(15'150);

  LeaseKernelTest() { Pass(std::chrono::hours(1)); }

  void Pass(Duration by) {
    PassTime(&now_, by);
    kernel_.PassTime(now_, /*stalled=*/false);
  }
  Duration SafeIn(RequestKind kind) const {
    return kernel_.SafeIn(kind, now_.instant);
  }
  Request Send(RequestKind kind) {
    return kernel_.Send(kind, Entropy{7, ++entropy_}, seconds(1), {}).value();
  }
  sim::Answer Apply(const Request& request) {
    return request.kind == kRead ? server_.Get() : server_.Put(request.write);
  }
  Effects Deliver(const Request& request) {
    return kernel_.OnResponse({request.id, Apply(request)});
  }
  void TimeOut(const Request& request) {
    kernel_.OnResponse({request.id, std::unexpected(StoreError{})});
  }
  void Find(LeaseRecord record) {
    server_.CreateByHand(std::move(record));
    Deliver(Send(kRead));
  }
  std::int64_t Acquire() {
    Find(AuthorityBench::Free());
    Deliver(Send(kAcquire));
    EXPECT_TRUE(kernel_.holding());
    return kernel_.term().generation;
  }
  void StepDown() {
    kernel_.StepDown(EndReason::kReleased, /*wait_for_all=*/true);
  }
  void Promise(Duration validity) {
    kernel_.OnAsked(
        {.last = now_.instant, .told_held = true, .validity = validity});
  }

  void ExpectRefused(RequestKind kind) {
    EXPECT_DEATH(Send(kind), "CHECK failed: SafeIn") << RequestKindName(kind);
  }
  void ExpectStepDownRefused() {
    EXPECT_DEATH(StepDown(), "CHECK failed: MayStepDown");
  }
  void ExpectRefusedFor(RequestKind kind, Duration wait) {
    EXPECT_EQ(SafeIn(kind), wait);
    Pass(wait - Duration{1});
    ExpectRefused(kind);
    Pass(Duration{1});
    EXPECT_EQ(SafeIn(kind), Duration{0});
  }

  LeaseKernel kernel_{AuthorityBench::Options()};
  sim::ApiServerModel server_{99};
  Moment now_;
  std::uint64_t entropy_ = 0;
};

TEST_F(LeaseKernelTest, RefusesAnEarlyAcquisition) {
  ExpectRefused(kAcquire);
  Find(AuthorityBench::HeldBy("other"));
  ExpectRefusedFor(kAcquire, kTakeOverWait);
  EXPECT_EQ(Deliver(Send(kAcquire)).change, Effects::Change::kAcquired);
}

TEST_F(LeaseKernelTest, WaitsOutALeaseThatItsRenewalRecreated) {
  Acquire();
  const Request renewal = Send(kRenew);
  kernel_.OnResponse(
      {renewal.id,
       LeaseReply{.created = true, .record = Apply(renewal)->record}});
  EXPECT_FALSE(kernel_.holding());
  ExpectRefusedFor(kAcquire, kTakeOverWait);
}

TEST_F(LeaseKernelTest, WaitsOutARecreatedLeaseIfTheResponseWasLost) {
  Acquire();
  const Request renewal = Send(kRenew);
  LeaseRecord recreated = Apply(renewal)->record;
  recreated.uid = "another";
  TimeOut(renewal);
  kernel_.OnResponse({Send(kRead).id, LeaseReply{.record = recreated}});
  EXPECT_FALSE(kernel_.holding());
  ExpectRefusedFor(kAcquire, kTakeOverWait);
}

TEST_F(LeaseKernelTest, RefusesToStepDownUnderWork) {
  const std::int64_t generation = Acquire();
  kernel_.RegisterWork(generation, {});
  ExpectStepDownRefused();
  EXPECT_DEATH(kernel_.ConfirmStopped(generation), "CHECK failed: .*WorkRuns");
  kernel_.UnregisterWork(generation, {});
  EXPECT_TRUE(kernel_.MayStepDown());
}

TEST_F(LeaseKernelTest, RefusesToStepDownUnderAClient) {
  const std::int64_t generation = Acquire();
  kernel_.OpenClientTerm(generation, "client");
  kernel_.CloseClientTerm(generation - 1, "client");
  ExpectStepDownRefused();
  kernel_.CloseClientTerm(generation, "client");
  EXPECT_TRUE(kernel_.MayStepDown());
}

TEST_F(LeaseKernelTest, NewWorkVoidsTheConfirmationThatClientsHaveStopped) {
  const std::int64_t generation = Acquire();
  kernel_.OpenClientTerm(generation, "client");
  kernel_.ConfirmStopped(generation);
  EXPECT_TRUE(kernel_.MayStepDown());
  kernel_.RegisterWork(generation, {});
  kernel_.UnregisterWork(generation, {});
  EXPECT_FALSE(kernel_.MayStepDown());
}

TEST_F(LeaseKernelTest, GivesUpAReleaseOnceOthersMayTakeOver) {
  Acquire();
  StepDown();
  Pass(kTakeOverWait - Duration{1});
  EXPECT_EQ(kernel_.role(), Role::kReleasing);
  Pass(Duration{1});
  EXPECT_EQ(kernel_.role(), Role::kStandby);
}

TEST_F(LeaseKernelTest, RefusesAReleaseInATermAndARenewalAfterIt) {
  Acquire();
  ExpectRefused(kRelease);
  StepDown();
  EXPECT_FALSE(kernel_.Grounds().term);
  ExpectRefused(kRenew);
}

TEST_F(LeaseKernelTest, RefusesAReleaseUnderAPromise) {
  Acquire();
  Promise(seconds(3));
  StepDown();
  ExpectRefusedFor(kRelease, seconds(3));
  EXPECT_EQ(Deliver(Send(kRelease)).change, Effects::Change::kReleased);
}

TEST_F(LeaseKernelTest, KeepsAPromiseThatIsReportedAfterTheStepDown) {
  Acquire();
  StepDown();
  Promise(seconds(3));
  ExpectRefusedFor(kRelease, seconds(3));
}

TEST_F(LeaseKernelTest, RefusesAWriteBeforeAnUnknownOutcomeIsRead) {
  Find(AuthorityBench::Free());
  for (const RequestKind kind : {kAcquire, kRenew}) {
    TimeOut(Send(kind));
    ExpectRefused(kind);
    Deliver(Send(kRead));
    Deliver(Send(kind));
    EXPECT_TRUE(kernel_.holding());
  }
}

TEST_F(LeaseKernelTest, OnlyAReadSettlesAnAcquisitionHoweverOld) {
  Find(AuthorityBench::Free());
  TimeOut(Send(kAcquire));
  Pass(kTakeOverWait);
  EXPECT_EQ(kernel_.role(), Role::kUnsettled);
  Deliver(Send(kRead));
  EXPECT_EQ(kernel_.role(), Role::kStandby);
}

TEST_F(LeaseKernelTest, RefusesASecondRequestInFlight) {
  Acquire();
  const Request renewal = Send(kRenew);
  ExpectRefused(kRead);
  ExpectRefused(kRenew);
  ExpectStepDownRefused();
  Deliver(renewal);
  EXPECT_EQ(SafeIn(kRenew), Duration{0});
}

TEST_F(LeaseKernelTest, IgnoresTheResponseToAnEarlierRequest) {
  Find(AuthorityBench::Free());
  const Request late = Send(kAcquire);
  TimeOut(late);
  const Request read = Send(kRead);
  EXPECT_EQ(Deliver(late).change, Effects::Change::kNone);
  EXPECT_EQ(Deliver(read).change, Effects::Change::kAcquired);
}

TEST_F(LeaseKernelTest, DoesNotCountARenewalOfAnEarlierTerm) {
  Acquire();
  const auto backup = server_.Save();
  const Request renewal = Send(kRenew);
  Pass(kTakeOverWait);
  TimeOut(renewal);
  Deliver(Send(kRead));

  // A restored datastore can reuse a version, so the renewal stays unsettled.
  const Request acquisition = Send(kAcquire);
  TimeOut(acquisition);
  LeaseReply reply = Apply(acquisition).value();
  reply.record.resource_version = renewal.write.resource_version;
  kernel_.OnResponse({Send(kRead).id, reply});
  ASSERT_TRUE(kernel_.holding());

  server_.Restore(backup);
  ASSERT_TRUE(Apply(renewal));
  const Effects effects = Deliver(Send(kRead));
  EXPECT_EQ(effects.write, Effects::Write::kApplied);
  EXPECT_NE(effects.change, Effects::Change::kRenewed);
}

}  // namespace
}  // namespace tenure
