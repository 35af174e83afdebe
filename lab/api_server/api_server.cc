#include "lab/api_server/api_server.h"

#include <chrono>
#include <functional>
#include <utility>

#include "lab/api_server/lease_exchange.h"
#include "lab/api_server/server_state.h"
#include "lab/api_server/storage.h"
#include "sidecar/support/http/listening_socket.h"
#include "sidecar/support/http/server.h"

namespace tenure::api_server {
namespace {

constexpr int kSocketBufferBytes = 1 << 20;
constexpr std::chrono::seconds kPatience{90};

class Server : public ApiServer {
 public:
  Server(std::unique_ptr<http::Server> http, const ApiServerOptions& options)
      : http_(std::move(http)), state_(options.faults, options.on_version) {}

  ~Server() override { http_->Stop(); }

  Result<void> Listen(const ApiServerOptions& options) {
    if (auto counting = MoveStorage(options.versions, &state_.table());
        !counting) {
      return counting;
    }
    const std::string instead = options.port_flag + ", or 0 for any free one";
    auto socket = http::ListenOnTcp("127.0.0.1", options.port, instead.c_str(),
                                    kSocketBufferBytes);
    if (!socket) return Fail(ErrorCode::kUnavailable, socket.error().message);
    port_ = (*socket)->port();
    http::ListenerOptions listener;
    listener.max_connections = 10'000;
    listener.send_buffer_bytes = kSocketBufferBytes;
    listener.limits.header_bytes = 64U << 10U;
    listener.limits.body_bytes = 3U << 20U;  // as kube-apiserver
    listener.waits = {.read = kPatience,
                      .write = kPatience,
                      .idle = kPatience,
                      .linger = kPatience};
    listener.new_exchange =
        std::bind_front(NewLeaseExchange, http_.get(), &state_);
    const Result<void> listens = http_->Listen(&**socket, std::move(listener));
    return listens ? http_->Start() : listens;
  }

  std::uint16_t port() const override { return port_; }

  std::string Kubeconfig() const override {
    return "apiVersion: v1\n"
           "kind: Config\n"
           "current-context: tenure-dev\n"
           "clusters:\n"
           "- name: tenure-dev\n"
           "  cluster:\n"
           "    server: http://127.0.0.1:" +
           std::to_string(port_) +
           "\n"
           "contexts:\n"
           "- name: tenure-dev\n"
           "  context:\n"
           "    cluster: tenure-dev\n"
           "    namespace: default\n"
           "    user: tenure-dev\n"
           "users:\n"
           "- name: tenure-dev\n"
           "  user: {}\n";
  }

 private:
  const std::unique_ptr<http::Server> http_;  // outlives the timers of state_
  ServerState state_;
  std::uint16_t port_ = 0;
};

}  // namespace

Result<std::unique_ptr<ApiServer>> ApiServer::Open(
    const ApiServerOptions& options) {
  Result<std::unique_ptr<http::Server>> http = http::Server::Open();
  if (!http) return std::unexpected(http.error());
  auto server = std::make_unique<Server>(*std::move(http), options);
  const Result<void> listens = server->Listen(options);
  if (!listens) return std::unexpected(listens.error());
  return server;
}

}  // namespace tenure::api_server
