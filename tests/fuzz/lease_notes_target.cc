// The input is a Lease's queue, its revisions, and also a note about a holder's
// silence.
#include <string_view>

#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/authority/policy/lease_queue.h"
#include "sidecar/core/authority/policy/revisions_text.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {

void LeaseNotes(std::string_view bytes) {
  const StoredQueue queue = ReadQueue(bytes);
  Expect(queue.entries.size() <= kMaxQueuedPods + 1, "the queue is bounded",
         bytes);
  for (const QueueEntry& entry : queue.entries) {
    Expect(entry.turn >= Duration{0} && entry.turn <= kMaxQueueTurn,
           "a turn is bounded", bytes);
  }
  Expect(ReadQueue(QueueText(queue)) == queue, "a queue is read back", bytes);

  LeaseRecord record;
  record.queue = bytes;
  LeaseQueue holder{AuthorityOptions{}};
  holder.OnRecord({}, record, /*waiting=*/false, {});
  Expect(ReadQueue(holder.StartRelease({})) == queue,
         "a release keeps the queue", bytes);

  record.generation = "7";
  record.revisions = bytes;
  const StoredRevisions revisions = ReadRevisions(record);
  Expect(revisions.proven.size() <= kMaxRevisions &&
             revisions.tried.size() <= kMaxRevisions,
         "the revisions are bounded", bytes);
  record.revisions = RevisionsText(revisions);
  Expect(RevisionsText(ReadRevisions(record)) == record.revisions,
         "the revisions are read back", bytes);

  constexpr int kDriftPpm = 10'000;
  const auto silence = ReadSilence(bytes, kDriftPpm);
  if (!silence) return;
  const auto again = ReadSilence(SilenceText(*silence, kDriftPpm), kDriftPpm);
  Expect(again && again->state == silence->state &&
             again->length == silence->length,
         "S23: passing a note on does not change it", bytes);
}

}  // namespace tenure::fuzz
