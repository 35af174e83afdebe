// What a list of the group tells a member about its jobs.
#include "sidecar/core/group/job_view.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

class ListedJobs : public testing::Test {
 protected:
  void List(const std::string& name) {
    Object lease = LeaseOf(name, "");
    lease.uid = "u";
    lease.version = 1;
    view_.BeginList();
    view_.Put(lease, true);
    view_.EndList();
  }

  Context context_{TestOptions()};
  JobView view_{&context_};
  const JobView::Known* known_ = view_.Follow("g.lock.a");
};

TEST_F(ListedJobs, ARecordIsRemovedOnlyByAListThatLacksIt) {
  List("g.job.a");
  List("g.job.a");
  EXPECT_EQ(known_->uid, "u");
  EXPECT_EQ(known_->removals, 0);
  List("g.job.b");
  EXPECT_EQ(known_->uid, "");
  EXPECT_EQ(known_->removals, 1);
}

TEST_F(ListedJobs, AJobThatIsDeclaredDuringAListStaysUnknown) {
  view_.BeginList();
  const JobView::Known* const late = view_.Follow("g.lock.b");
  view_.EndList();
  EXPECT_EQ(late->changes, 0U);
}

TEST_F(ListedJobs, TheJobOfAnotherGroupIsIgnored) {
  List("h.job.a");
  EXPECT_EQ(known_->uid, "");
}

}  // namespace
}  // namespace tenure::group
