// Descendants: finds and signals all processes below one, as /proc shows them,
// in any session or process group.
//
// Thread safety: any thread; reads /proc.
// Invariants: a signal goes to the process that was found, and never to another
// one that got its number, or its parent's number, later.
#ifndef TENURE_EXEC_PROCESS_DESCENDANTS_H_
#define TENURE_EXEC_PROCESS_DESCENDANTS_H_

#include <sys/types.h>

#include <cstddef>
#include <string>
#include <vector>

#include "sidecar/support/os/process_entry.h"

namespace tenure::exec {

// Processes that are no part of the work, each with all that is below it.
using Spared = std::vector<os::ProcessName>;

// Sends `signal` to those below `root` that the kernel lists as children. On a
// busy machine this takes a hundredth of the time that a search of all
// processes takes. It may miss some, so it comes before that search, not in its
// place. Does nothing if the kernel does not list children.
void SignalListed(pid_t root, const Spared& spared, int signal);

// Sends SIGKILL in the same way, and repeats until a look shows no new process:
// when one dies, its children are listed under another parent.
void KillListed(pid_t root, const Spared& spared);

// Sends `signal` (0: none) to all that live below `root`. Returns how many
// there were; zombies do not count, for they run nothing. A process that is
// born meanwhile may be missed: ask again. 1 if /proc could not be read.
std::size_t SignalDescendants(pid_t root, const Spared& spared, int signal);

// All that live below `root` now. Searches all processes, which can take
// seconds, only if the kernel does not list children.
std::vector<os::ProcessName> Below(pid_t root);

// Whether processes live below `root`, and none of them is in its session.
bool OnlyDaemonsBelow(pid_t root);

// Names one living process below `root` and says why SIGKILL does not end it,
// as far as can be seen; "" if none lives.
std::string WhyOneLives(pid_t root, const Spared& spared);

// Whether a signal stopped it.
bool IsStopped(pid_t pid);

// Whether /proc shows the processes of this PID namespace. Without it we cannot
// know when nothing is left of a command.
bool SeesProcesses();

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_DESCENDANTS_H_
