#include "sidecar/exec/lease/job_record.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"

namespace tenure::exec {
namespace {

constexpr WallTime kEnded{std::chrono::years{56}};

std::string Done(const std::string& id, const std::string& pod) {
  return id + " " + FormatMicroTime(kEnded) + " " + pod + " 0";
}

JobRun Job(const std::string& name, const std::string& index = "") {
  return {.name = name, .uid = "u2", .index = index, .started = kEnded};
}

TEST(JudgeJobRecord, ARecordIsAmbiguousForADay) {
  JobRun job = Job("seed");
  job.started.since_epoch += std::chrono::hours(23);
  EXPECT_EQ(JudgeJobRecord(job, "seed-bbbbb", {Done("seed", "seed-aaaaa")}),
            JobRecord::kAmbiguous);
  job.started.since_epoch += std::chrono::hours(1);
  EXPECT_EQ(JudgeJobRecord(job, "seed-bbbbb", {Done("seed", "seed-aaaaa")}),
            JobRecord::kOfAnotherRun);
}

TEST(JudgeJobRecord, ALaterJobOfTheSameNameShowsThatTheRecordIsOlder) {
  const std::string record = Done("seed", "seed-aaaaa");
  const std::string other = Done("seed:u1", "seed-bbbbb");
  EXPECT_EQ(JudgeJobRecord(Job("seed"), "seed-ccccc", {other, record}),
            JobRecord::kOfAnotherRun);
  EXPECT_EQ(JudgeJobRecord(Job("seed"), "seed-ccccc", {record, other}),
            JobRecord::kAmbiguous);
}

TEST(JudgeJobRecord, AnotherIndexOfThisJobIsNoLaterJob) {
  EXPECT_EQ(JudgeJobRecord(Job("seed", "1"), "seed-1-ccccc",
                           {Done("seed:u2:0", "seed-0-bbbbb"),
                            Done("seed", "seed-1-aaaaa")}),
            JobRecord::kAmbiguous);
}

TEST(JudgeJobRecord, AHostNameDoesNotIdentifyAJob) {
  EXPECT_EQ(JudgeJobRecord(Job("seed"), "agent", {Done("seed", "agent")}),
            JobRecord::kAmbiguous);
  EXPECT_EQ(
      JudgeJobRecord(Job("seed", "1"), "seed-1", {Done("seed", "seed-1")}),
      JobRecord::kAmbiguous);
}

TEST(JudgeJobRecord, ALongNameIsShortenedInThePodsName) {
  const std::string name(63, 'n');
  const std::string plain = name.substr(0, 58) + "aaaaa";
  EXPECT_EQ(JudgeJobRecord(Job(name), plain, {Done(name, plain)}),
            JobRecord::kOfThisRun);
  const std::string indexed = name.substr(0, 54) + "-12-aaaaa";
  EXPECT_EQ(JudgeJobRecord(Job(name, "12"), indexed, {Done(name, indexed)}),
            JobRecord::kOfThisRun);
}

TEST(JudgeJobRecord, AFailedRunIsRepeated) {
  const std::string failed =
      "seed " + FormatMicroTime(kEnded) + " seed-aaaaa 1";
  EXPECT_EQ(JudgeJobRecord(Job("seed"), "seed-aaaaa", {failed}),
            JobRecord::kOfAnotherRun);
}

}  // namespace
}  // namespace tenure::exec
