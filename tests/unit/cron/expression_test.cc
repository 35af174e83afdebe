#include "sidecar/cron/expression.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/cron/firings.h"

namespace tenure::cron {
namespace {

TEST(Expression, EquivalentSpellingsFireAlike) {
  for (const auto& [one, other] : {
           std::pair("@yearly", "0 0 1 1 *"),
           {"@annually", "0 0 1 jan ?"},
           {"@monthly", "0 0 1 * *"},
           {"@weekly", "0 0 * * SUN"},
           {"@daily", "0 0 * * *"},
           {"@midnight", "0 0 ? ? ?"},
           {"@hourly", "0 * * * *"},
           {"*/25 * * * *", "0,25,50 * * * *"},
           {"40/10 * * * *", "40,50 * * * *"},
           {"5-20/7 * * * *", "5,12,19 * * * *"},
           {"*/9223372036854775807 * * * *", "0 * * * *"},
           {"0 0 * Nov-dec mon-Fri/2", "0 0 * 11,12 1,3,5"},
           {"+5 007 ,1,,2, * *", "5 7 1,2 * *"},
       }) {
    ASSERT_EQ(Refusal(one), "accepted");
    EXPECT_EQ(Firings(one, "", "2027-01-01T00:00", 40),
              Firings(other, "", "2027-01-01T00:00", 40))
        << one;
  }
}

TEST(Expression, TwoRestrictedDayFieldsAreAlternatives) {
  const auto days = [](const char* expression) {
    return Firings(expression, "", "2027-01-01T12:00", 2);  // a Friday
  };
  EXPECT_EQ(days("0 0 2 * mon"), "2027-01-02T00:00 2027-01-04T00:00");
  EXPECT_EQ(days("0 0 1-31 * mon"), "2027-01-02T00:00 2027-01-03T00:00");
  EXPECT_EQ(days("0 0 */2 * mon"), "2027-01-03T00:00 2027-01-04T00:00");
  EXPECT_EQ(days("0 0 */1 * mon"), "2027-01-04T00:00 2027-01-11T00:00");
  EXPECT_EQ(days("0 0 2,* * mon"), "2027-01-04T00:00 2027-01-11T00:00");
  EXPECT_EQ(days("0 0 30 2 mon"), "2027-02-01T00:00 2027-02-08T00:00");
}

TEST(Expression, TheTextHasSingleSpaces) {
  EXPECT_EQ(ParseExpression(" 0\t2  * * MON\n").value().text, "0 2 * * MON");
  EXPECT_EQ(ParseExpression("@daily").value().text, "@daily");
}

TEST(Expression, ARefusalHasItsCauseAndRemedy) {
  for (const auto& [text, message] : {
           std::pair("", "expected five fields"),
           {"0 2 * *", "'0 2 * * *', in quotes"},
           {"0 0 2 * * *", "remove the seconds or the year"},
           {"TZ=UTC 0 2 * * *", "time zone option"},
           {"CRON_TZ=Europe/Berlin @daily", "time zone option"},
           {"60 * * * *", "minute: expected 0 to 59, found \"60\""},
           {"0 24 * * *", "hour: expected 0 to 23"},
           {"0 0 0 * *", "day of month: expected 1 to 31"},
           {"0 0 L * *", "day of month: expected 1 to 31"},
           {"0 0 * june *", "month: expected 1 to 12 or jan to dec"},
           {"0 0 * * 7", "write 0 for Sunday"},
           {"0 22-2 * * *", "write 22-23,0-2"},
           {"*/0 * * * *", "a step of at least 1"},
           {"*/2/2 * * * *", "a step of at least 1"},
           {"*-5 * * * *", "a step such as */5"},
           {"-5 * * * *", "a range such as 1-5"},
           {"0 0 30 2 *", "never fires"},
           {"0 0 31 4,6 ?", "never fires"},
           {", * * * *", "never fires"},
           {"@reboot", "@hourly or @every DURATION"},
           {"@every 10", "add a unit"},
           {"@every 0s", "at least 1s"},
           {"@every 1500ms", "whole seconds"},
       }) {
    EXPECT_THAT(Refusal(text), testing::HasSubstr(message)) << text;
  }
}

TEST(Expression, ItsLengthIsBounded) {
  std::string text = "0 0 * * *";
  text.resize(kMaxExpressionBytes, ' ');
  EXPECT_EQ(Refusal(text), "accepted");
  EXPECT_THAT(Refusal(text + " "), testing::HasSubstr("at most 200 bytes"));
}

}  // namespace
}  // namespace tenure::cron
