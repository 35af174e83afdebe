// Sending a file descriptor along with bytes on a Unix socket (SCM_RIGHTS).
//
// Thread safety: any thread.
#ifndef TENURE_OS_DESCRIPTOR_PASSING_H_
#define TENURE_OS_DESCRIPTOR_PASSING_H_

#include <sys/types.h>

#include <span>
#include <string_view>

#include "sidecar/support/os/descriptor.h"

namespace tenure::os {

// As send(2), without SIGPIPE. A copy of `descriptor` travels with the first
// byte. A peer that does not ask for it gets only the bytes.
ssize_t SendWithDescriptor(int socket, std::string_view bytes, int descriptor);

// As recv(2). If exactly one descriptor came with the bytes, it replaces
// `passed`. If several came, all are closed.
ssize_t ReceiveWithDescriptor(int socket, std::span<char> into,
                              Descriptor* passed);

}  // namespace tenure::os

#endif  // TENURE_OS_DESCRIPTOR_PASSING_H_
