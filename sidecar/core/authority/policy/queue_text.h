// The annotation tenure.dev/queue. Each line is one of these:
//
//   HASH MILLISECONDS   a waiting process, and the length of its turn
//   * MILLISECONDS      an open turn, which belongs to no process
//   HASH -              a place that is kept for a pod or process
//   closed              no process may join
//
// Reading skips any other line.
//
// Thread safety: values and pure functions.
#ifndef TENURE_AUTHORITY_POLICY_QUEUE_TEXT_H_
#define TENURE_AUTHORITY_POLICY_QUEUE_TEXT_H_

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/instant.h"

namespace tenure {

inline constexpr std::size_t kMaxQueuedPods = 32;
inline constexpr Duration kMaxQueueTurn = std::chrono::seconds(10);
inline constexpr std::string_view kAnyPod = "*";

struct QueueEntry {
  std::string pod;
  Duration turn{0};  // 0: only the place is kept

  bool Waits() const { return turn > Duration{0} && pod != kAnyPod; }
  friend bool operator==(const QueueEntry&, const QueueEntry&) = default;
};

struct StoredQueue {
  std::vector<QueueEntry> entries;
  bool closed = false;

  friend bool operator==(const StoredQueue&, const StoredQueue&) = default;
};

std::string QueueText(const StoredQueue& queue);
StoredQueue ReadQueue(std::string_view text);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_QUEUE_TEXT_H_
