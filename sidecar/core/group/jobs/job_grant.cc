#include "sidecar/core/group/jobs/job_grant.h"

#include "sidecar/support/base/rfc3339.h"

namespace tenure::group {

void JobGrant::OnAwarded(const Object& sent, const Object& record) {
  created_ = record.created;
  RunGrant::OnAwarded(sent, record);
}

void JobGrant::Begin(const FiringFacts& firing) {
  facts_.firing = firing;
  run_ = FormatSecondsTime(firing.scheduled);
  error.reset();
  undecided_before_ = context_->undecided_waits;
  Confirm();
}

void JobGrant::GiveBack() {
  call_.reset();
  End();
}

void JobGrant::Query(const Call& call) {
  if (state() == State::kHeld && call.verb == Call::Verb::kQuery) {
    unconfirmed_ = false;
  }
  RunGrant::Query(call);
}

void JobGrant::Unlock(const Call& call) {
  if (state() == State::kHeld) {
    work_error_ = call.error;
    cut_off_ = !context_->MemberIsHeld() ||
               context_->undecided_waits != undecided_before_;
    withdrawn_ = call.withdrawn || (call.caller_gone && unconfirmed_);
  }
  RunGrant::Unlock(call);
}

void JobGrant::OnLapsed() {
  withdrawn_ = unconfirmed_;
  RunGrant::OnLapsed();
}

void JobGrant::Review() {
  Changed();
  RunGrant::Review();
}

// Jobs follows it, and Runs does not.
void JobGrant::Changed() {
  WakeAt(context_->now);
  context_->Wake(Topic::kJob, name());
}

}  // namespace tenure::group
