// Which sidecar is asked, and about which lease: the flags of every verb that
// reads a status socket.
//
// Thread safety: the main thread only.
#ifndef TENURE_CONFIG_SIDECAR_ADDRESS_H_
#define TENURE_CONFIG_SIDECAR_ADDRESS_H_

#include <string>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"

namespace tenure::config {

FlagSpec InstanceFlag();

// Where the sidecar that --instance names has its sockets; without that flag
// TENURE_SOCKET or TENURE_STATUS_SOCKET, else the usual place, also by
// TENURE_INSTANCE. Errors: kInvalidArgument, if there is none.
Result<std::string> DefaultStatusSocket(const ParsedFlags& flags,
                                        const Environment& environment);
// What --control-socket says; else as above, with TENURE_CONTROL_SOCKET.
Result<std::string> ControlSocket(const ParsedFlags& flags,
                                  const Environment& environment);

// --lease, --status-socket, --status-port and --instance.
std::vector<FlagSpec> AddressFlags();
// The same and --timeout.
std::vector<FlagSpec> QuestionFlags();

struct Question {
  http::Address address;
  std::string query;  // "" or "?lease=NAME"
  Duration limit{0};  // for the answer
};

// What QuestionFlags say; `limit` is the default of --timeout. Errors:
// kInvalidArgument, also if there is no usual place for a socket.
Result<Question> ReadQuestion(const ParsedFlags& flags,
                              const Environment& environment,
                              const std::string& limit = "5s");

// "?lease=NAME", or "" where none was named. Errors: kInvalidArgument.
Result<std::string> LeaseQuery(const ParsedFlags& flags);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_SIDECAR_ADDRESS_H_
