#include "sidecar/core/authority/policy/term_verdict.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace tenure {
namespace {

using std::chrono::seconds;

class VerdictOfTwoCommands : public testing::Test {
 protected:
  VerdictOfTwoCommands() {
    for (const char* by : {"a", "b"}) {
      verdict_.OnHealth({{"", by}, false}, At(0));
      verdict_.OnStarted(by, At(0));
      verdict_.OnHealth({{"", by}, true}, At(0));
    }
  }

  static Instant At(int second) { return {seconds(second), seconds(second)}; }
  void Begin() { verdict_.Begin(RevisionState::kTrial); }
  void End(const std::string& by, int code) {
    verdict_.OnEnded({1, {"", by}, code != 0, code}, At(1));
  }

  TermVerdict verdict_{seconds(15), seconds(120)};
};

TEST_F(VerdictOfTwoCommands, AFailureBeforeTheTrialBeginsIsNotJudged) {
  End("a", 1);
  EXPECT_EQ(verdict_.state(), RevisionState::kUntried);
  EXPECT_FALSE(verdict_.broken());
}

TEST_F(VerdictOfTwoCommands, ACommandThatNeverStartedIsNotJudged) {
  Begin();
  verdict_.OnHealth({{"", "waiting"}, false}, At(0));
  End("waiting", 1);
  EXPECT_EQ(verdict_.state(), RevisionState::kTrial);
}

TEST_F(VerdictOfTwoCommands, OnlyTheLastSuccessProvesTheRevision) {
  Begin();
  End("a", 0);
  EXPECT_EQ(verdict_.state(), RevisionState::kTrial);
  End("b", 0);
  EXPECT_EQ(verdict_.state(), RevisionState::kProven);
}

TEST_F(VerdictOfTwoCommands, AHealthySurvivorDoesNotUndoAFailure) {
  Begin();
  End("a", 1);
  verdict_.OnHealth({{"", "b"}, true}, At(2));
  verdict_.Judge(false, At(30));
  EXPECT_EQ(verdict_.state(), RevisionState::kFailed);
}

TEST_F(VerdictOfTwoCommands, AFailureStopsTheOtherOneUnlessTheTermIsProven) {
  TermVerdict proven = verdict_;
  proven.Begin(RevisionState::kProven);
  proven.OnEnded({1, {"", "a"}, true, 1}, At(1));
  EXPECT_FALSE(proven.broken());
  verdict_.Begin(RevisionState::kFailed);
  End("a", 1);
  EXPECT_TRUE(verdict_.broken());
}

TEST_F(VerdictOfTwoCommands, AHolderServesOnceEachCommandHasBeenReady) {
  EXPECT_TRUE(TermVerdict(seconds(15), seconds(120)).Serves());
  verdict_.OnHealth({{"", "a"}, false}, At(1));
  EXPECT_TRUE(verdict_.Serves());
  verdict_.Reset();
  for (const char* by : {"a", "b"}) {
    EXPECT_FALSE(verdict_.Serves());
    verdict_.OnStarted(by, At(1));
    verdict_.OnHealth({{"", by}, true}, At(1));
  }
  EXPECT_TRUE(verdict_.Serves());
  End("a", 0);
  End("b", 0);
  EXPECT_FALSE(verdict_.Serves());
}

}  // namespace
}  // namespace tenure
