#include "sidecar/daemon/telemetry/telemetry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/output.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/repeats.h"

namespace tenure::telemetry {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::SizeIs;

constexpr Duration kLongEnough = seconds(30);
constexpr Moment kNow{{seconds(100), seconds(100)},
                      {std::chrono::microseconds(1'700'000'000'000'000)}};

class TelemetryTest : public testing::Test {
 protected:
  // What `use` logs, line by line.
  template <typename Use>
  std::vector<nlohmann::json> Logged(LogLevel level, Use use) {
    TelemetryOptions options;
    options.level = level;
    options.name_space = "ns";
    options.identity = "me";
    testing::internal::CaptureStderr();
    {
      const auto telemetry = Telemetry::New(options, &board_);
      use(*telemetry);
      text_ = telemetry->Render(kNow, false, {});
      telemetry->Flush(kLongEnough);
    }
    std::vector<nlohmann::json> lines;
    std::istringstream stream(testing::internal::GetCapturedStderr());
    for (std::string line; std::getline(stream, line);) {
      lines.push_back(nlohmann::json::parse(line));
    }
    return lines;
  }

  SnapshotBoard board_{{"a"}};
  std::string text_;
};

TEST_F(TelemetryTest, EachTransitionIsOneLineAndOneCount) {
  AuthoritySnapshot snapshot;
  snapshot.settled = true;
  snapshot.server_seen = kNow.instant;
  snapshot.silence_limit = seconds(15);
  snapshot.term = TermSnapshot{7, kNow, seconds(10), seconds(14), false};
  Transition transition;
  transition.kind = Transition::Kind::kAcquired;
  transition.generation = 7;
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    telemetry.OnTransition("a", transition, snapshot, kNow);
  });
  ASSERT_THAT(lines, SizeIs(1));
  EXPECT_EQ(lines[0], (nlohmann::json{{"ts", "2023-11-14T22:13:20.000000Z"},
                                      {"level", "info"},
                                      {"msg", "Acquired lease"},
                                      {"lease", "a"},
                                      {"namespace", "ns"},
                                      {"holderIdentity", "me"},
                                      {"generation", "7"},
                                      {"state", "held"},
                                      {"remainingMs", 10000}}));
  EXPECT_THAT(text_, HasSubstr("acquisitions_total{lease=\"a\"} 1\n"));
}

TEST_F(TelemetryTest, EveryTransitionHasItsOwnMessage) {
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    for (int kind = 0; kind <= 10; ++kind) {
      Transition transition;
      transition.kind = static_cast<Transition::Kind>(kind);
      transition.message = "why";
      telemetry.OnTransition("a", transition, {}, kNow);
    }
  });
  ASSERT_THAT(lines, SizeIs(11));
  std::set<std::string> messages;
  for (const nlohmann::json& line : lines) {
    messages.insert(line.at("msg").get<std::string>());
    EXPECT_EQ(line.at("err"), "why");
  }
  EXPECT_THAT(messages, SizeIs(11));
}

TEST_F(TelemetryTest, AnObservedHolderIsNamed) {
  Transition transition;
  transition.kind = Transition::Kind::kHolderObserved;
  transition.holder = "other";
  transition.generation = 5;
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    telemetry.OnTransition("a", transition, {}, kNow);
  });
  EXPECT_EQ(lines.at(0).at("holderIdentity"), "other");
  EXPECT_EQ(lines.at(0).at("generation"), "5");
}

TEST_F(TelemetryTest, ALeaseThatNobodyHoldsHasNoObservedHolder) {
  Transition transition;
  transition.kind = Transition::Kind::kHolderObserved;
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    telemetry.OnTransition("a", transition, {}, kNow);
  });
  EXPECT_EQ(lines.at(0).at("msg"), "Observed that nobody holds lease");
}

TEST_F(TelemetryTest, ARowOfFailuresIsSaidOnceAndItsEndToo) {
  StoreError error{ErrorCode::kForbidden, "may not get leases", Duration{0}};
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    const auto fail = [&] {
      telemetry.OnRequest("a", RequestKind::kRead, error, milliseconds(3));
    };
    fail();
    fail();
    fail();
    error.code = ErrorCode::kNotSent;
    fail();
    for (int i = 0; i < 3; ++i) {
      telemetry.OnRequest("a", RequestKind::kRead, {}, milliseconds(3));
    }
  });
  ASSERT_THAT(lines, SizeIs(3));
  EXPECT_EQ(lines[0].at("reason"), "forbidden");
  EXPECT_EQ(lines[0].at("err"), "may not get leases");
  EXPECT_EQ(lines[0].at("level"), "warn");
  EXPECT_EQ(lines[1].at("reason"), "notSent");
  EXPECT_EQ(lines[2].at("msg"), "API server answered again");
}

TEST_F(TelemetryTest, AnotherReasonForNotSendingIsLoggedToo) {
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    for (const char* why : {"gave up after 1250 ms", "gave up after 2500 ms",
                            "bad certificate", "bad certificate"}) {
      const StoreError error{ErrorCode::kNotSent, why, Duration{0}};
      telemetry.OnRequest("a", RequestKind::kRead, error, milliseconds(3));
    }
  });
  ASSERT_THAT(lines, SizeIs(2));
  EXPECT_EQ(lines[1].at("err"), "bad certificate");
}

// As where the Role lacks a verb: it read, and was refused, for ever.
TEST_F(TelemetryTest,
       OneKindOfRequestThatFailsAndAnotherThatDoesNotIsSaidOnce) {
  const StoreError error{ErrorCode::kForbidden, "may not create", Duration{0}};
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    for (int i = 0; i < 100; ++i) {
      telemetry.OnRequest("a", RequestKind::kRead, {}, milliseconds(3));
      telemetry.OnRequest("a", RequestKind::kCreate, error, milliseconds(3));
    }
  });
  ASSERT_THAT(lines, SizeIs(1));
  EXPECT_EQ(lines[0].at("request"), "create");
}

// As where each other write takes too long.
TEST_F(TelemetryTest, WhatComesAndGoesIsSaidAFewTimes) {
  const StoreError error{ErrorCode::kOutcomeUnknown, "504", Duration{0}};
  Transition uncertain;
  uncertain.reason = "unsettled";
  Transition certain;
  certain.kind = Transition::Kind::kCertain;
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    for (int i = 0; i < 100; ++i) {
      telemetry.OnRequest("a", RequestKind::kAcquire, error, milliseconds(3));
      telemetry.OnTransition("a", uncertain, {}, kNow);
      telemetry.OnRequest("a", RequestKind::kAcquire, {}, milliseconds(3));
      telemetry.OnTransition("a", certain, {}, kNow);
    }
    Moment later = kNow;
    later.instant.boot += Repeats::kSpell;
    later.instant.raw += Repeats::kSpell;
    telemetry.OnTransition("a", uncertain, {}, later);
  });
  ASSERT_THAT(lines, SizeIs(21));
  EXPECT_EQ(lines.back().at("msg"), "Became uncertain");
  EXPECT_EQ(lines.back().at("leftOut"), "95");
  EXPECT_THAT(text_, HasSubstr("{lease=\"a\",transition=\"uncertain\"} 101\n"));
}

TEST_F(TelemetryTest, ARefusalSaysWhatCouldNotBeDone) {
  Transition refused;
  refused.kind = Transition::Kind::kRefused;
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    for (const RequestKind kind :
         {RequestKind::kRead, RequestKind::kRenew, RequestKind::kRelease}) {
      telemetry.OnRequest("a", kind, {}, milliseconds(3));
      telemetry.OnTransition("a", refused, {}, kNow);
    }
  });
  ASSERT_THAT(lines, SizeIs(3));
  EXPECT_EQ(lines[0].at("msg"), "Could not acquire lease");
  EXPECT_EQ(lines[1].at("msg"), "Could not renew lease");
  EXPECT_EQ(lines[2].at("msg"), "Could not release lease");
}

TEST_F(TelemetryTest, ALostRaceIsNoFailure) {
  const StoreError lost{ErrorCode::kConflict, "changed", Duration{0}};
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    telemetry.OnRequest("a", RequestKind::kAcquire, lost, milliseconds(3));
  });
  EXPECT_THAT(lines, SizeIs(0));
}

// A standby's note comes between two renewals, or a new label. Somebody who
// writes all the time is worth a look.
TEST_F(TelemetryTest, ARenewalThatMetAnotherWriteIsNoFailureTheFirstTime) {
  const StoreError met{ErrorCode::kConflict, "changed", Duration{0}};
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    const auto renew = [&](std::optional<StoreError> error) {
      telemetry.OnRequest("a", RequestKind::kRenew, error, milliseconds(3));
    };
    for (int i = 0; i < 10; ++i) {
      renew(met);
      renew({});
    }
    renew(met);
    renew(met);
    renew(met);
    renew({});
  });
  ASSERT_THAT(lines, SizeIs(2));
  EXPECT_EQ(lines[0].at("reason"), "conflict");
  EXPECT_EQ(lines[1].at("msg"), "API server answered again");
}

TEST_F(TelemetryTest, RenewalsAreSeenOnTheDebugLevel) {
  const auto lines = Logged(LogLevel::kDebug, [&](Telemetry& telemetry) {
    telemetry.OnRequest("a", RequestKind::kRenew, {}, milliseconds(3));
  });
  ASSERT_THAT(lines, SizeIs(1));
  EXPECT_EQ(lines[0].at("request"), "renew");
  EXPECT_EQ(lines[0].at("durationMs"), 3);
}

TEST_F(TelemetryTest, AThinMarginIsSaidOnceAndItsEndToo) {
  const auto publish = [this](Duration margin) {
    auto snapshot = std::make_shared<AuthoritySnapshot>();
    snapshot->lease_duration_seconds = 15;
    snapshot->renew_deadline = seconds(10);
    snapshot->round_trip_p99 = milliseconds(1);
    snapshot->margin = margin;
    board_.Publish(0, snapshot);
  };
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    for (const Duration margin :
         {seconds(12), seconds(4), seconds(3), seconds(5)}) {
      publish(margin);
      telemetry.OnRequest("a", RequestKind::kRenew, {}, milliseconds(1));
    }
  });
  ASSERT_THAT(lines, SizeIs(2));
  EXPECT_EQ(lines[0].at("msg"), "Margin became thin");
  EXPECT_EQ(lines[0].at("marginMs"), 4000);
  EXPECT_EQ(lines[0].at("neededMs"), 5000);
  EXPECT_EQ(lines[1].at("msg"), "Margin recovered");
}

TEST_F(TelemetryTest, LogTakesAnyKeys) {
  const auto lines = Logged(LogLevel::kInfo, [&](Telemetry& telemetry) {
    telemetry.Log(LogLevel::kInfo, "Started",
                  {{"version", "1"}, {"empty", ""}});
  });
  ASSERT_THAT(lines, SizeIs(1));
  EXPECT_EQ(lines[0].at("version"), "1");
  EXPECT_FALSE(lines[0].contains("empty"));
}

}  // namespace
}  // namespace tenure::telemetry
