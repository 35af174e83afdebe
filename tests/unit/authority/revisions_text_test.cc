#include "sidecar/authority/policy/revisions_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <string>

#include "sidecar/base/prng.h"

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
      "unready 6 2\nhealthy 5 0";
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

TEST(RevisionsText, SkipsWhatItCannotRead) {
  for (const std::string& line :
       {std::string("leader 7 a resting"), std::string("leader 7 a/b trial"),
        std::string("proven"), "proven " + std::string(64, 'a'),
        std::string("tried a"), std::string("tried a $(pod)"),
        std::string("later a"), std::string("unready 7 -1"),
        std::string("healthy 7"), std::string("healthy 7 2000000000")}) {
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

}  // namespace
}  // namespace tenure
