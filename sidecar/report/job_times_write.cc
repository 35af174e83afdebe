#include "sidecar/report/job_times_write.h"

#include <algorithm>
#include <chrono>
#include <expected>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/base/error.h"
#include "sidecar/base/rfc3339.h"
#include "sidecar/group/api.h"
#include "sidecar/group/job_record.h"
#include "sidecar/group/names.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/group_codec.h"
#include "sidecar/kube/lease_request.h"
#include "sidecar/report/documents.h"
#include "sidecar/report/run_times_write.h"

namespace tenure::report {
namespace {

using nlohmann::json;

// The Tenure resource has whole seconds.
std::optional<WallTime> AsPublished(std::optional<WallTime> time) {
  if (!time) return std::nullopt;
  return WallTime{std::chrono::floor<std::chrono::seconds>(time->since_epoch)};
}

status::RunTimes LastResultsOf(const group::JobRecord& job) {
  status::RunTimes times{job.key, std::nullopt, std::nullopt};
  const auto newest = [&job](group::JobResult::Outcome outcome) {
    const auto found =
        std::ranges::find(job.results, outcome, &group::JobResult::outcome);
    return found == job.results.end() ? std::nullopt
                                      : AsPublished(found->ended);
  };
  times.success = newest(group::JobResult::Outcome::kSucceeded);
  times.failure = newest(group::JobResult::Outcome::kFailed);
  if (!times.success && job.last_success) {
    times.success = AsPublished(job.last_success->ended);
  }
  return times;
}

}  // namespace

JobTimesWrite::JobTimesWrite(std::string name_space, std::string group,
                             JobHints hints, Unlisted unlisted)
    : name_space_(std::move(name_space)),
      group_(std::move(group)),
      name_(group_ + ".runs"),
      hints_(std::move(hints)),
      unlisted_(unlisted) {}

RunWrite::Request JobTimesWrite::Begin() {
  sent_ = Sent::kReadTenure;
  return {"read tenure " + name_, {"GET", TenurePath(name_space_, name_), ""}};
}

RunWrite::Step JobTimesWrite::Next(const Response& response) {
  const bool missing =
      !response.body && response.body.error().code == ErrorCode::kNotFound;
  if (missing && sent_ == Sent::kReadTenure) {
    if (unlisted_ == Unlisted::kSkip) return std::nullopt;
    sent_ = Sent::kCreate;
    return TenureCreation(name_space_, name_);
  }
  if (missing && sent_ == Sent::kReadRecord) {
    overdue_.erase(unread_.back());
  } else if (!response.body) {
    return std::unexpected(response.body.error());
  } else if (sent_ == Sent::kPatch) {
    // The API server drops an unknown field without an error.
    if (OverdueTimesIn(*response.body) == overdue_) return Finish();
    return Fail(ErrorCode::kRefused,
                "the Tenure CRD lacks status.jobs, so no alert covers "
                "scheduled jobs; upgrade the chart, or apply crds/");
  } else if (sent_ == Sent::kReadRecord) {
    OnRecord(unread_.back(), *response.body);
  } else {
    OnTenure(*response.body);
  }
  if (sent_ == Sent::kReadRecord) unread_.pop_back();
  return ReadOrPatch(response.received);
}

JobTimesWrite::OverdueTimes JobTimesWrite::OverdueTimesIn(
    const std::string& tenure) {
  const json document = http::JsonOrNull(tenure);
  OverdueTimes times;
  for (const json& one :
       http::Member(http::Member(document, "status"), "jobs")) {
    times[http::TextMember(one, "key")] = kube::TimeIn(one, "overdueAt");
  }
  return times;
}

void JobTimesWrite::OnTenure(const std::string& body) {
  tenure_ = body;
  overdue_ = OverdueTimesIn(body);
  results_.clear();
  left_out_ = 0;
  unread_.clear();
  for (const auto& [key, hint] : hints_) {
    const auto listed = overdue_.find(key);
    const bool doubtful =
        listed == overdue_.end()
            ? unlisted_ == Unlisted::kAdd
            : hint.changed || listed->second != AsPublished(hint.overdue);
    if (doubtful) unread_.push_back(key);
  }
}

void JobTimesWrite::OnRecord(const std::string& key, const std::string& body) {
  const group::Object lease = kube::DecodeGroupObject(body);
  // A job whose record cannot be decoded does not run, so its time stays.
  if (lease.job == nullptr) return;
  if (!overdue_.contains(key) && overdue_.size() >= kMaxPublishedJobs) {
    ++left_out_;
    return;
  }
  overdue_[key] = AsPublished(group::OverdueAt(*lease.job));
  status::RunTimes times = LastResultsOf(*lease.job);
  if (times.success || times.failure) results_.push_back(std::move(times));
}

RunWrite::Step JobTimesWrite::ReadOrPatch(WallTime now) {
  if (!unread_.empty()) {
    sent_ = Sent::kReadRecord;
    const std::string lease =
        group::Names(group_, &kube::GroupHash).Job(unread_.back());
    return Request{"read lease " + lease,
                   {"GET", kube::LeasesPath(name_space_) + "/" + lease, ""}};
  }
  const json tenure = http::JsonOrNull(tenure_);
  json fields = ChangedRunTimes(tenure, results_, now);
  if (overdue_ != OverdueTimesIn(tenure_)) {
    json& jobs = fields["jobs"] = json::array();
    for (const auto& [key, time] : overdue_) {
      json& entry = jobs.emplace_back(json{{"key", key}});
      if (time) entry["overdueAt"] = FormatSecondsTime(*time);
    }
  }
  if (fields.empty()) return Finish();
  sent_ = Sent::kPatch;
  return StatusPatch(name_space_, name_, tenure, fields);
}

RunWrite::Step JobTimesWrite::Finish() const {
  if (left_out_ == 0) return std::nullopt;
  return Fail(ErrorCode::kInvalidArgument,
              "the Tenure " + name_ + " lists " +
                  std::to_string(kMaxPublishedJobs) +
                  " jobs, and no alert covers further ones; forget unused "
                  "jobs, or split the group");
}

}  // namespace tenure::report
