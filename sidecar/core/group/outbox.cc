#include "sidecar/core/group/outbox.h"

#include <algorithm>
#include <chrono>

namespace tenure::group {
namespace {

// So many seconds' worth of locks may be created at once.
constexpr Duration kBurst = std::chrono::seconds(1);
// Kubernetes asks for up to 32 s.
constexpr Duration kLongestPause = std::chrono::seconds(60);

// In a second. Kubernetes keeps old versions for up to ten minutes, and etcd's
// default quota is 2 GiB. The members of a group get equal shares.
constexpr std::int64_t kBytesOfASidecar = std::int64_t{256} * 1024;
constexpr std::int64_t kBytesOfAGroup = std::int64_t{1024} * 1024;
constexpr Duration kBurstOfBytes = std::chrono::minutes(2);
// The run's lock, and the metadata of its Lease of runs.
constexpr std::size_t kBytesBesideRuns = 1500;

constexpr std::array kQueues{Outbox::Queue::kRecheck, Outbox::Queue::kCleanup,
                             Outbox::Queue::kCreate, Outbox::Queue::kNewLock,
                             Outbox::Queue::kNewRun};

}  // namespace

Outbox::Outbox(std::int64_t lock_rate)
    : spacing_(lock_rate > 0 ? kBurst / lock_rate : Duration{0}) {}

Time Outbox::OpensAt(Queue queue) const {
  if (queue == Queue::kRecheck) return Time{0};
  if (queue == Queue::kNewLock) {
    return std::max(paused_until_, rate_used_until_ + spacing_ - kBurst);
  }
  if (queue != Queue::kNewRun) return paused_until_;
  // Spacing guesses the size of each write, so a second bound stops all runs.
  return std::max(
      {paused_until_, next_run_, bytes_used_until_ - 2 * kBurstOfBytes});
}

bool Outbox::HasRoom(Queue queue, Time now) const {
  return in_flight_.size() < kMaxInFlight && OpensAt(queue) <= now;
}

bool Outbox::Admit(const Task& task, Queue queue, Time now) {
  if (HasRoom(queue, now)) {
    if (queue == Queue::kNewLock) {
      rate_used_until_ = std::max(rate_used_until_, now) + spacing_;
    } else if (queue == Queue::kNewRun && LimitsRuns(now)) {
      next_run_ = now + last_write_;
    }
    return true;
  }
  const auto index = static_cast<std::size_t>(queue);
  if (queued_.at(index).insert(task).second) waiting_.at(index).push_back(task);
  return false;
}

void Outbox::ChargeRunWrite(std::size_t bytes, std::int64_t members, Time now) {
  const std::int64_t rate = std::min(
      kBytesOfASidecar, kBytesOfAGroup / std::max<std::int64_t>(members, 1));
  last_write_ = Duration(std::chrono::seconds(1)) *
                static_cast<std::int64_t>(bytes + kBytesBesideRuns) / rate;
  bytes_used_until_ = std::max(bytes_used_until_, now) + last_write_;
}

// It stays true while spaced runs keep the bytes at their limit.
bool Outbox::LimitsRuns(Time now) const {
  return bytes_used_until_ + last_write_ > now + kBurstOfBytes;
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
  for (const Queue queue : kQueues) {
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
  Time next = kNever;
  for (const Queue queue : kQueues) {
    if (waiting_.at(static_cast<std::size_t>(queue)).empty()) continue;
    next = std::min(next, OpensAt(queue));
  }
  return next;
}

}  // namespace tenure::group
