#include "sidecar/support/os/program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>
#include <thread>

namespace tenure::os {
namespace {

using testing::ElementsAre;

TEST(MergedEnvironment, ReplacesByTheWholeNameAndAddsTheRest) {
  const char* const inherited[] = {"A=1", "AB=2", "C", "D=x=y", nullptr};
  EXPECT_THAT(MergedEnvironment(inherited, {{"A", "3"}, {"E", ""}, {"C", "4"}}),
              ElementsAre("AB=2", "D=x=y", "A=3", "E=", "C=4"));
  EXPECT_THAT(MergedEnvironment(nullptr, {{"A", "1"}}), ElementsAre("A=1"));
}

int WaitStatus(const Child& child) {
  int status = 0;
  EXPECT_EQ(::waitpid(child.pid, &status, 0), child.pid);
  return status;
}

TEST(StartChild, SaysWhyAProgramCannotRun) {
  EXPECT_EQ(StartChild(Program({"no-such-program"})).error().code,
            ErrorCode::kNotFound);
  EXPECT_EQ(StartChild(Program({"/dev/null"})).error().message,
            "Permission denied");
}

TEST(StartChild, InheritsNoIgnoredSignal) {
  const auto before = std::signal(SIGUSR1, SIG_IGN);
  const Result<Child> child =
      StartChild(Program({"sh", "-c", "kill -USR1 $$"}));
  std::signal(SIGUSR1, before);
  EXPECT_EQ(WTERMSIG(WaitStatus(child.value())), SIGUSR1);
}

TEST(StartChild, DiesWithItsThreadOnlyIfAskedTo) {
  for (const bool dies : {true, false}) {
    Result<Child> child;
    std::thread([&] {
      child = StartChild(Program({"cat"}),
                         {.in = kNewPipe, .dies_with_this_thread = dies});
    }).join();
    if (!dies) child.value().in.Close();
    EXPECT_EQ(WTERMSIG(WaitStatus(child.value())), dies ? SIGKILL : 0);
  }
}

}  // namespace
}  // namespace tenure::os
