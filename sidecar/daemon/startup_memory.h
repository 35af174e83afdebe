// StartupMemory: what only starting needed, given back to the machine.
//
// Thread safety: any thread.
#ifndef TENURE_DAEMON_STARTUP_MEMORY_H_
#define TENURE_DAEMON_STARTUP_MEMORY_H_

namespace tenure::daemon {

// Returns the heap's free pages to the kernel. Parsing credentials and a TLS
// handshake leave many of them behind.
void ReleaseStartupMemory();

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_STARTUP_MEMORY_H_
