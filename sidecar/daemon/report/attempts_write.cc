#include "sidecar/daemon/report/attempts_write.h"

#include <algorithm>
#include <chrono>
#include <expected>
#include <nlohmann/json.hpp>
#include <optional>

#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/kubernetes/kube/attempts_codec.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/http/json.h"

namespace tenure::report {
namespace {

using nlohmann::json;

// This leaves a holder time to read and renew, even if it is busy.
constexpr Duration kLeastGap = std::chrono::milliseconds(100);

// Returns `lease` with the attempts that are still open, or nothing if none is.
std::optional<std::string> WithAttempts(const std::string& lease,
                                        status::Attempts added) {
  status::DropSettled(kube::DecodeLease(lease).runs, &added);
  const group::RunRecords by_key = kube::DecodeGroupObject(lease).runs;
  status::DropSettled(kube::RecordedRunsOf(by_key.rows), &added);
  std::erase_if(added, [&by_key](const status::Attempt& one) {
    return group::FindDigest(by_key.earlier, one.key, one.id).has_value();
  });
  if (added.empty()) return std::nullopt;
  json object = http::JsonOrNull(kube::WithoutManagedFields(lease));
  json& annotations = object["metadata"]["annotations"];
  status::Attempts all = kube::AttemptsIn(annotations);
  for (const status::Attempt& one : added) status::AddAttempt(one, &all);
  kube::SetAttempts(all, &annotations);
  return http::JsonText(object);
}

}  // namespace

AttemptsWrite::Request AttemptsWrite::Begin() {
  sent_ = Sent::kRead;
  return Read(Duration{0});
}

AttemptsWrite::Step AttemptsWrite::Next(const Response& response) {
  if (!response.body) {
    const bool missing = sent_ == Sent::kRead &&
                         response.body.error().code == ErrorCode::kNotFound;
    if (missing && !group_.empty()) return Create();
    return std::unexpected(response.body.error());
  }
  if (sent_ == Sent::kWrite) return std::nullopt;
  if (sent_ == Sent::kDryRun) return OnDryRun(response.round_trip);
  return OnRead(*response.body);
}

std::string AttemptsWrite::Path() const {
  return kube::LeasesPath(name_space_) + "/" + lease_;
}

AttemptsWrite::Request AttemptsWrite::Read(Duration delay) const {
  return {"read lease " + lease_, {"GET", Path(), ""}, delay};
}

AttemptsWrite::Request AttemptsWrite::Create() {
  sent_ = Sent::kWrite;
  group::Object empty;
  empty.name = lease_;
  const auto created =
      WithAttempts(kube::EncodeRecord(name_space_, group_, empty), added_);
  return {"create lease " + lease_,
          {"POST", kube::LeasesPath(name_space_), created.value_or("")}};
}

AttemptsWrite::Step AttemptsWrite::OnRead(const std::string& body) {
  LeaseRecord record = kube::DecodeLease(body);
  if (!record.unreadable.empty()) {
    return Fail(ErrorCode::kRefused,
                "cannot read lease " + lease_ + ": " + record.unreadable);
  }
  if (sent_ == Sent::kSecondRead && record.attempts != first_read_.attempts) {
    return Fail(ErrorCode::kConflict, "lease " + lease_ + " has new attempts");
  }
  std::optional<std::string> changed = WithAttempts(record.document, added_);
  if (!changed) return std::nullopt;
  const bool dry_run = sent_ == Sent::kRead && !record.holder.empty();
  sent_ = dry_run ? Sent::kDryRun : Sent::kWrite;
  if (dry_run) first_read_ = std::move(record);
  return Request{
      "update lease " + lease_,
      {"PUT", Path() + (dry_run ? "?dryRun=All" : ""), *std::move(changed)}};
}

AttemptsWrite::Step AttemptsWrite::OnDryRun(Duration round_trip) {
  // A standby's request for the lease has the same limit.
  if (round_trip * 16 >
      std::chrono::seconds(first_read_.duration_seconds.value_or(0))) {
    return Fail(ErrorCode::kUnavailable,
                "a write of lease " + lease_ + " takes " +
                    ShortTimeText(round_trip) +
                    ", so another one could delay its renewal");
  }
  sent_ = Sent::kSecondRead;
  return Read(std::max(round_trip * 3, kLeastGap));
}

}  // namespace tenure::report
