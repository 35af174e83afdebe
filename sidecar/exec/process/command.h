// Command: the program that exec runs, and how a forked process becomes it.
//
// Thread safety: values; BecomeCommand in a process of one thread.
#ifndef TENURE_EXEC_PROCESS_COMMAND_H_
#define TENURE_EXEC_PROCESS_COMMAND_H_

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

#include "sidecar/exec/process/command_cgroup.h"
#include "sidecar/exec/process/shared_deadline.h"
#include "sidecar/support/os/signals.h"

namespace tenure::exec {

// For a launcher: the descriptor to which it writes errno, as an int, if it
// cannot execute the command. Its exit code could be the command's own.
inline constexpr char kStartErrorVariable[] = "TENURE_START_ERROR_FD";
// For a launcher, which hides it from the command.
inline constexpr char kLeaseNamespaceVariable[] = "TENURE_LEASE_NAMESPACE";

struct Command {
  std::vector<std::string> words;  // the first is looked up in PATH
  // If not empty, this program runs first. It gets `words` as its last
  // arguments, and executes them.
  std::vector<std::string> launcher;
  // Added to our own environment, or in place of what is there.
  std::vector<std::pair<std::string, std::string>> environment;
  os::SignalState signals;
  pid_t terminal_group = 0;  // see terminal.h; 0: the command gets no terminal
  CommandCgroup cgroup;
};

// Leads a process group of its own, dies with `parent`, and runs the command
// without a shell: not even for a script that names no interpreter. Returns
// errno, ETIME if `kill_at` has passed, or 0 if the parent is gone already.
// A launcher inherits `start_errors`.
int BecomeCommand(const Command& command, const SharedDeadline& kill_at,
                  pid_t parent, int start_errors = -1);

// Whether `name` runs as another user, as sudo does, so that we could not
// signal it.
bool RunsAsAnother(const std::string& name);

// Says that `name` could not be run; and the exit code for it.
std::string CannotRun(const std::string& name, int error);
int CannotRunCode(int error);
// Whether a later start may succeed although this one failed with `error`.
bool IsTemporaryStartError(int error);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_COMMAND_H_
