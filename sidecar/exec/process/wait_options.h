// The settings for the wait before a command, under a lease or in a group.
//
// Thread safety: values.
#ifndef TENURE_EXEC_PROCESS_WAIT_OPTIONS_H_
#define TENURE_EXEC_PROCESS_WAIT_OPTIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "sidecar/config/run_identity.h"
#include "sidecar/exec/process/enclosing.h"
#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

struct WaiterOptions {
  // None: as long as it takes. 0: do not wait for whoever holds the lease.
  std::optional<Duration> timeout;
  int not_obtained = kExitNotInTime;
  std::string once;  // a run that must be new; "": any number of runs
  // Without a timeout: how long to wait for a sidecar that does not answer, and
  // for one that the API server forbids to take the lease.
  Duration patience = std::chrono::seconds(30);
  // The sidecar is our child. While it lives and does not answer, it is still
  // starting.
  bool own_sidecar = false;
  // Run nothing if other work is known to run under the lease.
  bool skip_if_held = false;
  // `once` is run although it is recorded.
  bool rerun = false;
  // Why a record of `once` may be that of another run; "": it cannot.
  std::string once_doubt{};  // NOLINT(readability-redundant-member-init)
  // The Job from which `once` was derived, if it was.
  std::optional<config::JobRun>
      job{};  // NOLINT(readability-redundant-member-init)
  std::vector<Enclosing>
      enclosing{};  // NOLINT(readability-redundant-member-init)
  // It has been served before, so a denial is waited out without limit.
  bool outwaits_denial = false;
};

// The exit code and the reason when the command is not run.
using NotRun = RunOutcome;

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_WAIT_OPTIONS_H_
