#include "tests/group_sim/checker.h"

#include <chrono>

namespace tenure::group_sim {

std::string PlainHash(std::string_view text) { return std::string(text); }

const group::Names& GroupNames() {
  static const group::Names kNames("g", &PlainHash);
  return kNames;
}

void Checker::Fail(const std::string& checker, const std::string& what) {
  if (violations_.size() >= 10) return;
  violations_.push_back(
      checker + ": " + what + ", at " +
      std::to_string(queue_->now() / std::chrono::milliseconds(1)) + " ms");
}

bool Checker::Relies(const Reliance& reliance) const {
  return !reliance.application->dead() &&
         CertaintyAt(reliance.grounds, reliance.clock->Now(queue_->now()))
                 .until_valid_until > Duration{0} &&
         !stopped_.contains(reliance.facts.grant);
}

void Checker::OnReply(const Reliance& reliance) {
  const group::GrantFacts& facts = reliance.facts;
  const bool shard = facts.shard >= 0;
  if ((!shard && facts.key.empty()) || !Relies(reliance)) return;
  const std::string name =
      shard ? GroupNames().Shard(facts.shard) : GroupNames().Lock(facts.key);
  const auto record = server_->objects().find(name);
  if (record == server_->objects().end() ||
      record->second.mark != facts.holder) {
    return Fail("record", name + " was granted without its record");
  }
  const auto before = latest_.find(name);
  if (before == latest_.end() || before->second.facts.grant != facts.grant) {
    OnGranted(name, reliance, record->second);
  } else if (before->second.facts.generation != facts.generation) {
    Fail("generation", "that of a grant of " + name + " changed");
  }
  latest_[name] = reliance;
}

void Checker::OnGranted(const std::string& name, const Reliance& reliance,
                        const group::Object& record) {
  const group::GrantFacts& facts = reliance.facts;
  Count(facts.shard >= 0 ? "shardGranted" : "lockGranted");
  if (const auto before = latest_.find(name); before != latest_.end()) {
    if (Relies(before->second)) Fail("overlap", "two callers have " + name);
    if (facts.generation <= before->second.facts.generation) {
      Fail("generation", "that of " + name + " did not rise");
    }
  }
  if (reliance.hold_at_least > Duration{0}) {
    Count("lockKept");
    const WallTime until{
        record.acquired.value_or(WallTime{}).since_epoch +
        std::chrono::floor<std::chrono::microseconds>(reliance.hold_at_least)};
    kept_[record.uid] = {facts.grant, until};
  }
  if (facts.shard < 0) return;
  for (const auto& [other, held] : latest_) {
    if (held.facts.shard >= 0 && held.facts.shards != facts.shards &&
        Relies(held)) {
      Fail("count", name + " runs beside a shard of another count");
    }
  }
}

void Checker::OnHoldEnded(const std::string& grant) {
  Count("holdEnded");
  std::erase_if(
      kept_, [&grant](const auto& one) { return one.second.grant == grant; });
}

void Checker::OnDeleteSent(const group::Object& object, WallTime wall) {
  const auto kept = kept_.find(object.uid);
  if (kept != kept_.end() && wall < kept->second.until) {
    Fail("hold", object.name + " is deleted before its hold-at-least is over");
  }
}

void Checker::OnChange(const group::Event& event) {
  Count("write");
  if (event.kind != WatchEvent::Kind::kDeleted) return;
  kept_.erase(event.object.uid);
  const auto held = latest_.find(event.object.name);
  if (held != latest_.end() && Relies(held->second)) {
    Fail("record", event.object.name + " was deleted under its holder " +
                       event.object.holder);
  }
}

std::map<const Thread*, int> Checker::Shares() const {
  std::map<const Thread*, int> shares;
  for (const auto& [name, held] : latest_) {
    if (held.facts.shard >= 0 && Relies(held)) ++shares[held.application];
  }
  return shares;
}

std::int64_t Checker::count(const std::string& what) const {
  const auto found = counts_.find(what);
  return found == counts_.end() ? 0 : found->second;
}

}  // namespace tenure::group_sim
