#include "sidecar/daemon/report/run_write_driver.h"

#include <gtest/gtest.h>

#include <optional>

namespace tenure::report {
namespace {

TEST(RunWriteDriver, AnExpiredTokenIsRetriedAndRetryAfterIsNot) {
  const auto code = [](int status, bool has_retry_after) {
    kube::HttpOutcome outcome;
    outcome->status = status;
    outcome->has_retry_after = has_retry_after;
    return TemporaryCode(outcome);
  };
  EXPECT_EQ(code(401, false), ErrorCode::kUnavailable);
  EXPECT_EQ(code(408, false), ErrorCode::kUnavailable);
  EXPECT_EQ(code(429, true), ErrorCode::kThrottled);
  EXPECT_EQ(code(503, true), ErrorCode::kThrottled);
  EXPECT_EQ(code(403, false), std::nullopt);
  EXPECT_EQ(code(200, true), std::nullopt);
}

}  // namespace
}  // namespace tenure::report
