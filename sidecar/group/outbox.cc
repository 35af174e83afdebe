#include "sidecar/group/outbox.h"

#include <algorithm>
#include <chrono>

namespace tenure::group {
namespace {

// So many seconds' worth of locks may be created at once.
constexpr Duration kBurst = std::chrono::seconds(1);
// Kubernetes asks for up to 32 s.
constexpr Duration kLongestPause = std::chrono::seconds(60);

}  // namespace

Outbox::Outbox(std::int64_t lock_rate)
    : spacing_(lock_rate > 0 ? kBurst / lock_rate : Duration{0}) {}

bool Outbox::HasRoom(Queue queue, Time now) const {
  return in_flight_.size() < kMaxInFlight && !Paused(now) &&
         (queue != Queue::kNewLock ||
          rate_used_until_ + spacing_ - kBurst <= now);
}

bool Outbox::Admit(const Task& task, Queue queue, Time now) {
  if (HasRoom(queue, now)) {
    if (queue == Queue::kNewLock) {
      rate_used_until_ = std::max(rate_used_until_, now) + spacing_;
    }
    return true;
  }
  const auto index = static_cast<std::size_t>(queue);
  if (queued_.at(index).insert(task).second) waiting_.at(index).push_back(task);
  return false;
}

void Outbox::Send(const Task& task, Request request) {
  request.id = ++last_id_;
  in_flight_.try_emplace(request.id, task, request);
  unsent_.push_back(std::move(request));
}

std::optional<std::pair<Task, Request>> Outbox::Answered(std::uint64_t id) {
  auto node = in_flight_.extract(id);
  if (node.empty()) return std::nullopt;
  return std::move(node.mapped());
}

void Outbox::Pause(Time now, Duration length) {
  paused_until_ =
      std::max(paused_until_, now + std::min(length, kLongestPause));
}

std::optional<Task> Outbox::TakeAdmitted(Time now) {
  for (const Queue queue : {Queue::kCleanup, Queue::kCreate, Queue::kNewLock}) {
    const auto index = static_cast<std::size_t>(queue);
    std::deque<Task>& waiting = waiting_.at(index);
    if (waiting.empty() || !HasRoom(queue, now)) continue;
    Task task = std::move(waiting.front());
    waiting.pop_front();
    queued_.at(index).erase(task);
    return task;
  }
  return std::nullopt;
}

Time Outbox::Next() const {
  if (in_flight_.size() >= kMaxInFlight) return kNever;
  const auto& [cleanups, creates, new_locks] = waiting_;
  if (!cleanups.empty() || !creates.empty()) return paused_until_;
  if (new_locks.empty()) return kNever;
  return std::max(paused_until_, rate_used_until_ + spacing_ - kBurst);
}

}  // namespace tenure::group
