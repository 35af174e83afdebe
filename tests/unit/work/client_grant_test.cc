// The rest of ClientGrant is tested through its routes, in tests/unit/server.
#include "sidecar/work/client_grant.h"

#include <gtest/gtest.h>

#include <chrono>

namespace tenure::work {
namespace {

using std::chrono::seconds;

TEST(ClientUrgency, BeginsFiveSecondsBeforeATimeoutUnlessTheWaitIsRepeated) {
  for (const bool repeats : {false, true}) {
    ClientOptions options;
    options.wait = seconds(8);
    options.repeats = repeats;
    LeaseView lease;
    ClientGrant grant(options, lease.now);
    for (int elapsed = 0; elapsed < 8; ++elapsed) {
      lease.now = {seconds(elapsed), seconds(elapsed)};
      EXPECT_EQ(grant.TakeUrgency(lease), !repeats && elapsed == 3) << elapsed;
    }
  }
}

}  // namespace
}  // namespace tenure::work
