#include "sidecar/support/http/json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

namespace tenure::http {
namespace {

using testing::HasSubstr;

std::string Repeated(const std::string& text, std::size_t times) {
  std::string all;
  for (std::size_t i = 0; i < times; ++i) all += text;
  return all;
}

std::string JsonError(const std::string& text) {
  const auto parsed = ParseJson(text);
  return parsed.has_value() ? "" : parsed.error().message;
}

TEST(Json, IsNestedAsDeepAsTheLimitAndNoDeeper) {
  const std::string deepest = Repeated("{\"a\":[", kMaxJsonDepth / 2) +
                              Repeated("]}", kMaxJsonDepth / 2);
  EXPECT_EQ(JsonError(deepest), "");
  EXPECT_THAT(JsonError("[" + deepest + "]"), HasSubstr("found deeper"));
  EXPECT_THAT(JsonError(Repeated("[", kMaxJsonBytes)),
              HasSubstr("found deeper"));
  // One beside the other is not one in the other.
  EXPECT_EQ(JsonError("[" + Repeated("[],", 1000) + "{}]"), "");
}

TEST(Json, BracketsInStringsAreNoNesting) {
  const std::string brackets = Repeated("[{", kMaxJsonDepth);
  EXPECT_EQ(JsonError("[\"" + brackets + "\"]"), "");
  EXPECT_EQ(JsonError(R"(["\")" + brackets + R"(\\"])"), "");
  EXPECT_THAT(JsonError(R"(["\\",)" + brackets), HasSubstr("found deeper"));
}

TEST(Json, WhatIsNoJsonIsRefused) {
  for (const char* text : {"", "{", "]", "\"", "\"\\", "[1,]", "}{", "\xff"}) {
    EXPECT_THAT(JsonError(text), HasSubstr("expected JSON")) << text;
  }
  EXPECT_THAT(JsonError(std::string(kMaxJsonBytes + 1, ' ')),
              HasSubstr("at most 1048576 bytes"));
}

// The thread that renews reads these. Work that grows with the square of the
// length took minutes here, and the program's limit of time ended it.
TEST(Json, ALongListCostsAsMuchAsItsLength) {
  const std::size_t count = kMaxJsonBytes / 3 - 1;
  const auto list = ParseJson("[" + Repeated("{},", count) + "0]");
  ASSERT_TRUE(list.has_value()) << list.error().message;
  EXPECT_EQ(list->size(), count + 1);
}

TEST(Json, AMemberThatIsMissingOrOfAnotherTypeIsEmpty) {
  EXPECT_EQ(TextMember(Member(JsonOrNull(R"({"a":{"b":"c"}})"), "a"), "b"),
            "c");
  for (const char* text : {"{", "7", R"(["a"])", "{}", R"({"a":7})"}) {
    EXPECT_EQ(TextMember(JsonOrNull(text), "a"), "") << text;
    EXPECT_TRUE(Member(Member(JsonOrNull(text), "a"), "b").is_null()) << text;
  }
}

TEST(Json, BytesThatAreNoUtf8AreWrittenAsReplacements) {
  EXPECT_EQ(JsonText("\xff"), "\"\uFFFD\"");
  EXPECT_EQ(OrderedJsonText({{"b", "\xff"}, {"a", 1}}),
            "{\"b\":\"\uFFFD\",\"a\":1}");
}

}  // namespace
}  // namespace tenure::http
