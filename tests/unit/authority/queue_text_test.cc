// The format of the annotation tenure.dev/queue.
#include "sidecar/core/authority/policy/queue_text.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/prng.h"

namespace tenure {
namespace {

TEST(QueueText, IsReadBackUpToItsLimit) {
  Prng random(1);
  StoredQueue queue;
  while (queue.entries.size() <= kMaxQueuedPods) {
    queue.closed = random.Below(2) == 0;
    queue.entries.push_back(
        {ShortHash(std::to_string(random.Next())),
         std::chrono::milliseconds(2500 * random.Below(5))});
    EXPECT_EQ(ReadQueue(QueueText(queue)), queue);
  }
  EXPECT_EQ(ReadQueue(QueueText(queue) + "\nmore 1"), queue);
}

TEST(QueueText, MalformedLinesAreSkippedAndTurnsAreLimited) {
  EXPECT_EQ(QueueText(ReadQueue("short-terms=5\na\n 5\nb -1\nc 99999\r\n" +
                                std::string(33, 'x') + " 1")),
            "c 10000");
  EXPECT_EQ(ReadQueue(std::string(32, 'x') + " 1").entries.size(), 1U);
}

}  // namespace
}  // namespace tenure
