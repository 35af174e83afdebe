#include "sidecar/report/job_times_write.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <expected>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/group/api.h"
#include "sidecar/group/job_record.h"
#include "sidecar/group/names.h"
#include "sidecar/kube/group_codec.h"
#include "sidecar/report/job_hints.h"
#include "sidecar/report/run_write.h"

namespace tenure::report {
namespace {

using nlohmann::json;
using std::chrono::hours;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Unlisted = JobTimesWrite::Unlisted;

constexpr JobHint kChangedJob{.changed = true, .overdue = std::nullopt};

// Stands for the API server, with one Tenure and the records of jobs.
class JobTimesWriteTest : public ::testing::Test {
 protected:
  void Store(const std::string& key, hours owed, bool paused = false) {
    group::JobRecord job;
    job.key = key;
    job.owed = {owed};
    job.overdue_after = hours(1);
    job.paused = paused;
    job.last_success = group::JobSuccess{{}, {hours(1)}, "a:1"};
    group::Object lease;
    lease.name = group::Names("shop", &kube::GroupHash).Job(key);
    lease.job = std::make_shared<const group::JobRecord>(std::move(job));
    leases_[lease.name] = kube::EncodeRecord("ns", "shop", lease);
  }

  Result<void> Write(JobHints hints, Unlisted unlisted = Unlisted::kAdd) {
    methods_.clear();
    JobTimesWrite write("ns", "shop", std::move(hints), unlisted);
    RunWrite::Step step = write.Begin();
    while (step && step->has_value()) {
      step = write.Next({Serve(step->value()), {}, {hours(2)}});
    }
    if (!step) return std::unexpected(step.error());
    return {};
  }

  Result<std::string> Serve(const RunWrite::Request& sent) {
    const auto& request = sent.request;
    methods_.push_back(request.method);
    const std::string name =
        request.target.substr(request.target.rfind('/') + 1);
    if (leases_.contains(name)) return leases_[name];
    if (name == "status") {
      const json patch = json::parse(request.body);
      EXPECT_EQ(patch["metadata"]["resourceVersion"], "7");
      tenure_.merge_patch(patch);
      if (old_crd_) tenure_["status"].erase("jobs");
    } else if (request.method == "PATCH") {
      tenure_["metadata"]["resourceVersion"] = "7";
    } else if (name != "shop.runs" || tenure_.is_null()) {
      return Fail(ErrorCode::kNotFound, "missing");
    }
    return tenure_.dump();
  }

  std::string Jobs() { return tenure_["status"]["jobs"].dump(); }

  std::map<std::string, std::string> leases_;
  json tenure_;
  bool old_crd_ = false;
  std::vector<std::string> methods_;
};

TEST_F(JobTimesWriteTest, PublishesTheRecordAndNotAnOutdatedHint) {
  Store("a", hours(5));
  ASSERT_TRUE(Write({{"a", {false, WallTime{hours(2)}}}}));
  EXPECT_EQ(Jobs(), R"([{"key":"a","overdueAt":"1970-01-01T06:00:00Z"}])");
  EXPECT_EQ(tenure_["status"]["runs"].dump(),
            R"([{"key":"a","lastSuccess":"1970-01-01T01:00:00Z"}])");
  ASSERT_TRUE(Write({{"a", {false, WallTime{hours(2)}}}}));
  EXPECT_THAT(methods_, ElementsAre("GET", "GET"));
}

TEST_F(JobTimesWriteTest, AHintThatAgreesCostsOneRead) {
  Store("a", hours(5));
  ASSERT_TRUE(Write({{"a", kChangedJob}}));
  ASSERT_TRUE(Write({{"a", {false, WallTime{hours(6)}}}}));
  EXPECT_THAT(methods_, ElementsAre("GET"));
}

TEST_F(JobTimesWriteTest, APausedJobLosesItsTimeAndAForgottenOneItsEntry) {
  Store("a", hours(5));
  Store("b", hours(5));
  ASSERT_TRUE(Write({{"a", kChangedJob}, {"b", kChangedJob}}));
  leases_.clear();
  Store("a", hours(5), /*paused=*/true);
  ASSERT_TRUE(Write({{"a", kChangedJob}, {"b", kChangedJob}}, Unlisted::kSkip));
  EXPECT_EQ(Jobs(), R"([{"key":"a"}])");
}

TEST_F(JobTimesWriteTest, AnUndecodableRecordKeepsItsTime) {
  Store("a", hours(5));
  ASSERT_TRUE(Write({{"a", kChangedJob}}));
  leases_.begin()->second = "{}";
  ASSERT_TRUE(Write({{"a", kChangedJob}}));
  EXPECT_THAT(Jobs(), HasSubstr("06:00:00Z"));
}

TEST_F(JobTimesWriteTest, AnOperatorAddsNeitherATenureNorAJob) {
  Store("a", hours(5));
  Store("b", hours(5));
  ASSERT_TRUE(Write({{"a", kChangedJob}}, Unlisted::kSkip));
  EXPECT_TRUE(tenure_.is_null());
  ASSERT_TRUE(Write({{"b", kChangedJob}}));
  ASSERT_TRUE(Write({{"a", kChangedJob}}, Unlisted::kSkip));
  EXPECT_THAT(methods_, ElementsAre("GET"));
}

TEST_F(JobTimesWriteTest, ACrdThatDropsTheFieldIsAnError) {
  old_crd_ = true;
  Store("a", hours(5));
  const Result<void> done = Write({{"a", kChangedJob}});
  ASSERT_FALSE(done);
  EXPECT_THAT(done.error().message, HasSubstr("upgrade the chart"));
}

TEST_F(JobTimesWriteTest, AFullListIsAnErrorAfterTheOthersAreWritten) {
  JobHints hints;
  for (std::size_t i = 0; i <= kMaxPublishedJobs; ++i) {
    Store(std::to_string(i), hours(5));
    hints[std::to_string(i)] = kChangedJob;
  }
  const Result<void> done = Write(hints);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(tenure_["status"]["jobs"].size(), kMaxPublishedJobs);
}

}  // namespace
}  // namespace tenure::report
