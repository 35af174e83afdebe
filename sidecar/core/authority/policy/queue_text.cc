#include "sidecar/core/authority/policy/queue_text.h"

#include <algorithm>
#include <cstdint>

#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

constexpr std::size_t kLongestPodHash = 32;
constexpr std::string_view kClosedLine = "closed";

}  // namespace

std::string QueueText(const StoredQueue& queue) {
  std::string text(queue.closed ? kClosedLine : "");
  for (const QueueEntry& entry : queue.entries) {
    if (!text.empty()) text += '\n';
    const auto turn = entry.turn / std::chrono::milliseconds(1);
    text += entry.pod + " " + (turn > 0 ? std::to_string(turn) : "-");
  }
  return text;
}

StoredQueue ReadQueue(std::string_view text) {
  StoredQueue queue;
  // A full queue still has room for an open turn.
  while (!text.empty() && queue.entries.size() <= kMaxQueuedPods) {
    std::string_view line = Trimmed(TakeUntil(&text, "\n"));
    if (line == kClosedLine) queue.closed = true;
    const std::string_view pod = TakeUntil(&line, " ");
    const auto turn =
        ReadNumber<std::uint32_t>(line == "-" ? "0" : Trimmed(line));
    if (!turn || pod.size() > kLongestPodHash) continue;
    queue.entries.push_back(
        {std::string(pod),
         std::min<Duration>(std::chrono::milliseconds(*turn), kMaxQueueTurn)});
  }
  return queue;
}

}  // namespace tenure
