#include "sidecar/core/authority/policy/revision_memory.h"

#include <gtest/gtest.h>

namespace tenure {
namespace {

TEST(RevisionMemory, AProofOutlastsTheTrialOfAPodThatDoesNotKnowIt) {
  RevisionMemory memory("b", "b1");
  StoredRevisions stored;
  memory.OnRecord(stored);
  memory.OnProof();
  stored.leader = {"7", "b", RevisionState::kTrial};
  stored.tried = {{"b", "b2"}};
  memory.OnRecord(stored);
  EXPECT_TRUE(memory.proven());
  EXPECT_FALSE(memory.failed_last());
}

TEST(RevisionMemory, ATrialWithoutAVerdictCountsAsFailed) {
  RevisionMemory memory("b", "b1");
  EXPECT_FALSE(memory.failed_last());
  StoredRevisions stored;
  stored.leader = {"7", "b", RevisionState::kTrial};
  stored.tried = {{"b", "b2"}};
  memory.OnRecord(stored);
  EXPECT_TRUE(memory.failed_last());
}

}  // namespace
}  // namespace tenure
