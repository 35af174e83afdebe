#include "sidecar/support/cron/expression.h"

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

TEST(Expression, LastDaysAndNthWeekdaysMixWithOtherItems) {
  const auto days = [](const char* expression) {
    return Firings(expression, "", "2028-02-01T12:00", 2);  // a Tuesday
  };
  EXPECT_EQ(days("0 0 15,L * *"), "2028-02-15T00:00 2028-02-29T00:00");
  EXPECT_EQ(days("0 0 ? * tue#2,FRIL"), "2028-02-08T00:00 2028-02-25T00:00");
  EXPECT_EQ(days("0 0 * * TUE#2,thu"), "2028-02-03T00:00 2028-02-08T00:00");
  EXPECT_EQ(days("0 0 L * FRIL"), "2028-02-25T00:00 2028-02-29T00:00");
  EXPECT_EQ(Firings("0 0 * 2 MON#5", "", "2072-01-01T00:00", 2),
            "2072-02-29T00:00 2112-02-29T00:00");
}

TEST(Expression, ATimeThatItsZoneAlwaysSkipsIsRefused) {
  EXPECT_THAT(Refusal("* 2 * 3 SUNL", "Europe/Berlin"),
              testing::HasSubstr("never fires in Europe/Berlin"));
  EXPECT_EQ(Firings("30 2 * 3 SUNL", "Europe/Berlin", "2027-01-01T00:00", 1),
            "2027-03-28T01:00");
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
           {"0 0 2 * * MON-SUN", "remove the seconds or the year"},
           {"0 9, 17 * * *", "remove the spaces"},
           {"0 9 * * MON, WED", "remove the spaces"},
           {"0 2 * * * ./bill -v", "give only the schedule"},
           {"TZ=UTC 0 2 * * *", "time zone option"},
           {"CRON_TZ=Europe/Berlin @daily", "time zone option"},
           {"60 * * * *", "minute: expected 0 to 59, found \"60\""},
           {"0 24 * * *", "hour: expected 0 to 23"},
           {"0 0 0 * *", "day of month: expected 1 to 31"},
           {"0 0 L-3 * *", "L alone is the last day"},
           {"0 0 LW * *", "W and offsets are not supported"},
           {"0 0 * * L", "as in TUE#2 or FRIL"},
           {"0 0 * * MON#0", "#1 to #5"},
           {"0 0 * * MON#6", "#1 to #5"},
           {"0 0 * * MON-FRI#1", "#1 to #5"},
           {"0 0 * * 6L", "SATL if 1 is Monday, as in a crontab, or FRIL if"},
           {"0 0 * * 2#1", "TUE#1 if 1 is Monday, as in a crontab, or MON#1"},
           {"0 0 * * 0-7", "write SUN,MON,TUE,WED,THU,FRI,SAT"},
           {"0 0 * * 1,7", "or SUN,SAT if 1 is Sunday"},
           {"0 0 * * sat-wed/2", "write MON,WED,SAT"},
           {"0 0 9 ? * 2-6", "write weekdays as names"},
           {"0 21-3/2 * * *", "write 21,23,1,3"},
           {"0 0 * june *", "month: expected 1 to 12 or jan to dec"},
           {"0 0 * * 7", "SUN if 1 is Monday, as in a crontab, or SAT if"},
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
