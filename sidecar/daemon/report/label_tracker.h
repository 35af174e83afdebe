// LabelTracker decides which patch of the label tenure.dev/role comes next. A
// holder labels its own pod while it serves. From the acquisition on, it marks
// its predecessor as a standby, because a pod on a dead node cannot do that.
//
// A patch may be applied long after its sender gave up. Two rules keep such a
// "standby" from hitting the present holder:
//
// 1. Each "standby" is conditional on a resourceVersion from before its pod's
//    next term. A dry run reads that version, since the Role has no `get`.
// 2. Before each term's "holder", a pod has its own "standby" confirmed. So the
//    "holder" changes the pod, and every earlier version is void.
//
// Thread safety: one thread at a time. It does no I/O; time is an argument.
// REQUIRES: at most one patch is in flight.
#ifndef TENURE_REPORT_LABEL_TRACKER_H_
#define TENURE_REPORT_LABEL_TRACKER_H_

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {

// NOLINTBEGIN(readability-redundant-member-init)
struct LabelPatch {
  std::string pod{};
  std::string predecessor_uid{};  // empty for the sidecar's own pod
  bool holder = false;
  bool dry_run = false;
  std::string version{};  // the resourceVersion to match; empty matches any
  Deadline not_before{};
};
// NOLINTEND(readability-redundant-member-init)

class LabelTracker {
 public:
  // kube-proxy applies one change a second. In a handover, the old label stays
  // this long, so that the label of a successor that starts fast is that
  // change.
  static constexpr Duration kSuccessorFirst = std::chrono::milliseconds(500);
  // A holder repeats its label, in case somebody has removed it.
  static constexpr Duration kRepeat = std::chrono::minutes(1);
  // It does so sooner while a patch has failed or is pending.
  static constexpr Duration kRetry = std::chrono::seconds(8);
  // The kubelet's status updates cause conflicts. This many in a row are
  // retried without a pause.
  static constexpr int kQuickRetries = 3;

  // `single_holder` is false with slots or several leases, where a predecessor
  // may still be a holder.
  LabelTracker(std::string pod, bool single_holder)
      : pod_(std::move(pod)), single_holder_(single_holder) {}

  // The Lease names `identity`, which may be empty or this sidecar's own.
  void OnHolderSeen(std::string_view identity);
  void OnAcquired(const Instant& now);
  // See AuthoritySnapshot::serves.
  void OnServing(bool serves, const Instant& now);
  // This sidecar holds no lease any more.
  void OnEnded(bool released, const Instant& now);
  // A standby wants another response, to see its pod.
  void RepeatStandby(const Deadline& at) { standby_due_ = at; }
  // Returns whether the label is due again.
  bool OnRenewal(const Instant& now);

  std::optional<LabelPatch> Next() const;

  // `status` is that of HTTP, or 0. `version` is the pod's in the response, and
  // `held` says whether the lease was certainly held after the response came.
  // Returns the status by which to pace the next patch: 200 for no pause.
  int OnResponse(const LabelPatch& patch, int status, std::string version,
                 bool held);

  bool holds() const { return holds_; }
  // Returns whether the pod is still labelled "holder" because a patch failed.
  bool stale() const { return stale_; }

 private:
  int OnOwnResponse(const LabelPatch& patch, int status, std::string version);
  int OnPredecessorResponse(const LabelPatch& patch, int status,
                            std::string version, bool held);
  void Prepare(LabelPatch patch, std::string version);

  const std::string pod_;
  const bool single_holder_;
  bool holds_ = false;
  bool serves_ = true;
  Deadline predecessor_due_;  // while this holder does not serve

  // The patches that are due, in their order. An earlier sidecar of this pod
  // may have left "holder".
  std::optional<Deadline> standby_due_ = Deadline{};
  bool holder_due_ = false;
  std::optional<LabelPatch> predecessor_;

  std::optional<LabelPatch> prepared_;  // by the last response, to a dry run
  Instant holder_due_at_;
  int conflicts_ = 0;             // since a patch was last applied
  bool labelled_holder_ = false;  // by the last patch that was applied
  bool accepted_ = false;         // the last patch of this pod
  bool stale_ = false;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_LABEL_TRACKER_H_
