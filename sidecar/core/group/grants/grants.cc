#include "sidecar/core/group/grants/grants.h"

#include <chrono>

#include "sidecar/core/group/grants/blocker.h"
#include "sidecar/support/base/check.h"

namespace tenure::group {

namespace {

constexpr std::size_t kMaxVerdicts = 128;
// A caller that gives up sooner has not met an outage, unless a request failed.
constexpr Duration kUsualWait = std::chrono::seconds(1);

}  // namespace

bool Grants::Admit(const Call& call) {
  if (context_->draining) {
    context_->Respond(call.id, Reply::Outcome::kDraining, kDrainingText);
    return false;
  }
  if (callers_ < kMaxCallers) return true;
  context_->Respond(call.id, Reply::Outcome::kLimit,
                    "this sidecar has " + std::to_string(kMaxCallers) +
                        " callers that hold or wait, which is the limit");
  return false;
}

std::string Grants::NewId(Kind kind) {
  return std::string(KindName(kind)) + "-" +
         std::to_string(context_->random.Next()) + "-" +
         std::to_string(++last_id_);
}

void Grants::Insert(std::unique_ptr<Grant> grant) {
  const std::string id = grant->id();
  CHECK(!grants_.contains(id) && !unlocks_.contains(id));
  Count(grant.get(), /*first_in_line=*/false);
  context_->Wake(Topic::kRecord, grant->name());
  context_->Wake(Topic::kGrant, id);
  grants_[id] = std::move(grant);
}

void Grants::Count(Grant* grant, bool first_in_line) {
  if (std::int64_t* const gauge = grant->Gauge()) ++*gauge;
  if (grant->has_caller()) ++callers_;
  if (grant->state() != Grant::State::kWaiting) return;
  if (grant->has_caller()) waiting_since_.insert(grant->asked());
  std::vector<Grant*>& line = lines_[grant->name()];
  line.insert(first_in_line ? line.begin() : line.end(), grant);
}

void Grants::Uncount(Grant* grant) {
  if (std::int64_t* const gauge = grant->Gauge()) --*gauge;
  if (grant->has_caller()) --callers_;
  if (grant->state() != Grant::State::kWaiting) return;
  if (grant->has_caller()) {
    waiting_since_.erase(waiting_since_.find(grant->asked()));
  }
  const auto line = lines_.find(grant->name());
  std::erase(line->second, grant);
  if (line->second.empty()) lines_.erase(line);
}

void Grants::Destroy(Grant* grant) {
  context_->agenda.Cancel({Topic::kGrant, grant->id()});
  grants_.erase(grants_.find(grant->id()));
}

void Grants::Query(const Call& call) {
  if (Grant* const grant = Find(call.grant)) return grant->Query(call);
  context_->Respond(call.id, Reply::Outcome::kLost, kUnknownGrantText);
}

void Grants::Unlock(const Call& call) {
  Grant* const grant = Find(call.grant);
  if (grant == nullptr) {
    Reply& reply = context_->Respond(call.id, Reply::Outcome::kOk);
    for (const auto& [id, verdict] : verdicts_) {
      if (id != call.grant || call.code != 0) continue;
      reply.outcome = verdict.outcome;
      reply.error = verdict.text;
    }
    return;
  }
  if (grant->award() != nullptr) ownership_->Stopped(call.grant);
  grant->Unlock(call);
}

void Grants::Release(Grant* grant, UnlockReply unlock) {
  const Task task{Topic::kGrant, grant->id()};
  const bool had_record = grant->has_record();
  if (grant->state() == Grant::State::kWaiting && !BlockerOf(*grant, *this) &&
      (grant->error || context_->now >= grant->asked() + kUsualWait)) {
    ++context_->undecided_waits;
  }
  grant->End();
  if (unlock.outcome != Reply::Outcome::kOk) {
    if (verdicts_.size() == kMaxVerdicts) verdicts_.pop_front();
    verdicts_.emplace_back(task.key, unlock);
  }
  if (unlock.call == 0) return;
  if (!had_record) {
    context_->Respond(unlock.call, unlock.outcome);
    return;
  }
  context_->agenda.Add(task, context_->now + kUnlockWithin);
  unlocks_[task.key] = std::move(unlock);
}

void Grants::OnFreed(const std::string& name) {
  for (auto next = unlocks_.begin(); next != unlocks_.end();) {
    const auto& [id, unlock] = *next++;
    if (unlock.name == name) AnswerUnlock(std::string(id));
  }
}

void Grants::AnswerUnlock(const std::string& id) {
  const UnlockReply unlock = std::move(unlocks_.extract(id).mapped());
  context_->Respond(unlock.call, unlock.outcome, unlock.text);
  context_->agenda.Cancel({Topic::kGrant, id});
  context_->Wake(Topic::kRecord, unlock.name);
  if (context_->names.KindOf(unlock.name) != Kind::kLock) {
    context_->Wake(Topic::kShards);
  }
}

void Grants::Advance(const std::string& id) {
  // Nothing wakes an unlock before its reply is due.
  if (unlocks_.contains(id)) return AnswerUnlock(id);
  Grant* const grant = Find(id);
  CHECK(grant != nullptr);  // Destroy cancels the task
  grant->Advance();
}

void Grants::ForEach(const std::function<void(Grant*)>& visit) {
  std::vector<std::string> ids;
  ids.reserve(grants_.size());
  for (const auto& [id, grant] : grants_) ids.push_back(id);
  for (const std::string& id : ids) {
    if (Grant* const grant = Find(id)) visit(grant);
  }
}

void Grants::Review() { ForEach(&Grant::Review); }

void Grants::OnShutdown() { ForEach(&Grant::OnShutdown); }

void Grants::LoseRecords(const char* why) {
  ForEach([why](Grant* grant) {
    if (grant->has_record()) grant->Lose(why);
  });
}

Duration Grants::LongestWait() const {
  return waiting_since_.empty() ? Duration{0}
                                : context_->now - *waiting_since_.begin();
}

Grant* Grants::FirstWaiter(const std::string& name) const {
  const auto line = lines_.find(name);
  return line == lines_.end() ? nullptr : line->second.front();
}

}  // namespace tenure::group
