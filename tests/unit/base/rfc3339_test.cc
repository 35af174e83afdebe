#include "sidecar/support/base/rfc3339.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "sidecar/support/base/prng.h"

namespace tenure {
namespace {

using std::chrono::microseconds;

WallTime At(std::int64_t micros) { return WallTime{microseconds{micros}}; }

// 2026-11-29T20:48:00Z
constexpr std::int64_t kSecond = 1795985280;

TEST(FormatMicroTime, PrintsSixFractionalDigitsAlways) {
  EXPECT_EQ(FormatMicroTime(At(kSecond * 1'000'000)),
            "2026-11-29T20:48:00.000000Z");
  EXPECT_EQ(FormatMicroTime(At(kSecond * 1'000'000 + 1)),
            "2026-11-29T20:48:00.000001Z");
  EXPECT_EQ(FormatMicroTime(At(kSecond * 1'000'000 + 999'999)),
            "2026-11-29T20:48:00.999999Z");
}

TEST(FormatMicroTime, TimesBeforeTheEpochHaveTheirOwnDayAndFraction) {
  EXPECT_EQ(FormatMicroTime(At(-1)), "1969-12-31T23:59:59.999999Z");
  EXPECT_EQ(FormatMicroTime(At(-1'000'000)), "1969-12-31T23:59:59.000000Z");
}

TEST(FormatMicroTime, KnowsLeapDays) {
  // 2000 and 2024 had one; 2100 will not.
  EXPECT_EQ(FormatMicroTime(At(951'782'400'000'000)),
            "2000-02-29T00:00:00.000000Z");
  EXPECT_EQ(FormatMicroTime(At(1'709'164'800'000'000)),
            "2024-02-29T00:00:00.000000Z");
  EXPECT_EQ(FormatMicroTime(At(4'107'542'400'000'000)),
            "2100-03-01T00:00:00.000000Z");
}

TEST(FormatMicroTime, ClampsYearsThatRfc3339CannotWrite) {
  EXPECT_EQ(FormatMicroTime(WallTime{microseconds::min()}),
            "0001-01-01T00:00:00.000000Z");
  EXPECT_EQ(FormatMicroTime(WallTime{microseconds::max()}),
            "9999-12-31T23:59:59.999999Z");
}

TEST(FormatSecondsTime, CutsToTheSecond) {
  EXPECT_EQ(FormatSecondsTime(At(kSecond * 1'000'000 + 999'999)),
            "2026-11-29T20:48:00Z");
  EXPECT_EQ(FormatSecondsTime(At(-1)), "1969-12-31T23:59:59Z");
  EXPECT_EQ(FormatSecondsTime(WallTime{microseconds::max()}),
            "9999-12-31T23:59:59Z");
}

TEST(ParseMicroTime, ReadsBackWhatItPrinted) {
  for (const std::int64_t micros :
       {std::int64_t{0}, std::int64_t{-1}, std::int64_t{951'782'400'000'000},
        kSecond * 1'000'000 + 123'456}) {
    const auto parsed = ParseMicroTime(FormatMicroTime(At(micros)));
    ASSERT_TRUE(parsed.has_value()) << parsed.error().message;
    EXPECT_EQ(*parsed, At(micros));
  }
}

TEST(ParseMicroTime, ReadsBackAnyTimeOfTheYears1To9999) {
  constexpr std::int64_t kFirst = -62'135'596'800'000'000;
  constexpr std::int64_t kEnd = 253'402'300'800'000'000;
  Prng random(1);
  for (int i = 0; i < 2000; ++i) {
    const WallTime time =
        At(kFirst + static_cast<std::int64_t>(random.Below(kEnd - kFirst)));
    const std::string text = FormatMicroTime(time);
    ASSERT_EQ(text.size(), 27U) << text;
    ASSERT_EQ(ParseMicroTime(text), time) << text;
    ASSERT_EQ(FormatSecondsTime(time), text.substr(0, 19) + "Z");
  }
}

TEST(ParseMicroTime, ReadsZeroToNineFractionalDigits) {
  EXPECT_EQ(ParseMicroTime("2026-11-29T20:48:00Z"), At(kSecond * 1'000'000));
  EXPECT_EQ(ParseMicroTime("2026-11-29T20:48:00.5Z"),
            At(kSecond * 1'000'000 + 500'000));
  EXPECT_EQ(ParseMicroTime("2026-11-29T20:48:00.123456789Z"),
            At(kSecond * 1'000'000 + 123'456));
}

TEST(ParseMicroTime, ReadsOffsets) {
  EXPECT_EQ(ParseMicroTime("2026-11-29T21:48:00+01:00"),
            At(kSecond * 1'000'000));
  EXPECT_EQ(ParseMicroTime("2026-11-29T15:18:00-05:30"),
            At(kSecond * 1'000'000));
}

TEST(ParseMicroTime, RefusesWhatIsNotATime) {
  for (const char* const text : {"",
                                 "now",
                                 "2026-11-29",
                                 "2026-11-29T20:48:00",
                                 "2026-11-29T20:48:00.Z",
                                 "300000-01-01T00:00:00Z",
                                 "26-11-29T20:48:00Z",
                                 "2026-1-2T3:04:05.000Z",
                                 "2026-11-29T20:48:00Z\n",
                                 "2026-11-29 20:48:00Z",
                                 "2026-02-29T00:00:00Z",
                                 "2026-13-01T00:00:00Z",
                                 "2026-11-29T24:00:00Z",
                                 "2026-11-29T20:48:60Z",
                                 "2026-11-29T20:48:00Zx",
                                 "2026-11-29T20:48:00z",
                                 "0000-01-01T00:00:00Z",
                                 "+026-11-29T20:48:00Z",
                                 "2026-11-29T20:48:00+24:00",
                                 "2026-11-29T20:48:00+0100"}) {
    EXPECT_FALSE(ParseMicroTime(text).has_value()) << text;
  }
}

TEST(ParseMicroTime, SaysWhatWasExpectedAndFound) {
  const auto parsed = ParseMicroTime("tomorrow");
  ASSERT_FALSE(parsed.has_value());
  EXPECT_EQ(parsed.error().code, ErrorCode::kInvalidArgument);
  EXPECT_THAT(parsed.error().message, testing::HasSubstr("\"tomorrow\""));
}

TEST(ParseMicroTime, AnErrorIsOneLineWhateverWasFound) {
  const auto parsed = ParseMicroTime("to\nmorrow");
  ASSERT_FALSE(parsed.has_value());
  EXPECT_THAT(parsed.error().message, testing::Not(testing::HasSubstr("\n")));
}

}  // namespace
}  // namespace tenure
