// What tests of shards do with a MemberScene.
#ifndef TENURE_TESTS_UNIT_GROUP_SHARD_SCENE_H_
#define TENURE_TESTS_UNIT_GROUP_SHARD_SCENE_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {

// Of the worker "w".
inline std::vector<GrantFacts> ShardsOf(MemberScene* scene) {
  return scene->QueryShards("w").value().shards;
}

inline std::vector<std::int32_t> Numbers(MemberScene* scene,
                                         bool draining = false) {
  std::vector<std::int32_t> numbers;
  for (const GrantFacts& shard : ShardsOf(scene)) {
    if (shard.draining == draining) numbers.push_back(shard.shard);
  }
  return numbers;
}

// The application keeps asking, so that its grants do not lapse.
inline void Work(MemberScene* scene, Duration length) {
  for (; length > 0s; length -= 1s) {
    scene->Pass(std::min<Duration>(length, 1s));
    scene->QueryShards("w");
  }
}

inline void AddWorker(MemberScene* scene, const std::string& identity,
                      std::int32_t shards) {
  scene->AddMember(identity);
  scene->Put(LeaseOf("g.worker." + identity, identity, shards));
}

}  // namespace tenure::group

#endif  // TENURE_TESTS_UNIT_GROUP_SHARD_SCENE_H_
