#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/manifests/inject/limits.h"
#include "sidecar/support/base/prng.h"
#include "sidecar/support/yaml/write.h"
#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kConfigMap[] =
    "# kept\r\napiVersion:   v1\r\nkind: 'ConfigMap'  # caf\u00e9\r\n"
    "data: &d {a: 0123}\r\n\r\n";

TEST(Documents, OthersPassByteForByteWhereverTheyStand) {
  constexpr std::array kOthers = {kConfigMap,
                                  "",
                                  "\n\n",
                                  "# only a comment\n",
                                  "{\"apiVersion\": \"v1\", \"kind\": \"A\"}\n",
                                  "apiVersion: v1\nkind: B\n...\n"};
  constexpr std::array kSeparators = {"---\n", "---\r\n", "--- # next\n"};
  const std::string pod = PodText(kExec);
  Options options = TestOptions();
  options.rbac = Rbac::kNone;
  const std::string injected = Output(pod, options);
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    Prng random(seed);
    std::string input;
    std::string expected;
    for (std::uint64_t i = 0; i < 6; ++i) {
      const std::string separator =
          i == 0 && seed % 2 == 0 ? "" : kSeparators[random.Below(3)];
      const char* other = kOthers[random.Below(kOthers.size())];
      const bool is_pod = random.Below(4) == 0;
      input += separator + (is_pod ? pod : other);
      expected += separator + (is_pod ? injected : other);
    }
    ASSERT_EQ(Output(input, options), expected) << "seed " << seed;
    ASSERT_EQ(Output(expected, options), expected) << "seed " << seed;
  }
}

TEST(Documents, ByteOrderMarksAndLineEndsDoNotChangeTheResult) {
  const std::string pod = "# caf\u00e9\n" + PodText(kExec);
  const std::string expected = Output(pod);
  EXPECT_THAT(expected, HasSubstr("# caf\u00e9\napiVersion: v1\nkind: Pod\n"));
  std::string crlf;
  std::string little = "\xff\xfe";
  std::string big = "\xfe\xff";
  for (const char c : "# caf\xe9\n" + PodText(kExec)) {
    little += {c, '\0'};
    big += {'\0', c};
  }
  for (const char c : pod) crlf += c == '\n' ? "\r\n" : std::string(1, c);
  for (const std::string& input : {"\xef\xbb\xbf" + pod, crlf, little, big}) {
    EXPECT_EQ(Output(input), expected);
  }
}

TEST(Documents, AFileThatIsNotTextIsRefusedEvenIfNothingInItChanges) {
  EXPECT_THAT(Refusal(PodText(kLease) + "---\n# Z\xfcrich\n"),
              HasSubstr("not UTF-8"));
  EXPECT_THAT(Refusal("{\"apiVersion\": \"v1\",\n\"kind\": \"Z\xfcrich\"}"),
              StartsWith("in.yaml:2:11: found bytes that are not UTF-8"));
}

TEST(Documents, JsonStaysOneJsonValue) {
  const std::string json = WriteJson(Literal(PodText(kExec)));
  const std::string output = Output(json + "\n");
  const yaml::Parsed list = yaml::ParseJson(output);
  ASSERT_TRUE(list.has_value());
  EXPECT_EQ(list->Find("items")->items, Roots(Output(PodText(kExec))));
  EXPECT_EQ(Output(output), output);
}

TEST(Documents, AJsonStreamKeepsItsOtherValues) {
  const std::string other =
      R"({"apiVersion":"v1",	"kind":"A","a":"}\"\ud83d\ude00"})";
  EXPECT_THAT(Output(other + WriteJson(Literal(PodText(kLease)))),
              StartsWith(other + "{\n"));
}

TEST(Documents, SeveralFilesBecomeOneYamlStream) {
  const auto result = Inject({{"a", "apiVersion: v1\nkind: A"},
                              {"b", ""},
                              {"c", R"({"apiVersion":"v1","kind":"C"} )"},
                              {"d", "apiVersion: v1\nkind: D\n"}},
                             TestOptions());
  ASSERT_TRUE(result.has_value());
  EXPECT_EQ(result->text,
            "apiVersion: v1\nkind: A\n---\napiVersion: v1\nkind: C\n---\n"
            "apiVersion: v1\nkind: D\n");
}

TEST(Documents, AnErrorNamesTheLineAndTheDocument) {
  EXPECT_THAT(Refusal("---\n" + PodText(kLease) + "---\n---\na: 1\nb: ]\n"),
              StartsWith("in.yaml:9: document 2: invalid YAML"));
  EXPECT_THAT(Refusal("--- {a: 1}\n"), HasSubstr("text after ---"));
  EXPECT_THAT(Refusal("[]"), HasSubstr("expected a Kubernetes object"));
  EXPECT_THAT(Refusal("replicas: 1"), HasSubstr("kind: it is missing"));
  EXPECT_THAT(Refusal(PodText(kLease) + "a: \"b\u2028 c\""),
              HasSubstr("U+2028"));
}

TEST(Documents, AnErrorNamesWhatWasCopiedWithTheManifest) {
  EXPECT_THAT(Refusal("```yaml\na: 1\n```\n"), HasSubstr("Markdown"));
  EXPECT_THAT(Refusal("a: 1\nb:\u00a02\nc: 3\n"), HasSubstr("no-break space"));
  EXPECT_THAT(Refusal("// exported\n{\n\"a\": 1\n}\n"),
              HasSubstr("// comments"));
}

TEST(Documents, SizesAreLimited) {
  EXPECT_THAT(Refusal(std::string(kMaxInputBytes + 1, ' ')),
              HasSubstr("16 MiB"));
  EXPECT_THAT(Refusal(R"({"apiVersion":"v1","kind":"AList","items":[)" +
                      Repeated("{},", kMaxObjects) + "{}]}"),
              HasSubstr("100000 objects"));
}

}  // namespace
}  // namespace tenure::inject
