#include "sidecar/core/group/names.h"

#include "sidecar/core/group/key_runs.h"
#include "sidecar/support/base/text.h"

namespace tenure::group {

const char* KindName(Kind kind) {
  switch (kind) {
    case Kind::kMember:
      return "member";
    case Kind::kLock:
      return "lock";
    case Kind::kTicket:
      return "wait";
    case Kind::kWorker:
      return "worker";
    case Kind::kShard:
      return "shard";
    case Kind::kOther:
      break;
  }
  return "other";
}

std::string Names::Prefix(Kind kind) const {
  return group_ + "." + KindName(kind) + ".";
}

std::string Names::Member(std::string_view identity) const {
  return Prefix(Kind::kMember) + hash_(identity);
}

std::string Names::Lock(std::string_view key) const {
  return Prefix(Kind::kLock) + hash_(key);
}

std::string Names::Worker(std::string_view identity) const {
  return Prefix(Kind::kWorker) + hash_(identity);
}

std::string Names::Shard(std::int32_t shard) const {
  return Prefix(Kind::kShard) + std::to_string(shard);
}

std::string Names::Runs(std::string_view key) const {
  const char digit = hash_(key).front();
  const int number = digit <= '9' ? digit - '0' : digit - 'a' + 10;
  return group_ + ".runs." +
         std::to_string(static_cast<unsigned>(number) % kRunLeases);
}

std::string Names::Job(std::string_view key) const {
  return group_ + ".job." + hash_(key);
}

std::string Names::LockOfJob(std::string_view name) const {
  if (TakeUntil(&name, ".") != group_ || TakeUntil(&name, ".") != "job") {
    return "";
  }
  return Prefix(Kind::kLock) + std::string(name);
}

std::string Names::QueueOfRuns(std::string_view runs) const {
  return Prefix(Kind::kLock) + "runs-" +
         std::string(runs.substr(runs.rfind('.') + 1));
}

std::string Names::TicketsForRuns() const {
  return Prefix(Kind::kTicket) + "runs-";
}

std::string Names::RunsOfTicket(std::string_view ticket) const {
  ticket.remove_prefix(TicketsForRuns().size());
  return group_ + ".runs." + std::string(TakeUntil(&ticket, "."));
}

std::string Names::Tickets(std::string_view lock) const {
  return Prefix(Kind::kTicket) +
         std::string(lock.substr(Prefix(Kind::kLock).size())) + ".";
}

std::string Names::Ticket(std::string_view lock,
                          std::string_view identity) const {
  return Tickets(lock) + hash_(identity);
}

std::string Names::Notes(std::string_view member) const {
  return group_ + ".silence." +
         std::string(member.substr(Prefix(Kind::kMember).size())) + ".";
}

std::string Names::MemberOfNote(std::string_view name) const {
  if (TakeUntil(&name, ".") != group_ || TakeUntil(&name, ".") != "silence") {
    return "";
  }
  return Prefix(Kind::kMember) + std::string(TakeUntil(&name, "."));
}

Kind Names::KindOf(std::string_view name) const {
  if (TakeUntil(&name, ".") != group_) return Kind::kOther;
  const std::string_view word = TakeUntil(&name, ".");
  if (name.empty()) return Kind::kOther;
  for (const Kind kind : {Kind::kMember, Kind::kLock, Kind::kTicket,
                          Kind::kWorker, Kind::kShard}) {
    if (word == KindName(kind)) return kind;
  }
  return Kind::kOther;
}

std::string Names::LockOfTicket(std::string_view ticket) const {
  ticket.remove_prefix(Prefix(Kind::kTicket).size());
  return Prefix(Kind::kLock) + std::string(TakeUntil(&ticket, "."));
}

std::optional<std::int32_t> Names::ShardNumber(std::string_view shard) const {
  return ReadNumber<std::int32_t>(shard.substr(Prefix(Kind::kShard).size()));
}

}  // namespace tenure::group
