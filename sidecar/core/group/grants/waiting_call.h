// WaitingCall: decides when a caller stops waiting for its grant, and why.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_GRANTS_WAITING_CALL_H_
#define TENURE_GROUP_GRANTS_WAITING_CALL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/group/agenda.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/calls.h"

namespace tenure::group {

class Grant;
class Grants;

Reply Refusal(Reply::Outcome outcome, std::string error, Blocker blocker = {});

class WaitingCall {
 public:
  WaitingCall(const Call& call, Time now);

  // Returns the reply that ends the wait, or schedules the grant's task again.
  std::optional<Reply> Judge(Grant* grant, const Grants* grants);

  std::uint64_t id() const { return id_; }
  bool one_try() const { return one_try_; }

 private:
  // When `error` ends the wait; kNever unless it is a refusal.
  Time RefusalDeadline(const Grant& grant,
                       const std::optional<StoreError>& error, Time now);

  std::uint64_t id_;
  bool one_try_;
  Time busy_at_;       // the deadline if the record is known to be busy
  Time uncertain_at_;  // the deadline if nothing is known
  Time refused_since_ = kNever;
  bool obstructed_ = false;  // by something other than a refusal
  bool logged_ = false;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_GRANTS_WAITING_CALL_H_
