// LeaseAuthority::State: all that the core remembers. Private to this folder:
//   lease_authority.cc     one step; what follows from each answer
//   authority_observe.cc   what is seen of the Lease outside our own writes
//   authority_control.cc   requests of the control socket
//   authority_demand.cc    requests for the lease, and when a term is given up
//   authority_exit.cc      what a standby writes before it exits
//   authority_requests.cc  what to send next and when, and what is in it
//   authority_report.cc    snapshots, deadlines, transitions
#ifndef TENURE_AUTHORITY_AUTHORITY_STATE_H_
#define TENURE_AUTHORITY_AUTHORITY_STATE_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/authority/demand.h"
#include "sidecar/authority/job_streak.h"
#include "sidecar/authority/lease_authority.h"
#include "sidecar/authority/lease_queue.h"
#include "sidecar/authority/observation.h"
#include "sidecar/authority/promised_validity.h"
#include "sidecar/authority/reasons.h"
#include "sidecar/authority/renewal_schedule.h"
#include "sidecar/authority/term.h"
#include "sidecar/authority/watch_health.h"
#include "sidecar/authority/work_registry.h"
#include "sidecar/base/deadline.h"

namespace tenure {

class LeaseAuthority::State {
 public:
  explicit State(const AuthorityOptions& options);

  Output Step(const Moment& now, const Entropy& entropy, const Input& input);
  Duration NextDeadline(const Moment& now) const;
  AuthoritySnapshot Snapshot() const;
  CertaintyGrounds Grounds() const;
  bool WantsWatch() const;
  const std::string& WatchFrom() const { return seen_.resource_version(); }
  std::uint64_t WatchRound() const { return watch_.round(); }
  bool Takeable(const Moment& now) const;
  bool Engaged() const;

 private:
  friend class AuthorityDigest;  // tests/exhaustive

  void On(const Tick& input);
  void On(const RequestDone& input);
  void On(const WatchEvent& input);
  void On(const FreshRead& input);
  void On(const Asked& input);
  void On(const Watched& input);
  void On(const Urgent& input);
  void On(const ExecLeft& input);
  void On(const SetContention& input);
  void On(const StartWork& input);
  void On(const FinishWork& input);
  void On(const KeepRun& input);
  void On(const ClientTerm& input);
  void On(const GiveUp& input);
  void On(const RecordRun& input);
  void On(const RaiseFloor& input);
  void On(const Drain& input);

  // The end of a request, by its kind and result.
  bool Overtaken(const LeaseRecord& answer) const;
  void WriteOvertaken(const SentWrite& write);
  void ReadAnswered(const LeaseRecord& record);
  void WriteAnswered(const SentWrite& write, const LeaseReply& reply);
  void Altered(const SentWrite& write);
  void Failed(const Pending& request, const StoreError& error);
  void SuspectWrites(const Pending& request, const StoreError& error);
  void Unsettle(const SentWrite& write);
  void FailedWrite(const SentWrite& write, const StoreError& error);

  // Changes of state.
  bool MayHold(const Instant& now) const;
  void PassTime();
  std::string WhyNoNewWork(const StartWork& input) const;
  void ForgetSilentWork();
  bool IsDone(const std::string& id) const;
  void NoteRun(const std::string& id, int code);
  void RunsWritten(const SentWrite& write);
  void Observe(const LeaseRecord& record, bool watched = false);
  void ObserveAbsent();
  void EndIfContradicted(const LeaseRecord& record);
  bool DropIfOvertaken(const FreshRead& input);
  bool Settle(const LeaseRecord& record);
  void BeginTerm(const SentWrite& write);
  void Extend(const SentWrite& write);
  void EndTerm(EndReason reason);
  void EndRelease(bool acknowledged);
  void AfterRelease(const LeaseRecord& record);
  void BackOff(const Pending& request, Duration retry_after);
  void Refuse(const char* reason, const std::string& message,
              Refusal::Of of = Refusal::Of::kRecord);
  void Warn(WarningReason reason, const std::string& message);
  void EndWarning(WarningReason reason);
  void WarnOfLongWait();
  void WarnOfWish();
  void WarnOfForeignElector();
  void WarnOfLowVersion();
  void Remember(const SentWrite& write);
  void Announce();

  NextRequest Next(const Instant& now) const;
  NextRequest NextInTerm(const Instant& now) const;
  NextRequest NextNote(const Instant& now) const;
  NextRequest NextBeforeExit(const Instant& now) const;
  bool NotesSilence(const Instant& now) const;
  bool Waits(const Instant& now) const;
  bool RequestIsDue(const Instant& now) const;
  Duration QueueEditIn(const Instant& now) const;
  bool IsRequested() const;
  bool OwesTurn(const Instant& now) const;
  bool BlocksOthers() const;
  std::string OwnRequest(const Instant& now) const;
  bool NotesAreSlow() const;
  bool NoteIsSafe(const Instant& now) const;
  bool NoteFits(const Instant& now) const;
  Duration AwaitsRenewalFor(const Instant& now) const;
  Duration NextRenewal();
  Duration RenewAfter(const Instant& now) const;
  Duration LimitFor(RequestKind kind) const;
  Duration LongestWrite() const;
  void Send(RequestKind kind, const Entropy& entropy);
  bool FillAcquire(LeaseWrite* write, SentWrite* sent);
  void RetryNote(const SentWrite& note, ErrorCode code);
  void FillNote(RequestKind kind, LeaseWrite* write);
  void FillHolderWrite(RequestKind kind, LeaseWrite* write, SentWrite* sent);
  Duration AcquirableIn(const Instant& now) const;
  Duration ReleaseIn(const Instant& now) const;
  Duration StepAsideIn(const Instant& now) const;
  Activity OwnActivity() const;
  bool EndedByHand() const;
  bool ClientsMustStop() const;
  bool AcknowledgedBy(const LeaseRecord& record, const SentWrite& write) const;
  bool IsOwnMark(const std::string& mark) const;
  bool Silent(const Instant& now) const;

  void Emit(Transition::Kind kind, const char* reason = "",
            std::string message = "");
  void Reply(std::optional<Error> error);

  const AuthorityOptions options_;
  const Duration valid_for_;
  RenewalSchedule schedule_;
  Observation seen_;
  WorkRegistry work_;
  Demand demand_;
  JobStreak streak_;
  LeaseQueue queue_;
  PromisedValidity promised_;
  WatchHealth watch_;

  std::optional<Term> term_;
  std::optional<Release> release_;
  std::optional<Pending> pending_;
  // Writes whose outcome is unknown or contested, newest last; bounded.
  std::deque<SentWrite> unsettled_;
  // Marks of our writes that may have been applied, newest last; bounded. Any
  // other mark with our identity was written by a copy of this process.
  std::deque<std::string> own_marks_;
  std::uint64_t last_id_ = 0;
  std::uint64_t last_term_ = 0;
  std::int64_t highest_generation_ = 0;  // of our own terms
  std::int64_t floor_ = 0;
  std::int64_t renewals_ = 0;
  WallTime last_renewal_;
  Instant acquire_sent_;         // of the last acquisition without an answer
  Instant server_seen_;          // the last sign of life
  std::string note_refused_on_;  // a resource version
  LastDryRun dry_run_;
  std::string server_error_;  // of the last request, if it got no answer
  Instant record_heard_;      // when an answer or event last told the state
  Deadline read_after_;
  Deadline poll_after_;  // Retry-After, which only a holder's write lifts
  Deadline write_after_;
  Deadline create_after_;
  Deadline stand_back_;   // before acquiring again
  Deadline watch_after_;  // after a denial
  Deadline want_after_;   // before asking the holder for the lease
  Deadline check_after_;  // before asking whether writes are accepted
  std::optional<std::string> watch_denial_said_;
  std::vector<Warning> warnings_;
  Refusal refusal_;
  std::string refusal_said_;  // the last one announced
  Certainty announced_ = Certainty::kUncertain;

  bool read_due_ = true;  // an outcome or a state must be looked up
  bool acquire_unknown_ = false;
  bool watch_denied_ = false;
  SetContention contend_;
  int conflicts_ = 0;             // in a row, as the holder
  bool read_timed_out_ = false;   // the last read did
  bool write_timed_out_ = false;  // the last write did
  bool writes_accepted_ = false;  // a write passed; none refused since
  bool write_failed_ = false;     // the last write failed, not by timeout
  bool settling_failed_ = false;  // the read that settles an acquisition
  ReleaseWish release_wish_ = ReleaseWish::kNo;
  LastNote last_note_;
  bool draining_ = false;
  bool finished_ = false;

  Moment now_;  // of the step under way
  Output out_;
  Deadline due_{Instant{}, Duration::max()};  // set by the last step
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_AUTHORITY_STATE_H_
