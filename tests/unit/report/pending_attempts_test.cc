#include "sidecar/daemon/report/pending_attempts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>

#include "sidecar/core/status/attempts.h"
#include "sidecar/core/status/run_event.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {
namespace {

using status::Attempt;
using status::Attempts;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using EventKind = status::RunEvent::Kind;

WallTime WallAt(int second) { return {seconds(1'800'000'000 + second)}; }

Attempt Started(const std::string& id) {
  return {"", id, Attempt::State::kStarted, WallAt(10), "pod-a", ""};
}

Attempt GaveUp(const std::string& id) {
  return {"",         id,      Attempt::State::kGaveUp,
          WallAt(10), "pod-a", "held by pod-b"};
}

class Pending : public ::testing::Test {
 protected:
  static Moment Now(int second) {
    Moment now;
    now.instant.boot = now.instant.raw = seconds(100 + second);
    now.wall = WallAt(second);
    return now;
  }

  void On(int second, EventKind kind, const std::string& caller,
          const std::string& cause = "") {
    pending_.On({kind, caller, "job", "", "1", cause}, Now(second));
  }

  Attempts Take(int second) {
    Attempts taken;
    for (const auto& due : pending_.Take(Now(second).instant)) {
      taken.push_back(due.attempt);
    }
    return taken;
  }

  PendingAttempts pending_{"pod-a"};
};

TEST_F(Pending, AShortRunIsNeverWritten) {
  On(0, EventKind::kWaits, "a");
  On(0, EventKind::kStarted, "a");
  EXPECT_THAT(Take(0), IsEmpty());
  On(0, EventKind::kEnded, "a");
  EXPECT_EQ(pending_.DueIn(Now(0).instant), Duration::max());
}

TEST_F(Pending, ALongRunIsWrittenOnce) {
  On(0, EventKind::kWaits, "a", "held by pod-b");
  EXPECT_THAT(Take(9), IsEmpty());
  On(10, EventKind::kStarted, "a");
  EXPECT_THAT(Take(12), ElementsAre(Started("1")));
  EXPECT_THAT(Take(20), IsEmpty());
}

TEST_F(Pending, ACallerThatAsksAgainHasNotGivenUpAndKeepsItsCause) {
  On(0, EventKind::kLeft, "try", "held by pod-b");
  On(0, EventKind::kWaits, "wait");
  EXPECT_THAT(Take(9), IsEmpty());
  On(10, EventKind::kLeft, "wait");
  EXPECT_THAT(Take(12), ElementsAre(GaveUp("1")));
}

TEST_F(Pending, ThoseThatWaitGiveUpWithTheSidecar) {
  On(0, EventKind::kWaits, "a", "held by pod-b");
  pending_.EndAll(Now(10));
  EXPECT_THAT(Take(10), ElementsAre(GaveUp("1")));
}

TEST_F(Pending, AreBounded) {
  for (std::size_t i = 0; i <= PendingAttempts::kMaxPending; ++i) {
    On(0, EventKind::kStarted, std::to_string(i));
  }
  EXPECT_THAT(Take(2), SizeIs(PendingAttempts::kMaxPending));
}

}  // namespace
}  // namespace tenure::report
