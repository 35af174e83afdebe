// WriteTurns: lets pods take turns at writing a Lease of runs.
//
// A write fails if another pod has written since the read, so a pod that writes
// more often than once in a slow pod's round trip would always win. A member
// that other pods have held up for half a second therefore takes a ticket, as
// it does for a lock. Members do not write while a live member has an older
// ticket, for at most ten seconds for each. Safety does not depend on this.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_RUNS_WRITE_TURNS_H_
#define TENURE_GROUP_RUNS_WRITE_TURNS_H_

#include <map>
#include <string>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/grants/grants.h"
#include "sidecar/core/group/view.h"

namespace tenure::group {

// `name` is that of a Lease of runs.
class WriteTurns {
 public:
  WriteTurns(Context* context, const View* view, Grants* grants)
      : context_(context), view_(view), grants_(grants) {}

  // This member has a result to store. If it may not write yet, the Lease's
  // task is woken again.
  bool MayWrite(const std::string& name);
  void OnConflict(const std::string& name);
  // The member has written, cannot write, or no longer wants to.
  void End(const std::string& name);

 private:
  struct Turn {
    Time since{0};
    bool contended = false;  // other pods have held it up
    std::string ticket;      // a grant's id
    Time ticket_since{0};
  };

  Context* const context_;
  const View* const view_;
  Grants* const grants_;
  std::map<std::string, Turn> turns_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_WRITE_TURNS_H_
