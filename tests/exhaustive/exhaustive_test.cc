// Every sequence of moves, breadth first, each distinct state once.
// TENURE_EXHAUSTIVE_DEPTH: how many moves from the beginning (7).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "sidecar/core/authority/canary.h"
#include "tests/exhaustive/search.h"

namespace tenure::exhaustive {
namespace {

// So deep that every rule is put to the test.
constexpr int kAllRules = 7;

int Deepest() {
  const char* const setting = std::getenv("TENURE_EXHAUSTIVE_DEPTH");
  return setting != nullptr ? std::atoi(setting) : kAllRules;
}

constexpr int kA = 0, kB = 1, kC = 2;

constexpr Move Does(int node, Choice request) {
  return By(node, request, true);
}

// Later moments than the beginning, for searches that go less deep.
std::vector<Path> Openings(int nodes) {
  const auto after = [](std::initializer_list<Move> moves) {
    Path path{Does(kA, Choice::kRead), Does(kA, Choice::kAcquire),
              Does(kB, Choice::kRead)};
    path.insert(path.end(), moves);
    return path;
  };
  if (nodes == 3) {
    return {after({Wait(1), Does(kC, Choice::kRead)}),
            after({Wait(2), Does(kB, Choice::kNoteSilence)})};
  }
  return {
      after({}),
      after({By(kA, Choice::kWork)}),
      after({By(kA, Choice::kEnter)}),
      after({By(kA, Choice::kAsk), By(kA, Choice::kStepDown)}),
      after({Wait(1), By(kA, Choice::kRenew), By(kA, Choice::kBreak)}),
      after({Wait(4), Does(kB, Choice::kAcquire)}),
  };
}

struct Scope {
  const char* name;
  int nodes;
  int events;
  int less_deep;
  bool from_openings;
  bool large_versions;
};

constexpr Scope kScopes[] = {
    {"TwoNodesWithMoreEvents", 2, 3, 3, true, false},
    {"ThreeNodesWithAHolder", 3, 0, 2, true, false},
    {"TwoNodes", 2, 1, 0, false, false},
    {"TwoNodesOfLargeVersions", 2, 1, 1, false, true},
    {"ThreeNodes", 3, 1, 1, false, false},
};

SearchResult SearchIn(const Scope& scope, int depth) {
  return Search(
      {.nodes = scope.nodes,
       .most_events = scope.events,
       .depth = std::max(depth - scope.less_deep, 1),
       .large_versions = scope.large_versions},
      scope.from_openings ? Openings(scope.nodes) : std::vector<Path>(1));
}

void Report(const Scope& scope, const SearchResult& result) {
  std::printf(
      "%s: every sequence of up to %d moves, %d of them events: %lld states, "
      "%lld moves\n  new at each depth:",
      scope.name, result.depth, scope.events,
      static_cast<long long>(result.states),
      static_cast<long long>(result.moves));
  for (const std::int64_t states : result.states_at) {
    std::printf(" %lld", static_cast<long long>(states));
  }
  std::printf("\n");
  for (std::size_t i = 0; i < kRules; ++i) {
    std::printf("  %-50s %lld\n", kRuleNames[i],
                static_cast<long long>(result.counts[i]));
  }
  std::fflush(stdout);
}

class Exhaustive : public testing::TestWithParam<Scope> {
 protected:
  static void TearDownTestSuite() {
    if (Deepest() < kAllRules) return;
    for (std::size_t i = 0; i < kRules; ++i) {
      EXPECT_GT(counts_[i], 0) << "never put to the test: " << kRuleNames[i];
    }
  }
  static inline RuleCounts counts_;
};

TEST_P(Exhaustive, NoSequenceOfMovesBreaksARule) {
  const Scope& scope = GetParam();
  const SearchResult result = SearchIn(scope, Deepest());
  Report(scope, result);
  counts_.Add(result.counts);
  ASSERT_FALSE(result.broken) << *result.broken;
  ASSERT_GE(result.depth, Deepest() - scope.less_deep);
}

INSTANTIATE_TEST_SUITE_P(Of, Exhaustive, testing::ValuesIn(kScopes),
                         [](const auto& scope) {
                           return std::string(scope.param.name);
                         });

#ifdef TENURE_CANARIES
TEST(ExhaustiveSearch, FindsBothSeededBugsOfSilenceNotes) {
  for (const Canary bug :
       {Canary::kTrustsAnySilence, Canary::kAddsUpSilences}) {
    released_canary = bug;
    const std::string found =
        SearchIn(kScopes[1], kAllRules).broken.value_or("");
    released_canary = Canary::kNone;
    std::puts(found.c_str());
    EXPECT_TRUE(found.starts_with("S9: acquired under another's claim"));
  }
}
#endif

}  // namespace
}  // namespace tenure::exhaustive
