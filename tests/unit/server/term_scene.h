// The fixture of the tests of terms and runs.
#ifndef TENURE_TESTS_UNIT_SERVER_TERM_SCENE_H_
#define TENURE_TESTS_UNIT_SERVER_TERM_SCENE_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/unit/server/grant_scene.h"
#include "tests/unit/server/snapshots.h"

namespace tenure::server {

inline AuthoritySnapshot HeldSince(Duration sent,
                                   std::int64_t generation = 41) {
  AuthoritySnapshot snapshot = Held(generation);
  snapshot.term = TermSnapshot{generation, At(sent), seconds(10),
                               milliseconds(14'850), false};
  snapshot.renewals = sent.count();
  return snapshot;
}

inline AuthoritySnapshot MustStopSince(Duration sent) {
  AuthoritySnapshot snapshot = HeldSince(sent);
  snapshot.clients_must_stop = true;
  return snapshot;
}

inline AuthoritySnapshot WithRunLine(AuthoritySnapshot snapshot,
                                     const char* line) {
  snapshot.runs = {line};
  return snapshot;
}

// The sidecar holds "demo" under generation 41.
class TermRoutes : public testing::Test {
 protected:
  TermRoutes() { scene_.Publish(HeldSince(seconds(0))); }

  // The query that names a new grant.
  std::string Begin(const std::string& target) {
    const GrantCaller& caller = scene_.Ask(target);
    EXPECT_EQ(caller.Result(), "200");
    scene_.TakeLoopRequests();
    return caller.Grant();
  }
  void RenewAt(Duration now) {
    scene_.Publish(HeldSince(now));
    scene_.SetNow(now);
  }

  GrantScene scene_;
};

}  // namespace tenure::server

#endif  // TENURE_TESTS_UNIT_SERVER_TERM_SCENE_H_
