#include "sidecar/exec/steps/nested_exec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace tenure::cli {
namespace {

using ::testing::ElementsAre;

TEST(NestedExecTest, TheNestedOneHasTheSameFlagsAndTheRestOfTheLeases) {
  config::ParsedFlags flags;
  flags.given = {{"lease", {"a"}}, {"direct", {"true"}}, {"timeout", {"5s"}}};
  EXPECT_THAT(
      steps::NestedCommand("/tenure", flags, {"b", "c"}, {"sh", "-c", "--"}),
      ElementsAre("/tenure", "exec", "--lease=b", "--lease=c", "--direct=true",
                  "--timeout=5s", "--", "sh", "-c", "--"));
  EXPECT_EQ(
      steps::TimeoutWord(steps::NestedCommand("/tenure", flags, {"b"}, {"x"})),
      4U);
  flags.given = {{"run-id", {""}}};
  EXPECT_THAT(
      steps::NestedCommand("/tenure", flags, {"b"}, {"x"}),
      ElementsAre("/tenure", "exec", "--lease=b", "--run-id", "", "--", "x"));
  EXPECT_EQ(steps::TimeoutWord(steps::NestedCommand("/tenure", flags, {"b"},
                                                    {"x", "--timeout=1s"})),
            0U);
}

}  // namespace
}  // namespace tenure::cli
