// The order of the driver's calls through its ports.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/daemon/coordinator/driver.h"
#include "tests/unit/coordinator/driver_bench.h"

namespace tenure {
namespace {

using testing::_;

class MockLeaseStore : public LeaseStore {
 public:
  MOCK_METHOD(void, Start, (const Request&, Done), (override));
  MOCK_METHOD(void, ReadFresh, (Duration, FreshDone), (override));
};

class MockRecorder : public Recorder {
 public:
  MOCK_METHOD(void, OnTransition,
              (const std::string&, const Transition&, const AuthoritySnapshot&,
               const Moment&),
              (override));
  MOCK_METHOD(void, OnRequest,
              (const std::string&, RequestKind,
               const std::optional<StoreError>&, Duration),
              (override));
};

// Every request and transition must be expected, in order. The bench's fake
// store keeps each request until the test answers it.
class DriverOrder : public testing::Test {
 protected:
  DriverOrder() {
    ON_CALL(store_, Start)
        .WillByDefault([this](const Request& request, LeaseStore::Done done) {
          // S10: readers are no longer told "held" when the release is sent.
          if (request.kind == RequestKind::kRelease) {
            EXPECT_NE(bench_.Ask().certainty, Certainty::kHeld);
          }
          bench_.stores[0].Start(request, std::move(done));
        });
    EXPECT_CALL(recorder_, OnRequest).Times(testing::AnyNumber());
    EXPECT_CALL(recorder_,
                OnTransition(_,
                             testing::Field(&Transition::kind,
                                            Transition::Kind::kHolderObserved),
                             _, _))
        .Times(testing::AnyNumber());
    DriverLease lease;
    lease.name = "a";
    lease.options.identity = "me";
    lease.options.times = *TimesForPreset("default");
    lease.store = &store_;
    bench_.driver = std::make_unique<Driver>(
        std::vector{lease}, LeaseSetPolicy::kAll, 0, &bench_.board, &recorder_,
        Driver::Environment{[this] { return bench_.now; },
                            [this] { return Entropy{1, ++bench_.entropy}; },
                            [] {}});
  }

  void Expect(RequestKind kind) {
    EXPECT_CALL(store_, Start(testing::Field(&Request::kind, kind), _))
        .InSequence(order_);
  }
  void Expect(Transition::Kind kind) {
    EXPECT_CALL(
        recorder_,
        OnTransition("a", testing::Field(&Transition::kind, kind), _, _))
        .InSequence(order_);
  }
  void Expect(const std::string& step) {
    EXPECT_CALL(step_, Call(step)).InSequence(order_);
  }

  void Control(ControlRequest::Kind kind) {
    bench_.driver->Control({kind, 0, 11}, [](const ControlReply& reply) {
      EXPECT_FALSE(reply.error);
    });
    bench_.Pump();
  }

  void Acquire() {
    Expect(RequestKind::kRead);
    Expect(RequestKind::kAcquire);
    Expect(Transition::Kind::kCertain);
    Expect("acquisition acknowledged");
    Expect(Transition::Kind::kAcquired);
    bench_.Pump();
    bench_.AnswerRead(0, DriverBench::Free());
    Acknowledge("acquisition");
  }

  void Acknowledge(const std::string& write) {
    ASSERT_TRUE(bench_.InFlight());
    step_.Call(write + " acknowledged");
    bench_.AnswerWrite(0);
  }

  testing::Sequence order_;
  testing::StrictMock<MockLeaseStore> store_;
  testing::StrictMock<MockRecorder> recorder_;
  testing::MockFunction<void(const std::string&)> step_;
  DriverBench bench_;
};

TEST_F(DriverOrder, ShutdownReleasesOnlyAfterTheWorkConfirmedItsEnd) {
  Acquire();
  Control(ControlRequest::Kind::kWork);
  Expect(Transition::Kind::kDraining);
  Expect("work ended");
  Expect(RequestKind::kRelease);
  Expect(Transition::Kind::kReleasing);
  Expect("release acknowledged");
  Expect(Transition::Kind::kReleased);
  Expect(Transition::Kind::kFinished);

  bench_.driver->StartDraining();
  bench_.Pump();
  step_.Call("work ended");
  Control(ControlRequest::Kind::kDone);
  Acknowledge("release");
}

// S13: one request in flight.
TEST_F(DriverOrder, AReleaseWaitsForTheRenewalInFlight) {
  Acquire();
  Expect(RequestKind::kRenew);
  Expect("renewal acknowledged");
  Expect(RequestKind::kRelease);
  Expect(Transition::Kind::kReleasing);

  bench_.Pass(std::chrono::seconds(2));
  bench_.Pump();
  Control(ControlRequest::Kind::kRelease);
  Acknowledge("renewal");
}

}  // namespace
}  // namespace tenure
