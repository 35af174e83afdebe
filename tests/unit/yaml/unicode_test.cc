#include "sidecar/support/yaml/unicode.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace tenure::yaml {
namespace {

using std::string_literals::operator""s;

std::string DecodedOrProblem(const std::string& bytes) {
  const Result<std::string> text = DecodeFile("f", bytes);
  return text ? *text : text.error().message;
}

TEST(DecodeFile, ReadsUtf8AndMarkedUtf16) {
  for (const std::string& bytes :
       {"z\u00e4\U0001F600"s, "\xef\xbb\xbfz\u00e4\U0001F600"s,
        "\xff\xfez\0\xe4\0\x3d\xd8\x00\xde"s,
        "\xfe\xff\0z\0\xe4\xd8\x3d\xde\x00"s}) {
    EXPECT_EQ(DecodedOrProblem(bytes), "z\u00e4\U0001F600");
  }
  for (const char* empty : {"", "\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"}) {
    EXPECT_EQ(DecodedOrProblem(empty), "");
  }
}

TEST(DecodeFile, ARefusalHasTheLineTheColumnTheCauseAndTheRemedy) {
  EXPECT_EQ(DecodedOrProblem("a: 1\r\n\u00e4: Z\xfcrich\n"),
            "f:2:5: found bytes that are not UTF-8, as in Windows-1252; save "
            "the file as UTF-8");
}

TEST(DecodeFile, RefusesMalformedUtf8) {
  // A lone continuation, overlong, a surrogate, too high, and interrupted.
  for (const char* bad :
       {"\x80", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xe2\x82z"}) {
    EXPECT_THAT(DecodedOrProblem("z"s + bad),
                testing::StartsWith("f:1:2: found bytes that are not UTF-8"));
  }
}

TEST(DecodeFile, RefusesUtf32AndUnmarkedUtf16) {
  for (const std::string& bytes :
       {"z\0z\0"s, "\0z\0z"s, "z\0\0\0"s, "\0\0\0z"s, "\xff\xfe\0\0z\0\0\0"s,
        "\0\0\xfe\xff\0\0\0z"s}) {
    EXPECT_THAT(DecodedOrProblem(bytes),
                testing::HasSubstr("UTF-32 or in UTF-16 without"));
  }
}

TEST(DecodeFile, RefusesALoneSurrogate) {
  for (const std::string& bytes :
       {"\xff\xfez\0\x3d\xd8z\0"s, "\xfe\xff\0z\xde\x00"s}) {
    EXPECT_THAT(DecodedOrProblem(bytes),
                testing::StartsWith("f:1:2: found half a surrogate pair"));
  }
}

TEST(DecodeFile, RefusesAFileThatEndsInACharacter) {
  for (const std::string& bytes :
       {"z\xe2\x82"s, "\xff\xfez\0z"s, "\xff\xfez\0\x3d\xd8"s}) {
    EXPECT_THAT(DecodedOrProblem(bytes),
                testing::StartsWith("f:1:2: the file ends in the middle"));
  }
}

TEST(TakeCharacter, TakesOnlyOneByteOfWhatIsInvalid) {
  std::string_view text = "\xe2z\u20ac";
  EXPECT_FALSE(TakeCharacter(&text).has_value());
  EXPECT_TRUE(TakeCharacter(&text) == U'z');
  EXPECT_TRUE(TakeCharacter(&text) == U'\u20ac');
  EXPECT_EQ(text, "");
}

TEST(ValidUtf8, DropsACharacterThatWasCut) {
  EXPECT_EQ(ValidUtf8("\u00e4\xe2\x82"), "\u00e4");
}

}  // namespace
}  // namespace tenure::yaml
