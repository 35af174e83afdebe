#include "sidecar/core/authority/rollout.h"

#include <gtest/gtest.h>

#include <string>

#include "sidecar/core/authority/kernel/lease_record.h"

namespace tenure {
namespace {

Rollout RolloutIn(const std::string& revisions,
                  const std::string& holder = "pod") {
  LeaseRecord record;
  record.holder = holder;
  record.write = "pod:1";
  record.generation = "7";
  record.revisions = revisions;
  return RolloutOf(record);
}

TEST(RolloutOfLease, IsEmptyWithoutTrials) {
  EXPECT_EQ(RolloutIn(""), Rollout{});
  EXPECT_EQ(RolloutIn("leader 6 a proven\nproven a"), Rollout{});
}

TEST(RolloutOfLease, ARevisionOnTrialHasNotFailed) {
  EXPECT_EQ(RolloutIn("leader 7 b trial\nproven a\ntried b p\ntried c q"),
            (Rollout{"b", "trial", {{"c", "q"}}}));
}

TEST(RolloutOfLease, NamesAFailedRevisionWhoeverHolds) {
  EXPECT_EQ(RolloutIn("leader 7 b failed\nproven a\ntried b p"),
            (Rollout{"b", "failed", {{"b", "p"}}}));
  EXPECT_EQ(RolloutIn("leader 7 a proven\nproven a\ntried b p"),
            (Rollout{"a", "proven", {{"b", "p"}}}));
  EXPECT_EQ(RolloutIn("leader 7 b trial\ntried b p", /*holder=*/""),
            (Rollout{"", "", {{"b", "p"}}}));
}

TEST(RolloutOfLease, AFailedHolderOfTheProvenRevisionOnlyRecovers) {
  EXPECT_EQ(RolloutIn("leader 7 a failed\nproven a\ntried a p\ntried b q"),
            (Rollout{"a", "recovering", {{"b", "q"}}}));
}

TEST(RolloutOfLease, OnlyTheTermThatWasMarkedIsUnready) {
  EXPECT_EQ(RolloutIn("leader 7 a failed\nproven a\nunready 7 1"),
            (Rollout{"a", "unready", {}}));
  EXPECT_EQ(RolloutIn("leader 7 a proven\nproven a\nunready 6 1"),
            (Rollout{"a", "proven", {}}));
}

}  // namespace
}  // namespace tenure
