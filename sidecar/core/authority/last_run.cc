#include "sidecar/core/authority/last_run.h"

#include <algorithm>
#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

// Removes and returns the leading digits, or the leading other characters.
std::string_view TakePrefix(std::string_view* text, bool digits) {
  constexpr std::string_view kDigits = "0123456789";
  const std::string_view prefix =
      text->substr(0, digits ? text->find_first_not_of(kDigits)
                             : text->find_first_of(kDigits));
  text->remove_prefix(prefix.size());
  return prefix;
}

// The numbers may be too long for an integer type.
std::strong_ordering CompareNumbers(std::string_view a, std::string_view b) {
  a.remove_prefix(std::min(a.find_first_not_of('0'), a.size()));
  b.remove_prefix(std::min(b.find_first_not_of('0'), b.size()));
  if (a.size() != b.size()) return a.size() <=> b.size();
  return a.compare(b) <=> 0;
}

// Makes `id` the entry for its series, unless that entry is higher.
void KeepHighest(const std::string& id, std::vector<std::string>* series) {
  if (!CompareRunIds(id, id)) return;  // it has no number
  for (std::string& highest : *series) {
    const auto order = CompareRunIds(highest, id);
    if (!order) continue;
    if (std::is_lt(*order)) highest = id;
    return;
  }
  if (series->size() < kMaxRunSeries) series->push_back(id);
}

}  // namespace

std::optional<std::strong_ordering> CompareRunIds(std::string_view a,
                                                  std::string_view b) {
  std::optional<std::strong_ordering> order;
  while (TakePrefix(&a, false) == TakePrefix(&b, false) &&
         a.empty() == b.empty()) {
    if (a.empty()) return order;
    const std::strong_ordering next =
        CompareNumbers(TakePrefix(&a, true), TakePrefix(&b, true));
    if (!order || std::is_eq(*order)) order = next;
  }
  return std::nullopt;
}

LastRun LastRunOf(const RunLog& log) {
  LastRun last;
  std::vector<std::string> series;
  for (const std::string& line : log) {
    const std::string id = line.substr(0, line.find(' '));
    const std::vector<FinishedRun> run = KnownRuns({line});
    // An id alone on a line is a success too.
    if (run.empty() ? id != line : run.front().code != 0) continue;
    if (last.id.empty()) last.id = id;
    KeepHighest(id, &series);
  }
  last.order = Joined(series, " ");
  return last;
}

}  // namespace tenure
