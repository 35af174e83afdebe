#include "sidecar/core/group/key_runs.h"

#include <algorithm>
#include <utility>

#include "sidecar/core/group/earlier_runs.h"

namespace tenure::group {
namespace {

// A row's time, exit code and punctuation, and its share of the array's.
constexpr std::size_t kRowOverhead = 47;

std::size_t SizeInJson(std::string_view text) {
  std::size_t size = text.size();
  for (const char c : text) {
    if (c == '"' || c == '\\') size += 1;
    if (static_cast<unsigned char>(c) < ' ') size += 5;
  }
  return size;
}

}  // namespace

const KeyRun* FindRun(const KeyRuns& runs, std::string_view key,
                      std::string_view id) {
  const auto found = std::ranges::find_if(
      runs, [&](const KeyRun& run) { return run.id == id && run.key == key; });
  return found == runs.end() ? nullptr : &*found;
}

std::optional<WallTime> FindSuccess(const RunRecords& records,
                                    std::string_view key, std::string_view id) {
  const KeyRun* const row = FindRun(records.rows, key, id);
  if (row != nullptr && row->code == 0) return row->ended;
  return FindDigest(records.earlier, key, id);
}

void AddRun(KeyRun run, KeyRuns* runs) {
  if (const KeyRun* const earlier = FindRun(*runs, run.key, run.id)) {
    runs->erase(runs->begin() + (earlier - runs->data()));
  }
  runs->insert(runs->begin(), std::move(run));
}

std::size_t EncodedSize(const KeyRun& run) {
  return SizeInJson(run.key) + SizeInJson(run.id) + SizeInJson(run.holder) +
         kRowOverhead;
}

std::size_t EncodedSize(const RunRecords& records) {
  std::size_t size = records.earlier.size();
  for (const KeyRun& run : records.rows) size += EncodedSize(run);
  for (const KeyRun& run : records.lost) size += EncodedSize(run);
  return size;
}

}  // namespace tenure::group
