// Notes: what a standby writes on a Lease that it does not hold. A note makes
// or withdraws a request, edits the queue or the revisions, or says how long
// the holder has been silent. A dry run of a note tests the permissions and
// measures writes.
//
// Each note makes the holder's next renewal conflict, so notes are paced to
// cost no holder its term.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_NOTES_H_
#define TENURE_AUTHORITY_POLICY_NOTES_H_

#include <optional>
#include <string>

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/pacer.h"
#include "sidecar/core/authority/policy/response.h"
#include "sidecar/core/authority/policy/trials.h"
#include "sidecar/core/authority/policy/turns.h"
#include "sidecar/support/base/deadline.h"

namespace tenure {

class Notes {
 public:
  Notes(const LeaseKernel& kernel, const Pacer& pacer, const Trials& trials,
        Turns* turns)
      : kernel_(kernel), pacer_(pacer), trials_(trials), turns_(*turns) {}

  void OnEffects(const Effects& effects);
  // Returns whether a note has conflicted, and so needs a newer record.
  bool OnResponse(const Response& response);
  void OnShutdown() { request_after_ = Deadline{}; }

  // The next note or dry run. `writes_in_doubt`: they were denied or never
  // tried.
  NextRequest Next(const Instant& now, bool writes_in_doubt) const;
  // After SIGTERM, a standby withdraws its request, leaves the queue, and notes
  // the silence of an overdue holder. It exits when nothing is left to send.
  NextRequest NextBeforeExit(const Instant& now) const;
  Duration DryRunIn(const Instant& now) const {
    return dry_run_after_.Remaining(now);
  }
  // How long reads are postponed, so that a slow note can follow the next
  // renewal.
  Duration AwaitsRenewalFor(const Instant& now) const;

  // The annotations of a note or dry run that is sent now. `polls`: this pod
  // has no watch.
  Annotations Start(RequestKind kind, bool polls);
  // The same for tenure.dev/revisions.
  std::optional<std::string> Revisions(RequestKind kind) const;
  Duration TimeoutFor(RequestKind kind) const;

 private:
  bool RequestIsDue(const Instant& now) const;
  Duration QueueEditIn(const Instant& now) const;
  Duration RevisionsEditIn(const Instant& now) const;
  bool SilenceIsDue(const Instant& now) const;
  bool AreSlow() const { return IsSlowWrite(dry_run_took_, pacer_.times()); }
  bool HolderCanAfford(const Instant& now) const;
  bool Fits(const Instant& now) const;
  void OnConflict(const SentRequest& note);

  const LeaseKernel& kernel_;
  const Pacer& pacer_;
  const Trials& trials_;
  Turns& turns_;
  Deadline request_after_;
  Deadline dry_run_after_;
  Instant dry_run_answered_;
  Duration dry_run_took_ = Duration::max();
  std::string conflicted_on_;   // a resource version
  Duration conflicted_for_{0};  // since the holder or a note changed
  // Only a conflict repeats the note before the exit.
  bool exit_note_due_ = true;
  int exit_tries_left_ = 3;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_NOTES_H_
