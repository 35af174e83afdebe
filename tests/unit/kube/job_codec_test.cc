#include "sidecar/kubernetes/kube/job_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/options.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/prng.h"

namespace tenure::kube {
namespace {

using group::JobRecord;
using group::JobResult;

// Sets every field, each to a value of its own.
JobRecord RandomJob(std::uint64_t seed) {
  Prng random(seed);
  const auto time = [&] {
    return WallTime{std::chrono::seconds(random.Below(4'000'000'000)) +
                    std::chrono::microseconds(random.Below(2))};
  };
  const auto text = [&] { return "\"é\n" + std::to_string(random.Next()); };
  const auto count = [&] { return static_cast<int>(random.Below(100)); };
  const auto flag = [&] { return random.Below(2) == 0; };
  JobRecord job;
  job.key = text();
  job.schedule = text();
  job.zone = text();
  job.since = time();
  job.stored_by = text();
  job.overdue_after = std::chrono::milliseconds(random.Below(1'000'000'000));
  if (flag()) job.unattended_after = std::chrono::milliseconds(count());
  if (flag()) job.start_error = text();
  job.mark = time();
  job.next = time();
  job.owed = time();
  job.paused = flag();
  if (flag()) job.requested = time();
  if (flag()) {
    job.current = {time(),  flag(), time(), 100 + count(),
                   count(), text(), time(), time()};
    if (flag()) job.current->fails_at = time();
  }
  if (flag()) job.last_success = {time(), time(), text()};
  job.results.resize(random.Below(group::kMaxJobResults + 1));
  for (JobResult& result : job.results) {
    result.outcome = static_cast<JobResult::Outcome>(random.Below(4));
    result.scheduled = time();
    result.manual = flag();
    if (result.outcome == JobResult::Outcome::kMissed) {
      result.first_missed = time();
      result.missed = count();
      continue;
    }
    result.attempt = count();
    result.holder = text();
    result.started = time();
    result.ended = time();
    result.code = count();
    result.error = flag() ? text() : "";
  }
  if (flag()) {
    job.unfinished = {time(),  true, time(), 100 + count(),
                      count(), "",   time(), time()};
  }
  return job;
}

JobRecord FailingJob(const std::string& holder, const std::string& error) {
  JobRecord job = RandomJob(1);
  job.results.assign(group::kMaxJobResults, {});
  std::int32_t attempt = 100;
  for (JobResult& result : job.results) {
    result.outcome = JobResult::Outcome::kFailed;
    result.attempt = --attempt;
    result.holder = holder;
    result.error = error;
  }
  return job;
}

JobRecord Stored(const JobRecord& job) {
  const std::string text = EncodeJob(job);
  EXPECT_LE(text.size(), kMaxJobBytes);
  return DecodeJob(text).value_or(JobRecord{});
}

constexpr char kStoredJob[] = R"({
  "key": "billing", "schedule": "0 2 * * *", "timeZone": "UTC",
  "since": "2027-01-01T00:00:00.000001Z", "overdueAfterMs": 3600000,
  "mark": "2027-01-02T02:00:00Z", "next": "2027-01-03T02:00:00Z",
  "owed": "2027-01-01T02:00:00Z", "paused": true,
  "requested": "2027-01-02T03:00:00Z",
  "current": {
    "scheduled": "2027-01-02T02:00:00Z", "manual": false, "attempts": 2,
    "until": "2027-01-03T02:00:00Z", "failures": 1, "holder": "b",
    "started": "2027-01-02T02:01:00Z", "retryAt": "2027-01-02T02:00:35Z"},
  "lastSuccess": {
    "scheduled": "2026-12-31T02:00:00Z", "ended": "2026-12-31T02:00:09Z",
    "holder": "a"},
  "results": [
    {"outcome": "failed", "scheduled": "2027-01-02T02:00:00Z", "attempt": 1,
     "holder": "a", "started": "2027-01-02T02:00:00Z", "code": 3,
     "ended": "2027-01-02T02:00:05Z", "error": "disk full"},
    {"outcome": "missed", "scheduled": "2027-01-01T02:00:00Z", "missed": 1,
     "firstMissed": "2027-01-01T02:00:00Z"}]})";

std::optional<JobRecord> Edited(const char* path, nlohmann::json value) {
  nlohmann::json json = nlohmann::json::parse(kStoredJob);
  json[nlohmann::json::json_pointer(path)] = std::move(value);
  return DecodeJob(json.dump());
}

TEST(JobCodec, TheStoredFormatIsReadAndWrittenWhole) {
  const JobRecord job = DecodeJob(kStoredJob).value_or(JobRecord{});
  EXPECT_EQ(nlohmann::json::parse(EncodeJob(job)),
            nlohmann::json::parse(kStoredJob));
}

TEST(JobCodec, RandomRecordsSurvive) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    ASSERT_EQ(Stored(RandomJob(seed)), RandomJob(seed)) << "seed " << seed;
  }
}

TEST(JobCodec, TheOldestErrorTextsAreLeftOutFirst) {
  const std::string error(group::kMaxJobErrorBytes, '\x01');
  const JobRecord stored = Stored(FailingJob("pod", error));
  ASSERT_EQ(stored.results.size(), group::kMaxJobResults);
  EXPECT_EQ(stored.results[0].error, error);
  EXPECT_EQ(stored.results[1].error, error);
  EXPECT_EQ(stored.results.back().error, "");
}

TEST(JobCodec, TheLargestRecordKeepsItsNewestResult) {
  const std::string holder(400, 'p');
  JobRecord job =
      FailingJob(holder, std::string(group::kMaxJobErrorBytes, '\x01'));
  job.key.assign(group::kMaxKeyBytes, '\x01');
  job.schedule.assign(200, '1');
  job.current = {{}, true, {}, 1, 0, holder, {}, {}};
  job.last_success = {{}, {}, holder};
  JobRecord stored = Stored(job);
  ASSERT_FALSE(stored.results.empty());
  EXPECT_LT(stored.results.size(), job.results.size());
  stored.results.resize(1);
  job.results.resize(1);
  EXPECT_EQ(stored, job);
}

TEST(JobCodec, InvalidUtf8InAnErrorIsReplaced) {
  const JobRecord stored = Stored(FailingJob("pod", "caf\xc3"));
  ASSERT_FALSE(stored.results.empty());
  EXPECT_EQ(stored.results[0].error, "caf\ufffd");
}

TEST(JobCodec, AWrongFieldMakesTheRecordUnreadable) {
  for (const char* text : {"", "{}", "[]", "null", "{\"key\":"}) {
    EXPECT_FALSE(DecodeJob(text)) << text;
  }
  EXPECT_FALSE(Edited("/mark", "yesterday"));
  EXPECT_FALSE(Edited("/next", nullptr));
  EXPECT_FALSE(Edited("/paused", "true"));
  EXPECT_FALSE(Edited("/overdueAfterMs", -1));
  EXPECT_FALSE(Edited("/current", 7));
  EXPECT_FALSE(Edited("/current/failures", 2));
  EXPECT_FALSE(Edited("/current/attempts", std::int64_t{1} << 32));
  EXPECT_FALSE(Edited("/results", "none"));
  EXPECT_FALSE(Edited("/key", std::string(kMaxJobBytes, 'k')));
}

TEST(JobCodec, UnknownFieldsAndUnreadableResultsAreIgnored) {
  JobRecord job = DecodeJob(kStoredJob).value_or(JobRecord{});
  ASSERT_EQ(job.results.size(), 2);
  EXPECT_EQ(Edited("/later", 1), job);
  job.results.pop_back();
  EXPECT_EQ(Edited("/results/1/outcome", "postponed"), job);
}

TEST(JobCodec, OnlyTheNewestResultsAreRead) {
  const auto row = nlohmann::json::parse(kStoredJob)["results"][1];
  const auto job = Edited("/results", nlohmann::json(std::size_t{20}, row));
  EXPECT_THAT(job.value_or(JobRecord{}).results,
              testing::SizeIs(group::kMaxJobResults));
}

}  // namespace
}  // namespace tenure::kube
