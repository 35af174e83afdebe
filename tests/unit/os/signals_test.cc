#include "sidecar/support/os/signals.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>

namespace tenure::os {
namespace {

TEST(Signals, OneThatWasIgnoredBeforeNeverComes) {
  struct sigaction ignore{};
  ignore.sa_handler = SIG_IGN;
  struct sigaction before{};
  sigaction(SIGHUP, &ignore, &before);
  const SignalState state = TakeSignals();
  SignalSource source;
  raise(SIGHUP);
  raise(SIGUSR1);
  EXPECT_THAT(source.Take(), testing::ElementsAre(SIGUSR1));
  GiveSignalsBack(state);
  sigaction(SIGHUP, &before, nullptr);
}

TEST(Signals, ALineOnStderrNeitherEndsNorStopsUs) {
  const SignalState state = TakeSignals();
  sigset_t blocked;
  sigprocmask(SIG_BLOCK, nullptr, &blocked);
  GiveSignalsBack(state);
  EXPECT_TRUE(sigismember(&blocked, SIGXFSZ));
  EXPECT_TRUE(sigismember(&blocked, SIGTTOU));
}

}  // namespace
}  // namespace tenure::os
