#include "lab/api_server/storage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/api_server/exchange.h"

namespace tenure::api_server {
namespace {

using testing::HasSubstr;

http::Reply PostStorage(LeaseTable* table, const std::string& body) {
  return HandleStorage({"POST", "/storage", "", "", body}, table);
}

TEST(Storage, ABackupBringsBackWhatWasThenAndItsVersions) {
  LeaseApi api;
  const std::string job = std::string(kLeases) + "/job";
  Ask(&api, "POST", kLeases, R"({"metadata":{"name":"job"}})");
  const std::string then = VersionIn(Ask(&api, "GET", job));
  Ask(&api, "PATCH", job, R"({"spec":{"holderIdentity":"later"}})");
  ASSERT_EQ(PostStorage(&api.table(), R"({"restore":")" + then + "\"}").status,
            200);
  const http::Reply restored = Ask(&api, "GET", job);
  EXPECT_EQ(VersionIn(restored), then);
  EXPECT_THAT(restored.body, testing::Not(HasSubstr("later")));
}

TEST(Storage, ANewClusterCountsFromElsewhere) {
  LeaseTable table;
  ASSERT_TRUE(MoveStorage("41", &table).has_value());
  EXPECT_EQ(table.version(), 41U);
  ASSERT_TRUE(MoveStorage("clock", &table).has_value());
  EXPECT_EQ(std::to_string(table.version()).size(), 19U);
}

TEST(Storage, WhatIsWrongIsToldAndChangesNothing) {
  LeaseTable table;
  const std::uint64_t before = table.version();
  for (const char* const body :
       {"", "{}", R"({"versions":5})", R"({"versions":"0"})",
        R"({"versions":"x"})", R"({"restore":"99"})", R"({"other":"1"})",
        R"({"versions":"9","restore":"1"})"}) {
    EXPECT_EQ(PostStorage(&table, body).status, 400) << body;
  }
  EXPECT_EQ(table.version(), before);
}

}  // namespace
}  // namespace tenure::api_server
