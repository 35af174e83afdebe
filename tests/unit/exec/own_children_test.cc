#include "sidecar/exec/process/own_children.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <optional>
#include <vector>

#include "sidecar/support/os/process_entry.h"

namespace tenure::exec {
namespace {

pid_t Sleeper() {
  const pid_t pid = ::fork();
  while (pid == 0) ::pause();
  return pid;
}

void AwaitEnd(pid_t pid) {
  siginfo_t info{};
  ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOWAIT),
            0);
}

// What forks without pause must not keep its guard from clock and orders.
TEST(ReapChildren, ReapsSoManyAndNoMore) {
  for (int i = 0; i < 5; ++i) {
    const pid_t pid = ::fork();
    if (pid == 0) ::_exit(i);
    AwaitEnd(pid);
  }
  std::vector<int> codes;
  const auto take = [&codes](pid_t /*pid*/, int status) {
    codes.push_back(WEXITSTATUS(status));
  };
  EXPECT_EQ(ReapChildren(3, take), 3);
  EXPECT_EQ(codes.size(), 3U);
  const pid_t alive = Sleeper();
  EXPECT_EQ(ReapChildren(3, take), 2);
  ::kill(alive, SIGKILL);
  AwaitEnd(alive);
  EXPECT_EQ(ReapChildren(1, take), 1);
  EXPECT_EQ(ReapChildren(1, take), std::nullopt);
}

TEST(KillOwnChildren, SparesOneByNumberAndStart) {
  const pid_t spared = Sleeper();
  const pid_t other = Sleeper();
  const auto entry = os::ReadProcess(spared);
  ASSERT_TRUE(entry);
  KillOwnChildren({entry->name, {other, 1}});
  int status = 0;
  ASSERT_EQ(::waitpid(other, &status, 0), other);
  EXPECT_EQ(WTERMSIG(status), SIGKILL);
  EXPECT_EQ(OwnChildrenLeft({entry->name}), Left::kNothing);
  EXPECT_EQ(OwnChildrenLeft({}), Left::kSomething);
  EXPECT_EQ(::waitpid(spared, nullptr, WNOHANG), 0);
  ::kill(spared, SIGTERM);
  ASSERT_EQ(::waitpid(spared, &status, 0), spared);
  EXPECT_EQ(WTERMSIG(status), SIGTERM);
  EXPECT_EQ(OwnChildrenLeft({entry->name}), Left::kNothing);
}

}  // namespace
}  // namespace tenure::exec
