#include "sidecar/support/base/text.h"

#include <gtest/gtest.h>

#include <optional>

#include "sidecar/support/base/prng.h"

namespace tenure {
namespace {

TEST(Text, OneLineSteersNoTerminal) {
  EXPECT_EQ(OneLine("a\tb\r\nc \x1b[31m\xc3\xa9", 100), "a b  c ?[31m\xc3\xa9");
  EXPECT_EQ(OneLine("abc", 3), "abc");
  EXPECT_EQ(OneLine("abcd", 3), "abc...");
}

TEST(Text, OneLineKeepsOnlyWholePrintableCharacters) {
  EXPECT_EQ(OneLine("Rückfragen: 運用", 100), "Rückfragen: 運用");
  EXPECT_EQ(OneLine("運用", 5), "運...");
  // C1 control, line separator, overlong, surrogate, too high, truncated.
  for (const std::string bad :
       {"\xc2\x9b", "\xe2\x80\xa8", "\xc0\xaf", "\xed\xa0\x80",
        "\xf4\x90\x80\x80", "\xe9\x81"}) {
    EXPECT_EQ(OneLine(bad, 100), std::string(bad.size(), '?'));
  }
}

TEST(Text, OneLineOfRandomBytesIsStable) {
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    Prng random(seed);
    std::string bytes(32, ' ');
    for (char& c : bytes) c = static_cast<char>(random.Next());
    const std::string line = OneLine(bytes, random.Below(40));
    EXPECT_EQ(OneLine(line, line.size()), line) << "seed " << seed;
    EXPECT_EQ(line.find_first_of("\x1b\n\x7f\xff"), std::string::npos) << seed;
  }
}

TEST(Text, DecodesQueriesAndPaths) {
  EXPECT_EQ(QueryDecoded("a%2fb+c%2B"), "a/b c+");
  EXPECT_EQ(PathDecoded("a%2fb+c"), "a/b+c");
  EXPECT_EQ(QueryDecoded(""), "");
}

TEST(Text, RefusesAPercentSignWithoutTwoDigits) {
  for (const char* const text : {"%", "a%4", "%4", "%zz", "%4g", "%%41"}) {
    EXPECT_EQ(QueryDecoded(text), std::nullopt) << text;
  }
  EXPECT_EQ(QueryDecoded("%41"), "A");
}

TEST(Text, EscapedNothingIsMarkup) {
  EXPECT_EQ(HtmlEscaped("<a href='x'>&\"\x01\xc3\xa9</a>"),
            "&lt;a href=&#39;x&#39;&gt;&amp;&quot;???&lt;/a&gt;");
}

TEST(Text, EncodesWhatIsNotPlain) {
  EXPECT_EQ(PercentEncoded("aZ9-._~"), "aZ9-._~");
  EXPECT_EQ(PercentEncoded("a/b c%\xc3\xa9"), "a%2Fb%20c%25%C3%A9");
}

TEST(Text, JoinsPartsAlsoEmptyOnes) {
  EXPECT_EQ(Joined({}), "");
  EXPECT_EQ(Joined({"a"}), "a");
  EXPECT_EQ(Joined({"", "b", ""}, "|"), "|b|");
}

TEST(Text, LowersLettersOnly) {
  EXPECT_EQ(LowerCase('A'), 'a');
  EXPECT_EQ(LowerCase('Z'), 'z');
  for (const char c : {'@', '[', 'a', '0', '\xc4'}) EXPECT_EQ(LowerCase(c), c);
}

TEST(Text, TakeUntilLeavesWhatFollowsTheSeparator) {
  std::string_view text = "a://b:c";
  EXPECT_EQ(TakeUntil(&text, "://"), "a");
  EXPECT_EQ(TakeUntil(&text, "://"), "b:c");
  EXPECT_EQ(text, "");
}

TEST(Text, LinesBreakBetweenWordsOnly) {
  EXPECT_EQ(Joined(WrappedLines("ab  cd e overlong f", 5), "|"),
            "ab cd|e|overlong|f");
  const std::string word(76, 'x');
  EXPECT_EQ(Paragraph(word + " a b", 2), "  " + word + " a\n  b\n");
}

TEST(Text, AnIpv6HostGetsBrackets) {
  EXPECT_EQ(HostAndPort("::1", 443), "[::1]:443");
  EXPECT_EQ(HostAndPort("api", 80), "api:80");
}

}  // namespace
}  // namespace tenure
