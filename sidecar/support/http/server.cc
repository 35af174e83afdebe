#include "sidecar/support/http/server.h"

#include <poll.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <exception>
#include <list>
#include <mutex>
#include <thread>
#include <utility>

#include "sidecar/support/base/check.h"
#include "sidecar/support/http/listener.h"
#include "sidecar/support/os/signals.h"

namespace tenure::http {
namespace {

// Where other threads post their tasks. It outlives the server.
struct Mailbox {
  std::mutex mutex;
  boost::asio::io_context* context = nullptr;  // null after Stop
};

std::unexpected<Error> CannotServe(const std::exception& failure) {
  return Fail(ErrorCode::kUnavailable,
              std::string("cannot start the local server: ") + failure.what());
}

}  // namespace

struct Server::State {
  boost::asio::io_context context{1};
  // Asio opens its descriptors for its first timer. With this one here, a later
  // one cannot fail.
  boost::asio::steady_timer first_timer{context};
  std::shared_ptr<Mailbox> mailbox = std::make_shared<Mailbox>();
  std::list<Listener> listeners;
  std::thread thread;
};

Server::Server() : state_(std::make_unique<State>()) {
  state_->mailbox->context = &state_->context;
}

Server::~Server() { Stop(); }

Result<std::unique_ptr<Server>> Server::Open() {
  try {
    return std::unique_ptr<Server>(new Server);
  } catch (const std::exception& failure) {
    return CannotServe(failure);
  }
}

Result<void> Server::Listen(ListeningSocket* socket, ListenerOptions options) {
  try {
    state_->listeners.emplace_back(&state_->context, socket->fd(),
                                   std::move(options));
  } catch (const std::exception& failure) {
    return CannotServe(failure);
  }
  socket->ReleaseFd();
  return {};
}

Result<void> Server::Start() {
  CHECK(!state_->thread.joinable());
  const os::SignalsBlocked blocked;
  try {
    state_->thread = std::thread([this] { state_->context.run(); });
  } catch (const std::exception& failure) {
    return Fail(ErrorCode::kUnavailable,
                std::string("expected to start a thread for the local "
                            "server, found: ") +
                    failure.what() + "; raise the pids limit");
  }
  return {};
}

void Server::Stop() {
  {
    const std::lock_guard lock(state_->mailbox->mutex);
    state_->mailbox->context = nullptr;
  }
  if (state_->thread.joinable()) {
    // Tasks that were posted before still run: one may be a last reply.
    boost::asio::post(state_->context, [this] {
      for (Listener& listener : state_->listeners) listener.CloseConnections();
      state_->context.stop();
    });
    state_->thread.join();
  }
  state_->listeners.clear();
}

Poster Server::poster() const {
  return [mailbox = state_->mailbox](Task task) {
    const std::lock_guard lock(mailbox->mutex);
    if (mailbox->context == nullptr) return;
    boost::asio::post(*mailbox->context, std::move(task));
  };
}

std::size_t Server::connections() const {
  std::size_t count = 0;
  for (const Listener& one : state_->listeners) count += one.connections();
  return count;
}

struct Timer::State {
  explicit State(boost::asio::io_context* context) : timer(*context) {}

  boost::asio::steady_timer timer;
  // Asio cannot cancel a wait that is due, so each wait has a number, and only
  // the current one counts.
  std::uint64_t current = 0;
};

Timer::Timer(Server* server)
    : state_(std::make_shared<State>(&server->state_->context)) {}

void Timer::Start(Duration wait, Task task) {
  state_->timer.expires_after(wait);
  state_->timer.async_wait(
      [weak = std::weak_ptr(state_), number = ++state_->current,
       task = std::move(task)](const boost::system::error_code&) {
        const std::shared_ptr<State> state = weak.lock();
        if (state != nullptr && state->current == number) task();
      });
}

void Timer::Cancel() {
  ++state_->current;
  state_->timer.cancel();
}

struct ReadWatch::State : std::enable_shared_from_this<State> {
  explicit State(boost::asio::io_context* context) : stream(*context) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() { stream.release(); }

  void Wait() {
    stream.async_wait(
        boost::asio::posix::stream_descriptor::wait_read,
        [weak = weak_from_this()](const boost::system::error_code& error) {
          const std::shared_ptr<State> self = weak.lock();
          if (self == nullptr || error) return;
          // Asio may report a readiness that was an earlier descriptor's.
          if (!os::Poll(self->descriptor.get(), POLLIN)) return self->Wait();
          self->task();
        });
  }

  os::Descriptor descriptor;
  boost::asio::posix::stream_descriptor stream;  // borrows `descriptor`
  Task task;
};

ReadWatch::ReadWatch(Server* server)
    : state_(std::make_shared<State>(&server->state_->context)) {}

bool ReadWatch::Start(os::Descriptor descriptor, Task task) {
  boost::system::error_code error;
  state_->stream.assign(descriptor.get(), error);
  if (error) return false;
  state_->descriptor = std::move(descriptor);
  state_->task = std::move(task);
  state_->Wait();
  return true;
}

}  // namespace tenure::http
