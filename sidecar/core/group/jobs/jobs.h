// Jobs: the callers that wait for a firing of their schedule, and the requests
// for their records. job_rules.h decides what is written.
//
// A waiting caller costs no request. When the watched record shows that a turn
// is due, the caller's request goes to Grants as one for the job's key. With
// the lock, this member reads the record and writes its turn. If that begins an
// attempt, the caller gets the grant; otherwise the lock is released and the
// caller waits again. The lock stays until the attempt's result is stored.
//
// So that the cost does not grow with replicas, the pod that last succeeded
// goes first, and the others follow only while the watch shows no progress.
//
// Thread safety: one thread at a time.
// Invariants: a job has at most one grant, one attempt whose end is not stored,
// and one request in flight.
#ifndef TENURE_GROUP_JOBS_JOBS_H_
#define TENURE_GROUP_JOBS_JOBS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/grants/grants.h"
#include "sidecar/core/group/job_view.h"
#include "sidecar/core/group/jobs/job_grant.h"
#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/core/group/runs/shared_lease.h"
#include "sidecar/core/group/view.h"

namespace tenure::group {

class Jobs {
 public:
  Jobs(View* view, Grants* grants, Locks* locks, WarningLimit* limit_warnings)
      : context_(grants->context()),
        view_(view),
        grants_(grants),
        locks_(locks),
        limit_warnings_(limit_warnings) {}

  void Declare(const Call& call);
  // Ends the wait of the caller that `unlock` names, if that has no grant.
  void Cancel(const Call& unlock);
  void Advance(const std::string& lock);
  void On(const std::string& lock, const Request& request,
          const Response& response);

  // No end of an attempt and no failed start is left to store.
  bool Settled() const;

 private:
  // A schedule outlives its callers for a moment, because each asks anew after
  // an attempt.
  struct Declared {
    Time at{0};
    std::optional<WallTime> since;  // `at`, once a lock has checked our clock
    bool stored = false;
    Time needed_until = kNever;
  };

  // It may be in the record, because a write that begins it has been sent.
  struct Attempt {
    enum class State { kOpen, kEnded, kWithdrawn } state = State::kOpen;
    JobResult result;
    std::shared_ptr<const cron::JobSpec> spec;
    Time began{0};
    bool overran = false;
    bool warned = false;  // that it delays the next firing
  };

  struct Job {
    Job(Context* context, const std::string& job_key)
        : key(job_key),
          lease(context, {Topic::kJob, context->names.Lock(job_key)},
                context->names.Job(job_key)) {}

    std::string key;
    const JobView::Known* known = nullptr;
    std::map<std::string, Declared> declared;  // by NameOfSchedule
    std::vector<Call> callers;                 // without a grant
    std::optional<Call> turn;                  // the caller with a grant
    std::optional<Attempt> attempt;
    std::optional<Call> failed_start;  // answered, and not yet stored
    bool accepted = false;  // a caller's schedule has been seen in the record

    std::uint64_t changes = 0;  // of `known`, as last followed
    std::int64_t removals = 0;
    Duration delay{0};  // of our turns, after they are due
    Time not_before{0};
    Time next_stall_check{0};

    SharedLease lease;
    std::vector<JobResult> unlogged;
    std::uint64_t changes_at_send = 0;
    std::map<std::string, WarningLimit> warnings;  // by message
  };

  // jobs.cc. Functions that return a Time are due again then.
  // It covers all that a record stores of a declaration.
  static std::string NameOfSchedule(const Call& call);
  Time Act(Job* job);
  void FollowRecord(Job* job);
  void PublishRecords();
  Duration DelayAfter(const JobRecord* record);
  Declaration DeclarationOf(const Job& job, const Call& call) const;
  Duration UntilDue(const Job& job, const Call& call) const;
  Time AwaitTurn(Job* job);
  static void GiveBack(JobGrant* grant, Job* job);
  Time ExpireDeclarations(Job* job) const;

  // job_attempts.cc
  Time FollowAttempt(JobGrant* grant, Job* job);
  Time WarnIfLong(Job* job);
  WallTime CheckClocks(const JobGrant& grant, Job* job);
  void CheckStall(const JobGrant& grant, JobRecord* record, Job* job);
  void UseTurn(JobGrant* grant, Job* job);
  void Deliver(JobGrant* grant, Job* job);
  void StoreEnd(JobGrant* grant, Job* job);
  void StoreFailedStart(Job* job);
  static void Read(Job* job);
  bool Write(JobRecord record, Job* job);
  void OnError(const StoreError& error, Job* job);
  void Warn(const char* message, const std::string& detail, Job* job);

  Context* const context_;
  View* const view_;
  Grants* const grants_;
  Locks* const locks_;
  WarningLimit* const limit_warnings_;
  std::map<std::string, Job> jobs_;  // by the name of the lock
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOBS_JOBS_H_
