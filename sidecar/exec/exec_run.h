// RunExec: waits for a sidecar to hold its lease, runs a command under it, and
// sees to it that the command and all it started are dead before the claim
// ends. waiter.h, guard.h and ending.h decide; this carries it out.
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: `done` is reported only when nothing is left of the command
// (S10).
#ifndef TENURE_EXEC_EXEC_RUN_H_
#define TENURE_EXEC_EXEC_RUN_H_

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/exec/ending.h"
#include "sidecar/exec/guard.h"
#include "sidecar/exec/probe_state.h"
#include "sidecar/exec/stop_signals.h"
#include "sidecar/exec/waiter.h"
#include "sidecar/os/signals.h"

namespace tenure::exec {

struct ExecOptions {
  std::vector<std::string> command;   // not empty
  std::vector<std::string> launcher;  // see Command
  // With several leases `command` is a second `tenure exec`. This is the index
  // of its --timeout word, which gets what is left of our timeout. 0: none.
  std::size_t timeout_word = 0;
  std::string lease;  // "": the sidecar's only one
  std::string control_socket;
  std::string status_socket;  // for the command; "": not told
  std::string run_id;         // for the command; "": not told
  WaiterOptions waiting;
  GuardOptions guarding;
  EndingOptions ending;
  StopSignals stop_signals;
  std::optional<ProbeStateWriter> probe_state;
  os::SignalState signals;   // as they stood before TakeSignals
  pid_t terminal_group = 0;  // see terminal.h; 0: the command gets no terminal
  // The sidecar of --direct; 0: none. If it ends before the command starts,
  // exec ends too. At the end it is told to release.
  pid_t own_sidecar = 0;
  Duration own_sidecar_drain{0};      // see OwnSidecar
  std::vector<std::string> warnings;  // to be said at the beginning
  // What is said to a person on stderr, as one line with its newline.
  std::function<std::string(const std::string& text)> as_line;
};

// The variable that carries the generation of one lease among several, beside
// TENURE_GENERATION, which is that of the lease named last. For "payments-eu"
// TENURE_GENERATION_PAYMENTS_EU: upper case, with '_' for '-' and '.', so that
// a shell can read it.
std::string GenerationVariable(std::string_view lease);

// The exit code. If SIGINT ended it, that signal is left pending.
int RunExec(const ExecOptions& options);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_EXEC_RUN_H_
