#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "sidecar/support/base/prng.h"
#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/write.h"

namespace tenure::yaml {
namespace {

using ::testing::HasSubstr;

std::string Repeated(const std::string& text, std::size_t count) {
  std::string all;
  for (; count > 0; --count) all += text;
  return all;
}

std::string ParseProblem(const std::string& text,
                         const ParseOptions& options = {}) {
  const Parsed parsed = ParseYaml(text, options);
  return parsed ? "accepted" : parsed.error().message;
}

ParseOptions Limited(std::size_t values, std::size_t bytes) {
  ParseOptions options;
  options.max_values = values;
  options.max_bytes = bytes;
  return options;
}

TEST(Yaml, AScalarKeepsItsSpellingAndItsQuotes) {
  for (const char* scalar : {"0123",
                             "\"0123\"",
                             "no",
                             "\"no\"",
                             "\"y\"",
                             "1e3",
                             "\"1e3\"",
                             "0x1F",
                             "1_000",
                             "\"null\"",
                             "\"~\"",
                             "\"\"",
                             "2001-01-01",
                             "\"2001-01-01\"",
                             "12:30:45",
                             "\"12:30:45\"",
                             ".5",
                             "1.10",
                             "\"<<\"",
                             "\"=\"",
                             "123456789012345678901234567890",
                             "!!binary \"aGk=\""}) {
    const std::string text = std::string("a: ") + scalar + "\n";
    EXPECT_EQ(WriteYaml(Literal(text)), text);
  }
  EXPECT_EQ(WriteYaml(Literal("!!str on: !!str 1")), "\"on\": \"1\"\n");
}

// The expected values are those of kubectl.
TEST(Yaml, ScalarsThatYamlCppMisreadsAreRepaired) {
  for (const auto& [source, value] :
       {std::pair{"'a\n\n\n  '", "a\n\n"}, std::pair{"'\n\n  '", "\n"},
        std::pair{"&x !!str # c\n  \"\\\"\n\n\n  \"", "\"\n\n"},
        std::pair{"'it''s\n  '", "it's "},
        std::pair{"\"\\N\\_\"", "\u0085\u00a0"},
        std::pair{">+\n  a\n \n  \nb: 1", "a\n\n\n"},
        std::pair{"|\n  no final newline", "no final newline\n"}}) {
    EXPECT_EQ(Literal(std::string("a: ") + source).TextAt("a"), value)
        << source;
  }
}

TEST(Yaml, AFinalColonInAFlowCollectionIsAPartOfTheString) {
  EXPECT_EQ(Literal("[a:, 'b:]', c:]"), Node::Strings({"a:", "b:]", "c:"}));
  EXPECT_THAT(ParseProblem("a: &x:y z"), HasSubstr("anchor's name"));
}

TEST(Yaml, MergeKeysFollowKubectl) {
  const Node root = Literal(
      "a: &a {x: a, z: a}\nb: &b {x: b, w: b}\n"
      "list: {<<: [*a, *b], z: own}\nlate: {x: own, <<: *b}\n"
      "quoted: {\"<<\": *b}");
  EXPECT_EQ(*root.Find("list"), Literal("{x: a, z: own, w: b}"));
  EXPECT_EQ(root.TextAt("late.x"), "b");
  EXPECT_EQ(root.TextAt("quoted.<<.x"), "b");
  EXPECT_THAT(ParseProblem("<<: 1"), HasSubstr("after the merge key"));
}

TEST(Yaml, ARepeatedKeyMayNotDiscardAnAnnotation) {
  EXPECT_EQ(Literal("{a: 1, a: 2}"), Literal("{a: 2}"));
  const std::string twice = "notes: {tenure.dev/lease: a}\nnotes: {b: c}";
  ParseOptions options;
  EXPECT_EQ(ParseProblem(twice, options), "accepted");
  options.protected_prefix = "tenure.dev/";
  EXPECT_THAT(ParseProblem(twice, options),
              HasSubstr("\"notes\" is set twice"));
}

TEST(Yaml, WithoutMergingEveryKeyKeepsItsPosition) {
  ParseOptions options;
  options.merge_keys = false;
  const Node root = ParseYaml("a: x\n<<: {b: c}\na:  z", options).value();
  EXPECT_EQ(Node::List(root.keys), Node::Strings({"a", "<<", "a"}));
  EXPECT_EQ(root.TextAt("a"), "x");
  EXPECT_EQ(root.items.back().position.line, 2U);
  EXPECT_EQ(root.items.back().position.column, 4U);
}

TEST(Yaml, AliasesAndNestingAreBounded) {
  std::string bomb = "a0: &a0 [x]\n";
  for (int i = 1; i < 30; ++i) {
    bomb += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [" +
            Repeated("*a" + std::to_string(i - 1) + ",", 9) + "]\n";
  }
  EXPECT_THAT(ParseProblem(bomb, Limited(10'000, 10'000)),
              HasSubstr("aliases"));
  EXPECT_THAT(ParseProblem("[&a 0123456789, *a]", Limited(100, 25)),
              HasSubstr("aliases"));
  EXPECT_THAT(ParseProblem("&a [*a]"), HasSubstr("its own anchor"));
  const auto nested = [](std::size_t depth, const std::string& inside) {
    return Repeated("[", depth) + inside + Repeated("]", depth);
  };
  EXPECT_EQ(ParseProblem(nested(100, "a")), "accepted");
  EXPECT_THAT(ParseProblem(nested(101, "a")), HasSubstr("nesting"));
  EXPECT_THAT(
      ParseProblem("- &a " + nested(60, "a") + "\n- " + nested(60, "*a")),
      HasSubstr("nesting"));
  EXPECT_THAT(ParseProblem(Repeated("[", 1'000'001)), HasSubstr("punctuation"));
  EXPECT_THAT(ParseJson(Repeated("[", 100'000)).error().message,
              HasSubstr("nesting"));
}

TEST(Yaml, NothingIsSilentlyCutOff) {
  EXPECT_THAT(ParseProblem("a: 1\n\x04\nb: 2"), HasSubstr("control character"));
  EXPECT_EQ(ParseYaml("a: 1\n...\nb: 2").error().kind,
            ParseError::Kind::kSecondDocument);
  EXPECT_EQ(SyntaxProblem(ParseYaml("a: \"open\nb: 2\n").error()),
            "a quote that is not closed");
  EXPECT_THAT(ParseProblem("a: {{ .Values.a }}"), HasSubstr("templates"));
}

Node RandomString(Prng* random) {
  static constexpr std::array kPieces = {
      "a",      "no",     "0",          "1e3", " ",  "\n",  "\t",   ":",
      "#",      "-",      "\"",         "'",   "\\", "---", "\r",   "\x01",
      "\u00e9", "\u2028", "<<",         "~",   "/",  "%",   "null", "...",
      "\u0085", "\ufeff", "\U0001F600", "*",   "{"};
  std::string text;
  for (std::uint64_t left = random->Below(5); left > 0; --left) {
    text += kPieces[random->Below(kPieces.size())];
  }
  if (random->Below(200) == 0) text += Repeated("k", 1100);
  return Node::String(text);
}

Node RandomNode(Prng* random, int depth) {
  const std::uint64_t choice = random->Below(depth < 4 ? 8 : 4);
  if (choice == 0) return random->Below(2) == 0 ? Node() : Node::Number(-12);
  if (choice < 4) return RandomString(random);
  Node node = choice < 6 ? Node::List() : Node::Map();
  for (std::uint64_t left = random->Below(4); left > 0; --left) {
    Node child = RandomNode(random, depth + 1);
    if (node.IsList()) {
      node.Append(std::move(child));
    } else {
      node.Set(RandomString(random).text, std::move(child));
    }
  }
  return node;
}

TEST(Yaml, AnyValueReadsBackAsItWasWritten) {
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    Prng random(seed);
    const Node node = RandomNode(&random, 0);
    const Node broken = Node::String("not parsed");
    ASSERT_TRUE(ParseYaml(WriteYaml(node)).value_or(broken) == node)
        << "seed " << seed << "\n"
        << WriteYaml(node);
    if (node.IsList() && node.items.size() == 1 && node.items[0].IsString()) {
      ASSERT_TRUE(Literal(WriteYaml(node, Style::kReport)) == node)
          << "seed " << seed;
    }
    ASSERT_TRUE(ParseJson(WriteJson(node)).value_or(broken) == node)
        << "seed " << seed << "\n"
        << WriteJson(node);
  }
}

}  // namespace
}  // namespace tenure::yaml
