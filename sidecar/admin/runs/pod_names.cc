#include "sidecar/admin/runs/pod_names.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/status/attempts.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure::admin {
namespace {

constexpr std::size_t kLongestGeneratedName = 63;  // that Kubernetes generates
constexpr std::size_t kRandomSuffix = 5;
constexpr std::size_t kMinuteDigits = 8;
constexpr std::size_t kShortestTemplateHash = 7;
// A monthly CronJob that is resumed makes up for its last firing.
constexpr std::chrono::days kLatestRun{35};

// "" if the name has no dash.
std::string_view LastPart(std::string_view name) {
  const std::size_t dash = name.rfind('-');
  return dash == std::string_view::npos ? "" : name.substr(dash + 1);
}

bool EndsInNumber(std::string_view name) {
  const std::string_view last = LastPart(name);
  return !last.empty() && std::ranges::all_of(last, IsDigit);
}

std::string_view WithoutLastPart(std::string_view name) {
  return name.substr(0, name.rfind('-'));
}

// "" unless Kubernetes has generated the name.
std::string_view PrefixOfPod(std::string_view pod) {
  if (LastPart(pod).size() == kRandomSuffix) return WithoutLastPart(pod);
  return pod.size() == kLongestGeneratedName
             ? pod.substr(0, pod.size() - kRandomSuffix)
             : "";
}

std::optional<ScheduledJob> ReadJobName(std::string_view job, bool cut) {
  const std::string digits(LastPart(job));
  if (!EndsInNumber(job) || digits.size() > kMinuteDigits ||
      (digits.size() < kMinuteDigits && !cut)) {
    return std::nullopt;
  }
  const auto minute = [&digits](char fill) {
    const std::string whole =
        digits + std::string(kMinuteDigits - digits.size(), fill);
    return WallTime{
        std::chrono::minutes(ReadNumber<std::int64_t>(whole).value_or(0))};
  };
  return ScheduledJob{std::string(WithoutLastPart(job)), minute('0'),
                      minute('9')};
}

}  // namespace

PodKind KindOfPod(std::string_view pod) {
  const std::string_view prefix = PrefixOfPod(pod);
  if (prefix.empty()) {
    return EndsInNumber(pod) ? PodKind::kReplica : PodKind::kOther;
  }
  // Kubernetes writes the ten digits of a template's hash with these.
  const std::string_view hash = LastPart(prefix);
  return hash.size() >= kShortestTemplateHash &&
                 hash.find_first_not_of("456789bcdf") == std::string_view::npos
             ? PodKind::kReplica
             : PodKind::kJob;
}

std::vector<std::string> JobNamesOfPod(std::string_view pod) {
  const std::string_view prefix = PrefixOfPod(pod);
  std::vector<std::string> names{std::string(prefix)};
  if (EndsInNumber(prefix)) names.emplace_back(WithoutLastPart(prefix));
  return names;
}

std::string CutJobName(std::string_view pod) {
  if (pod.size() != kLongestGeneratedName) return "";
  const std::string_view prefix = PrefixOfPod(pod);
  // The index is never cut, and keeps its dashes.
  const bool indexed = LastPart(pod).size() == kRandomSuffix &&
                       EndsInNumber(prefix) &&
                       LastPart(prefix).size() < kMinuteDigits;
  return std::string(indexed ? WithoutLastPart(prefix) : prefix);
}

bool ScheduledJob::IsNear(WallTime time) const {
  return earliest.since_epoch <= time.since_epoch + status::kMostClockSkew &&
         time.since_epoch - latest.since_epoch <= kLatestRun;
}

std::optional<ScheduledJob> ScheduledJobOf(std::string_view pod,
                                           std::string_view id) {
  if (KindOfPod(pod) != PodKind::kJob) return std::nullopt;
  const std::string cut = CutJobName(pod);
  const std::string whole = JobNameOfId(id);
  if (!cut.empty() && whole.starts_with(cut)) {
    return ReadJobName(whole, /*cut=*/false);
  }
  if (auto job = ReadJobName(cut, /*cut=*/true)) return job;
  std::vector<std::string> names = JobNamesOfPod(pod);
  names.push_back(whole);
  for (const std::string& name : names) {
    if (auto job = ReadJobName(name, /*cut=*/false)) return job;
  }
  return std::nullopt;
}

}  // namespace tenure::admin
