// GrantRun: runs the command under the grant of a lock or a shard. It
// confirms the grant, starts the command, and keeps the grant alive until the
// command is gone.
//
// Thread safety: the supervisor's thread.
// Invariants: the command's deadline moves only with a 200 for this grant,
// counted from before the request (S1).
#ifndef TENURE_EXEC_GROUP_GRANT_RUN_H_
#define TENURE_EXEC_GROUP_GRANT_RUN_H_

#include <functional>
#include <optional>
#include <string>

#include "sidecar/exec/group/grant_link.h"
#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/options.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/support/base/deadline.h"

namespace tenure::exec {

class GrantRun {
 public:
  enum class State {
    kConfirming,
    kNotConfirmed,  // the command was not started, and will not be
    kRunning,
    kEnded,  // nothing of the command is left
  };

  // `noun`: "lock" or "shard". `unlock` is called in the watchdog if this
  // process is killed, once nothing is left of the command.
  GrantRun(const ExecOptions& options, Supervisor* supervisor, std::string noun,
           Grant grant, Command command, std::function<void()> unlock);

  State state() const { return state_; }
  int exit_code() const { return exit_code_; }  // in kEnded

  // As those of Claim.
  void Send();
  int fd() const { return link_.fd(); }
  Duration NextDeadline(const Instant& now) const;
  void Receive();
  void OnCommandGone();
  // Ends it without starting the command. REQUIRES: no command runs.
  void End(int code);

 private:
  void Start(const GrantResponse& response, const Instant& now);
  void Report(const GrantResponse& response, const Instant& now);

  const ExecOptions& options_;
  Supervisor& supervisor_;
  const std::string noun_;
  const Grant grant_;
  Command command_;
  const std::function<void()> unlock_;
  GrantLink link_;
  State state_ = State::kConfirming;
  std::optional<Deadline> next_query_ = Deadline{};
  int exit_code_ = 0;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_GRANT_RUN_H_
