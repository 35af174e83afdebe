#include "sidecar/exec/process/descendants.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <latch>
#include <map>
#include <string>
#include <thread>

#include "sidecar/support/os/process_entry.h"

namespace tenure::exec {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

// root - child - grandchild, the last in a session of its own. Orphans come to
// the root, as to the watchdog.
class Tree {
 public:
  Tree() {
    // Who dies comes here, and says of what.
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    int ends[2];
    EXPECT_EQ(::pipe(ends), 0);
    Fork(ends[1], 0);
    for (pid_t& pid : pids_) {
      EXPECT_EQ(::read(ends[0], &pid, sizeof pid),
                static_cast<ssize_t>(sizeof pid));
    }
    ::close(ends[0]);
    ::close(ends[1]);
  }
  ~Tree() { ::prctl(PR_SET_CHILD_SUBREAPER, 0); }

  pid_t root() const { return pids_[0]; }
  pid_t child() const { return pids_[1]; }
  pid_t grandchild() const { return pids_[2]; }

  // Kills what is left, from the root down, and tells of what each died.
  std::map<pid_t, int> DiedOf() const {
    std::map<pid_t, int> died_of;
    for (const pid_t pid : pids_) {
      ::kill(pid, SIGKILL);
      int status = 0;
      EXPECT_EQ(::waitpid(pid, &status, 0), pid);
      died_of[pid] = WTERMSIG(status);
    }
    return died_of;
  }

 private:
  // Each tells its number once the one before has.
  static void Fork(int tell, int depth) {
    if (::fork() != 0) return;
    if (depth == 0) ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (depth == 2) ::setsid();
    const pid_t own = ::getpid();
    if (::write(tell, &own, sizeof own) != sizeof own) ::_exit(1);
    if (depth < 2) Fork(tell, depth + 1);
    while (true) ::pause();
  }

  std::array<pid_t, 3> pids_{};
};

TEST(SignalListedTest, ReachesAllBelowTheRootAndNotTheRoot) {
  const Tree tree;
  SignalListed(tree.root(), {}, SIGUSR1);
  const auto died_of = tree.DiedOf();
  EXPECT_EQ(died_of.at(tree.root()), SIGKILL);
  EXPECT_EQ(died_of.at(tree.child()), SIGUSR1);
  EXPECT_EQ(died_of.at(tree.grandchild()), SIGUSR1);
}

TEST(SignalListedTest, SparesOneWithAllThatIsBelowIt) {
  const Tree tree;
  SignalListed(tree.root(), {os::ReadProcess(tree.child())->name}, SIGUSR1);
  const auto died_of = tree.DiedOf();
  EXPECT_EQ(died_of.at(tree.child()), SIGKILL);
  EXPECT_EQ(died_of.at(tree.grandchild()), SIGKILL);
}

TEST(SignalListedTest, DoesNotSpareAnotherThatHasTheNumberNow) {
  const Tree tree;
  SignalListed(tree.root(), {{tree.child(), 1}}, SIGUSR1);
  EXPECT_EQ(tree.DiedOf().at(tree.child()), SIGUSR1);
}

TEST(BelowTest, IsAllOfIt) {
  const Tree tree;
  EXPECT_THAT(Below(tree.root()),
              UnorderedElementsAre(os::ReadProcess(tree.child())->name,
                                   os::ReadProcess(tree.grandchild())->name));
  tree.DiedOf();
}

// As the filter of a container that is older than the call.
void RefuseToOpenProcesses(int error) {
  std::array<sock_filter, 4> program = {{
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pidfd_open, 0, 1),
      BPF_STMT(BPF_RET | BPF_K,
               SECCOMP_RET_ERRNO | static_cast<std::uint32_t>(error)),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  }};
  const sock_fprog filter{program.size(), program.data()};
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
      ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0) {
    ::_exit(2);
  }
}

class RefusedTest : public testing::TestWithParam<int> {};

TEST_P(RefusedTest, WhoMayNotOpenProcessesSignalsThemAllTheSame) {
  const Tree tree;
  const pid_t signals = ::fork();
  if (signals == 0) {
    RefuseToOpenProcesses(GetParam());
    SignalDescendants(tree.root(), {}, SIGUSR1);
    ::_exit(0);
  }
  int status = -1;
  ASSERT_EQ(::waitpid(signals, &status, 0), signals);
  ASSERT_EQ(status, 0);
  const auto died_of = tree.DiedOf();
  EXPECT_EQ(died_of.at(tree.child()), SIGUSR1);
  EXPECT_EQ(died_of.at(tree.grandchild()), SIGUSR1);
}

INSTANTIATE_TEST_SUITE_P(Errors, RefusedTest,
                         testing::Values(EPERM, EMFILE, ENOSYS));

// Its first thread has ended, which /proc shows as a zombie.
TEST(SignalDescendantsTest, ReachesAProcessWhoseFirstThreadHasEnded) {
  const pid_t pid = ::fork();
  if (pid == 0) {
    std::thread([] {
      while (true) ::pause();
    }).detach();
    ::syscall(SYS_exit, 0);  // of this thread alone
  }
  while (os::ReadProcess(pid)->state != 'Z') std::this_thread::yield();
  EXPECT_TRUE(os::ReadProcess(pid)->Alive());
  SignalDescendants(::getpid(), {}, SIGUSR1);
  int status = 0;
  ASSERT_EQ(::waitpid(pid, &status, 0), pid);
  EXPECT_EQ(WTERMSIG(status), SIGUSR1);
}

TEST(WhyOneLivesTest, NamesTheTracer) {
  const Tree tree;
  const pid_t tracer = ::fork();
  if (tracer == 0) {
    ::ptrace(PTRACE_SEIZE, tree.child(), 0, 0);
    while (true) ::pause();
  }
  const std::string wanted = "process " + std::to_string(tracer) + " traces it";
  std::string why;
  siginfo_t info{};
  // It may not be permitted to: then it sleeps without.
  for (int i = 0; i < 100'000 && !why.contains(wanted); ++i) {
    why = WhyOneLives(tree.root(), {});
    std::this_thread::yield();
  }
  EXPECT_THAT(why, HasSubstr(wanted));
  EXPECT_THAT(why, HasSubstr("process " + std::to_string(tree.child())));
  ::kill(tracer, SIGKILL);
  ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(tracer), &info, WEXITED), 0);
  tree.DiedOf();
  EXPECT_EQ(WhyOneLives(::getpid(), {}), "");
}

TEST(KillListedTest, ReachesAllBelowTheRootAndNotTheRoot) {
  const Tree tree;
  ::kill(tree.root(), SIGSTOP);  // or it would leave none of them unreaped
  ASSERT_EQ(::waitpid(tree.root(), nullptr, WUNTRACED), tree.root());
  KillListed(tree.root(), {});
  EXPECT_EQ(::kill(tree.root(), 0), 0);
  EXPECT_EQ(tree.DiedOf().at(tree.grandchild()), SIGKILL);
}

// Each is new until the one that forks has been met: more than one look, and
// it ends all the same.
TEST(KillListedTest, ComesToTheEndOfWhatForksMeanwhile) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t forks = ::fork();
  if (forks == 0) {
    // Should this test be killed: not for ever.
    const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (std::chrono::steady_clock::now() < end) {
      if (::fork() != 0) ::_exit(0);  // the next one goes on
    }
    ::_exit(0);
  }
  do {
    KillListed(::getpid(), {});
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  } while (::waitpid(-1, nullptr, 0) > 0);
  ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  EXPECT_EQ(errno, ECHILD);
}

TEST(ListedChildrenTest, AreThoseOfEveryThread) {
  std::latch forked(1);
  std::latch looked(1);
  pid_t of_thread = 0;
  std::thread other([&] {
    of_thread = ::fork();
    if (of_thread == 0) {
      while (true) ::pause();
    }
    forked.count_down();
    looked.wait();
  });
  forked.wait();
  const auto children = os::ListedChildren(::getpid());
  looked.count_down();
  other.join();
  ::kill(of_thread, SIGKILL);
  ::waitpid(of_thread, nullptr, 0);
  ASSERT_TRUE(children);
  EXPECT_THAT(*children, Contains(of_thread));
  EXPECT_FALSE(os::ListedChildren(of_thread)) << "it is gone";
}

// In a mount namespace of its own, another PID namespace's /proc over ours.
// False where the system does not let us.
bool MountForeignProc() {
  if (::unshare(CLONE_NEWNS | CLONE_NEWPID) != 0 ||
      ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
    return false;
  }
  int ends[2];
  if (::pipe(ends) != 0) return false;
  if (::fork() == 0) {
    // Its first process, with a child.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const pid_t child = ::fork();
    if (child == 0) {
      while (true) ::pause();
    }
    const char done =
        ::mount("proc", "/proc", "proc", 0, nullptr) == 0 ? 'y' : 'n';
    if (::write(ends[1], &done, 1) != 1) ::_exit(1);
    while (true) ::pause();
  }
  char done = 'n';
  return ::read(ends[0], &done, 1) == 1 && done == 'y';
}

TEST(DescendantsTest, AreFoundAlthoughAnotherProcIsMountedOverOurs) {
  constexpr int kNotAllowed = 2;
  const pid_t pid = ::fork();
  if (pid == 0) {
    // As a guard does before it starts the command.
    if (!SeesProcesses()) ::_exit(1);
    if (!MountForeignProc()) ::_exit(kNotAllowed);
    const auto children = os::ListedChildren(::getpid());
    const bool listed = children && children->size() == 1;
    const bool found = SignalDescendants(::getpid(), {}, SIGKILL) == 2;
    ::_exit(listed && found ? 0 : 1);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(pid, &status, 0), pid);
  if (WEXITSTATUS(status) == kNotAllowed) GTEST_SKIP() << "needs root";
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace tenure::exec
