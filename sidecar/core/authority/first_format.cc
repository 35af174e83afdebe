#include "sidecar/core/authority/first_format.h"

#include <algorithm>
#include <compare>
#include <vector>

#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

bool IsBelow(std::string_view a, std::string_view b) {
  return CompareRunIds(a, b) == std::strong_ordering::less;
}

// The last run comes last.
std::vector<std::string> ValidIds(const LastRun& last) {
  std::vector<std::string> ids = Split(last.order, ' ');
  ids.resize(std::min(ids.size(), kMaxRunSeries));
  std::erase(ids, last.id);
  ids.push_back(last.id);
  std::erase_if(ids, [](const std::string& id) { return !CheckRunId(id); });
  return ids;
}

// The oldest first.
std::vector<std::string> Marks(const RunLog& log) {
  std::vector<std::string> marks;
  for (const std::string& line : log) {
    if (IsMarkLine(line)) marks.push_back(line.substr(kMarkPrefix.size()));
  }
  return marks;
}

}  // namespace

RunLog ImportLastRun(const LastRun& last, std::string_view copied, RunLog log) {
  const std::vector<std::string> imported = Marks(log);
  std::vector<std::string> marks = imported;
  std::erase_if(log, IsMarkLine);
  for (const std::string& id : ValidIds(last)) {
    // Importing an id again would undo `tenure runs forget`.
    if (copied.contains(RunHash(id)) ||
        std::ranges::find(imported, id) != imported.end()) {
      continue;
    }
    if (!WasDone(id, log)) {
      // A failed attempt may be listed. A bare id means success.
      std::erase_if(log, [&id](const std::string& line) {
        return line.starts_with(id + " ") && !KnownRuns({line}).empty();
      });
      log.insert(log.begin(), id);
    }
    std::erase_if(marks,
                  [&id](const std::string& mark) { return IsBelow(mark, id); });
    marks.push_back(id);
  }
  while (marks.size() > kMaxRunMarks) marks.erase(marks.begin());
  for (const std::string& mark : marks) {
    log.push_back(std::string(kMarkPrefix) + mark);
  }
  return log;
}

std::optional<std::string> MarkAbove(std::string_view id, const RunLog& log) {
  for (const std::string& mark : Marks(log)) {
    // That build also refused "bill-03" after "bill-3".
    const auto order = CompareRunIds(id, mark);
    if (order && std::is_lteq(*order) && id != mark) return mark;
  }
  return std::nullopt;
}

}  // namespace tenure
