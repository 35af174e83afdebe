#include "sidecar/exec/group/unlocker.h"

#include <poll.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <tuple>

#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {
namespace {

// Each needs a connection of its own.
constexpr std::size_t kUnlocksAtOnce = 8;
constexpr Duration kUnlockRetries = std::chrono::seconds(2);
constexpr Duration kUnlockAgain = std::chrono::milliseconds(100);

}  // namespace

void Unlocker::Send(const Instant& now) {
  while (!queue_.empty() && requests_.size() < kUnlocksAtOnce) {
    Request& request = requests_.emplace_back(control_socket_);
    std::tie(request.grant, request.code) = queue_.front();
    request.retry_until = Deadline{now, kUnlockRetries};
    queue_.pop_front();
  }
  for (Request& request : requests_) {
    if (!request.link.busy() && request.send_at.Passed(now)) {
      request.link.Unlock(request.grant, request.code, now);
    }
  }
}

std::vector<int> Unlocker::fds() const {
  std::vector<int> all;
  all.reserve(requests_.size());
  for (const Request& request : requests_) all.push_back(request.link.fd());
  return all;
}

Duration Unlocker::NextDeadline(const Instant& now) const {
  Duration next = Duration::max();
  for (const Request& request : requests_) {
    next = std::min(next, request.link.busy() ? request.link.NextDeadline(now)
                                              : request.send_at.Remaining(now));
  }
  return next;
}

std::string Unlocker::Receive(const Instant& now) {
  std::string failure;
  for (auto request = requests_.begin(); request != requests_.end();) {
    const auto response = request->link.Receive(now);
    if (response && !response->responded && request->retry_until.Passed(now)) {
      failure = response->error;
    } else if (!response || !response->responded) {
      if (response) request->send_at = Deadline{now, kUnlockAgain};
      ++request;
      continue;
    }
    request = requests_.erase(request);
  }
  // The sidecar is gone, and the others would fail one after another.
  if (!failure.empty()) queue_.clear();
  return failure;
}

void Unlocker::Cancel() {
  queue_.clear();
  requests_.clear();
}

void UnlockAndWait(const std::string& control_socket,
                   const std::string& grant) {
  GrantLink link(control_socket);
  link.Unlock(grant, kExitSignal + SIGKILL, os::ReadClocks().instant);
  while (!link.Receive(os::ReadClocks().instant)) {
    os::Poll(link.fd(), POLLIN, link.NextDeadline(os::ReadClocks().instant));
  }
}

}  // namespace tenure::exec
