#include "sidecar/exec/process/watchdog.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <optional>
#include <string>

#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/process_entry.h"
#include "sidecar/support/os/signals.h"

namespace tenure::exec {
namespace {

using std::chrono::minutes;
using Kind = WatchdogNews::Kind;

class WatchdogTest : public testing::Test {
 protected:
  ~WatchdogTest() override { os::GiveSignalsBack(before_); }

  // Sends the command `signal` until there are news; what they say of it.
  std::optional<int> CodeUnderOrders(Watchdog* watchdog, int signal = SIGCONT) {
    pollfd readable{watchdog->fd(), POLLIN, 0};
    do {
      watchdog->Tell({WatchdogOrder::Kind::kSignalGroup, signal});
    } while (::poll(&readable, 1, 0) == 0);
    ::waitpid(watchdog->pid(), nullptr, 0);
    std::optional<int> code;
    while (watchdog->fd() >= 0) {
      while (const auto news = watchdog->Read()) {
        if (news->kind == Kind::kExited) code = news->code;
      }
    }
    return code;
  }

  const os::SignalState before_ = os::TakeSignals();
  const Deadline late_{os::ReadClocks().instant, minutes(10)};
};

// The kernel reports unread orders as a broken link, once, before the news.
TEST_F(WatchdogTest, ItsLastWordIsHeardThoughItLeftOrdersUnread) {
  Command command;
  command.words = {"sh", "-c", "exit 7"};
  command.signals = before_;
  for (int i = 0; i < 200; ++i) {
    auto watchdog = Watchdog::Start(command, late_, {});
    ASSERT_TRUE(watchdog);
    ASSERT_EQ(CodeUnderOrders(&*watchdog), 7) << "start " << i;
  }
}

TEST_F(WatchdogTest, ACommandDoesNotBeginAfterItsDeadline) {
  Command command;
  command.words = {"true"};
  const auto over =
      SharedDeadline::Make({os::ReadClocks().instant, minutes(0)});
  EXPECT_EXIT(::_exit(BecomeCommand(command, *over, ::getppid())),
              testing::ExitedWithCode(ETIME), "");
}

TEST_F(WatchdogTest, ACodeIsKnownWhereChildrenWereIgnoredBefore) {
  os::GiveSignalsBack(before_);
  struct sigaction ignore{};
  ignore.sa_handler = SIG_IGN;
  struct sigaction usual{};
  ASSERT_EQ(sigaction(SIGCHLD, &ignore, &usual), 0);
  const os::SignalState ignored = os::TakeSignals();
  Command command;
  command.words = {"sh", "-c", "exit 7"};
  command.signals = ignored;
  auto watchdog = Watchdog::Start(command, late_, {});
  ASSERT_TRUE(watchdog);
  EXPECT_EQ(CodeUnderOrders(&*watchdog), 7);
  os::GiveSignalsBack(ignored);
  sigaction(SIGCHLD, &usual, nullptr);
}

// By then the deadline may have moved, and the last that it knows be over.
TEST_F(WatchdogTest, OneThatWasStoppedForLongGoesByTheLatestDeadline) {
  Command command;
  command.words = {"sleep", "600"};
  command.signals = before_;
  auto watchdog = Watchdog::Start(command, late_, {});
  ASSERT_TRUE(watchdog);
  ASSERT_EQ(::kill(watchdog->pid(), SIGSTOP), 0);
  ASSERT_EQ(::waitpid(watchdog->pid(), nullptr, WUNTRACED), watchdog->pid());
  // More than would fit into its socket.
  const Deadline over{late_.from, Duration{0}};
  for (int i = 0; i < 1000; ++i) watchdog->SetDeadline(over);
  watchdog->SetDeadline(late_);
  ASSERT_EQ(::kill(watchdog->pid(), SIGCONT), 0);
  // Until it has looked at the deadline and waits again.
  while (os::ReadProcess(watchdog->pid()).value_or(os::ProcessEntry{}).state !=
         'S') {
  }
  EXPECT_EQ(CodeUnderOrders(&*watchdog, SIGTERM), 128 + SIGTERM);
}

TEST_F(WatchdogTest, ACommandThatLeftItsGroupHearsSignals) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const os::Descriptor out(ends[0]);
  const os::Descriptor in(ends[1]);
  Command command;
  command.words = {"perl", "-e",
                   "setpgrp(0, getpgrp(getppid())) or die;"
                   "open(my $in, '>&=', $ARGV[0]) or die;"
                   "syswrite($in, 'x'); sleep(600)",
                   std::to_string(in.get())};
  command.signals = before_;
  auto watchdog = Watchdog::Start(command, late_, {});
  ASSERT_TRUE(watchdog);
  char left = 0;
  ASSERT_EQ(::read(out.get(), &left, 1), 1);
  watchdog->Tell({WatchdogOrder::Kind::kSignalGroup, SIGTERM});
  pollfd readable{watchdog->fd(), POLLIN, 0};
  constexpr int kPatienceMs = 10'000;
  EXPECT_EQ(::poll(&readable, 1, kPatienceMs), 1) << "it lives";
  watchdog->Tell({WatchdogOrder::Kind::kKill});
  EXPECT_EQ(CodeUnderOrders(&*watchdog), 128 + SIGTERM);
}

// Nobody else could, for its guard was killed.
TEST_F(WatchdogTest, SaysThatTheWorkIsDoneIfItsGuardIsGone) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const os::Descriptor out(ends[0]);
  os::Descriptor in(ends[1]);
  const auto say_done = [&in] {
    [[maybe_unused]] const ssize_t wrote = ::write(in.get(), "done", 4);
  };
  Command command;
  command.words = {"sleep", "600"};
  command.signals = before_;
  pid_t pid = 0;
  {
    auto watchdog = Watchdog::Start(command, late_, say_done);
    ASSERT_TRUE(watchdog);
    pid = watchdog->pid();
  }
  in.Close();
  std::array<char, 16> text;
  EXPECT_EQ(::read(out.get(), text.data(), text.size()), 4);
  EXPECT_EQ(::read(out.get(), text.data(), text.size()), 0);
  EXPECT_EQ(::waitpid(pid, nullptr, 0), pid);
}

}  // namespace
}  // namespace tenure::exec
