#include "tests/sim/digest.h"

#include "tests/sim/world.h"

namespace tenure::sim {

std::string Digests(std::uint64_t runs, Duration length) {
  std::string text;
  for (std::uint64_t run = 1; run <= runs; ++run) {
    World world(PlanWorld(SearchSeed(run), length));
    const OutputDigest& digest = world.scene().digest.emplace();
    world.Run();
    text += std::to_string(SearchSeed(run)) + " " +
            std::to_string(digest.value()) + "\n";
  }
  return text;
}

}  // namespace tenure::sim
