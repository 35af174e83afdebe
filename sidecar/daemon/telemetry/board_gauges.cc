#include "sidecar/daemon/telemetry/board_gauges.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/reasons.h"
#include "sidecar/core/authority/rollout.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/jobs/job_verdict.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/telemetry/process_stats.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/instant.h"

namespace tenure::telemetry {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

ClientMetric Sample(std::vector<ClientMetric::Label> labels, double value) {
  ClientMetric metric;
  metric.label = std::move(labels);
  metric.gauge.value = value;
  return metric;
}

struct Reading {
  const AuthoritySnapshot& snapshot;
  CertaintyAnswer answer;
};

struct Gauge {
  const char* name;
  const char* help;
  double (*value)(const Reading&);
};

// A StatefulSet gives the failed pod's name to its replacement.
bool FailedInThisPod(const AuthoritySnapshot& snapshot) {
  const Rollout::Failure own{snapshot.revision.name,
                             std::string(PodOf(snapshot.identity))};
  return std::ranges::count(snapshot.rollout.failed, own) > 0;
}

// One series for each lease.
constexpr Gauge kGauges[] = {
    {"tenure_lease_held", "1 while the lease is held, as answered now.",
     [](const Reading& r) {
       return r.answer.certainty == Certainty::kHeld ? 1.0 : 0.0;
     }},
    {"tenure_lease_generation",
     "Highest generation of the lease that this process has seen.",
     [](const Reading& r) {
       return static_cast<double>(r.snapshot.highest_generation);
     }},
    {"tenure_last_renew_timestamp_seconds",
     "Wall time of the last acknowledged renewal, from before it was sent; 0 "
     "before the first.",
     [](const Reading& r) {
       return InSeconds(r.snapshot.last_renewal.since_epoch);
     }},
    {"tenure_authority_expires_timestamp_seconds",
     "Wall time at which the current term expires; 0 outside one.",
     [](const Reading& r) {
       const auto& term = r.snapshot.term;
       return term ? InSeconds(term->sent.wall.since_epoch) +
                         InSeconds(term->valid_for)
                   : 0.0;
     }},
    {"tenure_authority_margin_seconds",
     "Lease duration less renew interval, p99 pause and p99 round trip.",
     [](const Reading& r) { return InSeconds(r.snapshot.margin); }},
    {"tenure_api_round_trip_p99_seconds",
     "p99 round trip of the last requests to the API server.",
     [](const Reading& r) { return InSeconds(r.snapshot.round_trip_p99); }},
    {"tenure_renew_interval_seconds", "Renew interval as tuned now.",
     [](const Reading& r) { return InSeconds(r.snapshot.renew_interval); }},
    {"tenure_try_limit_seconds",
     "The current timeout of a request to the API server.",
     [](const Reading& r) { return InSeconds(r.snapshot.try_limit); }},
    {"tenure_lease_duration_seconds", "Lease duration as configured.",
     [](const Reading& r) {
       return static_cast<double>(r.snapshot.lease_duration_seconds);
     }},
    {"tenure_renew_deadline_seconds", "Renew deadline as configured.",
     [](const Reading& r) { return InSeconds(r.snapshot.renew_deadline); }},
    {"tenure_acquisition_refused",
     "1 while something about the Lease keeps this process from acquiring it.",
     [](const Reading& r) { return r.snapshot.refusal.empty() ? 0.0 : 1.0; }},
    {"tenure_lease_paused", "1 while a person has paused the lease.",
     [](const Reading& r) { return r.snapshot.paused.empty() ? 0.0 : 1.0; }},
    {"tenure_rollout_stalled", "1 in the pod in which its revision has failed.",
     [](const Reading& r) { return FailedInThisPod(r.snapshot) ? 1.0 : 0.0; }},
    {"tenure_holder_unready",
     "1 in a holder whose command has been unready for three minutes.",
     [](const Reading& r) { return r.snapshot.revision.unready ? 1.0 : 0.0; }},
    {"tenure_work_running", "Work registered and not done.",
     [](const Reading& r) {
       return static_cast<double>(r.snapshot.work_running);
     }},
    {"tenure_draining", "1 while draining.",
     [](const Reading& r) { return r.snapshot.draining ? 1.0 : 0.0; }},
};

const char* StateOf(const Reading& reading) {
  if (reading.snapshot.finished) return "released";
  switch (reading.answer.certainty) {
    case Certainty::kHeld:
      return "holder";
    case Certainty::kStandby:
      return "standby";
    case Certainty::kUncertain:
      return "uncertain";
  }
  return "uncertain";
}

// The holder may be in another namespace, or serve no metrics at all.
bool AnotherHolderRenews(const AuthoritySnapshot& snapshot, const Moment& now) {
  const Duration patience =
      std::max<Duration>(std::chrono::minutes(1), 3 * snapshot.renew_interval);
  return !snapshot.holder.empty() && snapshot.holder != snapshot.identity &&
         snapshot.holder_alive_at != Instant{} &&
         ShortestElapsed(snapshot.holder_alive_at, now.instant) < patience;
}

MetricFamily Family(const char* name, const char* help) {
  MetricFamily family;
  family.name = name;
  family.help = help;
  family.type = MetricType::Gauge;
  return family;
}

}  // namespace

std::vector<MetricFamily> BoardGauges(const SnapshotBoard& board,
                                      const Moment& now, bool client_go_alias) {
  std::vector<MetricFamily> families;
  for (const Gauge& gauge : kGauges) {
    families.push_back(Family(gauge.name, gauge.help));
  }
  MetricFamily state =
      Family("tenure_authority_state", "1 for the state of the lease now.");
  MetricFamily warning =
      Family("tenure_lease_warning",
             "1 while the log's warning of that reason holds for the lease.");
  MetricFamily alias = Family("leader_election_master_status",
                              "client-go's name for tenure_lease_held.");
  for (std::size_t i = 0; i < board.leases().size(); ++i) {
    const std::string& lease = board.leases()[i];
    const auto snapshot = board.Read(i);
    const Reading reading{*snapshot, CertaintyAt(*snapshot, now)};
    for (std::size_t g = 0; g < std::size(kGauges); ++g) {
      families[g].metric.push_back(
          Sample({{"lease", lease}}, kGauges[g].value(reading)));
    }
    for (const char* reason : kWarningReasons) {
      const bool warned =
          std::ranges::any_of(snapshot->warnings, [reason](const Warning& one) {
            return std::string_view(one.reason) == reason;
          });
      warning.metric.push_back(
          Sample({{"lease", lease}, {"reason", reason}}, warned ? 1.0 : 0.0));
    }
    const std::string is = StateOf(reading);
    for (const char* name : {"holder", "standby", "uncertain", "released"}) {
      state.metric.push_back(
          Sample({{"lease", lease}, {"state", name}}, is == name ? 1.0 : 0.0));
    }
    alias.metric.push_back(
        Sample({{"name", lease}}, kGauges[0].value(reading)));
  }
  families.push_back(std::move(state));
  families.push_back(std::move(warning));
  if (client_go_alias) families.push_back(std::move(alias));
  return families;
}

std::vector<MetricFamily> GroupMetrics(const std::string& group,
                                       const group::Stats& stats) {
  std::vector<MetricFamily> families;
  const auto add = [&](const char* name, const char* help, auto value) {
    MetricFamily& family = families.emplace_back(Family(name, help));
    if (family.name.ends_with("_total")) family.type = MetricType::Counter;
    ClientMetric& sample = family.metric.emplace_back(
        Sample({{"group", group}}, static_cast<double>(value)));
    sample.counter.value = sample.gauge.value;
  };
  add("tenure_group_member", "1 while this sidecar's membership lasts.",
      stats.in_term ? 1 : 0);
  add("tenure_group_view_fresh", "1 while the watch on the group is on time.",
      stats.view_fresh ? 1 : 0);
  add("tenure_group_members", "Members of the group, as seen here.",
      stats.members);
  add("tenure_group_records", "Records of the group, as seen here.",
      stats.records);
  add("tenure_locks_held", "Locks held in this pod.", stats.locks_held);
  add("tenure_locks_waiting", "Callers in this pod that wait for a lock.",
      stats.locks_waiting);
  add("tenure_shards_held", "Shards held in this pod.", stats.shards_held);
  add("tenure_shards_free",
      "Shards without a holder, as this pod's worker sees them.",
      stats.shards_free);
  add("tenure_group_workers", "Shard workers of the group, as seen here.",
      stats.workers);
  add("tenure_shards_failing", "Shards held in this pod that keep failing.",
      stats.shards_failing);
  add("tenure_shards_stalled",
      "Shards in this pod that have been draining for over a minute.",
      stats.shards_stalled);
  add("tenure_shard_failures_total", "Failures of a shard's work in this pod.",
      stats.shard_failures);
  add("tenure_locks_longest_wait_seconds",
      "How long the oldest waiting caller in this pod has waited.",
      InSeconds(stats.longest_wait));
  add("tenure_group_generations_refused_total",
      "Grants refused because their generation would have fallen.",
      stats.generations_refused);
  add("tenure_group_offset_disagrees",
      "Members whose records show another --generation-offset.",
      stats.offset_disagrees);
  add("tenure_runs_repeated_total",
      "Runs by key that were completed twice, or again after a lost attempt.",
      stats.runs_repeated);
  add("tenure_recent_runs_evicted_total",
      "Successes by key that were evicted less than an hour after their end.",
      stats.recent_runs_evicted);
  add("tenure_job_attempts_succeeded_total",
      "Attempts of scheduled jobs that this sidecar stored as succeeded.",
      stats.attempts_succeeded);
  add("tenure_job_attempts_failed_total",
      "Attempts of scheduled jobs that this sidecar stored as failed.",
      stats.attempts_failed);
  add("tenure_job_attempts_interrupted_total",
      "Attempts of scheduled jobs that this sidecar stored as interrupted.",
      stats.attempts_interrupted);
  add("tenure_job_firings_missed_total",
      "Firings of scheduled jobs that this sidecar stored as missed.",
      stats.firings_missed);
  add("tenure_grants_total", "Locks, workers and shards granted.",
      stats.granted);
  add("tenure_grants_lost_total", "Grants that ended without an unlock.",
      stats.lost);
  add("tenure_locks_busy_total", "Requests refused because the lock was busy.",
      stats.busy);
  add("tenure_group_expired_members_total",
      "Dead members that this sidecar removed.", stats.expired_members);
  add("tenure_group_request_failures_total",
      "Requests for records and lists that failed.", stats.request_failures);
  return families;
}

std::vector<MetricFamily> JobGauges(const std::string& group,
                                    const group::Stats& stats, WallTime now) {
  if (stats.jobs == nullptr) return {};
  MetricFamily undone = Family(
      "tenure_job_undone_firing_timestamp_seconds",
      "The job's newest firing that has failed, was missed or is overdue; 0 if "
      "it has succeeded since, or is paused.");
  MetricFamily done =
      Family("tenure_job_done_firing_timestamp_seconds",
             "The job's newest firing that has succeeded; 0 before the first.");
  MetricFamily duration =
      Family("tenure_job_last_duration_seconds",
             "How long the job's last attempt that succeeded or failed took.");
  for (const auto& record : *stats.jobs) {
    const auto add = [&](std::chrono::microseconds value, MetricFamily* to) {
      to->metric.push_back(
          Sample({{"group", group}, {"key", record->key}},
                 std::chrono::duration<double>(value).count()));
    };
    add(group::UndoneFiring(*record, now).value_or(WallTime{}).since_epoch,
        &undone);
    add(record->last_success.value_or(group::JobSuccess{})
            .scheduled.since_epoch,
        &done);
    // An interrupted attempt may have been found much later.
    const auto last =
        std::ranges::find_if(record->results, [](const group::JobResult& one) {
          return one.outcome == group::JobResult::Outcome::kSucceeded ||
                 one.outcome == group::JobResult::Outcome::kFailed;
        });
    if (last == record->results.end()) continue;
    add(last->ended.since_epoch - last->started.since_epoch, &duration);
  }
  return {std::move(undone), std::move(done), std::move(duration)};
}

MetricFamily HolderMissing(const SnapshotBoard& board, const Moment& now,
                           bool slots) {
  std::vector<bool> held;
  std::vector<bool> vacant;
  for (std::size_t i = 0; i < board.leases().size(); ++i) {
    const auto snapshot = board.Read(i);
    held.push_back(CertaintyAt(*snapshot, now).certainty == Certainty::kHeld);
    vacant.push_back(!held.back() && snapshot->paused.empty() &&
                     !snapshot->draining &&
                     !AnotherHolderRenews(*snapshot, now));
  }
  MetricFamily family =
      Family("tenure_lease_holder_missing",
             "1 while this process needs the lease and sees no live holder.");
  bool needed = !slots || std::ranges::count(held, true) == 0;
  for (std::size_t i = 0; i < held.size(); ++i) {
    family.metric.push_back(Sample({{"lease", board.leases()[i]}},
                                   needed && vacant[i] ? 1.0 : 0.0));
    if (!slots) needed = needed && held[i];
  }
  return family;
}

std::vector<MetricFamily> ProcessGauges() {
  const ProcessStats stats = ReadProcessStats();
  const auto gauge = [](const char* name, const char* help, double value) {
    MetricFamily family = Family(name, help);
    family.metric.push_back(Sample({}, value));
    return family;
  };
  MetricFamily cpu = Family("process_cpu_seconds_total",
                            "User and system CPU time in seconds.");
  cpu.type = MetricType::Counter;
  ClientMetric used;
  used.counter.value = stats.cpu_seconds;
  cpu.metric.push_back(used);
  return {
      std::move(cpu),
      gauge("process_resident_memory_bytes", "Resident memory in bytes.",
            stats.resident_bytes),
      gauge("process_virtual_memory_bytes", "Virtual memory in bytes.",
            stats.virtual_bytes),
      gauge("process_start_time_seconds", "Start, in Unix time.",
            stats.start_time_seconds),
      gauge("process_threads", "Threads.", stats.threads),
      gauge("process_open_fds", "Open file descriptors.", stats.open_fds),
      gauge("process_max_fds", "Limit on open file descriptors.",
            stats.max_fds),
  };
}

}  // namespace tenure::telemetry
