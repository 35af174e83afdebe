#include "sidecar/admin/runs/run_list.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "sidecar/admin/lease_list.h"
#include "sidecar/admin/lock_list.h"
#include "sidecar/config/output_format.h"
#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/kubernetes/kube/attempts_codec.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"

namespace tenure::admin {
namespace {

using AttemptState = status::Attempt::State;
using Row = std::vector<std::string>;
using StillHolds = std::function<bool(const status::Attempt&)>;

bool HeldSince(std::string_view holder, std::optional<WallTime> acquired,
               const status::Attempt& attempt) {
  return PodOf(holder) == attempt.pod && acquired && *acquired <= attempt.time;
}

// A client's run is kept while its sidecar acquires the lease again. The
// holder's work is that run, unless it has begun or ended another one since.
bool IsKept(std::string_view holder, std::optional<WallTime> acquired,
            const status::Attempt& attempt, const RunLog& log,
            std::string_view attempts) {
  if (PodOf(holder) != attempt.pod) return false;
  const auto started_since = [&](const status::Attempt& one) {
    return one.state == AttemptState::kStarted &&
           HeldSince(holder, acquired, one);
  };
  const auto ended_since = [&](const status::RecordedRun& run) {
    return run.pod == attempt.pod && run.ended >= acquired;
  };
  return std::ranges::none_of(status::ReadAttempts(attempts), started_since) &&
         std::ranges::none_of(status::RecordedRunsOf(log), ended_since);
}

template <typename Remembers>
void MarkDoneEarlier(const Remembers& remembers, RunHistory* list) {
  for (RunHistory::Attempt& one : list->attempts) {
    const auto same = [&one](const RunHistory::Run& listed) {
      return listed.key == one.attempt.key && listed.run.id == one.attempt.id;
    };
    one.done_earlier =
        std::ranges::none_of(list->runs, same) && remembers(one.attempt);
  }
}

void AddAttempts(status::Attempts attempts, const StillHolds& still_holds,
                 RunHistory* list) {
  std::ranges::stable_sort(attempts, std::greater{}, &status::Attempt::time);
  for (const status::Attempt& one : attempts) {
    list->attempts.push_back(
        {one, one.state == AttemptState::kStarted && still_holds(one)});
  }
}

RunHistory OfLease(const RunLog& log, std::string_view attempts,
                   const StillHolds& still_holds) {
  RunHistory list;
  for (const FinishedRun& run : KnownRuns(log)) list.runs.push_back({run, ""});
  status::Attempts open = status::ReadAttempts(attempts);
  // A holder of an earlier release leaves settled attempts on the Lease.
  status::DropSettled(log, &open);
  AddAttempts(std::move(open), still_holds, &list);
  MarkDoneEarlier(
      [&log](const status::Attempt& one) { return WasDone(one.id, log); },
      &list);
  return list;
}

std::string Outcome(const FinishedRun& run) {
  return run.code == 0 ? "done" : "failed with " + std::to_string(run.code);
}

const char* Outcome(const RunHistory::Attempt& one) {
  if (one.attempt.state == AttemptState::kGaveUp) return "gave up";
  if (one.lost) return "lost";
  return one.running ? "running" : "never ended";
}

std::string Cause(const RunHistory::Attempt& one) {
  if (one.running || !one.attempt.cause.empty()) return one.attempt.cause;
  return one.attempt.state == AttemptState::kGaveUp
             ? "its caller stopped waiting"
             : "its pod was killed, or lost its lease or lock";
}

// Others wrote the cells, so nothing in them may steer a terminal.
Row Printable(Row row) {
  for (std::string& cell : row) cell = OneLine(cell, cell.size());
  return row;
}

std::string RunTable(const std::vector<RunHistory::Run>& runs) {
  if (runs.empty()) return "";
  const bool by_key = !runs.front().key.empty();
  std::vector<Row> rows{{"RUN", "ENDED", "OUTCOME", "POD"}};
  if (by_key) rows.back().emplace_back("KEY");
  for (const auto& [run, key] : runs) {
    // Without the fraction of a second.
    rows.push_back(
        Printable({run.id, run.ended.substr(0, run.ended.find('.')) + "Z",
                   Outcome(run), run.pod}));
    if (by_key) rows.back().push_back(KeyText(key));
  }
  return config::TableText(rows);
}

std::string AttemptTable(const std::vector<RunHistory::Attempt>& attempts) {
  if (attempts.empty()) return "";
  const bool by_key = !attempts.front().attempt.key.empty();
  std::vector<Row> rows{{"ATTEMPT", "TIME", "OUTCOME", "POD", "CAUSE"}};
  if (by_key) rows.back().insert(rows.back().end() - 1, "KEY");
  for (const RunHistory::Attempt& one : attempts) {
    const status::Attempt& attempt = one.attempt;
    rows.push_back(Printable({attempt.id, FormatSecondsTime(attempt.time),
                              Outcome(one), attempt.pod, Cause(one)}));
    if (by_key) rows.back().insert(rows.back().end() - 1, KeyText(attempt.key));
  }
  return config::TableText(rows);
}

}  // namespace

RunHistory ListRuns(const LeaseRecord& lease, WallTime now) {
  return OfLease(lease.runs, lease.attempts, [&](const status::Attempt& one) {
    const Activity activity = ActivityOf(lease);
    if (!Renews(lease.renew_time, lease.duration_seconds.value_or(0), now)) {
      return false;
    }
    if (HeldSince(lease.holder, lease.acquire_time, one)) {
      return activity != Activity::kIdle;
    }
    return activity == Activity::kCommand &&
           IsKept(lease.holder, lease.acquire_time, one, lease.runs,
                  lease.attempts);
  });
}

RunHistory ListRuns(const status::LeaseStatus& lease) {
  const Result<WallTime> since = ParseMicroTime(lease.holder_since);
  const std::string attempts = Joined(lease.attempts, "\n");
  return OfLease(lease.runs, attempts, [&](const status::Attempt& one) {
    if (!since) return false;
    const bool same_term = HeldSince(lease.holder, *since, one);
    if (!same_term &&
        !IsKept(lease.holder, *since, one, lease.runs, attempts)) {
      return false;
    }
    if (lease.holder == lease.identity) {
      return std::ranges::count(lease.runs_under_way, one.id) > 0;
    }
    return lease.holder_silent.value_or(Duration{0}) < lease.take_over &&
           (same_term
                ? lease.holder_activity != ActivityName(Activity::kIdle)
                : lease.holder_activity == ActivityName(Activity::kCommand));
  });
}

RunHistory ListRuns(const group::RunRecords& runs, status::Attempts attempts,
                    const std::vector<group::Object>& members,
                    const group::Names& names, WallTime now) {
  RunHistory list;
  const status::RecordedRuns recorded = kube::RecordedRunsOf(runs.rows);
  for (const status::RecordedRun& run : recorded) {
    list.runs.push_back(
        {{run.id, FormatMicroTime(run.ended), run.pod, run.code}, run.key});
  }
  const auto find = [&members](const std::string& name) {
    return std::ranges::find(members, name, &group::Object::name);
  };
  const status::RecordedRuns lost = kube::RecordedRunsOf(runs.lost);
  status::DropSettled(recorded, &attempts);
  status::DropSettled(lost, &attempts);
  AddAttempts(
      std::move(attempts),
      [&](const status::Attempt& one) {
        const auto lock = find(names.Lock(one.key));
        if (lock == members.end()) return false;
        const auto member = find(names.Member(lock->holder));
        return HeldSince(lock->holder, lock->acquired, one) &&
               member != members.end() &&
               Renews(member->renewed, member->seconds, now);
      },
      &list);
  for (const status::RecordedRun& run : lost) {
    list.attempts.push_back(
        {{run.key, run.id, AttemptState::kStarted, run.ended, run.pod,
          "it lost its lock while it worked"},
         false,
         true});
  }
  std::ranges::stable_sort(list.attempts, std::greater{},
                           [](const auto& one) { return one.attempt.time; });
  MarkDoneEarlier(
      [&runs](const status::Attempt& one) {
        return group::FindDigest(runs.earlier, one.key, one.id).has_value();
      },
      &list);
  return list;
}

std::string AttemptText(const RunHistory::Attempt& attempt) {
  return Outcome(attempt) + (": " + Cause(attempt));
}

std::string RunTables(const RunHistory& list) {
  const bool both = !list.runs.empty() && !list.attempts.empty();
  return RunTable(list.runs) + (both ? "\n" : "") + AttemptTable(list.attempts);
}

// In ASCII, because a key may have any character.
std::string RunsJson(const RunHistory& list) {
  using Json = nlohmann::ordered_json;
  Json document{{"runs", Json::array()}};
  for (const auto& [run, key] : list.runs) {
    Json entry{{"id", run.id},
               {"ended", run.ended},
               {"exitCode", run.code},
               {"pod", run.pod}};
    if (!key.empty()) entry["key"] = key;
    document["runs"].push_back(std::move(entry));
  }
  for (const RunHistory::Attempt& one : list.attempts) {
    Json entry{{"id", one.attempt.id},
               {"time", FormatMicroTime(one.attempt.time)},
               {"outcome", Outcome(one)},
               {"pod", one.attempt.pod},
               {"cause", Cause(one)}};
    if (!one.attempt.key.empty()) entry["key"] = one.attempt.key;
    document["attempts"].push_back(std::move(entry));
  }
  if (!list.jobs.empty()) document["jobs"] = JobsJson(list.jobs);
  return document.dump(-1, ' ', /*ensure_ascii=*/true,
                       Json::error_handler_t::replace) +
         "\n";
}

std::string WhyOverdue(const RunHistory& list, Duration within, WallTime now) {
  const std::string overdue = "no run succeeded within " + TimeText(within);
  std::vector<std::pair<std::string, WallTime>> successes;
  for (const auto& [run, key] : list.runs) {
    const Result<WallTime> ended = ParseMicroTime(run.ended);
    if (run.code == 0 && ended) successes.emplace_back(run.id + ", ", *ended);
  }
  if (list.earlier_success) successes.emplace_back("", *list.earlier_success);
  for (const ListedJob& job : list.jobs) {
    if (job.record == nullptr || !job.record->last_success) continue;
    successes.emplace(successes.begin(), "", job.record->last_success->ended);
  }
  std::string last;
  for (const auto& [name, ended] : successes) {
    const auto age = now.since_epoch - ended.since_epoch;
    const bool ahead = age < -status::kMostClockSkew;
    if (!ahead && age <= std::chrono::ceil<std::chrono::microseconds>(within)) {
      return "";
    }
    if (!last.empty()) continue;
    last = "the last was " + name +
           (ahead ? "at a time in the future; check the clocks"
                  : AgeText(ended, now) + " ago");
  }
  return overdue + "; " + (last.empty() ? "no success is recorded" : last);
}

}  // namespace tenure::admin
