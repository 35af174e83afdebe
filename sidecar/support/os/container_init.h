// The pidfd of a container's init: PID 1 of a pid namespace. When that process
// exits, the kernel kills all others of the namespace and waits for them. Only
// then does the pidfd become readable, so it proves that they are gone (S10).
// The init's sockets close before that.
//
// Thread safety: any thread.
#ifndef TENURE_OS_CONTAINER_INIT_H_
#define TENURE_OS_CONTAINER_INIT_H_

#include "sidecar/support/os/descriptor.h"

namespace tenure::os {

// The pidfd of this namespace's init, if that is this process or runs the same
// program, as the outermost of nested execs does. Otherwise, or if the kernel
// refuses, it holds none.
Descriptor OpenContainerInit();

// False unless /proc shows `fd` to be a pidfd of a whole process that has not
// been reaped, and that is either an init or in a namespace that we cannot see.
// Another container of the pod is such a namespace.
bool MayBeContainerInit(int fd);

}  // namespace tenure::os

#endif  // TENURE_OS_CONTAINER_INIT_H_
