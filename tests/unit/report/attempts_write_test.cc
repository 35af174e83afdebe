#include "sidecar/daemon/report/attempts_write.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/core/status/attempts.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {
namespace {

using std::chrono::milliseconds;
using ::testing::EndsWith;
using ::testing::HasSubstr;

AttemptsWrite BegunWrite(const std::string& group = "") {
  status::Attempt attempt;
  attempt.id = "night";
  attempt.pod = "pod-a";
  AttemptsWrite write("shop", "job", group, {attempt});
  EXPECT_EQ(write.Begin().request.method, "GET");
  return write;
}

AttemptsWrite::Response LeaseOf(const std::string& holder,
                                const std::string& attempts = "") {
  return {R"({"kind":"Lease","apiVersion":"coordination.k8s.io/v1",)"
          R"("metadata":{"name":"job","uid":"u","resourceVersion":"7",)"
          R"("annotations":{"tenure.dev/attempts":")" +
              attempts +
              R"("}},"spec":{"leaseDurationSeconds":16,"holderIdentity":")" +
              holder + R"("}})",
          {}};
}

AttemptsWrite::Response Accepted(Duration round_trip) {
  return {"{}", round_trip};
}

AttemptsWrite::Request RequestOf(const AttemptsWrite::Step& step) {
  return step.value().value();
}

TEST(AttemptsWrite, AFreeLeaseIsWrittenAtOnceWithItsResourceVersion) {
  AttemptsWrite write = BegunWrite();
  const auto put = RequestOf(write.Next(LeaseOf(""))).request;
  EXPECT_THAT(put.target, EndsWith("/leases/job"));
  EXPECT_THAT(put.body, HasSubstr("night started"));
  EXPECT_THAT(put.body, HasSubstr(R"("resourceVersion":"7")"));
  EXPECT_FALSE(write.Next(Accepted({})).value());
}

TEST(AttemptsWrite, AHeldLeaseIsWrittenOnlyAfterAGapWithoutOtherAttempts) {
  AttemptsWrite write = BegunWrite();
  EXPECT_THAT(RequestOf(write.Next(LeaseOf("b"))).request.target,
              EndsWith("?dryRun=All"));
  EXPECT_EQ(RequestOf(write.Next(Accepted(milliseconds(1000)))).delay,
            milliseconds(3000));
  AttemptsWrite disturbed = write;
  const AttemptsWrite::Step conflict =
      disturbed.Next(LeaseOf("b", "1 gave-up 2027-01-15T08:00:10Z pod-c key="));
  ASSERT_FALSE(conflict);
  EXPECT_EQ(conflict.error().code, ErrorCode::kConflict);
  EXPECT_THAT(RequestOf(write.Next(LeaseOf("b"))).request.target,
              EndsWith("/leases/job"));
}

TEST(AttemptsWrite, AHeldLeaseIsLeftAloneAfterASlowDryRun) {
  AttemptsWrite write = BegunWrite();
  ASSERT_TRUE(write.Next(LeaseOf("b")));
  const AttemptsWrite::Step step = write.Next(Accepted(milliseconds(1001)));
  ASSERT_FALSE(step);
  EXPECT_EQ(step.error().code, ErrorCode::kUnavailable);
}

TEST(AttemptsWrite, OnlyTheLeaseOfAGroupIsCreated) {
  const AttemptsWrite::Response missing{Fail(ErrorCode::kNotFound, "no"), {}};
  EXPECT_FALSE(BegunWrite().Next(missing));
  AttemptsWrite write = BegunWrite("orders");
  EXPECT_EQ(RequestOf(write.Next(missing)).request.method, "POST");
  EXPECT_FALSE(write.Next(missing));
}

}  // namespace
}  // namespace tenure::report
