#include "sidecar/daemon/report/label_tracker.h"

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/support/http/status_codes.h"

namespace tenure::report {
namespace {

// Returns "UID" of "POD_UID_RANDOM", and "" for another elector's identity.
std::string_view PodUidOf(std::string_view identity) {
  identity = identity.substr(0, identity.rfind('_'));
  const std::string_view::size_type separator = identity.rfind('_');
  if (separator == std::string_view::npos) return "";
  return identity.substr(separator + 1);
}

bool SamePod(const LabelPatch& a, const LabelPatch& b) {
  return a.pod == b.pod && a.predecessor_uid == b.predecessor_uid;
}

}  // namespace

void LabelTracker::OnHolderSeen(std::string_view identity) {
  const std::string_view pod = PodOf(identity);
  const std::string_view uid = PodUidOf(identity);
  if (!single_holder_ || pod.empty() || pod == pod_ || uid.empty()) return;
  predecessor_ = {.pod = std::string(pod),
                  .predecessor_uid = std::string(uid),
                  .dry_run = true};
}

void LabelTracker::OnAcquired(const Instant& now) {
  if (std::exchange(holds_, true)) return;
  if (standby_due_) standby_due_ = Deadline{};
  holder_due_ = serves_;
  holder_due_at_ = now;
  predecessor_due_ = {now, kSuccessorFirst};
  stale_ = false;
}

void LabelTracker::OnServing(bool serves, const Instant& now) {
  if (std::exchange(serves_, serves) == serves || !holds_) return;
  holder_due_ = serves;
  holder_due_at_ = now;
  if (!serves) standby_due_ = {now, kSuccessorFirst};
  if (serves && standby_due_) standby_due_ = Deadline{};
}

void LabelTracker::OnEnded(bool released, const Instant& now) {
  if (!std::exchange(holds_, false)) return;
  standby_due_ = {now,
                  released && single_holder_ ? kSuccessorFirst : Duration{0}};
  holder_due_ = false;
}

bool LabelTracker::OnRenewal(const Instant& now) {
  const Duration interval = accepted_ && !Next() ? kRepeat : kRetry;
  if (!holds_ || LongestElapsed(holder_due_at_, now) < interval) return false;
  holder_due_ = serves_;
  holder_due_at_ = now;
  return true;
}

std::optional<LabelPatch> LabelTracker::Next() const {
  std::optional<LabelPatch> next;
  if (standby_due_) {
    next = {.pod = pod_, .dry_run = true, .not_before = *standby_due_};
  } else if (holder_due_) {
    return LabelPatch{.pod = pod_, .holder = true};
  } else if (holds_) {
    next = predecessor_;
  }
  if (!next || !prepared_ || !SamePod(*next, *prepared_)) return next;
  next = prepared_;
  if (!standby_due_ && !serves_) next->not_before = predecessor_due_;
  return next;
}

int LabelTracker::OnResponse(const LabelPatch& patch, int status,
                             std::string version, bool held) {
  prepared_.reset();
  if (status == 409) {
    if (conflicts_ == kQuickRetries) return status;
    ++conflicts_;
    return 200;
  }
  if (status / 100 == 2 && !patch.dry_run) conflicts_ = 0;
  return patch.predecessor_uid.empty()
             ? OnOwnResponse(patch, status, std::move(version))
             : OnPredecessorResponse(patch, status, std::move(version), held);
}

int LabelTracker::OnOwnResponse(const LabelPatch& patch, int status,
                                std::string version) {
  const bool again = http::MayPass(status) || status == 403 || status == 404;
  const bool accepted = status / 100 == 2;
  if (!again && patch.dry_run) {
    // If the cluster rejects dry runs, the label still has to go.
    Prepare(patch, accepted ? std::move(version) : "");
    return status;
  }
  accepted_ = accepted;
  if (accepted) labelled_holder_ = patch.holder;
  stale_ = labelled_holder_ && !holds_ && !patch.holder;
  if (again) return status;
  if (!patch.holder) standby_due_.reset();
  holder_due_ = holds_ && serves_ && !patch.holder;
  return status;
}

int LabelTracker::OnPredecessorResponse(const LabelPatch& patch, int status,
                                        std::string version, bool held) {
  if (http::MayPass(status)) return status;
  if (patch.dry_run && status / 100 == 2 && !version.empty()) {
    // Without the lease, the version may be from the predecessor's next term.
    if (!held) return 0;
    Prepare(patch, std::move(version));
    return 200;
  }
  // It is marked, gone, replaced or no holder, or a policy protects it.
  if (predecessor_ && SamePod(*predecessor_, patch)) predecessor_.reset();
  return 200;
}

void LabelTracker::Prepare(LabelPatch patch, std::string version) {
  patch.dry_run = false;
  patch.version = std::move(version);
  prepared_ = std::move(patch);
}

}  // namespace tenure::report
