#include "sidecar/group/key_runs.h"

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <utility>

namespace tenure::group {
namespace {

constexpr int kFailuresKept = 32;  // in a full Lease

// What keys or ids of one job have in common: "export" of "export:123", and
// nothing of a UUID.
std::string_view PrefixOf(std::string_view text) {
  if (text.find_first_not_of("0123456789abcdefABCDEF-") == std::string::npos) {
    return {};
  }
  return text.substr(0, text.find_first_of(":0123456789"));
}

// Keeps the candidates of the class that has the most, or else the oldest.
void KeepLargestClass(
    const std::function<std::string_view(const KeyRun&)>& class_of,
    std::vector<const KeyRun*>* candidates) {
  std::map<std::string_view, int> counts;
  int most = 0;
  std::string_view largest;
  for (const KeyRun* const run : *candidates) {
    const int count = ++counts[class_of(*run)];
    if (count < most) continue;
    most = count;
    largest = class_of(*run);
  }
  std::erase_if(*candidates,
                [&](const KeyRun* run) { return class_of(*run) != largest; });
}

// A frequent job evicts its own oldest run, and not a rare job's only one.
void Evict(KeyRuns* runs) {
  std::vector<const KeyRun*> candidates;
  for (const KeyRun& run : *runs) candidates.push_back(&run);
  // Only a success prevents a repeat.
  const auto succeeded = [](const KeyRun* run) { return run->code == 0; };
  if (std::ssize(candidates) - std::ranges::count_if(candidates, succeeded) >
      kFailuresKept) {
    std::erase_if(candidates, succeeded);
  }
  KeepLargestClass([](const KeyRun& run) { return PrefixOf(run.key); },
                   &candidates);
  KeepLargestClass(
      [](const KeyRun& run) -> std::string_view { return run.key; },
      &candidates);
  KeepLargestClass([](const KeyRun& run) { return PrefixOf(run.id); },
                   &candidates);
  runs->erase(runs->begin() + (candidates.back() - runs->data()));
}

std::size_t BytesOf(const KeyRuns& runs) {
  return std::accumulate(runs.begin(), runs.end(), std::size_t{0},
                         [](std::size_t sum, const KeyRun& run) {
                           return sum + run.key.size() + run.id.size() +
                                  run.holder.size();
                         });
}

}  // namespace

const KeyRun* FindRun(const KeyRuns& runs, std::string_view key,
                      std::string_view id) {
  const auto found = std::ranges::find_if(
      runs, [&](const KeyRun& run) { return run.id == id && run.key == key; });
  return found == runs.end() ? nullptr : &*found;
}

void AddRun(KeyRun run, KeyRuns* runs) {
  if (const KeyRun* const earlier = FindRun(*runs, run.key, run.id)) {
    runs->erase(runs->begin() + (earlier - runs->data()));
  }
  runs->insert(runs->begin(), std::move(run));
  while (runs->size() > kMaxKeyRuns || BytesOf(*runs) > kMaxKeyRunBytes) {
    Evict(runs);
  }
}

}  // namespace tenure::group
