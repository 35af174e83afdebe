#include "sidecar/core/status/attempts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/support/base/prng.h"

namespace tenure::status {
namespace {

using std::chrono::hours;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using State = Attempt::State;

WallTime At(int second) { return {seconds(1'800'000'000 + second)}; }

Attempt Started(const std::string& id, const std::string& key = "") {
  return {key, id, State::kStarted, At(10), "pod-a", ""};
}

Attempt GaveUp(const std::string& id) {
  return {"", id, State::kGaveUp, At(10), "pod-a", "held by pod-b"};
}

std::string AnyBytes(Prng* random, std::uint64_t most) {
  std::string text(random->Below(most), ' ');
  for (char& c : text) c = static_cast<char>(random->Below(256));
  return text;
}

TEST(Attempts, HaveOneLineEach) {
  EXPECT_EQ(AttemptsText({GaveUp("night:2"), Started("1", "a b\n")}),
            "night:2 gave-up 2027-01-15T08:00:10.000000Z pod-a key= held by "
            "pod-b\n"
            "1 started 2027-01-15T08:00:10.000000Z pod-a key=a%20b%0A");
}

TEST(Attempts, AnyPodKeyAndCauseSurviveTheText) {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    Attempt one = GaveUp("id");
    one.key = AnyBytes(&random, 512);
    one.pod = AnyBytes(&random, 64);
    one.cause = AnyBytes(&random, 2 * kMaxCause);
    const Attempts read = ReadAttempts(AttemptsText({one, Started("other")}));
    ASSERT_THAT(read, SizeIs(2));
    EXPECT_EQ(read[0].key, one.key);
    EXPECT_EQ(read[0].pod, one.pod);
    EXPECT_LE(read[0].cause.size(), kMaxCause);
    EXPECT_EQ(ReadAttempts(AttemptsText(read)), read);
  }
}

TEST(Attempts, MalformedLinesAreSkipped) {
  const std::string good = AttemptsText({Started("1")});
  EXPECT_THAT(ReadAttempts("\nx\n1 started now pod-a key=\n"
                           "1 ended 2027-01-15T08:00:10Z pod-a key=\n"
                           "1 started 2027-01-15T08:00:10Z pod-a\n"
                           "1 started 2027-01-15T08:00:10Z pod-a key=%\n" +
                           good),
              ElementsAre(Started("1")));
}

TEST(Attempts, OnlyItsOwnPodsLaterResultEndsAStart) {
  Attempts attempts{Started("1")};
  DropSettled(RecordedRuns{{"", "1", At(20), "pod-b", 0},
                           {"", "1", At(9), "pod-a", 1},
                           {"", "2", At(20), "pod-a", 0},
                           {"key", "1", At(20), "pod-a", 0}},
              &attempts);
  EXPECT_THAT(attempts, SizeIs(1));
  DropSettled(RecordedRuns{{"", "1", At(10), "pod-a", 3}}, &attempts);
  EXPECT_THAT(attempts, IsEmpty());
}

TEST(Attempts, AnySuccessSettlesAWait) {
  Attempts attempts{GaveUp("1")};
  DropSettled(RecordedRuns{{"", "1", At(20), "pod-a", 1}}, &attempts);
  EXPECT_THAT(attempts, SizeIs(1));
  DropSettled(RecordedRuns{{"", "1", At(0), "pod-b", 0}}, &attempts);
  EXPECT_THAT(attempts, IsEmpty());
}

TEST(Attempts, ASuccessKeptByItsIdAloneSettlesOnlyAWait) {
  Attempts attempts{GaveUp("1"), GaveUp("2"), Started("1")};
  DropSettled(RunLog{"1"}, &attempts);
  EXPECT_THAT(attempts, ElementsAre(GaveUp("2"), Started("1")));
}

TEST(Attempts, AreBoundedForEachKeyAndInAll) {
  Attempts attempts{Started("1", "rare")};
  for (int i = 0; i < 100; ++i) {
    AddAttempt(Started(std::to_string(i / 2), "often"), &attempts);
  }
  ASSERT_THAT(attempts, SizeIs(kMaxAttemptsOfKey + 1));
  EXPECT_EQ(attempts[0].id, "49");
  EXPECT_EQ(attempts[1].id, "48");
  EXPECT_EQ(attempts.back().key, "rare");
  for (int i = 0; i < 100; ++i) {
    AddAttempt(Started("1", std::to_string(i)), &attempts);
  }
  EXPECT_THAT(attempts, SizeIs(kMaxAttempts));
}

}  // namespace
}  // namespace tenure::status
