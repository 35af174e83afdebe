#include "sidecar/exec/fence/postgres_options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace tenure::fence {
namespace {

using ::testing::ElementsAre;

std::string WithBilling(std::string_view inherited) {
  return WithPostgresTerms(inherited, {{"billing", "42", "pod"}}).options;
}

TEST(PostgresOptions, SplitsAtWhitespaceUnlessItIsEscaped) {
  EXPECT_THAT(SplitPostgresOptions(" -c\ta=b\\ c\\\\ \n--d=\\e \\"),
              ElementsAre("-c", "a=b c\\", "--d=e"));
}

TEST(PostgresOptions, KeepsTheSettingsOfTheUser) {
  EXPECT_EQ(WithBilling(R"(-c search_path=a,\ b --work-mem=8MB)"),
            R"(-c search_path=a,\ b --work-mem=8MB )"
            R"(-c application_name=tenure\ billing/42 )"
            "-c tenure.term=billing/42/pod");
}

TEST(PostgresOptions, KeepsAnApplicationNameInEverySpelling) {
  for (const std::string given :
       {"-c application_name=x", "-cAPPLICATION_NAME=x",
        "--application-name=x"}) {
    EXPECT_EQ(WithBilling(given), given + " -c tenure.term=billing/42/pod");
  }
}

TEST(PostgresOptions, AnUnfinishedOptionDoesNotConsumeTheTerm) {
  EXPECT_EQ(WithBilling("-c a=b\\"), WithBilling("-c a=b"));
  EXPECT_EQ(WithBilling("-c a=b -c"), WithBilling("-c a=b"));
}

TEST(PostgresOptions, ReplacesOnlyTheInheritedTermOfTheSameLease) {
  const PostgresOptions outer =
      WithPostgresTerms("", {{"billing", "1", "x"}, {"billing-eu", "7", "y"}});
  EXPECT_EQ(WithBilling(outer.options),
            R"(-c application_name=tenure\ billing-eu/7\ billing/42 )"
            "-c tenure.term=billing-eu/7/y,billing/42/pod");
}

TEST(PostgresOptions, EncodesWhatWouldSeparateTerms) {
  EXPECT_EQ(WithPostgresTerms("", {{"a/b,%", "1", "c/d,%2C"}}).terms,
            "a%2Fb%2C%25/1/c/d%2C%252C");
}

TEST(PostgresOptions, TheApplicationNameNeverCutsAGeneration) {
  const std::string fits(53, 'a');
  EXPECT_THAT(SplitPostgresOptions(
                  WithPostgresTerms("", {{fits, "42", "pod"}}).options),
              testing::Contains("application_name=tenure " + fits + "/42"));
  EXPECT_EQ(WithPostgresTerms("", {{fits, "421", "pod"}}).options,
            "-c tenure.term=" + fits + "/421/pod");
}

TEST(PostgresOptions, TheApplicationNameShowsALock) {
  EXPECT_THAT(
      SplitPostgresOptions(
          WithPostgresTerms("", {{"shop:lock:a/b", "42", "h"}}).options),
      testing::Contains("application_name=tenure shop:lock:a%2Fb/42"));
}

TEST(PostgresOptions, AnyTextReachesTheServerUnchanged) {
  constexpr std::string_view kAlphabet = "ab-c= \t\n\v\\/'\"";
  for (unsigned seed = 0; seed < 2000; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random(seed);
    const auto text = [&] {
      std::string made(random() % 16, ' ');
      for (char& c : made) c = kAlphabet[random() % kAlphabet.size()];
      return made;
    };
    const std::string inherited = text() + "x";
    const std::string holder = text();
    std::vector<std::string> expected = SplitPostgresOptions(inherited);
    expected.insert(expected.end(), {"-c", "application_name=tenure l/1", "-c",
                                     "tenure.term=l/1/" + holder});
    ASSERT_EQ(SplitPostgresOptions(
                  WithPostgresTerms(inherited, {{"l", "1", holder}}).options),
              expected);
  }
}

}  // namespace
}  // namespace tenure::fence
