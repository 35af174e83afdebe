#include "sidecar/core/authority/policy/retry_schedule.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <utility>

#include "sidecar/core/authority/policy/trial_times.h"
#include "sidecar/support/base/deadline.h"

namespace tenure {
namespace {

using std::chrono::seconds;

// How long the old leader is healthy before each retry.
constexpr std::array<Duration, 3> kRetryAfter{seconds(30), seconds(90),
                                              seconds(240)};
constexpr int kRetries = kRetryAfter.size();
// The kubelet's back-off after the fourth exit of a container is 40 s.
constexpr Duration kRestartTakes = seconds(50);

}  // namespace

RetrySchedule::RetrySchedule(std::string revision, Duration proof,
                             Duration stated_timeout)
    : revision_(std::move(revision)),
      proof_(proof),
      longest_wait_(std::max<Duration>(stated_timeout, kDefaultTrialTimeout)) {}

void RetrySchedule::OnRecord(const StoredRevisions& stored,
                             const Instant& now) {
  if (stored.retries && stored.retries->revision == revision_)
    used_ = std::clamp(stored.retries->used, used_, kRetries);
  if (!stored.leader) return;
  if (stored.leader->revision == revision_) {
    waits_since_ = healthy_since_ = std::nullopt;
    return;
  }
  if (!waits_since_) waits_since_ = now;
  if (!healthy_since_ && stored.leader->healthy) healthy_since_ = now;
}

void RetrySchedule::OnTrial(bool is_retry, StoredRevisions* next) const {
  const int used = used_ + (is_retry ? 1 : 0);
  next->retries.reset();
  if (used > 0) next->retries = {revision_, used};
}

void RetrySchedule::OnLastAttempt(StoredRevisions* next) const {
  next->retries = {revision_, kRetries};
}

Duration RetrySchedule::DueIn(const StoredRevisions::Leader& leader,
                              bool is_newer, const Instant& now) const {
  if (used_ == kRetries || !waits_since_ ||
      leader.state == RevisionState::kTrial) {
    return Duration::max();
  }
  const Duration latest = Deadline{*waits_since_, longest_wait_}.Remaining(now);
  if (is_newer || !healthy_since_) return latest;
  const Duration after = kRetryAfter[static_cast<std::size_t>(used_)] - proof_;
  return std::min(latest, Deadline{*healthy_since_, after}.Remaining(now));
}

bool RetrySchedule::LastIsWithin(Duration due_in) const {
  return used_ == kRetries - 1 && due_in <= kRestartTakes;
}

}  // namespace tenure
