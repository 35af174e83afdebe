// ExecOptions: the settings of `tenure exec`, and the state of its process.
//
// Thread safety: a value.
#ifndef TENURE_EXEC_PROCESS_OPTIONS_H_
#define TENURE_EXEC_PROCESS_OPTIONS_H_

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/config/exec_settings.h"
#include "sidecar/exec/process/command_trial.h"
#include "sidecar/exec/process/guard.h"
#include "sidecar/exec/process/probe_state.h"
#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/exec/process/stop_signals.h"
#include "sidecar/exec/process/wait_options.h"
#include "sidecar/support/os/signals.h"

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
  Duration hold_at_least{0};     // from the grant on
  bool in_recorded_run = false;  // this exec or an enclosing one has --once
  StopSignals stop_signals;
  std::optional<ProbeStateWriter> probe_state;
  std::optional<CommandTrial> trial;  // only with `probe_state`
  os::SignalState signals;            // as they stood before TakeSignals
  pid_t terminal_group = 0;  // see terminal.h; 0: the command gets no terminal
  // The sidecar of --direct; 0: none. If it ends before the command starts,
  // exec ends too. At the end it is told to release.
  pid_t own_sidecar = 0;
  Duration own_sidecar_drain{0};  // see OwnSidecar
  // Why a schedule could run no firing. Exec tells the sidecar, and exits.
  std::optional<RunOutcome> failed_start;
  std::vector<std::string> warnings;  // to be said at the beginning
  // What is said to a person on stderr, as one line with its newline.
  std::function<std::string(const std::string& text)> as_line;
};

// The options that follow from the settings and from the execs around this one.
ExecOptions OptionsFor(const config::ExecSettings& settings,
                       const config::Environment& environment);

// The keys that enclosing execs hold, the outermost first.
std::vector<std::string> EnclosingLocks(const config::Environment& environment);

// "TENURE_LOCK_1" for the outermost lock, whose `index` is 0. The same name
// with "_GROUP", "_GENERATION" and "_HOLDER" describes its grant, and with
// "_RUN" the run id of its --once.
std::string LockVariable(std::size_t index);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_OPTIONS_H_
