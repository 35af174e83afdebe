// Trials of a pod that has several commands.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>

#include "sidecar/core/authority/policy/term_verdict.h"
#include "tests/unit/authority/rollout_bench.h"

namespace tenure {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;

class TrialCommands : public testing::Test, public RolloutBench {
 protected:
  // Starts a healthy command in the leader, beside the bench's own.
  WorkRun StartSecond(Pod* pod) {
    const WorkRun run{"", "second"};
    Step(pod, KeepRun{run, false});
    PassUntil([&] { return !Leader().empty(); });
    Step(pod, StartWork{pod->generation, run});
    Step(pod, KeepRun{run, true});
    return run;
  }
};

TEST_F(TrialCommands,
       EveryCommandOfThePodMustBeHealthyAndOneEndStopsTheOthers) {
  Add("a1");
  Pass(seconds(20));
  Pod& pod = Add("b1", {.stops_in = seconds(1)});
  const WorkRun second{"", "second"};
  Step(&pod, KeepRun{second, false});
  PassUntil([&] { return Leader() == "b1"; });
  Step(&pod, StartWork{pod.generation, second});
  const WorkRun other{"", "other"};  // It reports no health, and may end.
  Step(&pod, StartWork{pod.generation, other});
  Step(&pod, FinishWork{pod.generation, other});
  for (int i = 0; i < 4; ++i) {
    Step(&pod, KeepRun{second, false});
    Pass(seconds(5));
  }
  EXPECT_EQ(Of("b1").state, "trial");
  // The end of a killed container is reported in this order.
  Step(&pod, ExecLeft{second.by});
  Step(&pod, FinishWork{pod.generation, second, true, 137});
  EXPECT_THAT(Of("b1").stop, HasSubstr("another command"));
  Pass(seconds(3));
  EXPECT_EQ(starts, "aba");
}

TEST_F(TrialCommands, CommandsBeyondTheLimitTakeNoPart) {
  Pod& pod = Add("a1", {.ready_after = seconds(2)});
  Pass(seconds(1));
  for (std::size_t i = 1; i <= TermVerdict::kMaxCommands; ++i)
    Step(&pod, KeepRun{{"", std::to_string(i)}, false});
  Pass(seconds(10));  // The first command still reports its health.
  for (std::size_t i = 1; i < TermVerdict::kMaxCommands; ++i)
    Step(&pod, ExecLeft{std::to_string(i)});
  Pass(seconds(8));
  EXPECT_EQ(Of("a1").state, "proven");
}

TEST_F(TrialCommands, ACommandThatHasNotStartedIsNotHealthy) {
  Pod& pod = Add("a1");
  for (int i = 0; i < 4; ++i) {
    Step(&pod, KeepRun{{"", "waiting"}, true});
    Pass(seconds(5));
  }
  EXPECT_EQ(Of("a1").state, "trial");
}

TEST_F(TrialCommands, ACommandThatIsSlowToStopDoesNotProveAFailedTrial) {
  Pod& pod = Add("a1", {.stops_in = seconds(25)});
  const WorkRun second = StartSecond(&pod);
  Step(&pod, FinishWork{pod.generation, second, true, 1});
  Pass(seconds(20));
  EXPECT_EQ(starts, "a");
  EXPECT_EQ(Of("a1").state, "failed");
}

TEST_F(TrialCommands, ACommandThatVanishedTakesNoPartInTheNextTerm) {
  Pod& pod = Add("a1");
  Step(&pod, ExecLeft{StartSecond(&pod).by});
  Pass(seconds(5));
  server.EditByHand([](LeaseRecord* lease) { lease->holder = "other"; });
  Pass(minutes(1));
  EXPECT_EQ(starts, "aa");
  EXPECT_EQ(Of("a1").state, "proven");
}

}  // namespace
}  // namespace tenure
