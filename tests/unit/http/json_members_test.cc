#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/support/http/json.h"

namespace tenure::http {
namespace {

using testing::ElementsAre;
using testing::Pair;

TEST(JsonMembersTest, TellsEachMemberAsItIsWritten) {
  std::vector<std::pair<std::string, std::string>> told;
  EXPECT_TRUE(ForEachRawMember(
      " {\"a\" : [1, {\"b\": \"]\"}],\n \"c\\\"\":\"x\\\\\", \"d\":{}, "
      "\"e\":-1}\n",
      [&](std::string_view key, std::string_view value) {
        told.emplace_back(key, value);
      }));
  EXPECT_THAT(told, ElementsAre(Pair("a", "[1, {\"b\": \"]\"}]"),
                                Pair("c\\\"", "\"x\\\\\""), Pair("d", "{}"),
                                Pair("e", "-1")));
}

TEST(JsonMembersTest, WhatIsNoObjectHasNoMembers) {
  for (const char* text :
       {"", "{", "[]", "null", "{\"a\"}", "{\"a\":}", "{\"a\":1", "{\"a\":1,}",
        "{\"a\":1}}", "{\"a\":1} x", "{\"a\":[}", "{\"a\":\"\\", "{a:1}"}) {
    EXPECT_EQ(RawMember(text, "a"), "") << text;
  }
}

TEST(JsonMembersTest, OfTwoEqualKeysTheLastCounts) {
  EXPECT_EQ(RawMember(R"({"a":1,"b":{"a":2},"a":3})", "a"), "3");
  EXPECT_EQ(RawMember(R"({"b":{"a":2}})", "a"), "");
}

}  // namespace
}  // namespace tenure::http
