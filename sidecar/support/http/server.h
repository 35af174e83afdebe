// Server: serves HTTP on listening sockets, on one thread of its own. The
// sidecar's local API and the API server of `tenure dev` both run on it.
//
// Thread safety: Start and Stop from the owner's thread. Everything else before
// Start or on the server's thread, except where said.
// Invariants: what a client can make it hold is limited, in bytes and in time.
// After Stop no task, timer or exchange is called.
#ifndef TENURE_HTTP_SERVER_H_
#define TENURE_HTTP_SERVER_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/exchange.h"
#include "sidecar/support/http/listening_socket.h"
#include "sidecar/support/http/request_parser.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::http {

struct Waits {
  Duration read = std::chrono::seconds(10);   // from a request's first byte
  Duration write = std::chrono::seconds(10);  // for a client to take a reply
  Duration idle = std::chrono::seconds(60);   // between requests
  Duration linger = std::chrono::seconds(2);  // after a bad request
  Duration accept_retry = std::chrono::milliseconds(100);  // no descriptor left
  Duration sweep = std::chrono::seconds(1);  // how often waits are looked at
};

struct ListenerOptions {
  std::string name;  // for messages: "the probe port"
  int max_connections = 256;
  int send_buffer_bytes = kSocketBufferBytes;
  // Whether a request that arrives in one piece may bring a file descriptor.
  bool accepts_descriptors = false;
  RequestLimits limits;
  Waits waits;
  // Called for each new connection.
  std::function<std::unique_ptr<Exchange>(Channel*)> new_exchange;
  // Called once for each reason, when clients are first turned away. May be
  // empty.
  std::function<void(const std::string& why)> on_refusal;
};

using Task = std::function<void()>;
// Runs a task on the server's thread. Any thread may call it, also when the
// server is gone: then the task is dropped.
using Poster = std::function<void(Task)>;

class Server {
 public:
  // Error: kUnavailable, for want of file descriptors.
  static Result<std::unique_ptr<Server>> Open();
  ~Server();

  // Takes the descriptor out of `socket`. Error: kUnavailable.
  Result<void> Listen(ListeningSocket* socket, ListenerOptions options);

  // Starts the thread, with every signal blocked. Error: kUnavailable.
  Result<void> Start();
  void Stop();  // closes everything, and joins

  Poster poster() const;
  std::size_t connections() const;

 private:
  friend class ReadWatch;
  friend class Timer;
  struct State;

  Server();

  const std::unique_ptr<State> state_;
};

// Runs a task later, on the server's thread. Must not outlive the server.
class Timer {
 public:
  explicit Timer(Server* server);
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Replaces the task that waits. The task may destroy the timer.
  void Start(Duration wait, Task task);
  // The task does not run, even if it is due. The destructor cancels, too.
  void Cancel();

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

// Runs a task on the server's thread once a descriptor is readable. Destroying
// it cancels the task and closes the descriptor. Must not outlive the server.
class ReadWatch {
 public:
  explicit ReadWatch(Server* server);
  ReadWatch(const ReadWatch&) = delete;
  ReadWatch& operator=(const ReadWatch&) = delete;

  // Call it once. False if `descriptor` cannot be watched. The task may destroy
  // the watch.
  bool Start(os::Descriptor descriptor, Task task);

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace tenure::http

#endif  // TENURE_HTTP_SERVER_H_
