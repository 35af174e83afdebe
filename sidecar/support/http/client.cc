#include "sidecar/support/http/client.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "sidecar/support/base/check.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/http/event_lines.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/descriptor_passing.h"

namespace tenure::http {
namespace {

std::string Text(const Question& question) {
  std::string text =
      question.method + " " + question.target +
      " HTTP/1.1\r\nHost: localhost\r\nAccept: " + question.accept + "\r\n";
  if (!question.field.empty()) text += question.field + "\r\n";
  if (!question.body.empty()) text += "Content-Type: application/json\r\n";
  if (question.method != "GET") {
    text += "Content-Length: " + std::to_string(question.body.size()) + "\r\n";
  }
  return text + "\r\n" + question.body;
}

// 0, or errno. A TCP connection may still be on its way then.
int ConnectTo(const Address& address, os::Descriptor* made) {
  sockaddr_un local{};
  sockaddr_in tcp{};
  const bool is_local = !address.socket.empty();
  if (address.socket.size() >= sizeof local.sun_path) return ENAMETOOLONG;
  local.sun_family = AF_UNIX;
  address.socket.copy(local.sun_path, address.socket.size());
  tcp.sin_family = AF_INET;
  tcp.sin_port = htons(address.port);
  tcp.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  *made =
      os::Descriptor(::socket(is_local ? AF_UNIX : AF_INET,
                              SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (made->get() < 0) return errno;
  // NOLINTBEGIN(cppcoreguidelines-pro-type-reinterpret-cast)
  const int done =
      is_local ? ::connect(made->get(), reinterpret_cast<sockaddr*>(&local),
                           sizeof local)
               : ::connect(made->get(), reinterpret_cast<sockaddr*>(&tcp),
                           sizeof tcp);
  // NOLINTEND(cppcoreguidelines-pro-type-reinterpret-cast)
  return done == 0 || errno == EINPROGRESS ? 0 : errno;
}

std::string NoAnswer(const Address& address, const std::string& why) {
  return "no sidecar answers at " + AddressText(address) + ": " + why;
}

std::string NotReached(const Address& address, int error) {
  const std::error_code code(error, std::system_category());
  return NoAnswer(address, code.message() + HowToReach(code, address.flag));
}

void WaitFor(const Client& client, Duration at_most) {
  os::Poll(client.fd(), client.events(), at_most);
}

}  // namespace

std::string AddressText(const Address& address) {
  return address.socket.empty() ? "127.0.0.1:" + std::to_string(address.port)
                                : address.socket;
}

std::string HowToReach(const std::error_code& error, const std::string& flag) {
  if (flag.empty()) return "";
  if (error == std::errc::permission_denied ||
      error == std::errc::operation_not_permitted) {
    return "; run this as the sidecar's user, or let this user in: fsGroup in "
           "the pod's securityContext, or on the sidecar " +
           (flag == "--control-socket"
                ? "--control-socket-mode"
                : flag + " in a folder that both may enter");
  }
  if (error != std::errc::no_such_file_or_directory &&
      error != std::errc::connection_refused) {
    return "";
  }
  return "; start `tenure run` as the same user (with --embedded if there is "
         "no cluster), or say where it listens with " +
         flag +
         (flag == "--control-socket"
              ? " (in a pod, /run/tenure-control/control.sock); "
                "`tenure exec --direct` needs no sidecar"
              : "");
}

short Client::events() const { return unsent_.empty() ? POLLIN : POLLOUT; }

void Client::Close() {
  socket_.Close();
  unsent_.clear();
  waiting_ = false;
}

// False: the connection has ended, errno says why.
bool Client::Flush(int descriptor) {
  if (descriptor >= 0) {
    const ssize_t sent =
        os::SendWithDescriptor(socket_.get(), unsent_, descriptor);
    if (sent > 0) unsent_.erase(0, static_cast<std::size_t>(sent));
  }
  while (!unsent_.empty()) {
    const ssize_t sent =
        ::send(socket_.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return errno == EAGAIN;
    unsent_.erase(0, static_cast<std::size_t>(sent));
  }
  return true;
}

Result<void> Client::Send(const Question& question, int descriptor) {
  CHECK(!waiting_);
  reader_.Begin();
  unsent_ = Text(question);
  // A kept connection may have been closed in the meantime: once more on a new
  // one, for the question has not arrived then.
  if (socket_.get() < 0 || !Flush(descriptor)) {
    unsent_ = Text(question);
    int error = ConnectTo(address_, &socket_);
    if (error == 0 && !Flush(descriptor)) error = errno;
    if (error != 0) {
      Close();
      return Fail(ErrorCode::kNotSent, NotReached(address_, error));
    }
  }
  waiting_ = true;
  return {};
}

std::unexpected<Error> Client::Broken(const std::string& why) {
  Close();
  return Fail(ErrorCode::kUnavailable, why);
}

Result<void> Client::Read() {
  if (!Flush()) return Broken(NotReached(address_, errno));
  std::array<char, 4096> piece;
  while (!reader_.done()) {
    const ssize_t got = ::recv(socket_.get(), piece.data(), piece.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EAGAIN) return {};
    if (got < 0) return Broken(NotReached(address_, errno));
    const Result<void> read =
        got == 0 ? reader_.End()
                 : reader_.Add({piece.data(), static_cast<std::size_t>(got)});
    if (!read) return Broken(NoAnswer(address_, read.error().message));
  }
  return {};
}

std::optional<Result<Answer>> Client::Receive() {
  if (!waiting_) return Broken(NoAnswer(address_, "it closed the connection"));
  if (Result<void> read = Read(); !read) return std::unexpected(read.error());
  if (!reader_.done()) return std::nullopt;
  waiting_ = false;
  Answer answer{reader_.status(), reader_.TakeBody()};
  if (!reader_.keep_alive()) Close();
  return answer;
}

Result<Answer> Client::ReceivePart() {
  if (Result<void> read = Read(); !read) return std::unexpected(read.error());
  Answer part{reader_.status(), reader_.TakeBody()};
  if (reader_.done()) Close();
  return part;
}

Result<Answer> Ask(const Address& address, const Question& question,
                   Duration limit) {
  Client client(address);
  const Deadline deadline{os::ReadClocks().instant, limit};
  if (Result<void> sent = client.Send(question); !sent) {
    return Fail(ErrorCode::kUnavailable, sent.error().message);
  }
  while (true) {
    WaitFor(client, deadline.Remaining(os::ReadClocks().instant));
    if (auto answer = client.Receive()) return *std::move(answer);
    if (deadline.Passed(os::ReadClocks().instant)) {
      return Fail(
          ErrorCode::kUnavailable,
          NoAnswer(address,
                   "the request timed out; the process may be stopped"));
    }
  }
}

Result<void> Follow(const Address& address, Question question, Duration limit,
                    const std::function<bool(const std::string&)>& on_event,
                    const Tick& tick) {
  question.accept = "text/event-stream";
  Client client(address);
  EventLines events;
  std::string refusal;
  const Deadline deadline{os::ReadClocks().instant, limit};
  Deadline next_tick{deadline.from, tick.every};
  if (Result<void> sent = client.Send(question); !sent) {
    return Fail(ErrorCode::kUnavailable, sent.error().message);
  }
  while (true) {
    const Instant now = os::ReadClocks().instant;
    if (deadline.Passed(now)) {
      return Fail(ErrorCode::kDeadlineExceeded, "the time is over");
    }
    Duration left = deadline.Remaining(now);
    if (tick.run) {
      if (next_tick.Passed(now)) {
        tick.run();
        next_tick = Deadline{now, tick.every};
      }
      left = std::min(left, next_tick.Remaining(now));
    }
    WaitFor(client, left);
    const Result<Answer> part = client.ReceivePart();
    if (!part) return std::unexpected(part.error());
    if (part->status >= 400) {
      refusal += part->body;
      if (client.fd() >= 0) continue;
      return Fail(part->status >= 500 ? ErrorCode::kThrottled
                                      : ErrorCode::kInvalidArgument,
                  refusal.substr(0, refusal.find('\n')));
    }
    if (!events.Add(part->body)) {
      return Fail(ErrorCode::kUnavailable,
                  NoAnswer(address, "an event above 1 MiB"));
    }
    while (const std::optional<std::string> data = events.Next()) {
      if (!on_event(*data)) return {};
    }
    if (client.fd() < 0) {
      return Fail(ErrorCode::kUnavailable,
                  NoAnswer(address, "it ended the events"));
    }
  }
}

}  // namespace tenure::http
