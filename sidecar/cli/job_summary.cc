#include "sidecar/cli/job_summary.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>

#include "sidecar/base/instant.h"
#include "sidecar/base/text.h"
#include "sidecar/cli/lease_list.h"

namespace tenure::cli {
namespace {

// A key may never run again, so its failure stops counting once others have
// succeeded and a weekend has passed.
constexpr std::chrono::days kFailureCountsFor{3};

}  // namespace

const char* HealthName(JobHealth health) {
  constexpr std::array kNames{"undecodable", "stalled", "overdue",  "failing",
                              "missed",      "unknown", "retrying", "due",
                              "paused",      "running", "new",      "ok",
                              "succeeded"};
  return kNames.at(static_cast<std::size_t>(health));
}

void JobSummary::Raise(JobHealth to, const std::string& why) {
  if (to >= health) return;
  health = to;
  cause = why;
}

void JobSummary::SortRuns() {
  std::ranges::stable_sort(runs, std::greater{}, &PastRun::time);
  const auto success =
      std::ranges::find(runs, PastRun::Outcome::kSucceeded, &PastRun::outcome);
  if (success != runs.end() && last_success < success->time) {
    last_success = success->time;
  }
  last_error.reset();
  for (const PastRun& run : runs | std::views::take(kRecentRuns)) {
    if (!last_error && !run.error.empty()) last_error = run;
  }
}

void JobSummary::JudgeRuns(WallTime now) {
  SortRuns();
  if (health == JobHealth::kPaused) return;
  std::set<std::string> seen;
  for (const PastRun& run : runs) {
    if (!seen.empty() &&
        now.since_epoch - run.time.since_epoch > kFailureCountsFor) {
      return;
    }
    const bool missed = run.outcome == PastRun::Outcome::kMissed;
    // It may have given up waiting for the run that is under way.
    if (missed && health == JobHealth::kRunning) continue;
    if (seen.insert(run.series).second &&
        run.outcome != PastRun::Outcome::kSucceeded) {
      last_error = run;
      return Raise(missed ? JobHealth::kMissed : JobHealth::kFailing);
    }
  }
}

std::string KindOfKey(std::string_view key) {
  constexpr std::size_t kShortestHash = 7;
  for (std::size_t at = 0; at < key.size();) {
    const std::size_t end =
        std::min(key.find_first_of("-_. :/", at), key.size());
    const std::string_view word = key.substr(at, end - at);
    const bool hash =
        word.size() >= kShortestHash &&
        std::ranges::all_of(word, [](char c) { return HexDigit(c) >= 0; });
    if (hash || IsDigit(key[at])) return std::string(key.substr(0, at));
    at = end + 1;
    if (end < key.size() && (key[end] == ':' || key[end] == '/')) {
      return std::string(key.substr(0, at));
    }
  }
  return std::string(key.substr(0, key.find_last_not_of("0123456789") + 1));
}

std::string OverdueCause(WallTime owed, WallTime now) {
  return "was due " + AgeText(owed, now) + " ago";
}

}  // namespace tenure::cli
