#include "sidecar/core/authority/kernel/observation.h"

#include <gtest/gtest.h>

#include "sidecar/core/authority/renewal_schedule.h"

namespace tenure {
namespace {

using std::chrono::seconds;

AuthorityOptions Options() {
  AuthorityOptions options;
  options.identity = "me";
  options.times = *TimesForPreset("default");  // D = 15 s, allowance 1 %
  return options;
}

LeaseRecord HeldByOther() {
  LeaseRecord record;
  record.uid = "u";
  record.resource_version = "7";
  record.holder = "other";
  record.duration_seconds = 15;
  return record;
}

Instant At(int second) { return Instant{seconds(second), seconds(second)}; }

// S9: of a Lease that is gone the wait counts from when that was seen, however
// long the record had stood still.
TEST(Observation, AnAbsenceRestartsTheWait) {
  Observation seen(Options());
  seen.See(HeldByOther(), At(100));
  ASSERT_EQ(seen.FreeIn(At(120)), Duration{0});
  EXPECT_TRUE(seen.SeeAbsent(At(120)));
  EXPECT_GE(seen.FreeIn(At(121)), seconds(14));
  EXPECT_FALSE(seen.SeeAbsent(At(130))) << "the same absence";
  EXPECT_EQ(seen.FreeIn(At(136)), Duration{0});
}

TEST(Observation, ALeaseThatWasNeverReadIsNeverFree) {
  EXPECT_EQ(Observation(Options()).FreeIn(At(100)), Duration::max());
}

TEST(Observation, ARenewalOrASecondAcquisitionShowsALiveHolder) {
  for (const char* next : {"second", "third"}) {
    Observation seen(Options());
    LeaseRecord record = HeldByOther();
    const auto shows_life = [&](const char* holder) {
      record.holder = holder;
      record.write += "x";
      seen.See(record, At(100));
      return seen.SawHolderWrite();
    };
    EXPECT_FALSE(shows_life("first"));
    EXPECT_FALSE(shows_life("second"));
    EXPECT_TRUE(shows_life(next));
    EXPECT_FALSE(shows_life(""));
  }
}

// Whatever it says: there was a time without it.
TEST(Observation, ALeaseThatCameBackRestartsTheWait) {
  for (const LeaseRecord& back : {HeldByOther(), LeaseRecord{}}) {
    Observation seen(Options());
    seen.See(HeldByOther(), At(100));
    seen.SeeAbsent(At(110));
    EXPECT_TRUE(seen.See(back, At(120)));
    EXPECT_GE(seen.FreeIn(At(121)), seconds(14));
  }
}

TEST(Observation, AHolderIsKnownToBeAliveOnceItWasSeenToRenew) {
  Observation seen(Options());
  LeaseRecord record = HeldByOther();
  seen.See(record, At(100));
  EXPECT_EQ(seen.holder_alive_at(), Instant{}) << "it may be long dead";
  record.renew_time = WallTime{seconds(1)};
  seen.See(record, At(102));
  EXPECT_EQ(seen.holder_alive_at(), At(102));
  record.resource_version = "8";
  seen.See(record, At(104));
  EXPECT_EQ(seen.holder_alive_at(), At(102)) << "somebody relabelled it";
  record.holder = "next";
  seen.See(record, At(106));
  EXPECT_EQ(seen.holder_alive_at(), Instant{});
  record.renew_time = WallTime{seconds(2)};
  seen.See(record, At(108));
  seen.SeeAbsent(At(110));
  EXPECT_EQ(seen.holder_alive_at(), Instant{});
}

// S7: what somebody typed is a witness while it stands, and no longer: a slip
// of the hand is mended by another. What a Tenure process wrote is remembered.
TEST(Observation, OnlyAGenerationThatAProcessWroteIsRemembered) {
  Observation seen(Options());
  LeaseRecord record = HeldByOther();
  record.generation = "900";
  seen.See(record, At(100));
  EXPECT_EQ(seen.highest_generation(), 0);
  record.write = WriteMark("other", Entropy{1, 2});
  seen.See(record, At(101));
  EXPECT_EQ(seen.highest_generation(), 900);
  seen.SeeAbsent(At(102));
  EXPECT_EQ(seen.highest_generation(), 900);
}

LeaseRecord Released() {
  LeaseRecord record = HeldByOther();
  record.holder.clear();
  record.duration_seconds = 1;
  return record;
}

// S9: it may have been created anew and taken meanwhile.
TEST(Observation, ALeaseThatWasReleasedAndDeletedIsNotFree) {
  Observation seen(Options());
  seen.See(Released(), At(100));
  ASSERT_EQ(seen.FreeIn(At(100)), Duration{0});
  seen.SeeAbsent(At(101));
  EXPECT_GE(seen.FreeIn(At(101)), seconds(15));
}

// Without any mark of ours an elector may have released another one's lease.
TEST(Observation, WhoJustStartedBelievesNoReleaseBesideForeignElectors) {
  AuthorityOptions options = Options();
  options.times.foreign_contenders = true;
  Observation seen(options);
  seen.See(Released(), At(100));
  EXPECT_GE(seen.FreeIn(At(100)), seconds(15));
}

// A Tenure holder came between, and an elector that knew of none released it.
TEST(Observation, AnElectorsReleaseUnderANewMarkIsNotBelieved) {
  for (const char* mark : {"", "third:00"}) {
    Observation seen(Options());
    LeaseRecord record = HeldByOther();
    seen.See(record, At(100));
    record = Released();
    record.write = mark;
    seen.See(record, At(101));
    EXPECT_EQ(seen.FreeIn(At(101)) == Duration{0}, record.write.empty());
  }
}

// Somebody wrote an hour there by mistake, and the holder put it right.
TEST(Observation, ALongerDurationThatTheHolderTookBackIsForgotten) {
  AuthorityOptions options;
  options.identity = "me";
  Observation seen(options);
  LeaseRecord record;
  record.holder = "pod";
  record.duration_seconds = 15;
  record.write = "pod:1";
  seen.See(record, Instant{});
  record.duration_seconds = 3600;
  seen.See(record, Instant{});
  EXPECT_EQ(seen.SecondsGood(), 3600);
  record.duration_seconds = 15;
  seen.See(record, Instant{});
  EXPECT_EQ(seen.SecondsGood(), 3600) << "not by the holder itself";
  record.write = "pod:2";
  seen.See(record, Instant{});
  EXPECT_EQ(seen.SecondsGood(), 15);
}

}  // namespace
}  // namespace tenure
