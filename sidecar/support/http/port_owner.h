// Who listens on a TCP port of this machine, as far as /proc tells.
//
// Thread safety: any thread.
#ifndef TENURE_HTTP_PORT_OWNER_H_
#define TENURE_HTTP_PORT_OWNER_H_

#include <cstdint>
#include <string>

namespace tenure::http {

// "process 123 (nginx)" or "a process of user 1000"; empty if unknown.
std::string PortOwner(std::uint16_t port);

// "process 123 (nginx)"; "process 123" if its name is unknown.
std::string ProcessName(long pid);

}  // namespace tenure::http

#endif  // TENURE_HTTP_PORT_OWNER_H_
