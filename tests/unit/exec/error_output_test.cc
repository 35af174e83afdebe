#include "sidecar/exec/process/error_output.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <string>

#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {
namespace {

struct Pipe {
  Pipe() {
    int ends[2];
    EXPECT_EQ(::pipe(ends), 0);
    out = os::Descriptor(ends[0]);
    in = os::Descriptor(ends[1]);
  }
  // All that is in it now.
  std::string Read() const {
    std::string text;
    pollfd one{out.get(), POLLIN, 0};
    while (::poll(&one, 1, 0) > 0 && (one.revents & POLLIN) != 0) {
      std::array<char, 4096> piece;
      const ssize_t got = ::read(out.get(), piece.data(), piece.size());
      if (got <= 0) break;
      text.append(piece.data(), static_cast<std::size_t>(got));
    }
    return text;
  }

  os::Descriptor out;
  os::Descriptor in;
};

TEST(ErrorOutput, WaitsForNobodyAndWritesOnceSomebodyReads) {
  const Pipe pipe;
  ASSERT_GE(::fcntl(pipe.in.get(), F_SETPIPE_SZ, 4096), 0);
  const std::string full(4096, 'x');
  ASSERT_EQ(::write(pipe.in.get(), full.data(), full.size()), 4096);
  ErrorOutput output(pipe.in.get());
  EXPECT_EQ(output.fd(), -1);
  output.Add("one\n");
  output.Write();
  EXPECT_EQ(output.fd(), pipe.in.get());
  EXPECT_EQ(pipe.Read(), full);
  output.Write();
  EXPECT_FALSE(output.waiting());
  EXPECT_EQ(pipe.Read(), "one\n");
}

// As a terminal that was stopped, or a pipe that another process fills just
// then: it said that it can be written to, and takes a part.
void WriteToWhatTakesLessThanItSaid() {
  int ends[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
  const os::Descriptor in(ends[0]);
  const os::Descriptor out(ends[1]);
  const int small = 1;
  ::setsockopt(in.get(), SOL_SOCKET, SO_SNDBUF, &small, sizeof small);
  // Of the two parts that the kernel makes of the next, one finds no room.
  ASSERT_EQ(::write(in.get(), "-", 1), 1);
  ErrorOutput output(in.get());
  const std::string much(60'000, 'x');
  output.Add(much);
  std::string taken;
  const auto take = [&] {
    std::array<char, 4096> piece;
    while (true) {
      const ssize_t got =
          ::recv(out.get(), piece.data(), piece.size(), MSG_DONTWAIT);
      if (got <= 0) break;
      taken.append(piece.data(), static_cast<std::size_t>(got));
    }
  };
  output.Write();
  take();
  EXPECT_LT(taken.size(), 4096U) << "nothing was in its way";
  while (output.waiting()) {
    output.Write();
    take();
  }
  EXPECT_EQ(taken, "-" + much);
}

TEST(ErrorOutput, IsNotHeldByWhatTakesLessThanItSaid) {
  WriteToWhatTakesLessThanItSaid();
}

// Where no signal may wait for this user, most timers cannot be made.
TEST(ErrorOutput, IsNotHeldWhereNoSignalMayWait) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_SIGPENDING, &before), 0);
  const rlimit none{0, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_SIGPENDING, &none), 0);
  // Ends the test if it is held. A wrapper can have one, too.
  constexpr unsigned kSeconds = 30;
  ::alarm(kSeconds);
  WriteToWhatTakesLessThanItSaid();
  EXPECT_GT(::alarm(0), 0U) << "the alarm is forgotten";
  EXPECT_EQ(::setrlimit(RLIMIT_SIGPENDING, &before), 0);
}

TEST(ErrorOutput, DropsWhatNobodyCanEverRead) {
  Pipe pipe;
  struct sigaction ignore{};
  ignore.sa_handler = SIG_IGN;
  struct sigaction before{};
  ASSERT_EQ(sigaction(SIGPIPE, &ignore, &before), 0);
  pipe.out.Close();
  ErrorOutput output(pipe.in.get());
  output.Add("one\n");
  output.Write();
  EXPECT_FALSE(output.waiting());
  sigaction(SIGPIPE, &before, nullptr);
}

TEST(ErrorOutput, IsBounded) {
  const Pipe pipe;
  ErrorOutput output(pipe.in.get());
  const std::string line(1'000, 'x');
  for (int i = 0; i < 100; ++i) output.Add(line);
  std::size_t size = 0;
  while (output.waiting()) {
    output.Write();
    size += pipe.Read().size();
  }
  EXPECT_EQ(size, 65'000U);
}

}  // namespace
}  // namespace tenure::exec
