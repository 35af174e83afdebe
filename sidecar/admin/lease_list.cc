#include "sidecar/admin/lease_list.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/config/output_format.h"
#include "sidecar/core/authority/rollout.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/core/status/rollout_text.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

using kube::NamedLease;
using std::chrono::seconds;

bool Renews(const LeaseRecord& record, WallTime now) {
  return admin::Renews(record.renew_time, record.duration_seconds.value_or(0),
                       now);
}

// A Lease that is new, or that was emptied in another way than by a release,
// may still have a holder who does not know (S9).
std::string FreeText(const LeaseRecord& record) {
  const bool released = IsReleased(record) && record.write.empty();
  return released || ReleasedByTenure(record) ? "free"
                                              : "free after one lease duration";
}

std::string State(const LeaseRecord& record, WallTime now) {
  if (!record.unreadable.empty()) return "unreadable: " + record.unreadable;
  if (!record.paused.empty()) {
    if (record.holder.empty()) return "paused: " + record.paused;
    if (Renews(record, now)) return "held, to be paused: " + record.paused;
    return "paused, and not renewed for " + AgeText(record.renew_time, now) +
           ": " + record.paused;
  }
  if (record.holder.empty()) return FreeText(record);
  if (const auto pod = HandedTo(record)) {
    return "held, to be handed over" +
           (pod->empty() ? "" : " to " + std::string(*pod));
  }
  if (Renews(record, now)) return "held";
  return "not renewed for " + AgeText(record.renew_time, now);
}

std::string StateAndRollout(const LeaseRecord& record, WallTime now) {
  const Rollout rollout = RolloutOf(record);
  std::vector<std::string> parts{
      State(record, now),
      Renews(record, now) ? status::LeaderText(rollout) : ""};
  for (const Rollout::Failure& failure : rollout.failed)
    parts.push_back(status::FailureText(failure));
  std::erase(parts, "");
  return Joined(parts, "; ");
}

// Text in JSON, too, because many languages would round the number.
std::string Held(const LeaseRecord& record) {
  return record.holder.empty() ? "" : record.generation.value_or("");
}

// Whoever still wanted a free lease would have taken it.
std::string WantedBy(const LeaseRecord& record) {
  return record.holder.empty() ? "" : std::string(WhoWishes(record.wanted));
}

std::string LastRun(const LeaseRecord& record, WallTime now) {
  const std::vector<FinishedRun> runs = KnownRuns(record.runs);
  if (runs.empty()) return "";
  const FinishedRun& last = runs.front();
  const Result<WallTime> ended = ParseMicroTime(last.ended);
  return last.id + (last.code == 0 ? " done" : " failed") +
         (ended ? " " + AgeText(*ended, now) + " ago" : "");
}

std::string Time(std::optional<WallTime> time) {
  return time ? FormatMicroTime(*time) : "";
}

}  // namespace

bool Renews(std::optional<WallTime> renewed, std::int32_t duration_seconds,
            WallTime now) {
  return renewed &&
         now.since_epoch - renewed->since_epoch <= seconds(duration_seconds);
}

std::string AgeText(std::optional<WallTime> since, WallTime now) {
  if (!since) return "";
  const std::int64_t age = std::max<std::int64_t>(
      std::chrono::floor<seconds>(now.since_epoch - since->since_epoch).count(),
      0);
  if (age < 120) return std::to_string(age) + "s";
  if (age < 7200) return std::to_string(age / 60) + "m";
  if (age < 172'800) return std::to_string(age / 3600) + "h";
  return std::to_string(age / 86'400) + "d";
}

std::string GroupOfLease(const nlohmann::json& lease) {
  return http::TextMember(
      http::Member(http::Member(lease, "metadata"), "labels"),
      kube::kGroupLabel);
}

bool IsTenures(const LeaseRecord& record) {
  if (!GroupOfLease(http::JsonOrNull(record.document)).empty()) return false;
  return !record.write.empty() || record.generation || !record.paused.empty();
}

std::string LeaseTable(const std::vector<NamedLease>& leases,
                       bool with_namespace, WallTime now) {
  std::vector<std::vector<std::string>> rows{{"LEASE", "HOLDER", "GENERATION",
                                              "SINCE", "WANTED BY", "LAST RUN",
                                              "STATE"}};
  for (const NamedLease& lease : leases) {
    const LeaseRecord& record = lease.record;
    const bool held = !record.holder.empty();
    rows.push_back({lease.name, std::string(PodOf(record.holder)), Held(record),
                    held ? AgeText(record.acquire_time, now) : "",
                    std::string(PodOf(WantedBy(record))), LastRun(record, now),
                    StateAndRollout(record, now)});
  }
  if (with_namespace) {
    rows.front().insert(rows.front().begin(), "NAMESPACE");
    for (std::size_t i = 0; i < leases.size(); ++i) {
      rows[i + 1].insert(rows[i + 1].begin(), leases[i].name_space);
    }
  }
  // Names come from other programs' records: nothing of them may steer the
  // terminal.
  for (std::vector<std::string>& row : rows) {
    for (std::string& cell : row) cell = OneLine(cell, cell.size());
  }
  return config::TableText(rows);
}

std::vector<std::string> RolloutAdvice(const std::vector<NamedLease>& leases) {
  std::vector<std::string> lines;
  for (const NamedLease& lease : leases) {
    const std::string name = lease.name_space + "/" + lease.name;
    const Rollout rollout = RolloutOf(lease.record);
    for (const Rollout::Failure& failure : rollout.failed)
      lines.push_back(Joined(
          {name, status::FailureAdvice(failure, lease.name_space)}, ": "));
  }
  return lines;
}

std::string LeasesJson(const std::vector<NamedLease>& leases, WallTime now) {
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  for (const NamedLease& lease : leases) {
    const LeaseRecord& record = lease.record;
    const std::vector<FinishedRun> runs = KnownRuns(record.runs);
    list.push_back({{"namespace", lease.name_space},
                    {"lease", lease.name},
                    {"holder", record.holder},
                    {"generation", Held(record)},
                    {"acquired", Time(record.acquire_time)},
                    {"renewed", Time(record.renew_time)},
                    {"wantedBy", WantedBy(record)},
                    {"paused", record.paused},
                    {"lastRun", runs.empty() ? "" : runs.front().id},
                    {"state", State(record, now)}});
    if (const Rollout rollout = RolloutOf(record); rollout != Rollout{}) {
      list.back()["rollout"] = http::JsonOrNull(status::RolloutJson(rollout));
    }
  }
  return http::OrderedJsonText({{"leases", list}}) + "\n";
}

}  // namespace tenure::admin
