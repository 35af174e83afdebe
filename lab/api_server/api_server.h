// ApiServer: an API server for Leases in memory, plain HTTP on loopback, so
// that a sidecar runs on a laptop with no cluster. What sidecars and kubectl do
// with Leases, it answers as kube-apiserver does; tests/contract holds both
// against the same tests, and where they differ the real one is right.
//
// Thread safety: it serves on a thread of its own; methods from any thread.
#ifndef TENURE_LAB_API_SERVER_API_SERVER_H_
#define TENURE_LAB_API_SERVER_API_SERVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "sidecar/support/base/error.h"

namespace tenure::api_server {

struct ApiServerOptions {
  std::uint16_t port = 0;  // 0: any free one
  // The resource version to count on from, or "clock": as on GKE, nanoseconds
  // of the wall clock.
  std::string versions = "1";
  // Gets each change's version before any client does, on the server's thread.
  std::function<void(std::uint64_t)> on_version = [](std::uint64_t) {};
  // Serve /faults and /storage, the knobs for tests
  // (docs/development/fake-api-server.md).
  bool faults = false;
  std::string port_flag = "--port";  // named if the port is taken
};

class ApiServer {
 public:
  // Serves from then on, until its destructor.
  static Result<std::unique_ptr<ApiServer>> Open(
      const ApiServerOptions& options);
  virtual ~ApiServer() = default;

  virtual std::uint16_t port() const = 0;
  // A kubeconfig for kubectl and for sidecars.
  virtual std::string Kubeconfig() const = 0;
};

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_API_SERVER_H_
