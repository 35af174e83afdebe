#include "sidecar/daemon/server/local_server.h"

#include <algorithm>
#include <atomic>
#include <list>
#include <optional>
#include <utility>
#include <vector>

#include "sidecar/daemon/server/api_exchange.h"
#include "sidecar/daemon/server/container_watch.h"
#include "sidecar/daemon/server/loop_calls.h"
#include "sidecar/daemon/server/reply_composer.h"
#include "sidecar/daemon/server/term_grants.h"
#include "sidecar/daemon/server/watchers.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/listening_socket.h"

namespace tenure::server {
namespace {

constexpr unsigned kStatusMode = 0666;  // it takes no commands
constexpr char kStatusPortFlag[] = "--status-port";
constexpr char kProbePortFlag[] = "--probe-port";
// With port 0 the second address may find the first one's port taken.
constexpr int kPairAttempts = 16;

struct Bound {
  Surface surface = Surface::kStatusUnix;
  http::ListeningSocket socket;
};

std::string SurfaceName(Surface surface) {
  switch (surface) {
    case Surface::kStatusUnix:
      return "the status socket";
    case Surface::kStatusTcp:
      return "the status port";
    case Surface::kControl:
      return "the control socket";
    case Surface::kProbe:
      return "the probe port";
  }
  return "";
}

// Both loopback addresses on one port. `flag`: as for http::ListenOnTcp.
Result<void> BindLoopback(Surface surface, std::uint16_t wanted,
                          const char* flag, std::vector<Bound>* bound) {
  Error error;
  for (int attempt = 0; attempt < kPairAttempts; ++attempt) {
    auto v4 = http::ListenOnTcp("127.0.0.1", wanted, flag);
    if (!v4) return std::unexpected(v4.error());
    auto v6 = http::ListenOnTcp("::1", (*v4)->port(), flag);
    if (v6) {
      bound->push_back({surface, *std::move(*v4)});
      if (v6->has_value()) {
        bound->push_back({surface, *std::move(*v6)});
      }
      return {};
    }
    error = v6.error();
    if (wanted != 0) break;
  }
  return std::unexpected(error);
}

Result<void> BindProbe(const LocalServerOptions& options,
                       std::vector<Bound>* bound) {
  const std::uint16_t port = options.probe_port;
  if (options.probe_on_loopback) {
    return BindLoopback(Surface::kProbe, port, kProbePortFlag, bound);
  }
  auto socket = http::ListenOnEveryAddress(port, kProbePortFlag);
  if (!socket) return std::unexpected(socket.error());
  bound->push_back({Surface::kProbe, *std::move(socket)});
  return {};
}

Result<void> BindUnix(Surface surface, const std::string& path, unsigned mode,
                      const std::string& group, const char* flag,
                      std::vector<Bound>* bound) {
  auto socket = http::ListenOnUnix(path, mode, group, flag);
  if (!socket) return std::unexpected(socket.error());
  bound->push_back({surface, *std::move(socket)});
  return {};
}

struct Opened {
  std::vector<Bound> bound;
  std::string status_socket;
  std::string control_socket;
  bool status_port_taken = false;
  std::vector<std::string> left_out;
};

// Readers need the status socket or the status port. `port`: whether that could
// be opened.
Result<void> BindStatusSocket(const LocalServerOptions& options,
                              const Result<void>& port, Opened* opened) {
  if (options.status_socket.empty()) return port;
  const Result<void> socket =
      BindUnix(Surface::kStatusUnix, options.status_socket, kStatusMode, "",
               "--status-socket", &opened->bound);
  if (socket) {
    opened->status_socket = options.status_socket;
    if (port) return {};
    opened->status_port_taken = true;
    opened->left_out.push_back(port.error().message +
                               "; until it is free, clients on TCP reach "
                               "another process, and must use " +
                               options.status_socket);
    return {};
  }
  if (!options.status_socket_optional || !options.status_tcp || !port ||
      socket.error().code != ErrorCode::kUnavailable) {
    return socket;
  }
  opened->left_out.push_back(socket.error().message +
                             "; clients can use only the status port");
  return {};
}

Result<void> BindControl(const LocalServerOptions& options, Opened* opened) {
  if (options.control_socket.empty()) return {};
  const Result<void> socket =
      BindUnix(Surface::kControl, options.control_socket, options.control_mode,
               options.control_group, "--control-socket", &opened->bound);
  if (socket) {
    opened->control_socket = options.control_socket;
    return {};
  }
  if (!options.control_optional ||
      socket.error().code != ErrorCode::kUnavailable) {
    return socket;
  }
  opened->left_out.push_back(
      socket.error().message +
      "; without a control socket, `tenure exec` and `tenure release` do not "
      "work here: mount a volume for it, or give --control-socket=none");
  return {};
}

// Reports all problems at once, one in each line: a second sidecar on one
// machine finds several sockets taken.
Result<Opened> BindAll(const LocalServerOptions& options) {
  Opened opened;
  std::vector<Error> errors;
  const auto note = [&errors](const Result<void>& done) {
    if (!done) errors.push_back(done.error());
  };
  Result<void> port;
  if (options.status_tcp) {
    port = BindLoopback(Surface::kStatusTcp, options.status_port,
                        kStatusPortFlag, &opened.bound);
  }
  // Another container of the pod may have taken the port while the sidecar
  // restarted. With a status socket, the sidecar starts all the same.
  if (!port && port.error().code != ErrorCode::kConflict) {
    note(std::exchange(port, {}));
  }
  if (options.probe) note(BindProbe(options, &opened.bound));
  const Result<void> socket = BindStatusSocket(options, port, &opened);
  note(socket);
  if (!socket && !port && !options.status_socket.empty()) note(port);
  note(BindControl(options, &opened));
  if (errors.empty()) return opened;
  std::vector<std::string> lines;
  lines.reserve(errors.size() + 1);
  for (const Error& error : errors) lines.push_back(error.message);
  if (errors.size() > 1 &&
      std::ranges::count(errors, ErrorCode::kConflict, &Error::code) > 0) {
    lines.emplace_back(
        "if another sidecar runs here, give this one a name, and it takes "
        "other sockets and ports: --instance b");
  }
  return Fail(errors.front().code, Joined(lines, "\n"));
}

class Server : public LocalServer {
 public:
  Server(std::unique_ptr<http::Server> http, const LocalServerOptions& options,
         SnapshotBoard* board, ControlPort* control, ReplyComposer::Now now,
         ReplyComposer::Metrics metrics, Opened opened)
      : http_(std::move(http)),
        composer_(options, board, std::move(now), std::move(metrics)),
        calls_(http_.get(), control, options.waits.control),
        terms_(http_.get(), board, &composer_, &calls_),
        group_(options.group_port, options.group, http_->poster(),
               options.name_space),
        containers_(http_.get(), &calls_),
        watchers_(std::make_shared<Watchers>(board->leases().size(),
                                             http_->poster())),
        opened_(std::move(opened)),
        status_port_taken_(opened_.status_port_taken),
        port_retry_(http_.get()) {
    composer_.SetDisplaced([this] { return Displaced(); });
    // The board outlives the server and keeps this function. Calling it then
    // does nothing.
    board->SetListener(
        [watchers = watchers_, wake_terms = terms_.Waker()](std::size_t lease) {
          watchers->OnPublish(lease);
          wake_terms();
        });
  }

  ~Server() override { Stop(); }

  Result<void> Listen(std::vector<Bound> all) {
    for (Bound& bound : all) {
      const std::uint16_t port = bound.socket.port();
      if (bound.surface == Surface::kStatusTcp) status_port_ = port;
      if (bound.surface == Surface::kProbe) probe_port_ = port;
      const int connections = ConnectionsOf(bound.surface);
      listeners_.push_back(
          {std::move(bound.socket),
           {bound.surface, http_.get(), &composer_, &calls_, watchers_.get(),
            &terms_, &group_, &containers_, connections}});
      Listener& listener = listeners_.back();
      http::ListenerOptions options;
      options.name = SurfaceName(bound.surface);
      options.max_connections = connections;
      options.accepts_descriptors = bound.surface == Surface::kControl;
      options.waits = composer_.options().waits.http;
      options.on_refusal = composer_.options().on_refusal;
      options.new_exchange = std::bind_front(NewApiExchange, &listener.context);
      Result<void> listens =
          http_->Listen(&listener.socket, std::move(options));
      if (!listens) {
        listeners_.pop_back();
        return listens;
      }
    }
    return {};
  }

  Result<void> Start() override {
    composer_.NoteStart();
    if (status_port_taken_) RetryPort();
    return http_->Start();
  }

  void Stop() override {
    http_->Stop();
    listeners_.clear();  // removes the paths of the Unix sockets
  }

  std::size_t connections() const override { return http_->connections(); }

  std::uint16_t status_port() const override { return status_port_; }
  std::uint16_t probe_port() const override { return probe_port_; }
  const std::string& status_socket() const override {
    return opened_.status_socket;
  }
  const std::string& control_socket() const override {
    return opened_.control_socket;
  }
  const std::vector<std::string>& left_out() const override {
    return opened_.left_out;
  }
  bool status_port_taken() const override { return status_port_taken_; }

 private:
  struct Listener {
    http::ListeningSocket socket;  // its descriptor is http_'s
    ApiContext context;
    bool told_displaced = false;
  };

  // Says which sockets were removed or replaced, and logs each once; "" if all
  // are in their place.
  std::string Displaced() {
    std::string all;
    for (Listener& listener : listeners_) {
      const bool displaced = !listener.socket.InPlace();
      const bool told = std::exchange(listener.told_displaced, displaced);
      if (!displaced) continue;
      const std::string why = SurfaceName(listener.context.surface) + " " +
                              listener.socket.path() +
                              " was removed or replaced, so new clients cannot "
                              "connect to it; restart its container";
      const auto& tell = composer_.options().on_refusal;
      if (tell && !told) tell(why);
      all += (all.empty() ? "" : "; ") + why;
    }
    return all;
  }

  int ConnectionsOf(Surface surface) const {
    const LocalServerOptions& options = composer_.options();
    if (surface == Surface::kProbe) return options.max_connections;
    int more = std::min(options.grant_connections, kGrantConnections);
    if (surface != Surface::kControl) {
      more = (options.grant_connections - more) / (kGrantListeners - 1);
    }
    return options.max_connections + more;
  }

  // As long as somebody else has the status port.
  void RetryPort() {
    port_retry_.Start(composer_.options().waits.port_retry, [this] {
      std::vector<Bound> bound;
      if (!BindLoopback(Surface::kStatusTcp, composer_.options().status_port,
                        nullptr, &bound) ||
          !Listen(std::move(bound))) {
        RetryPort();
        return;
      }
      status_port_taken_ = false;
      const auto& tell = composer_.options().on_status_port;
      if (tell) tell(status_port_);
    });
  }

  const std::unique_ptr<http::Server> http_;  // outlives the timers below
  ReplyComposer composer_;
  LoopCalls calls_;
  TermGrants terms_;
  GroupGrants group_;
  ContainerWatch containers_;
  const std::shared_ptr<Watchers> watchers_;
  std::list<Listener> listeners_;
  Opened opened_;  // but for what the listeners have
  std::atomic<std::uint16_t> status_port_ = 0;
  std::uint16_t probe_port_ = 0;
  std::atomic<bool> status_port_taken_;
  http::Timer port_retry_;
};

}  // namespace

Result<std::unique_ptr<LocalServer>> LocalServer::Open(
    const LocalServerOptions& options, SnapshotBoard* board,
    ControlPort* control, std::function<Moment()> now,
    std::function<std::string(const Moment&, bool open_metrics)> metrics) {
  Result<Opened> opened = BindAll(options);
  if (!opened) return std::unexpected(opened.error());
  LocalServerOptions shared = options;
  const std::size_t later = opened->status_port_taken ? 2 : 0;
  const int listeners =
      std::max(static_cast<int>(opened->bound.size() + later), 1);
  shared.max_connections = std::clamp(options.max_all_connections / listeners,
                                      1, std::max(options.max_connections, 1));
  Result<std::unique_ptr<http::Server>> http = http::Server::Open();
  if (!http) return std::unexpected(http.error());
  std::vector<Bound> bound = std::exchange(opened->bound, {});
  auto server = std::make_unique<Server>(
      *std::move(http), shared, board, control, std::move(now),
      std::move(metrics), *std::move(opened));
  const Result<void> listens = server->Listen(std::move(bound));
  if (!listens) return std::unexpected(listens.error());
  return server;
}

}  // namespace tenure::server
