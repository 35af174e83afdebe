#include "sidecar/core/group/runs/run_eviction.h"

#include <algorithm>
#include <numeric>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/group/earlier_runs.h"

namespace tenure::group {
namespace {

using Digests = std::vector<std::string_view>;  // the newest first

constexpr std::size_t kSparedRows = 8;

// Keeps the candidates whose digests have the most frequent beginning of `size`
// characters. The beginning with the oldest candidate wins a tie.
void KeepMostFrequent(const Digests& digests, std::size_t size,
                      std::vector<std::size_t>* candidates) {
  std::unordered_map<std::string_view, int> counts;
  int most = 0;
  std::string_view frequent;
  for (const std::size_t index : *candidates) {
    const std::string_view start = digests[index].substr(0, size);
    const int count = ++counts[start];
    if (count < most) continue;
    most = count;
    frequent = start;
  }
  std::erase_if(*candidates, [&](std::size_t index) {
    return !digests[index].starts_with(frequent);
  });
}

// The indexes, from `first` on, of the most frequent key that has the most
// frequent prefix. Random ids make each run of a key a job of its own.
std::vector<std::size_t> OfMostFrequentKey(const Digests& digests,
                                           std::size_t first) {
  std::vector<std::size_t> candidates(digests.size() - first);
  std::iota(candidates.begin(), candidates.end(), first);
  KeepMostFrequent(digests, kKeyPrefixSize, &candidates);
  KeepMostFrequent(digests, kKeySize, &candidates);
  return candidates;
}

// The index of the success that goes next. REQUIRES: spared < digests.size().
std::size_t Choose(const Digests& digests, std::size_t spared) {
  std::unordered_set<std::string_view> jobs(digests.size());
  std::size_t superseded = 0;
  for (std::size_t index = 0; index < digests.size(); ++index) {
    if (!jobs.insert(digests[index].substr(0, kJobSize)).second) {
      superseded = index;
    }
  }
  if (superseded >= spared) return superseded;
  return OfMostFrequentKey(digests, spared).back();
}

template <typename Item>
Item TakeAt(std::size_t index, std::vector<Item>* items) {
  const auto place = items->begin() + static_cast<std::ptrdiff_t>(index);
  Item item = std::move(*place);
  items->erase(place);
  return item;
}

// Turns the rows that do not fit into digests. Returns the digests of the
// successes that keep their rows.
std::string Shorten(RunRecords* records) {
  std::vector<const KeyRun*> rows;
  std::string all;
  std::size_t bytes = 0;
  for (const KeyRun& row : records->rows) {
    if (row.code != 0) continue;
    rows.push_back(&row);
    all += DigestOf(row.key, row.id, row.ended);
    bytes += EncodedSize(row);
  }
  const std::size_t digests = records->earlier.size() / kDigestSize;
  const std::size_t successes = digests + rows.size();
  Digests listed = SplitDigests(all);
  const auto fits = [&] {
    const std::size_t stored = std::min(successes - rows.size(), kMaxDigests);
    return bytes + stored * kDigestSize <= kSuccessBytes;
  };
  while (rows.size() > 1 && !fits()) {
    const std::size_t index =
        Choose(listed, std::min(kSparedRows, rows.size() - 1));
    TakeAt(index, &listed);
    bytes -= EncodedSize(*TakeAt(index, &rows));
  }
  KeyRuns kept;
  std::string with_row;
  std::string shortened;
  std::string_view rest = all;
  for (KeyRun& row : records->rows) {
    const bool stays = std::ranges::binary_search(rows, &row);
    if (row.code == 0) {
      (stays ? with_row : shortened) += rest.substr(0, kDigestSize);
      rest.remove_prefix(kDigestSize);
    }
    if (stays || row.code != 0) kept.push_back(std::move(row));
  }
  records->rows = std::move(kept);
  records->earlier.insert(0, shortened);
  return with_row;
}

std::vector<WallTime> Forget(const std::string& with_row,
                             std::string* earlier) {
  if (earlier->size() <= kMaxDigests * kDigestSize) return {};
  const std::string all = with_row + *earlier;
  const std::size_t rows = with_row.size() / kDigestSize;
  Digests digests = SplitDigests(all);
  std::vector<WallTime> forgotten;
  while (digests.size() > rows + kMaxDigests) {
    // Only an edit by hand leaves so many that choosing each would take long.
    const std::size_t index = digests.size() > rows + 2 * kMaxDigests
                                  ? digests.size() - 1
                                  : Choose(digests, rows + kProtectedRuns);
    forgotten.push_back(EndOf(TakeAt(index, &digests)));
  }
  earlier->clear();
  for (const std::string_view digest : std::span(digests).subspan(rows)) {
    *earlier += digest;
  }
  return forgotten;
}

// Keeps the newest failures that fit into `room`, and at least one.
void DropFailures(std::size_t room, KeyRuns* runs) {
  std::size_t bytes = 0;
  std::erase_if(*runs, [&](const KeyRun& run) {
    if (run.code == 0) return false;
    const bool newest = bytes == 0;
    bytes += EncodedSize(run);
    return !newest && bytes > room;
  });
}

}  // namespace

std::vector<WallTime> Evict(RunRecords* records) {
  std::vector<WallTime> forgotten = Forget(Shorten(records), &records->earlier);
  std::size_t used = records->earlier.size();
  for (const KeyRun& row : records->rows) {
    if (row.code == 0) used += EncodedSize(row);
  }
  DropFailures(kFailureBytes + kSuccessBytes - std::min(used, kSuccessBytes),
               &records->rows);
  DropFailures(kLostBytes, &records->lost);
  return forgotten;
}

}  // namespace tenure::group
