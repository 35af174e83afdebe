// The watchdog's own side: what the forked process does until nothing is left
// of the command.
//
// Thread safety: a forked process of one thread.
#ifndef TENURE_EXEC_PROCESS_WATCHDOG_PROCESS_H_
#define TENURE_EXEC_PROCESS_WATCHDOG_PROCESS_H_

#include <functional>

#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/shared_deadline.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {

// `kill_at` moves while it runs. `link` carries WatchdogOrders in and
// WatchdogNews out; its end means that the guard is gone, and then `say_done`
// is called at the end.
[[noreturn]] void RunWatchdog(const Command& command,
                              const SharedDeadline& kill_at,
                              os::Descriptor link,
                              const std::function<void()>& say_done);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_WATCHDOG_PROCESS_H_
