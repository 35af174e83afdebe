#include "sidecar/report/job_observer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/authority/input.h"
#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/coordinator/group_port.h"
#include "sidecar/group/api.h"
#include "sidecar/group/job_record.h"
#include "sidecar/report/job_hints.h"
#include "sidecar/report/report.h"
#include "sidecar/report/report_queue.h"

namespace tenure::report {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using StoreVerb = group::Request::Verb;

struct ScriptedStore : GroupStore {
  void Start(const group::Request& /*request*/,
             std::function<void(group::Response)> done) override {
    done(response);
  }
  void Watch(std::uint64_t /*version*/,
             std::function<void(group::Event)> given) override {
    sink = std::move(given);
  }
  void StopWatch() override {}

  group::Response response;
  std::function<void(group::Event)> sink;
};

group::Object JobLease(std::uint64_t version, bool paused = false) {
  group::JobRecord job;
  job.key = "bill";
  job.paused = paused;
  group::Object lease;
  lease.name = "shop.job.0f";
  lease.version = version;
  lease.job = std::make_shared<const group::JobRecord>(std::move(job));
  return lease;
}

class JobObserverTest : public ::testing::Test {
 protected:
  JobObserverTest() {
    auto store = std::make_unique<ScriptedStore>();
    store_ = store.get();
    observer_ =
        ObserveJobs(std::move(store), "shop", [this](const JobHints& hints) {
          for (const auto& [key, hint] : hints) {
            reports_.push_back(key + (hint.changed ? " changed" : " seen"));
          }
        });
    observer_->Watch(1, [](const group::Event&) {});
  }

  // These return what was reported.
  std::vector<std::string> Send(StoreVerb verb, const group::Object& object,
                                std::optional<ErrorCode> error = {}) {
    store_->response.result = group::Found{{object}, 0, ""};
    if (error) {
      store_->response.result = std::unexpected(StoreError{*error, "", {}});
    }
    observer_->Start({1, verb, object, ""}, [](const group::Response&) {});
    return std::exchange(reports_, {});
  }
  std::vector<std::string> See(
      const group::Object& object,
      WatchEvent::Kind kind = WatchEvent::Kind::kChanged) {
    store_->sink({kind, object, ""});
    return std::exchange(reports_, {});
  }

  ScriptedStore* store_;
  std::unique_ptr<GroupStore> observer_;
  std::vector<std::string> reports_;
};

TEST_F(JobObserverTest, AWriteIsReportedIfItMayHaveBeenApplied) {
  EXPECT_THAT(Send(StoreVerb::kCreate, JobLease(2)),
              ElementsAre("bill changed"));
  EXPECT_THAT(Send(StoreVerb::kUpdate, JobLease(2), ErrorCode::kOutcomeUnknown),
              ElementsAre("bill changed"));
  EXPECT_THAT(Send(StoreVerb::kUpdate, JobLease(2), ErrorCode::kConflict),
              IsEmpty());
  EXPECT_THAT(Send(StoreVerb::kRead, JobLease(2)), IsEmpty());
}

TEST_F(JobObserverTest, OnlyTheLastWriterReportsAPauseOrADeletion) {
  EXPECT_THAT(See(JobLease(2)), IsEmpty());
  EXPECT_THAT(See(JobLease(3, /*paused=*/true)), IsEmpty());
  Send(StoreVerb::kUpdate, JobLease(5));
  EXPECT_THAT(See(JobLease(4, /*paused=*/true)), IsEmpty());
  EXPECT_THAT(See(JobLease(5)), IsEmpty());
  EXPECT_THAT(See(JobLease(6, /*paused=*/true)), ElementsAre("bill changed"));
  EXPECT_THAT(See(JobLease(7)), IsEmpty());
  Send(StoreVerb::kUpdate, JobLease(8));
  EXPECT_THAT(See(JobLease(9), WatchEvent::Kind::kDeleted),
              ElementsAre("bill changed"));
}

TEST_F(JobObserverTest, AListAndARemovedMemberCheckAllJobs) {
  group::Object other;
  other.name = "shop.member.0f";
  EXPECT_THAT(Send(StoreVerb::kList, other), IsEmpty());
  EXPECT_THAT(Send(StoreVerb::kDelete, other), IsEmpty());
  EXPECT_THAT(Send(StoreVerb::kList, JobLease(2)), ElementsAre("bill seen"));
  EXPECT_THAT(Send(StoreVerb::kDelete, other), ElementsAre("bill seen"));
  other.name = "shop.lock.0f";
  EXPECT_THAT(Send(StoreVerb::kDelete, other), IsEmpty());
}

TEST(JobReports, AFailedReportKeepsItsJobsAndGetsALastTryAtTheExit) {
  ReportQueue queue(1);
  const auto put = [&queue](const std::string& key, bool changed) {
    queue.Put({.kind = Report::Kind::kJobTimes,
               .jobs = {{key, {changed, std::nullopt}}}});
  };
  put("a", true);
  Report first = queue.Take({}).value_or(Report{});
  put("a", false);
  queue.OnWritten(std::move(first), Fail(ErrorCode::kUnavailable, ""), {});
  for (std::size_t i = 0; i < 3 * kMaxPublishedJobs; ++i) {
    put(std::to_string(i), true);
  }
  EXPECT_FALSE(queue.Take({}));
  queue.PrepareForExit();
  Report second = queue.Take({}).value_or(Report{});
  EXPECT_TRUE(second.jobs["a"].changed);
  EXPECT_EQ(second.jobs.size(), 2 * kMaxPublishedJobs);
  queue.OnWritten(std::move(second), Fail(ErrorCode::kInvalidArgument, ""), {});
  EXPECT_EQ(queue.DueIn({}), Duration::max());
}

}  // namespace
}  // namespace tenure::report
