#include "sidecar/core/authority/output.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace tenure {
namespace {

// Logs, metrics and golden stories tell them apart by these.
TEST(Names, OfRequestsDiffer) {
  using enum RequestKind;
  std::set<std::string> names;
  for (const RequestKind kind :
       {kRead, kCreate, kAcquire, kRenew, kRelease, kWant, kCheck}) {
    EXPECT_TRUE(names.insert(RequestKindName(kind)).second)
        << RequestKindName(kind);
  }
}

TEST(Names, OfTransitionsDiffer) {
  using enum Transition::Kind;
  std::set<std::string> names;
  for (const Transition::Kind kind :
       {kAcquired, kUncertain, kCertain, kLost, kReleasing, kReleased,
        kHolderObserved, kRefused, kDraining, kFinished, kWatchDenied,
        kWarned}) {
    EXPECT_TRUE(names.insert(TransitionKindName(kind)).second)
        << TransitionKindName(kind);
  }
}

}  // namespace
}  // namespace tenure
