#include "tests/group_sim/checker.h"

#include <algorithm>
#include <chrono>

#include "sidecar/core/group/earlier_runs.h"

namespace tenure::group_sim {
namespace {

WallTime Plus(WallTime time, Duration length) {
  if (length == Duration{0}) return {};
  return {time.since_epoch +
          std::chrono::floor<std::chrono::microseconds>(length)};
}

}  // namespace

std::string PlainHash(std::string_view text) { return std::string(text); }

const group::Names& GroupNames() {
  static const group::Names kNames("g", &PlainHash);
  return kNames;
}

void Checker::Fail(const std::string& checker, const std::string& what) {
  // Each has its own limit, so that a known failure cannot hide another.
  if (++counts_["failed:" + checker] > 10) return;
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
  std::int64_t& highest = generations_[{reliance.member, name}];
  if (facts.generation <
      std::exchange(highest, std::max(highest, facts.generation))) {
    Fail("generation", reliance.member + " let that of " + name + " fall");
  }
  if (IsExcused(reliance)) return Count("replyExcused");
  Count("replyJudged");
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
    if (!stopped_.contains(before->second.facts.grant)) {
      overtaken_.insert(before->second.facts.holder);
    }
    if (facts.generation <= before->second.facts.generation) {
      Fail("generation", "that of " + name + " did not rise");
    }
  }
  if (record.keep_until) {
    Count("lockKept");
    const WallTime acquired = record.acquired.value_or(WallTime{});
    const group::HoldLimits& hold = reliance.hold;
    kept_[record.uid] = {
        facts.grant,
        hold.needs_success ? WallTime{} : Plus(acquired, hold.at_least),
        Plus(acquired, hold.at_most)};
  }
  if (const auto done = done_.find({facts.key, reliance.run});
      done != done_.end() && done->second < record.version) {
    Fail(evicted_.contains(done->first) ? "evicted" : "once",
         "run " + reliance.run + " of " + name + " starts again");
  }
  if (facts.shard < 0) return;
  for (const auto& [other, held] : latest_) {
    if (held.facts.shard >= 0 && held.facts.shards != facts.shards &&
        Relies(held)) {
      Fail("count", name + " runs beside a shard of another count");
    }
  }
}

void Checker::OnStopped(const std::string& grant) {
  stopped_.insert(grant);
  for (auto& [uid, hold] : kept_) {
    if (hold.grant == grant) hold.at_most = WallTime{};
  }
}

void Checker::OnOutcome(const group::Call& call, const group::Reply& reply) {
  using Outcome = group::Reply::Outcome;
  if (reply.outcome == Outcome::kRecorded) Count("runRecorded");
  if (reply.outcome == Outcome::kUnrecorded) Count("runUnrecorded");
  if (reply.outcome == Outcome::kRepeated) Count("runRepeated");
  if (reply.outcome == Outcome::kDone) {
    Count("runSkipped");
    if (!ever_done_.contains({call.key, call.run})) {
      Fail("truth", "run " + call.run + " is skipped, and was never done");
    }
  }
}

void Checker::OnRestore(const Server::Backup& backup) {
  for (const auto& [name, record] : server_->objects()) {
    const auto saved = backup.objects.find(name);
    if (saved == backup.objects.end() || saved->second.mark != record.mark) {
      erased_.try_emplace(record.mark);
    }
  }
  for (auto& [identity, member] : members_) {
    member.excused_until = queue_->now() + member.duration;
  }
  latest_.clear();
  kept_.clear();
  done_.clear();
  evicted_.clear();
  overtaken_.clear();
}

// S21. A member may learn of an erased record only from the read that follows
// its next renewal, and has one lease duration for that.
bool Checker::IsExcused(const Reliance& reliance) {
  const Member& member = members_[reliance.member];
  const TrueTime now = queue_->now();
  const auto erased = erased_.find(reliance.facts.holder);
  if (erased == erased_.end()) return now < member.excused_until;
  Erased& grant = erased->second;
  const Instant& renewed = reliance.grounds.term->sent.instant;
  if (!grant.renewed) grant.renewed = renewed;
  // The first new renewal can have been stored before the record.
  if (LongestElapsed(*grant.renewed, renewed) > Duration{0} &&
      ++grant.renewals == 2) {
    grant.excused_until = now + member.duration;
  }
  grant.renewed = renewed;
  if (now >= grant.excused_until) return false;
  Count("erasedGrantExcused");
  return true;
}

void Checker::OnHoldEnded(const std::string& grant) {
  Count("holdEnded");
  std::erase_if(
      kept_, [&grant](const auto& one) { return one.second.grant == grant; });
}

void Checker::OnDeleteSent(const group::Object& object, WallTime wall) {
  const auto kept = kept_.find(object.uid);
  if (kept != kept_.end() && wall < kept->second.End()) {
    Fail("hold", object.name + " is deleted before its hold is over");
  }
}

void Checker::OnUpdateSent(const group::Object& object, WallTime wall) {
  const auto kept = kept_.find(object.uid);
  if (kept == kept_.end() || !object.ended) return;
  Hold& hold = kept->second;
  if (std::max(wall, *object.ended) < hold.End()) {
    Fail("hold", object.name + " is marked to end before its hold is over");
  }
  hold.at_least = std::min(hold.at_least, *object.ended);
  hold.at_most = WallTime{};
}

void Checker::OnRunsWritten(const group::Object& lease) {
  const WallTime old = sim::MonthsAgo();
  for (const group::KeyRun& run : lease.runs.rows) {
    if (run.ended == old) continue;
    stored_.insert({run.key, run.id});
    if (run.code != 0) continue;
    if (overtaken_.erase(run.holder) != 0) {
      Fail("proof", "run " + run.id + " is recorded, but had lost " + run.key);
    }
    ever_done_.insert({run.key, run.id});
    done_.try_emplace({run.key, run.id}, lease.version);
    evicted_.erase({run.key, run.id});
  }
  const std::string_view earlier = lease.runs.earlier;
  if (earlier.empty() ||
      group::EndOf(earlier.substr(earlier.size() - group::kDigestSize)) > old) {
    return;
  }
  if (lease.runs.rows.front().ended != old) Count(sim::Condition::kOldRecords);
  for (const auto& [run, version] : done_) {
    if (GroupNames().Runs(run.first) == lease.name &&
        !group::FindSuccess(lease.runs, run.first, run.second)) {
      evicted_.insert(run);
    }
  }
}

void Checker::OnChange(const group::Event& event) {
  Count("write");
  if (!event.object.runs.empty()) OnRunsWritten(event.object);
  if (event.kind == WatchEvent::Kind::kDeleted) {
    kept_.erase(event.object.uid);
  } else if (!event.object.ended) {
    return;
  }
  const auto held = latest_.find(event.object.name);
  if (held != latest_.end() && Relies(held->second)) {
    Fail("record", event.object.name + " was given up under its holder " +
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
