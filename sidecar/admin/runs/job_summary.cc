#include "sidecar/admin/runs/job_summary.h"

#include <algorithm>
#include <array>
#include <compare>
#include <cstddef>
#include <functional>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/admin/lease_list.h"
#include "sidecar/core/authority/last_run.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure::admin {
namespace {

// A key may never run again, so its failure stops counting once others have
// succeeded and a weekend has passed.
constexpr std::chrono::days kFailureCountsFor{3};

bool ContainsDate(std::string id) {
  std::ranges::replace_if(id, IsDigit, '0');
  return id.contains("0000-00-00");
}

// A backfill does not supersede the run of a later period. Outside a CronJob,
// only a date shows that the numbers in an id are periods.
bool Supersedes(const PastRun& later, const PastRun& run,
                JobSummary::Kind kind) {
  if (later.series != run.series) return false;
  if (kind != JobSummary::Kind::kCronJob && !ContainsDate(run.id)) return true;
  return std::is_gteq(
      CompareRunIds(later.id, run.id).value_or(std::strong_ordering::equal));
}

}  // namespace

const char* HealthName(JobHealth health) {
  constexpr std::array kNames{"undecodable", "stalled",   "overdue", "failing",
                              "missed",      "abandoned", "unknown", "retrying",
                              "due",         "paused",    "running", "new",
                              "ok",          "succeeded"};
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
  const bool running = health == JobHealth::kRunning;
  std::vector<const PastRun*> successes;
  for (const PastRun& run : runs) {
    if (run.succeeded()) {
      successes.push_back(&run);
      continue;
    }
    // A CronJob's own verdict says what its retry does.
    if (run.retried && kind == Kind::kCronJob) continue;
    if (!successes.empty() && successes.front()->series != run.series &&
        now.since_epoch - run.time.since_epoch > kFailureCountsFor) {
      continue;
    }
    const bool missed = run.outcome == PastRun::Outcome::kMissed;
    // It may have given up waiting for the run that is under way.
    if (missed && running) continue;
    if (std::ranges::any_of(successes, [&](const PastRun* later) {
          return Supersedes(*later, run, kind);
        })) {
      continue;
    }
    last_error = run;
    if (!run.retried) {
      return Raise(missed ? JobHealth::kMissed : JobHealth::kFailing);
    }
    Raise(JobHealth::kRetrying);
  }
}

void JobSummary::KeepRecentRuns() {
  std::vector<PastRun> recent;
  recent.reserve(std::min(runs.size(), kRecentRuns));
  for (const PastRun& run : runs | std::views::take(kRecentRuns)) {
    recent.push_back({run.outcome, run.time, run.error, "", "", ""});
  }
  runs = std::move(recent);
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

std::string UnreadableScheduleCause(const Error& error) {
  return "its schedule cannot be read: " + error.message;
}

std::string PauseAgeText(std::optional<WallTime> since, WallTime now) {
  return since && *since <= now ? ", for at least " + AgeText(since, now) : "";
}

}  // namespace tenure::admin
