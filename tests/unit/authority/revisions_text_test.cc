#include "sidecar/core/authority/policy/revisions_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <string>

#include "sidecar/support/base/prng.h"

namespace tenure {
namespace {

LeaseRecord WithRevisions(const std::string& text) {
  LeaseRecord record;
  record.holder = "pod";
  record.write = "pod:1";
  record.generation = "7";
  record.revisions = text;
  return record;
}

std::string RevisionsAgain(const LeaseRecord& record) {
  return RevisionsText(ReadRevisions(record));
}

TEST(RevisionsText, IsReadBack) {
  const std::string text =
      "leader 7 b trial\nrequest c\nproven a\nproven z\ntried b pod-b\n"
      "retries b 2\nowner app\nunready 7 1\nhealthy 7 0";
  EXPECT_EQ(RevisionsAgain(WithRevisions(text)), text);
}

TEST(RevisionsText, ALeaderAndItsRequestCountOnlyInTheirOwnTerm) {
  EXPECT_EQ(
      RevisionsAgain(WithRevisions("leader 6 a proven\nrequest b\nproven a")),
      "proven a");
  LeaseRecord foreign = WithRevisions("leader 7 a proven\nrequest b");
  foreign.holder = "client-go";
  EXPECT_EQ(RevisionsAgain(foreign), "");
}

TEST(RevisionsText, OnlyATimeoutHasTheNumberOnWhichEveryReleaseActs) {
  const std::string slow = "leader 7 b trial\nunready 7";
  EXPECT_EQ(RevisionsAgain(WithRevisions(slow)), slow);
  EXPECT_TRUE(HolderIsUnready(WithRevisions(slow)));
  EXPECT_FALSE(ReadRevisions(WithRevisions(slow)).leader->timed_out);
  EXPECT_EQ(RevisionsAgain(WithRevisions(slow + " 3\nhealthy 7 47")),
            slow + " 1\nhealthy 7 0");
}

TEST(WorkloadOfPod, IsTheSameForEveryRevisionAndLengthOfName) {
  EXPECT_EQ(WorkloadOf("my-app-5d8f7c9b4-x2k9q", "5d8f7c9b4"), "my-app");
  EXPECT_EQ(WorkloadOf("my-app-12", "my-app-5d8f7c9b4"), "my-app");
  EXPECT_EQ(WorkloadOf("my-app-x2k9q", "5d8f7c9b4"), "my-app");
  for (const std::string start : {"a", "a-"}) {
    for (std::size_t length = 1; length < 70; ++length) {
      const auto workload = [&](const std::string& hash, const char* random) {
        std::string prefix = start;
        prefix.append(length, 'x').append("-").append(hash).append("-");
        return std::string(WorkloadOf(prefix.substr(0, 58) + random, hash));
      };
      EXPECT_EQ(workload("5d8f7c9b4", "x2k9q"), workload("7789bcd4f6", "zzzzz"))
          << start << length;
    }
  }
}

TEST(RevisionsText, SkipsWhatItCannotRead) {
  for (const std::string& line :
       {std::string("leader 7 a resting"), std::string("leader 7 a/b trial"),
        std::string("proven"), "proven " + std::string(64, 'a'),
        std::string("tried a"), std::string("tried a $(pod)"),
        std::string("later a"), std::string("retries a -1"),
        std::string("healthy 7 0"), std::string("retries a 2000000000")}) {
    EXPECT_EQ(RevisionsAgain(WithRevisions(line + "\r\nproven z\r\n")),
              "proven z")
        << line;
  }
}

TEST(RevisionsText, KeepsTheLongestLabelValueAndPodName) {
  const std::string line =
      "tried " + std::string(63, 'a') + " " + std::string(253, 'p');
  EXPECT_EQ(RevisionsAgain(WithRevisions(line)), line);
}

TEST(RevisionsText, ARevisionHasFailedUnlessItsTrialIsUnderWay) {
  LeaseRecord record = WithRevisions("leader 7 b trial\ntried b p\ntried c q");
  EXPECT_EQ(FailedPod(record, "a"), "");
  EXPECT_EQ(FailedPod(record, "b"), "");
  EXPECT_EQ(FailedPod(record, "c"), "q");
  record.holder = "";
  EXPECT_EQ(FailedPod(record, "b"), "p");
  EXPECT_EQ(FailedPod(WithRevisions("leader 7 b failed\ntried b p"), "b"), "p");
  EXPECT_EQ(FailedPod(WithRevisions("tried b p"), "b"), "p");
}

TEST(RevisionsText, AnyTextGivesBoundedListsThatAreReadBack) {
  constexpr std::array kWords{"\nleader 7 ",
                              "\nrequest ",
                              "\nproven a",
                              "\ntried b c",
                              "trial",
                              "a",
                              " ",
                              "\xff",
                              "\r",
                              "\nunready 7 ",
                              "\nhealthy 7 ",
                              "\nretries a ",
                              "\nowner ",
                              "9"};
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Prng random(seed);
    std::string text;
    for (int i = 0; i < 150; ++i) text += kWords[random.Below(kWords.size())];
    const StoredRevisions read = ReadRevisions(WithRevisions(text));
    EXPECT_LE(read.proven.size(), kMaxRevisions) << seed;
    EXPECT_LE(read.tried.size(), kMaxRevisions) << seed;
    EXPECT_EQ(RevisionsAgain(WithRevisions(RevisionsText(read))),
              RevisionsText(read))
        << seed;
  }
}

TEST(RevisionsText, OnlyAHolderWithTrialsIsUnready) {
  LeaseRecord record = WithRevisions("leader 7 b trial\nunready 7 1");
  EXPECT_TRUE(HolderIsUnready(record));
  record.holder = "";
  EXPECT_FALSE(HolderIsUnready(record));
  EXPECT_FALSE(HolderIsUnready(WithRevisions("")));
}

}  // namespace
}  // namespace tenure
