#include "sidecar/admin/lease_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

namespace tenure::cli {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr WallTime kNow{std::chrono::seconds(1'000)};

std::string TableOf(const LeaseRecord& record) {
  return admin::LeaseTable({{"team", "billing", record}}, false, kNow);
}

TEST(LeaseListTest, OnlyWhatWasReleasedIsFreeAtOnce) {
  LeaseRecord record;
  record.duration_seconds = 15;
  EXPECT_THAT(TableOf(record), EndsWith("  free after one lease duration\n"));
  record.duration_seconds = 1;  // the release form, by a person
  EXPECT_THAT(TableOf(record), EndsWith("  free\n"));
  // Written over a Tenure holder that knows nothing of it.
  record.write = "pod-a:00ff";
  record.renew_time = kNow;
  EXPECT_THAT(TableOf(record), EndsWith("  free after one lease duration\n"));
  record.released = kNow;
  EXPECT_THAT(TableOf(record), EndsWith("  free\n"));
}

LeaseRecord HeldWith(const std::string& revisions) {
  LeaseRecord record;
  record.holder = "pod-a";
  record.write = "pod-a:00ff";
  record.generation = "7";
  record.duration_seconds = 15;
  record.renew_time = kNow;
  record.revisions = revisions;
  return record;
}

TEST(LeaseListTest, TheStateShowsATrialAFailureAndAnUnreadyLeader) {
  for (const auto& [revisions, state] : {
           std::pair{"leader 7 a proven\nproven a", "held"},
           {"leader 7 b trial\ntried b pod-a", "held; revision b is on trial"},
           {"leader 7 b failed", "held; revision b has failed"},
           {"leader 7 b failed\ntried b pod-a",
            "held; revision b has failed in pod pod-a"},
           {"leader 7 a failed\nproven a", "held; the leader is recovering"},
           {"leader 7 a failed\nproven a\nunready 7 1\ntried b pod-b",
            "held; the leader is unready; revision b has failed in pod pod-b"},
       }) {
    EXPECT_THAT(TableOf(HeldWith(revisions)),
                EndsWith(std::string("  ") + state + "\n"));
  }
}

TEST(LeaseListTest, OnlyAFailedRevisionGetsTheInstruction) {
  EXPECT_THAT(admin::RolloutAdvice(
                  {{"n", "l", HeldWith("leader 7 a failed\nproven a")},
                   {"n", "m", HeldWith("leader 7 b trial\ntried b p")}}),
              IsEmpty());
  EXPECT_THAT(
      admin::RolloutAdvice({{"n", "l", HeldWith("tried b p")}}),
      ElementsAre("n/l: revision b has failed in pod p. Only a crash within "
                  "two minutes is retried, three times. Roll back or "
                  "deploy a fix, then delete the pods of that revision "
                  "that remain. For one more attempt, only delete them"));
  EXPECT_THAT(
      admin::RolloutAdvice({{"n", "l", HeldWith("tried 6c7 web-6c7-x2x")},
                            {"n", "m", HeldWith("tried db-6c7 db-2")}}),
      ElementsAre(
          EndsWith(": kubectl delete pod -n n -l pod-template-hash=6c7"),
          EndsWith(" -l controller-revision-hash=db-6c7")));
}

TEST(LeaseListTest, JsonKeepsTheStateApartFromTheRollout) {
  EXPECT_THAT(
      admin::LeasesJson(
          {{"n", "l", HeldWith("leader 7 a trial\ntried b pod-b")}}, kNow),
      HasSubstr(R"("state":"held","rollout":{"failed":[{"pod":"pod-b",)"
                R"("revision":"b"}],"revision":"a","state":"trial"}})"));
  EXPECT_THAT(admin::LeasesJson({{"n", "l", HeldWith("")}}, kNow),
              Not(HasSubstr("rollout")));
}

}  // namespace
}  // namespace tenure::cli
