#include "sidecar/admin/lock_list.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/group_listing.h"
#include "sidecar/admin/lease_list.h"
#include "sidecar/config/output_format.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/end_of_hold.h"
#include "sidecar/core/group/names.h"
#include "sidecar/core/group/options.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"

namespace tenure::admin {
namespace {

using group::Kind;
using Json = nlohmann::ordered_json;
using Rows = std::vector<std::vector<std::string>>;

constexpr std::size_t kMostPodsShown = 3;

struct MemberLine {
  std::string identity;
  const group::Object* lease = nullptr;  // null: only its records are left
  std::int32_t shard_count = 0;  // that its worker asks for; 0: no worker
  std::int32_t max_shards = 0;   // 0: no limit
  int locks = 0;
  int shards = 0;
  std::vector<std::int32_t> failing;              // shards
  std::optional<std::int64_t> generation_offset;  // if a record shows it
};

struct RecordLine {
  std::string lease;
  std::string key;
  const group::Object* record = nullptr;  // null: it is free
  std::vector<const group::Object*> tickets;
  std::vector<std::string> failing_on;  // identities
};

// Points into a ListedGroup.
struct Summary {
  std::map<std::string, MemberLine> members;  // by identity
  std::vector<RecordLine> locks;              // by key
  std::map<std::int32_t, RecordLine> shards;
  std::int32_t shard_count = 0;
};

// Adds a line for each shard that nobody holds.
void AddFreeShards(const group::Names& names, Summary* summary) {
  // While the count changes, the workers that wait ask for another one.
  if (summary->shards.empty()) {
    for (const auto& [identity, member] : summary->members) {
      summary->shard_count = std::max(summary->shard_count, member.shard_count);
    }
  }
  for (std::int32_t shard = 0;
       shard < std::min(summary->shard_count, group::kMaxShards); ++shard) {
    summary->shards[shard].lease = names.Shard(shard);
  }
}

void AddFailures(Summary* summary) {
  for (const auto& [identity, member] : summary->members) {
    for (const std::int32_t shard : member.failing) {
      const auto line = summary->shards.find(shard);
      if (line != summary->shards.end()) {
        line->second.failing_on.push_back(identity);
      }
    }
  }
}

Summary SummaryOf(const ListedGroup& listed) {
  const group::Names names(listed.name, &kube::GroupHash);
  Summary summary;
  std::map<std::string, RecordLine> locks;  // by the Lease's name
  for (const group::Object& object : listed.leases) {
    const Kind kind = names.KindOf(object.name);
    if (kind == Kind::kOther || object.holder.empty()) continue;
    MemberLine& member = summary.members[object.holder];
    member.identity = object.holder;
    if (object.generation_offset) {
      member.generation_offset = object.generation_offset;
    }
    if (kind == Kind::kMember) {
      member.lease = &object;
    } else if (kind == Kind::kWorker) {
      member.shard_count = object.shards;
      member.failing = object.failing;
      member.max_shards = object.max_shards;
    } else if (kind == Kind::kTicket) {
      RecordLine& line = locks[names.LockOfTicket(object.name)];
      line.tickets.push_back(&object);
      if (line.key.empty()) line.key = object.key;
    } else if (kind == Kind::kLock) {
      locks[object.name].record = &object;
      locks[object.name].key = object.key;
      ++member.locks;
    } else if (const auto shard = names.ShardNumber(object.name)) {
      summary.shards[*shard] = {object.name, "", &object, {}, {}};
      summary.shard_count = std::max(summary.shard_count, object.shards);
      ++member.shards;
    }
  }
  for (auto& [name, line] : locks) {
    line.lease = name;
    std::ranges::sort(line.tickets, {}, &group::Object::version);
    summary.locks.push_back(std::move(line));
  }
  std::ranges::stable_sort(summary.locks, {}, &RecordLine::key);
  AddFreeShards(names, &summary);
  AddFailures(&summary);
  return summary;
}

// By this machine's clock, which may differ from the member's.
std::string MemberState(const MemberLine& member, WallTime now) {
  if (member.lease == nullptr) return "gone";
  const std::optional<WallTime>& renewed = member.lease->renewed;
  const std::chrono::seconds duration(member.lease->seconds);
  const bool renews =
      renewed && now.since_epoch - renewed->since_epoch <= duration;
  return renews ? "live" : "silent";
}

std::string RecordState(const RecordLine& line, const Summary& summary,
                        WallTime now) {
  if (line.record == nullptr) return "free";
  const std::string holder =
      MemberState(summary.members.at(line.record->holder), now);
  return holder == "live" ? "held" : "holder " + holder;
}

// A silent member's worker takes no shard.
std::int64_t LiveWorkers(const Summary& summary, WallTime now) {
  return std::ranges::count_if(summary.members, [now](const auto& entry) {
    return entry.second.shard_count > 0 &&
           MemberState(entry.second, now) == "live";
  });
}

std::int64_t FreeShards(const Summary& summary) {
  return std::ranges::count_if(summary.shards, [](const auto& entry) {
    return entry.second.record == nullptr;
  });
}

std::int64_t FailingShards(const Summary& summary) {
  return std::ranges::count_if(summary.shards, [](const auto& entry) {
    return !entry.second.failing_on.empty();
  });
}

std::int64_t StalledShards(const Summary& summary) {
  return std::ranges::count_if(summary.shards, [](const auto& entry) {
    return entry.second.record != nullptr && entry.second.record->stalled;
  });
}

std::string FullWorkersText(const Summary& summary) {
  bool any = false;
  for (const auto& [identity, member] : summary.members) {
    if (member.shard_count == 0) continue;
    if (member.max_shards == 0 || member.shards < member.max_shards) return "";
    any = true;
  }
  return !any ? ""
              : "; every worker has reached --max-shards, so add pods or raise "
                "it";
}

// The identities that use each offset. The records of a member that has left
// say nothing about the members that replaced it.
std::map<std::int64_t, std::vector<std::string>> Offsets(const Summary& summary,
                                                         WallTime now) {
  std::map<std::int64_t, std::vector<std::string>> offsets;
  for (const auto& [identity, member] : summary.members) {
    if (member.generation_offset && MemberState(member, now) == "live") {
      offsets[*member.generation_offset].push_back(identity);
    }
  }
  return offsets;
}

std::string PodsText(const std::vector<std::string>& identities) {
  std::vector<std::string> pods;
  for (const std::string& identity : identities) {
    if (pods.size() == kMostPodsShown) {
      pods.push_back("+" + std::to_string(identities.size() - pods.size()));
      break;
    }
    pods.emplace_back(PodOf(identity));
  }
  return Joined(pods, ",");
}

std::string WaitersText(const RecordLine& line) {
  std::vector<std::string> identities;
  identities.reserve(line.tickets.size());
  for (const group::Object* ticket : line.tickets) {
    identities.push_back(ticket->holder);
  }
  return PodsText(identities);
}

std::string StateText(const RecordLine& line, const Summary& summary,
                      WallTime now) {
  std::string state = RecordState(line, summary, now);
  if (const group::Object* record = line.record) {
    const WallTime until = group::EndOfHold(*record, now);
    const bool kept = until > now;
    if (record->terminating) {
      state = "terminating";
    } else if (record->ended) {
      state = kept ? "ended" : "expired";
    }
    if (record->stalled && !record->ended) {
      state += record->shards > 0 ? ", stalled" : ", kept after a loss";
    }
    if (kept) state += ", kept for " + AgeText(now, until);
  }
  if (line.failing_on.empty()) return state;
  return state + ", failing on " + PodsText(line.failing_on);
}

std::vector<std::string> MemberRow(const MemberLine& member, WallTime now) {
  std::string state = MemberState(member, now);
  std::string age;
  if (member.lease != nullptr) {
    age = AgeText(member.lease->acquired, now);
    if (state == "silent" && member.lease->renewed) {
      state += " for " + AgeText(member.lease->renewed, now);
    }
  }
  const std::string of_count =
      member.shard_count == 0 ? "" : "/" + std::to_string(member.shard_count);
  return {std::string(PodOf(member.identity)), std::to_string(member.locks),
          std::to_string(member.shards) + of_count, age, state};
}

// The key comes last, so that a long one widens no other line.
std::vector<std::string> RecordRow(const char* kind, const std::string& key,
                                   const RecordLine& line,
                                   const Summary& summary, WallTime now) {
  const std::string state = StateText(line, summary, now);
  if (line.record == nullptr) {
    return {kind, "", "", WaitersText(line), state, key};
  }
  return {kind,
          std::string(PodOf(line.record->holder)),
          AgeText(line.record->acquired, now),
          WaitersText(line),
          state,
          key};
}

std::vector<std::string> Findings(const Summary& summary, WallTime now) {
  std::vector<std::string> found;
  const std::string of_count = " of " + std::to_string(summary.shard_count);
  if (summary.shard_count > 0 && LiveWorkers(summary, now) == 0) {
    found.emplace_back("no shard workers");
  }
  if (const std::int64_t free = FreeShards(summary); free > 0) {
    found.push_back("free shards: " + std::to_string(free) + of_count +
                    FullWorkersText(summary));
  }
  if (const std::int64_t stalled = StalledShards(summary); stalled > 0) {
    found.push_back("stalled shards: " + std::to_string(stalled) + of_count +
                    "; their work was told to stop over a minute ago. If it "
                    "hangs, restart its pod. --move-timeout limits a move, and "
                    "--hand-over-timeout a shard that an outage has ended");
  }
  if (const std::int64_t failing = FailingShards(summary); failing > 0) {
    found.push_back("failing shards: " + std::to_string(failing) + of_count +
                    "; read the application's log in the pods named above");
  }
  std::vector<std::string> offsets;
  for (const auto& [offset, identities] : Offsets(summary, now)) {
    offsets.push_back(std::to_string(offset) + " in " + PodsText(identities));
  }
  if (offsets.size() > 1) {
    found.push_back("members differ in --generation-offset: " +
                    Joined(offsets, ", ") + "; give all the highest");
  }
  return found;
}

Json TimeJson(const std::optional<WallTime>& time) {
  return time ? FormatMicroTime(*time) : "";
}

Json MemberJson(const MemberLine& member, WallTime now) {
  const group::Object none;
  const group::Object& lease = member.lease == nullptr ? none : *member.lease;
  return {{"identity", member.identity},
          {"pod", PodOf(member.identity)},
          {"locks", member.locks},
          {"shards", member.shards},
          {"shardCount", member.shard_count},
          {"acquired", TimeJson(lease.acquired)},
          {"renewed", TimeJson(lease.renewed)},
          {"state", MemberState(member, now)},
          {"lease", lease.name},
          {"maxShards", member.max_shards},
          {"failingShards", member.failing},
          {"generationOffset", member.generation_offset
                                   ? std::to_string(*member.generation_offset)
                                   : ""}};
}

Json RecordJson(Json entry, const RecordLine& line, const Summary& summary,
                WallTime now) {
  const group::Object none;
  const group::Object& record = line.record == nullptr ? none : *line.record;
  entry["holder"] = record.holder;
  entry["acquired"] = TimeJson(record.acquired);
  entry["state"] = RecordState(line, summary, now);
  entry["lease"] = line.lease;
  entry["terminating"] = record.terminating;
  if (!entry.contains("key")) {
    entry["stalled"] = record.stalled;
    entry["failingOn"] = line.failing_on;
    return entry;
  }
  entry["keptAfterLoss"] = record.stalled && !record.ended;
  entry["ended"] = TimeJson(record.ended);
  entry["keepUntil"] = TimeJson(record.keep_until);
  entry["waiters"] = Json::array();
  for (const group::Object* ticket : line.tickets) {
    entry["waiters"].push_back(
        {{"identity", ticket->holder}, {"since", TimeJson(ticket->acquired)}});
  }
  return entry;
}

}  // namespace

std::string KeyText(const std::string& key) {
  const bool plain = !key.empty() && OneLine(key, key.size()) == key &&
                     key.find_first_of(" \"\\") == std::string::npos;
  return plain ? key
               : Json(key).dump(-1, ' ', /*ensure_ascii=*/true,
                                Json::error_handler_t::replace);
}

std::string LockTables(const std::vector<ListedGroup>& groups,
                       bool with_namespace, WallTime now) {
  Rows members;
  Rows records;
  const auto add = [with_namespace](const ListedGroup& listed,
                                    std::vector<std::string> row, Rows* rows) {
    row.insert(row.begin(), listed.name);
    if (with_namespace) row.insert(row.begin(), listed.name_space);
    for (std::string& cell : row) {
      cell = cell.empty() ? "-" : OneLine(cell, cell.size());
    }
    rows->push_back(std::move(row));
  };
  const ListedGroup headings{"NAMESPACE", "GROUP", {}};
  add(headings, {"MEMBER", "LOCKS", "SHARDS", "AGE", "STATE"}, &members);
  add(headings, {"KIND", "HOLDER", "AGE", "WAITING", "STATE", "KEY"}, &records);
  for (const ListedGroup& listed : groups) {
    const Summary summary = SummaryOf(listed);
    for (const auto& [identity, member] : summary.members) {
      add(listed, MemberRow(member, now), &members);
    }
    for (const auto& [shard, line] : summary.shards) {
      add(listed, RecordRow("shard", std::to_string(shard), line, summary, now),
          &records);
    }
    for (const RecordLine& line : summary.locks) {
      add(listed, RecordRow("lock", KeyText(line.key), line, summary, now),
          &records);
    }
  }
  return config::TableText(members) +
         (records.size() > 1 ? "\n" + config::TableText(records) : "");
}

std::vector<std::string> GroupNotes(const std::vector<ListedGroup>& groups,
                                    bool with_namespace, WallTime now) {
  std::vector<std::string> notes;
  for (const ListedGroup& listed : groups) {
    for (const std::string& finding : Findings(SummaryOf(listed), now)) {
      const std::string note = "group " +
                               (with_namespace ? listed.name_space + "/" : "") +
                               listed.name + ": " + finding;
      notes.push_back(OneLine(note, note.size()));
    }
  }
  return notes;
}

std::string LocksJson(const std::vector<ListedGroup>& groups, WallTime now) {
  Json list = Json::array();
  for (const ListedGroup& listed : groups) {
    const Summary summary = SummaryOf(listed);
    Json entry{{"namespace", listed.name_space},    {"group", listed.name},
               {"shardCount", summary.shard_count}, {"members", Json::array()},
               {"shards", Json::array()},           {"locks", Json::array()}};
    entry["workers"] = LiveWorkers(summary, now);
    entry["shardsFree"] = FreeShards(summary);
    entry["shardsFailing"] = FailingShards(summary);
    entry["shardsStalled"] = StalledShards(summary);
    entry["offsetsDiffer"] = Offsets(summary, now).size() > 1;
    for (const auto& [identity, member] : summary.members) {
      entry["members"].push_back(MemberJson(member, now));
    }
    for (const auto& [shard, line] : summary.shards) {
      entry["shards"].push_back(
          RecordJson({{"shard", shard}}, line, summary, now));
    }
    for (const RecordLine& line : summary.locks) {
      entry["locks"].push_back(
          RecordJson({{"key", line.key}}, line, summary, now));
    }
    list.push_back(std::move(entry));
  }
  return Json{{"groups", list}}.dump(-1, ' ', /*ensure_ascii=*/true,
                                     Json::error_handler_t::replace) +
         "\n";
}

}  // namespace tenure::admin
