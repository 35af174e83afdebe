#include "sidecar/group/key_runs.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

namespace tenure::group {
namespace {

using KeyAndId = std::pair<std::string, std::string>;

// Whether the run `rare` outlasts many of `frequent`, whose newest also stays.
bool Outlasts(const KeyAndId& rare,
              const std::function<KeyAndId(const std::string&)>& frequent) {
  KeyRuns runs;
  AddRun({rare.first, rare.second, {}, "", 0}, &runs);
  for (std::size_t i = 0; i < kMaxKeyRuns + 20; ++i) {
    const auto [key, id] = frequent(std::to_string(i));
    AddRun({key, id, {}, "", 0}, &runs);
    EXPECT_EQ(FindRun(runs, key, id), runs.data());
  }
  EXPECT_LE(runs.size(), kMaxKeyRuns);
  return FindRun(runs, rare.first, rare.second) != nullptr;
}

TEST(KeyRuns, AFrequentJobDoesNotEvictARareOne) {
  using Text = const std::string&;
  EXPECT_TRUE(
      Outlasts({"job-1", "1"}, [](Text i) { return KeyAndId{"job-2", i}; }));
  EXPECT_TRUE(Outlasts({"bill", "1"},
                       [](Text i) { return KeyAndId{"export:" + i, "1"}; }));
  EXPECT_TRUE(
      Outlasts({"bill", "1"}, [](Text i) { return KeyAndId{"ab-" + i, i}; }));
  EXPECT_TRUE(Outlasts({"job", "monthly:1"},
                       [](Text i) { return KeyAndId{"job", "hourly:" + i}; }));
}

TEST(KeyRuns, AJobEvictsItsOwnOldestRun) {
  using Text = const std::string&;
  EXPECT_FALSE(
      Outlasts({"job", "00"}, [](Text i) { return KeyAndId{"job", i}; }));
  EXPECT_FALSE(Outlasts({"job:x", "1"},
                        [](Text i) { return KeyAndId{"job:" + i, "1"}; }));
}

TEST(KeyRuns, FailuresDoNotEvictASuccess) {
  KeyRuns runs;
  AddRun({"mail:a", "1", {}, "", 0}, &runs);
  for (std::size_t i = 0; i < kMaxKeyRuns + 20; ++i) {
    AddRun({"mail:" + std::to_string(i), "1", {}, "", 1}, &runs);
  }
  EXPECT_NE(FindRun(runs, "mail:a", "1"), nullptr);
}

TEST(KeyRuns, LongKeysAreBoundedByTheirBytes) {
  KeyRuns runs;
  for (int i = 100; i < 400; ++i) {
    AddRun({std::string(509, 'k'), std::to_string(i), {}, "", 0}, &runs);
  }
  EXPECT_EQ(runs.size(), kMaxKeyRunBytes / 512);
}

}  // namespace
}  // namespace tenure::group
