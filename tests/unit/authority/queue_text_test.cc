// The format of the annotation tenure.dev/queue.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "sidecar/authority/policy/lease_queue.h"
#include "sidecar/authority/run_id.h"
#include "sidecar/base/prng.h"

namespace tenure {
namespace {

TEST(QueueText, IsReadBackUpToItsLimit) {
  Prng random(1);
  std::vector<QueueEntry> entries;
  while (entries.size() <= kMaxQueuedPods) {
    entries.push_back({ShortHash(std::to_string(random.Next())),
                       std::chrono::milliseconds(random.Below(10'001))});
    EXPECT_EQ(ReadQueue(QueueText(entries)), entries);
  }
  EXPECT_EQ(ReadQueue(QueueText(entries) + "\nmore 1"), entries);
}

TEST(QueueText, MalformedLinesAreSkippedAndTurnsAreLimited) {
  EXPECT_EQ(QueueText(ReadQueue("a\n 5\nb -1\nc 99999\r\n" +
                                std::string(33, 'x') + " 1")),
            "c 10000");
}

}  // namespace
}  // namespace tenure
