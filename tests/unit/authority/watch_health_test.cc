#include "sidecar/core/authority/policy/watch_health.h"

#include <gtest/gtest.h>

#include "tests/passing_time.h"

namespace tenure {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr Duration kInterval = seconds(10);
constexpr Duration kLimit = seconds(50);

// A standby whose watch is open, and a holder that renews every ten seconds,
// from the first one on.
class Standby {
 public:
  Standby() { watch_.Open(); }

  // The watch tells of the next renewal, which is so old by our wall clock.
  void Tell(Duration age, Duration sooner = Duration{0}) {
    watch_.Tell();
    watch_.ToldChange(now_, age, sooner);
    heard_ = now_;
  }
  void Read(bool news, Duration age = Duration{0}) {
    watch_.Read(news, false, now_, kInterval);
    if (news) watch_.FoundChange(now_, age, kInterval);
    heard_ = now_;
  }
  // A new version in which the holder changed nothing, as after a new label.
  void ReadAnEdit() {
    watch_.Read(true, false, now_, kInterval);
    heard_ = now_;
  }
  // An application asked for a read of its own.
  void FindElsewhere() {
    watch_.FoundChange(now_, Duration{0}, kInterval);
    heard_ = now_;
  }
  void Pass(Duration by) { now_ = Later(now_, by); }
  Duration LookIn() const {
    return watch_.LookIn(now_, heard_, kInterval, kLimit);
  }

  WatchHealth& watch() { return watch_; }

 private:
  WatchHealth watch_;
  Instant now_{minutes(5), minutes(5)};
  Instant heard_ = now_;
};

TEST(WatchHealth, AClockThatIsAheadDoesNotHideAnOverdueRenewal) {
  Standby standby;
  standby.watch().Close();
  standby.Read(true, minutes(1));
  Duration waited{0};
  while (waited < kInterval) {
    standby.watch().Open();
    waited += standby.LookIn();
    standby.Pass(standby.LookIn());
    standby.Read(false);
  }
  EXPECT_EQ(waited, kInterval + milliseconds(500));
}

// One that opens again and again and tells nothing is no better than none.
TEST(WatchHealth, WhoMissedAChangeIsNotBelievedBeforeItTellsOne) {
  Standby standby;
  standby.Tell(Duration{0});
  EXPECT_EQ(standby.LookIn(), milliseconds(10'500));
  standby.Pass(milliseconds(10'500));
  standby.Read(true);
  EXPECT_FALSE(standby.watch().watching());
  standby.watch().Open();
  EXPECT_EQ(standby.LookIn(), milliseconds(1500));
  standby.Pass(seconds(1));
  standby.Tell(Duration{0});
  EXPECT_EQ(standby.LookIn(), milliseconds(10'500));
}

TEST(WatchHealth, IsLookedAfterLessOftenWhileThereIsNoNews) {
  Standby standby;
  standby.Tell(Duration{0});
  standby.Pass(standby.LookIn());
  standby.Read(false);
  standby.watch().Open();
  // What is overdue may come any moment.
  EXPECT_EQ(standby.LookIn(), milliseconds(1500));
  Duration last{0};
  for (int i = 0; i < 3; ++i) {
    const Duration next = standby.LookIn();
    EXPECT_GT(next, last);
    last = next;
    standby.Pass(next);
    standby.Read(false);
    standby.watch().Open();
  }
  standby.Pass(seconds(1));
  standby.Tell(Duration{0});  // a holder that lives again
  EXPECT_EQ(standby.LookIn(), milliseconds(10'500));
}

// Nothing is ever overdue after the last event.
TEST(WatchHealth, NewsFromElsewhereEndsTheCalm) {
  for (const auto learn : {&Standby::FindElsewhere, &Standby::ReadAnEdit}) {
    Standby standby;
    standby.Tell(Duration{0});
    for (int i = 0; i < 4; ++i) {
      standby.Pass(standby.LookIn());
      standby.Read(false);
      standby.watch().Open();
    }
    EXPECT_GT(standby.LookIn(), kInterval);
    (standby.*learn)();
    EXPECT_EQ(standby.LookIn(), milliseconds(10'500));
  }
}

TEST(WatchHealth, HalfASecondOfClockDifferenceCostsNoRead) {
  for (const Duration age : {milliseconds(500), milliseconds(-500)}) {
    Standby standby;
    standby.Tell(age);
    EXPECT_EQ(standby.LookIn(), milliseconds(10'500));
  }
}

TEST(WatchHealth, AWatchWhoseEveryEventIsLateIsFoundOut) {
  Standby standby;
  standby.Tell(seconds(8));
  EXPECT_EQ(standby.LookIn(), milliseconds(2'500)) << "the next was written";
  standby.Pass(milliseconds(2'500));
  standby.Read(true, milliseconds(500));
  EXPECT_FALSE(standby.watch().watching()) << "to be started anew";
  standby.watch().Open();
  EXPECT_EQ(standby.LookIn(), milliseconds(1'500));
}

// Whatever the clocks say: just before it tells of a renewal, the next one is
// there already.
TEST(WatchHealth, AWatchThatIsLateIsFoundOutAlsoWhereClocksDiffer) {
  for (const Duration apart : {seconds(300), -seconds(300), -seconds(7)}) {
    Standby standby;
    standby.Tell(apart + seconds(8));
    Duration passed{0};
    while (passed < seconds(2)) {  // the next is written then
      const Duration next = standby.LookIn();
      standby.Pass(next);
      passed += next;
      ASSERT_LT(passed, kInterval) << "it has told of the next";
      if (passed < seconds(2)) standby.Read(false);
    }
    standby.Read(true);
    EXPECT_FALSE(standby.watch().watching());
  }
}

// So the next renewal comes before one would be overdue. Seed 1896 of the
// simulation.
TEST(WatchHealth, AWatchThatIsLaterEachTimeIsFoundOutAlsoBesideAHastyHolder) {
  constexpr Duration kPause = seconds(5);
  constexpr Duration kMore = milliseconds(300);
  Standby standby;
  Duration lag{0};
  while (standby.watch().watching()) {
    lag += kMore;
    ASSERT_LT(lag, seconds(2));
    standby.Tell(lag - minutes(5), kInterval - kPause);
    Duration passed{0};
    while (standby.watch().watching() &&
           passed + standby.LookIn() < kPause + kMore) {
      const Duration in = standby.LookIn();
      standby.Pass(in);
      passed += in;
      standby.Read(lag + passed > kPause);
    }
    standby.Pass(kPause + kMore - passed);
  }
}

TEST(WatchHealth, ClocksThatDifferAreFoundOutByTwoReads) {
  for (const Duration apart : {seconds(3), seconds(700), -seconds(700)}) {
    Standby standby;
    int reads = 0;
    for (int renewal = 0; renewal < 200; ++renewal) {
      standby.Tell(apart);
      Duration left = kInterval;
      for (Duration in = standby.LookIn(); in < left; in = standby.LookIn()) {
        standby.Pass(in);
        left -= in;
        standby.Read(false);
        ++reads;
        EXPECT_TRUE(standby.watch().watching());
      }
      standby.Pass(left);
    }
    EXPECT_LE(reads, 2);
    standby.Tell(apart + seconds(1));
    EXPECT_LT(standby.LookIn(), kInterval) << "later than usual";
  }
}

// The time is stamped before admission, which takes up to 3 s now and then.
TEST(WatchHealth, WritesThatTakeLongNowAndThenCostFewReads) {
  Standby standby;
  int reads = 0;
  for (int renewal = 0; renewal < 1'000; ++renewal) {
    standby.Tell(milliseconds(renewal * 7'919 % 3'000));
    for (Duration left = kInterval; standby.LookIn() < left;) {
      const Duration in = standby.LookIn();
      standby.Pass(in);
      left -= in;
      standby.Read(false);
      ++reads;
    }
  }
  EXPECT_LT(reads, 200);
}

TEST(WatchHealth, AReadOfAnOlderVersionEndsTheWatchAtOnce) {
  for (const bool older : {true, false}) {
    WatchHealth watch;
    watch.Open();
    watch.Read(/*news=*/true, older, Instant{}, kInterval);
    EXPECT_EQ(watch.watching(), !older);
  }
}

}  // namespace
}  // namespace tenure
