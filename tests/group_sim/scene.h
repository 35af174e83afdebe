// Scene: a world in which a test makes single calls.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_SCENE_H_
#define TENURE_TESTS_GROUP_SIM_SCENE_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "tests/group_sim/world.h"

namespace tenure::group_sim {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

// A reply appears in its place once the world has run.
class Scene {
 public:
  using Place = std::optional<group::Reply>;

  explicit Scene(Versions versions = Versions::kCounted)
      : world_(1, versions) {}
  ~Scene() { EXPECT_THAT(world_.checker.violations(), testing::IsEmpty()); }

  World& world() { return world_; }
  Sidecar* Joined(const SidecarSettings& settings = {}) {
    Sidecar* const sidecar = world_.AddSidecar(settings);
    world_.Run(1s);
    return sidecar;
  }
  // A lock's grant is named after its key and sidecar.
  const Place& Ask(Sidecar* sidecar, group::Call::Verb verb,
                   const std::string& key, Duration wait = 0s,
                   Duration hold_at_least = 0s) {
    group::Call call;
    call.verb = verb;
    call.key = key;
    call.grant = key + sidecar->identity();
    call.wait = wait;
    call.hold.at_least = hold_at_least;
    return Submit(sidecar, call);
  }
  // Asks for the run "r1" of `key`, bound to its connection as a client's is.
  const Place& StartRun(Sidecar* sidecar, const std::string& key,
                        Duration wait) {
    group::Call call;
    call.verb = group::Call::Verb::kLock;
    call.key = key;
    call.run = "r1";
    call.grant = "once-" + key + sidecar->identity();
    call.wait = wait;
    call.lapse = group::Lapse::kNo;
    call.bound = call.watched = true;
    return Submit(sidecar, call);
  }
  group::Reply CompleteRun(Sidecar* sidecar, const group::Reply& started) {
    group::Call call;
    call.verb = group::Call::Verb::kUnlock;
    call.grant = started.facts.grant;
    return Await(Submit(sidecar, call));
  }
  group::Reply Call(Sidecar* sidecar, group::Call::Verb verb,
                    const std::string& key, Duration wait = 0s,
                    Duration hold_at_least = 0s) {
    return Await(Ask(sidecar, verb, key, wait, hold_at_least));
  }
  group::Reply Await(const Place& place) {
    for (int i = 0; i < 10'000 && !place; ++i) world_.Run(10ms);
    return place.value();
  }
  void ByHand(group::Request::Verb verb, group::Object object) {
    group::Request request;
    request.verb = verb;
    request.object = std::move(object);
    ASSERT_TRUE(world_.server.Apply(request));
  }

 private:
  const Place& Submit(Sidecar* sidecar, const group::Call& call) {
    if (call.verb == group::Call::Verb::kUnlock)
      world_.checker.OnStopped(call.grant);
    Place* const place = &places_.emplace_back();
    sidecar->Submit(call, &thread_,
                    [place](const group::Reply& reply) { *place = reply; });
    return *place;
  }

  World world_;
  Thread thread_{&world_.queue};
  std::deque<Place> places_;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_SCENE_H_
