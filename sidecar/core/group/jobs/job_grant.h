// JobGrant: the lock under which a member takes its turn at a scheduled job. It
// becomes a run if that turn begins an attempt (S26).
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_JOBS_JOB_GRANT_H_
#define TENURE_GROUP_JOBS_JOB_GRANT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/group/runs/run_grant.h"

namespace tenure::group {

class JobGrant final : public RunGrant {
 public:
  JobGrant(Grants* grants, Locks* locks, WarningLimit* warnings,
           const Call& call)
      : RunGrant(grants, locks, warnings, call), unconfirmed_(call.confirms) {}

  // Gives the caller its grant. REQUIRES: the attempt is stored.
  void Begin(const FiringFacts& firing);
  // Ends the grant without a reply, so that its caller can wait again.
  void GiveBack();
  // Once the schedule has been stored, a refusal is no setup error.
  void SetAccepted(bool accepted) { accepted_ = accepted; }

  // The creation of its record, by the API server's clock.
  const std::optional<WallTime>& created() const { return created_; }
  // Whether it has ended before its work began.
  bool withdrawn() const { return withdrawn_; }
  // Whether an outage may have kept a lock from its work. A script cannot tell
  // that from its own errors.
  bool cut_off() const { return cut_off_; }
  const std::string& work_error() const { return work_error_; }

  void Query(const Call& call) override;
  void Unlock(const Call& call) override;
  void Review() override;
  bool OutlastsRefusal(const StoreError& /*refusal*/) const override {
    return accepted_;
  }

 private:
  void OnAwarded(const Object& sent, const Object& record) override;
  void Changed() override;
  void OnLapsed() override;
  bool AwaitsStorage() const override { return true; }
  // The job's record shows by itself whether another attempt has begun.
  void OnLateSuccess() override {}

  // Its caller has promised a query before any work, and has sent none.
  bool unconfirmed_;
  bool accepted_ = false;
  bool withdrawn_ = false;
  bool cut_off_ = false;
  std::uint64_t undecided_before_ = 0;
  std::optional<WallTime> created_;
  std::string work_error_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOBS_JOB_GRANT_H_
