#include "sidecar/core/authority/policy/regular_use.h"

#include <gtest/gtest.h>

#include <chrono>
#include <initializer_list>

#include "sidecar/support/base/instant.h"
#include "tests/passing_time.h"

namespace tenure {
namespace {

using std::chrono::seconds;

// How long the application is expected after uses with these gaps, in seconds.
Duration ExpectedAfter(std::initializer_list<int> gaps, bool ongoing = false) {
  RegularUse use(seconds(5));
  Moment now;
  use.OnUse(now.instant, false);
  for (const int gap : gaps) {
    PassTime(&now, seconds(gap));
    use.OnUse(now.instant, ongoing);
  }
  return use.ExpectedFor(now.instant);
}

TEST(RegularUse, LastsForOneAndAHalfPausesOfUpToTwoMinutes) {
  EXPECT_EQ(ExpectedAfter({}), seconds(0));
  EXPECT_EQ(ExpectedAfter({5, 5}), seconds(0));
  EXPECT_EQ(ExpectedAfter({6}), seconds(9));
  EXPECT_EQ(ExpectedAfter({60, 1, 1}), seconds(90));
  EXPECT_EQ(ExpectedAfter({120}), seconds(180));
  EXPECT_EQ(ExpectedAfter({121, 121}), seconds(0));
  EXPECT_EQ(ExpectedAfter({60}, /*ongoing=*/true), seconds(0));
}

TEST(RegularUse, PausesThatGrowByMoreThanHalfAreACrashLoop) {
  EXPECT_EQ(ExpectedAfter({20, 30}), seconds(45));
  EXPECT_EQ(ExpectedAfter({20, 31}), seconds(0));
  EXPECT_EQ(ExpectedAfter({10, 20, 40, 80}), seconds(0));
}

TEST(RegularUse, ContinuousUseForMoreThanTwoPausesEndsIt) {
  EXPECT_EQ(ExpectedAfter({6, 4, 4, 4}), seconds(9));
  EXPECT_EQ(ExpectedAfter({6, 4, 4, 5}), seconds(0));
}

TEST(RegularUse, CountsByTheClockThatWentLeast) {
  RegularUse use(seconds(5));
  use.OnUse({seconds(0), seconds(0)}, false);
  use.OnUse({seconds(100), seconds(20)}, false);
  use.OnUse({seconds(200), seconds(21)}, true);
  EXPECT_EQ(use.ExpectedFor({seconds(300), seconds(22)}), seconds(29));
}

TEST(RegularUse, RunsOutWithTime) {
  RegularUse use(seconds(5));
  Moment now;
  use.OnUse(now.instant, false);
  PassTime(&now, seconds(20));
  use.OnUse(now.instant, false);
  PassTime(&now, seconds(29));
  EXPECT_EQ(use.ExpectedFor(now.instant), seconds(1));
  PassTime(&now, seconds(2));
  EXPECT_EQ(use.ExpectedFor(now.instant), seconds(0));
}

}  // namespace
}  // namespace tenure
