#include "sidecar/core/group/runs/run_eviction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/support/base/prng.h"

namespace tenure::group {
namespace {

using KeyAndId = std::pair<std::string, std::string>;
using Text = const std::string&;

constexpr std::size_t kMany = kMaxDigests + 50;

KeyRun RowOf(const KeyAndId& run, int code = 0) {
  return {run.first, run.second, {}, std::string(80, 'h'), code};
}

void Record(const KeyAndId& run, RunRecords* records, int code = 0) {
  AddRun(RowOf(run, code), &records->rows);
  Evict(records);
}

bool Has(const RunRecords& records, const KeyAndId& run) {
  return FindSuccess(records, run.first, run.second).has_value();
}

// As 0.2.0 leaves it, with one run for each of many keys.
RunRecords FullRows() {
  RunRecords records;
  for (int i = 0; i < 512; ++i) {
    records.rows.push_back(RowOf({"mail:" + std::to_string(i), "welcome"}));
  }
  return records;
}

// Whether the run `rare` outlasts many of `frequent`.
bool Outlasts(const KeyAndId& rare,
              const std::function<KeyAndId(Text)>& frequent) {
  RunRecords records;
  Record(rare, &records);
  for (std::size_t i = 0; i < kMany; ++i) {
    Record(frequent(std::to_string(i)), &records);
  }
  return Has(records, rare);
}

TEST(RunEviction, ARareJobKeepsItsLastSuccess) {
  EXPECT_TRUE(
      Outlasts({"job-1", "1"}, [](Text i) { return KeyAndId{"job-2", i}; }));
  EXPECT_TRUE(Outlasts({"bill", "1"},
                       [](Text i) { return KeyAndId{"export:" + i, "1"}; }));
  EXPECT_TRUE(
      Outlasts({"db", "1"}, [](Text i) { return KeyAndId{"ab-" + i, i}; }));
  EXPECT_TRUE(Outlasts({"job", "monthly:1"},
                       [](Text i) { return KeyAndId{"job", "hourly:" + i}; }));
  EXPECT_TRUE(Outlasts({"job:rare", "1"}, [](Text i) {
    return KeyAndId{"job:queue", ShortHash(i)};
  }));
}

TEST(RunEviction, AJobEvictsItsOwnOldestRun) {
  EXPECT_FALSE(
      Outlasts({"job", "00"}, [](Text i) { return KeyAndId{"job", i}; }));
  EXPECT_FALSE(Outlasts({"job:x", "1"},
                        [](Text i) { return KeyAndId{"job:" + i, "1"}; }));
}

TEST(RunEviction, ManyRareJobsOutlastAFrequentOne) {
  RunRecords records;
  for (int i = 0; i < 250; ++i) {
    Record({"invoice:" + std::to_string(i), "2026-12"}, &records);
  }
  for (std::size_t i = 0; i < kMany; ++i) {
    Record({"poll", std::to_string(i)}, &records);
  }
  for (int i = 0; i < 250; ++i) {
    ASSERT_TRUE(Has(records, {"invoice:" + std::to_string(i), "2026-12"}));
  }
}

TEST(RunEviction, TheRowsOfAnEarlierReleaseStayRecorded) {
  RunRecords records = FullRows();
  Record({"job", "1"}, &records);
  EXPECT_LE(EncodedSize(records), kSuccessBytes);
  for (const KeyRun& row : FullRows().rows) {
    ASSERT_TRUE(Has(records, {row.key, row.id})) << row.key;
  }
}

TEST(RunEviction, TheLimitsCountEncodedBytes) {
  RunRecords records;
  for (int i = 0; i < 86; ++i) {
    const KeyAndId run{std::string(490, '\x1f') + std::to_string(i), "\"\\"};
    AddRun(RowOf(run), &records.rows);
  }
  Evict(&records);
  EXPECT_LE(records.rows.size() * 490 * 6, kSuccessBytes);
}

TEST(RunEviction, CutsDigestsThatWereAddedByHand) {
  RunRecords records;
  for (std::size_t i = 0; i < 2 * kMaxDigests + 2; ++i) {
    records.earlier += DigestOf("k", std::to_string(i), {});
  }
  EXPECT_EQ(Evict(&records).size(), kMaxDigests + 2);
  EXPECT_TRUE(Has(records, {"k", "0"}));
}

TEST(RunEviction, SparesTheNewestAndLetsNoFailureEvictASuccess) {
  Prng random(1);
  RunRecords records = FullRows();
  std::vector<KeyAndId> successes;
  for (int step = 0; step < 1500; ++step) {
    const std::string number = std::to_string(step);
    const std::vector<KeyAndId> kinds{
        {"queue", number},
        {"mail:" + std::to_string(step / 4), "r" + number},
        {ShortHash(number) + "@example.com", "welcome"},
        {std::string(random.Below(500), '\n') + number, "1"}};
    const KeyAndId& run = kinds.at(random.Below(kinds.size()));
    const bool fails = random.Below(4) == 0;
    const std::string before = records.earlier;
    Record(run, &records, fails ? 1 : 0);
    ASSERT_EQ(records.rows.front(), RowOf(run, fails ? 1 : 0));
    ASSERT_EQ(Has(records, run), !fails);
    // The newest success and failure may be of the largest size.
    ASSERT_LE(EncodedSize(records), kSuccessBytes + std::size_t{3500});
    if (!fails) successes.push_back(run);
    if (fails && step > 0) {
      ASSERT_EQ(records.earlier, before);
    }
    // Older runs that kept their rows for longer are among the 400 digests.
    if (successes.size() < 300) continue;
    ASSERT_TRUE(Has(records, *(successes.end() - 300))) << step;
  }
}

TEST(EarlierRuns, TheFormatIsFixed) {
  const WallTime ended{std::chrono::seconds(1'798'761'600)};
  EXPECT_EQ(DigestOf("mail:7", "welcome", ended), "3hRAzx_w_wgliz1oBrNuyA");
}

TEST(EarlierRuns, FindAndRemoveOneRun) {
  const auto at = [](int seconds) {
    return WallTime{std::chrono::seconds(seconds)};
  };
  const std::string text = DigestOf("a", "2", at(20)) +
                           DigestOf("b", "1", at(-5)) +
                           DigestOf("a", "1", at(10));
  EXPECT_EQ(FindDigest(text, "a", "1"), at(10));
  EXPECT_EQ(FindDigest(text, "b", "1"), at(0));
  EXPECT_EQ(FindDigest(text, "b", "2"), std::nullopt);
  EXPECT_EQ(NewestOfKey(text, "a"), at(20));
  EXPECT_EQ(WithoutDigest(text, "a", "2"), text.substr(kDigestSize));
  EXPECT_TRUE(HasIdUnderOtherKey(text, "a", "1"));
  EXPECT_FALSE(HasIdUnderOtherKey(text, "a", "2"));
  EXPECT_TRUE(AreDigests(text));
  for (const char* const end : {"", ".", " "}) {
    EXPECT_FALSE(AreDigests(text.substr(1) + end));
  }
}

// Keys with the same prefix and id would collide hundreds of times in the part
// for the key alone.
TEST(EarlierRuns, ManyKeysWithOneIdAreToldApart) {
  std::set<std::string> digests;
  for (int i = 0; i < 100'000; ++i) {
    digests.insert(DigestOf("mail:" + std::to_string(i), "welcome", {}));
  }
  EXPECT_EQ(digests.size(), 100'000U);
}

}  // namespace
}  // namespace tenure::group
