#include "sidecar/core/group/agenda.h"

namespace tenure::group {

void Agenda::Add(const Task& task, Time at) {
  if (at == kNever) return;
  const auto [found, added] = times_.try_emplace(task, at);
  if (!added) {
    if (found->second <= at) return;
    queue_.erase({std::exchange(found->second, at), task});
  }
  queue_.emplace(at, task);
}

void Agenda::Cancel(const Task& task) {
  const auto found = times_.find(task);
  if (found == times_.end()) return;
  queue_.erase({found->second, task});
  times_.erase(found);
}

std::optional<Task> Agenda::TakeDue(Time now) {
  if (Next() > now) return std::nullopt;
  Task task = std::move(queue_.extract(queue_.begin()).value().second);
  times_.erase(task);
  return task;
}

}  // namespace tenure::group
