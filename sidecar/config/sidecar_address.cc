#include "sidecar/config/sidecar_address.h"

#include <cstdint>
#include <expected>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/host_facts.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/error.h"

namespace tenure::config {
namespace {

// The path of a socket as the sidecar computes it.
Result<std::string> SocketOf(const ParsedFlags& flags,
                             const Environment& environment,
                             std::initializer_list<const char*> variables,
                             std::string SidecarSetup::* socket,
                             const std::string& flag) {
  const std::string instance = FlagValue(flags, "instance", "");
  if (instance.empty()) {
    for (const char* const name : variables) {
      std::string path = Variable(environment, name);
      if (path == kNoSocket) {
        return Fail(ErrorCode::kInvalidArgument,
                    std::string("this sidecar has no such socket (") + name +
                        " is none). To give the lease up, delete the pod, or "
                        "use `tenure hand-over` where there is a kubeconfig");
      }
      if (!path.empty()) return path;
    }
  }
  LoadedSettings loaded;
  loaded.settings.lease = {"any"};
  loaded.settings.status_tcp = false;
  loaded.settings.instance =
      instance.empty() ? Variable(environment, "TENURE_INSTANCE") : instance;
  auto setup = MakeSetup(loaded, ReadHostFacts(environment));
  if (setup) return std::move((*setup).*socket);
  // `tenure run` refuses such a name in the same words.
  const std::string& why = setup.error().front();
  if (why.starts_with("--instance")) {
    return Fail(ErrorCode::kInvalidArgument, why);
  }
  return Fail(ErrorCode::kInvalidArgument,
              "where is the sidecar's socket? Give --" + flag +
                  ", or the same XDG_RUNTIME_DIR and HOME as when the sidecar "
                  "started; a socket's path has at most 107 bytes");
}

Result<http::Address> AskedAddress(const ParsedFlags& flags,
                                   const Environment& environment) {
  http::Address address;
  address.flag = "--status-socket";
  if (flags.given.contains("status-port")) {
    address.flag = "--status-port";
    const Result<std::uint16_t> port = FlagPort(flags, "status-port", 0);
    if (!port) return std::unexpected(port.error());
    address.port = *port;
    return address;
  }
  if (flags.given.contains("status-socket")) {
    address.socket = FlagValue(flags, "status-socket", "");
    return address;
  }
  const Result<std::string> socket = DefaultStatusSocket(flags, environment);
  if (!socket) return std::unexpected(socket.error());
  address.socket = *socket;
  return address;
}

}  // namespace

FlagSpec InstanceFlag() {
  return {"instance", 0, "NAME",
          "Which sidecar, if several run on this machine; also "
          "TENURE_INSTANCE.",
          "the one without a name"};
}

Result<std::string> DefaultStatusSocket(const ParsedFlags& flags,
                                        const Environment& environment) {
  return SocketOf(flags, environment, {"TENURE_SOCKET", "TENURE_STATUS_SOCKET"},
                  &SidecarSetup::status_socket, "status-socket");
}

Result<std::string> ControlSocket(const ParsedFlags& flags,
                                  const Environment& environment) {
  std::string given = FlagValue(flags, "control-socket", "");
  if (!given.empty()) return given;
  return SocketOf(flags, environment, {"TENURE_CONTROL_SOCKET"},
                  &SidecarSetup::control_socket, "control-socket");
}

std::vector<FlagSpec> AddressFlags() {
  return {
      {"lease", 'l', "NAME", "Which lease, if the sidecar has several.",
       "the only one"},
      {"status-socket", 0, "PATH",
       "The sidecar's status socket; also TENURE_SOCKET.",
       "same as for `tenure run`"},
      {"status-port", 0, "PORT", "Ask over TCP on 127.0.0.1 instead.",
       "the socket"},
      InstanceFlag(),
  };
}

std::vector<FlagSpec> QuestionFlags() {
  std::vector<FlagSpec> flags = AddressFlags();
  flags.push_back(TimeoutFlag("How long to wait for an answer.", "5s"));
  return flags;
}

Result<Question> ReadQuestion(const ParsedFlags& flags,
                              const Environment& environment,
                              const std::string& limit) {
  Result<http::Address> address = AskedAddress(flags, environment);
  if (!address) return std::unexpected(address.error());
  Result<std::string> query = LeaseQuery(flags);
  if (!query) return std::unexpected(query.error());
  const Result<Duration> timeout = Timeout(flags, limit);
  if (!timeout) return std::unexpected(timeout.error());
  return Question{*std::move(address), *std::move(query), *timeout};
}

Result<std::string> LeaseQuery(const ParsedFlags& flags) {
  const std::string lease = FlagValue(flags, "lease", "");
  if (lease.empty()) return "";
  if (const Result<void> ok = CheckLeaseName(lease); !ok) {
    return std::unexpected(ok.error());
  }
  return "?lease=" + lease;
}

}  // namespace tenure::config
