#include "lab/api_server/lease_api.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/api_server/exchange.h"

namespace tenure::api_server {
namespace {

using testing::HasSubstr;

// What Kubernetes does, too, is tried in tests/contract.
class LeaseApiTest : public testing::Test {
 protected:
  LeaseApiTest() {
    Ask(&api_, "POST", kLeases, R"({"metadata":{"name":"job"}})");
  }

  const std::string job_ = std::string(kLeases) + "/job";
  LeaseApi api_;
};

TEST_F(LeaseApiTest, AStaleReadIsAsOfSoManyChangesOfThatLeaseAgo) {
  for (const char* const holder : {"a", "b", "c"}) {
    Ask(&api_, "PATCH", job_,
        std::string(R"({"spec":{"holderIdentity":")") + holder + "\"}}");
    Ask(&api_, "POST", kLeases,
        std::string(R"({"metadata":{"name":"other-)") + holder + "\"}}");
  }
  EXPECT_THAT(Ask(&api_, "GET", job_, "", 2).body, HasSubstr(R"("a")"));
  EXPECT_THAT(Ask(&api_, "GET", job_, "", 100).body,
              HasSubstr("holderIdentity"));
}

// S12: each of these was an answer and no end of the process.
TEST_F(LeaseApiTest, WhateverIsSentIsAnswered) {
  for (const char* const body :
       {"", "[]", "null", R"({"metadata":5})", R"({"metadata":{"name":5}})",
        R"({"metadata":{"name":"job","uid":[]}})", R"({"spec":5})",
        R"({"preconditions":{"uid":5}})", R"({"kind":{}})"}) {
    for (const char* const method : {"POST", "PUT", "PATCH", "DELETE"}) {
      const std::string target =
          *method == 'P' && method[1] == 'O' ? kLeases : job_;
      const int code = Ask(&api_, method, target, body).status;
      EXPECT_TRUE(code >= 200 && code < 500) << method << " " << body;
    }
  }
}

}  // namespace
}  // namespace tenure::api_server
