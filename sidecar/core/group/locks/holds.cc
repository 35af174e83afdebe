#include "sidecar/core/group/locks/holds.h"

#include <chrono>
#include <utility>

namespace tenure::group {
namespace {

constexpr Duration kChangeWithin = std::chrono::seconds(5);

}  // namespace

WallTime EndOfLimit(WallTime from, Duration limit) {
  if (limit == Duration{0}) return {};
  return {from.since_epoch +
          std::chrono::ceil<std::chrono::microseconds>(limit)};
}

void Holds::Begin(const std::string& name, const std::string& grant,
                  const HoldLimits& limits, WallTime from) {
  names_[grant] = name;
  holds_[name] = {grant,
                  EndOfLimit(from, limits.at_least),
                  EndOfLimit(from, limits.at_most),
                  limits.needs_success,
                  {}};
}

void Holds::Change(const Call& call, const std::string& held) {
  const WallTime now = context_->moment.wall;
  if (!held.empty() && !Has(held)) Begin(held, call.grant, {}, now);
  const auto name = names_.find(call.grant);
  if (name == names_.end() ||
      (held.empty() && Of(name->second).at_most <= now)) {
    context_->Respond(call.id, Reply::Outcome::kLost,
                      "the lock has ended, or is unknown");
    return;
  }
  Hold& hold = holds_.at(name->second);
  hold.at_least = EndOfLimit(now, call.hold.at_least);
  hold.at_most = EndOfLimit(now, call.hold.at_most);
  hold.changes.push_back({call.id, context_->now + kChangeWithin});
  context_->Wake(Topic::kRecord, name->second);
}

void Holds::OnUnlock(const Call& call) {
  const auto name = names_.find(call.grant);
  if (name == names_.end()) return;
  Hold& hold = holds_.at(name->second);
  hold.at_most = WallTime{};
  if (call.ends_hold) hold.at_least = WallTime{};
  if (call.code == 0) hold.needs_success = false;
  AnswerChanges(name->second, Reply::Outcome::kLost,
                "the caller has unlocked the grant");
  context_->Wake(Topic::kRecord, name->second);
}

void Holds::AnswerChanges(const std::string& name, Reply::Outcome outcome,
                          const std::string& error) {
  if (!Has(name)) return;
  for (const Hold::Change& change :
       std::exchange(holds_.at(name).changes, {})) {
    context_->Respond(change.call, outcome, error);
  }
}

void Holds::Advance(const std::string& name) {
  const std::vector<Hold::Change>& changes = Of(name).changes;
  if (changes.empty()) return;
  if (context_->now < changes.front().until) {
    return context_->agenda.Add({Topic::kRecord, name}, changes.front().until);
  }
  AnswerChanges(name, Reply::Outcome::kUncertain,
                "the API server has not stored the new limits in time");
}

void Holds::Cancel(const std::string& name) {
  if (!Has(name)) return;
  Hold& hold = holds_.at(name);
  hold.at_least = hold.at_most = WallTime{};
}

void Holds::Forget(const std::string& name) {
  AnswerChanges(name, Reply::Outcome::kLost, "the lock has ended");
  if (const auto hold = holds_.extract(name)) names_.erase(hold.mapped().grant);
}

const Hold& Holds::Of(const std::string& name) const {
  const auto found = holds_.find(name);
  return found == holds_.end() ? none_ : found->second;
}

}  // namespace tenure::group
