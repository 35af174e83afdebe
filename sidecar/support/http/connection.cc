#include "sidecar/support/http/connection.h"

#include <sys/socket.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/read_size.hpp>
#include <cerrno>
#include <cstdio>
#include <string_view>
#include <utility>

#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/os/descriptor_passing.h"

namespace tenure::http {
namespace {

using SysError = boost::system::error_code;

// So many reads, then other connections get their turn.
constexpr int kReadsBeforeYield = 16;

// A reply is computed again if the state changed meanwhile, at most so often.
// Time alone changes a term less often than this.
constexpr int kMostComposed = 8;

// A connection's buffer until a bigger request arrives, and again after it.
constexpr std::size_t kSmallBufferBytes = 1024;

// After a bad request, so many times the largest body is read and thrown away.
constexpr std::size_t kBodiesLingered = 16;

// An empty one ends the body.
std::string Chunk(const std::string& text) {
  char size[20];
  std::snprintf(size, sizeof size, "%zx\r\n", text.size());
  return size + text + "\r\n";
}

}  // namespace

Connection::Connection(ConnectionGroup* group, Socket socket)
    : group_(group),
      socket_(std::move(socket)),
      buffer_(group->options.limits.header_bytes),
      parser_(group->options.limits) {}

void Connection::Start() {
  exchange_ = group_->options.new_exchange(this);
  SetDeadline(group_->options.waits.read);
  Read();
}

void Connection::SetDeadline(Duration wait) {
  // Rounded up, and one more because the next sweep may be due at once.
  const Duration sweep = group_->options.waits.sweep;
  const auto sweeps = (wait + sweep - Duration{1}) / sweep + 1;
  deadline_ = group_->sweeps + static_cast<std::uint64_t>(sweeps);
  waits_since_ = ++group_->turns;
}

bool Connection::WaitsForClient() const {
  return phase_ != Phase::kPending && phase_ != Phase::kStreaming;
}

void Connection::EndIfOverdue() {
  if (!WaitsForClient() || group_->sweeps < deadline_) return;
  if (phase_ == Phase::kReading && in_request_) {
    SysError ignored;
    socket_.cancel(ignored);
    Refuse(408, "expected a whole request within " +
                    TimeText(group_->options.waits.read) +
                    ", found a part of one");
  } else {
    Close();
  }
}

void Connection::Close() {
  if (phase_ == Phase::kClosed) return;
  phase_ = Phase::kClosed;
  // The caller may be the exchange, so both live until it has returned.
  boost::asio::post(socket_.get_executor(), [self = shared_from_this()] {});
  exchange_->OnClosed();
  SysError ignored;
  socket_.close(ignored);
  group_->open.erase(shared_from_this());
}

void Connection::Reset() {
  SysError ignored;
  socket_.set_option(Socket::linger(true, 0), ignored);
  Close();
}

void Connection::NeverReply() { CloseWithClient(); }

void Connection::CloseIfClientLeaves() {
  // Thousands of connections can wait like this.
  buffer_.shrink_to_fit();
  if (std::exchange(watches_client_, true)) return;
  socket_.async_wait(Socket::wait_read,
                     [self = shared_from_this()](const SysError& error) {
                       self->watches_client_ = false;
                       if (error || self->phase_ != Phase::kPending) return;
                       if (self->ClientHasLeft()) return self->Close();
                       // Unread bytes would end every further wait at once.
                       SysError ignored;
                       if (self->socket_.available(ignored) == 0) {
                         self->CloseIfClientLeaves();
                       }
                     });
}

bool Connection::ClientHasLeft() {
  char next = 0;
  SysError error;
  socket_.receive(boost::asio::buffer(&next, 1), Socket::message_peek, error);
  return error && error != boost::asio::error::would_block;
}

PeerIds Connection::peer() {
  ucred found{};
  socklen_t size = sizeof found;
  const int fd = socket_.native_handle();
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &found, &size) != 0) return {};
  return {found.pid, found.uid, found.gid};
}

os::Descriptor Connection::TakeDescriptor() { return std::move(passed_); }

std::size_t Connection::ReadSome(std::size_t room, SysError* error) {
  const boost::asio::mutable_buffer into = buffer_.prepare(room);
  if (!group_->options.accepts_descriptors) {
    return socket_.read_some(into, *error);
  }
  const ssize_t got = os::ReceiveWithDescriptor(
      socket_.native_handle(), {static_cast<char*>(into.data()), into.size()},
      &passed_);
  if (got > 0) return static_cast<std::size_t>(got);
  *error = got == 0 ? SysError(boost::asio::error::eof)
                    : SysError(errno, boost::system::system_category());
  return 0;
}

void Connection::Read() {
  ReadRequests();
  // Otherwise each connection could make us keep a second descriptor.
  passed_.Close();
}

void Connection::ReadRequests() {
  for (int round = 0; round < kReadsBeforeYield; ++round) {
    // One large request does not leave a large buffer behind.
    if (!in_request_ && buffer_.capacity() > kSmallBufferBytes) {
      buffer_.shrink_to_fit();
    }
    const std::size_t room =
        boost::beast::read_size(buffer_, buffer_.max_size());
    if (room == 0) {
      Refuse(400, "expected chunks with short headers, found a long one");
      return;
    }
    SysError error;
    buffer_.commit(ReadSome(room, &error));
    if (error == boost::asio::error::would_block) {
      WaitReadable();
      return;
    }
    if (error) {
      Close();
      return;
    }
    if (!ServeBuffered()) return;
    if (!in_request_) {
      WaitReadable();
      return;
    }
  }
  Yield();
}

// Goes on once other connections had their turn.
void Connection::Yield() {
  boost::asio::post(socket_.get_executor(), [self = shared_from_this()] {
    if (self->phase_ == Phase::kReading) self->Resume();
  });
}

void Connection::WaitReadable() {
  socket_.async_wait(Socket::wait_read,
                     [self = shared_from_this()](const SysError& error) {
                       if (error) return;
                       if (self->phase_ == Phase::kReading) self->Read();
                       if (self->phase_ == Phase::kLingering)
                         self->ReadLinger();
                     });
}

// Answers one request if the buffer has a whole one. If more follow, other
// connections get their turn first, so that a client that sends many requests
// at once cannot delay a probe. False: do not read from the socket now.
bool Connection::ServeBuffered() {
  while (buffer_.size() > 0) {
    if (!in_request_) {
      in_request_ = true;
      parser_.Begin(&request_);
      SetDeadline(group_->options.waits.read);
    }
    const RequestParser::Progress progress = parser_.Put(
        {static_cast<const char*>(buffer_.data().data()), buffer_.size()});
    buffer_.consume(progress.consumed);
    switch (progress.state) {
      case RequestParser::State::kMore:
        if (progress.header_done) SendContinue();
        return phase_ == Phase::kReading;
      case RequestParser::State::kBad:
        Refuse(progress.status, progress.message);
        return false;
      case RequestParser::State::kDone:
        if (!Handle()) return false;
        if (buffer_.size() == 0) return true;
        Yield();
        return false;
    }
  }
  return true;
}

void Connection::SendContinue() {
  if (!request_.expects_continue || !request_.http11 || continued_) return;
  continued_ = true;
  constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
  SysError error;
  const std::size_t sent = socket_.write_some(
      boost::asio::buffer(kContinue.data(), kContinue.size()), error);
  // The client does not read, so it would not get a reply either.
  if (error || sent != kContinue.size()) Close();
}

// Handles one request. True if the whole reply was sent and the connection goes
// on.
bool Connection::Handle() {
  phase_ = Phase::kHandling;
  exchange_->OnRequest(request_);
  if (phase_ == Phase::kHandling) phase_ = Phase::kPending;
  return phase_ == Phase::kReading && Respond();
}

void Connection::SendReply() {
  if (phase_ == Phase::kHandling) {
    phase_ = Phase::kReading;  // Handle sends it
  } else if (phase_ == Phase::kPending && Respond()) {
    Yield();  // the exchange gets its next request after this call has returned
  }
}

void Connection::Refuse(int status, const std::string& why) {
  bad_request_ = true;
  exchange_->OnBadRequest(request_, status, why);
  Respond();
}

void Connection::ComposeReply() {
  Reply& reply = group_->reply;
  reply.Clear();
  exchange_->Compose(&reply);
  const bool with_body = request_.method != "HEAD";
  framing_ = with_body ? reply.framing : Framing::kLength;
  close_after_ =
      bad_request_ || !request_.keep_alive || framing_ != Framing::kLength;
  keep_open_ = reply.keep_open;
  Serialize(reply, with_body, !close_after_, request_.http11, &group_->bytes);
}

// Computes the reply and sends it. True if all of it was sent and the
// connection goes on.
bool Connection::Respond() {
  const std::string& bytes = group_->bytes;
  ComposeReply();
  // S1: if the process was stopped in the middle, the reply is outdated. So
  // look at the clock once more, just before sending.
  for (int composed = 1; !exchange_->StillTrue(); ++composed) {
    if (composed > kMostComposed) {
      Close();
      return false;
    }
    ComposeReply();
  }
  SysError error;
  const std::size_t sent =
      socket_.write_some(boost::asio::buffer(bytes), error);
  if (error == boost::asio::error::would_block) {
    if (phase_ != Phase::kBlocked) SetDeadline(group_->options.waits.write);
    phase_ = Phase::kBlocked;
    WaitWritable();
    return false;
  }
  if (error) {
    Close();
    return false;
  }
  exchange_->OnReplied(group_->reply.status);
  if (sent == bytes.size()) return EndRequest();
  unsent_.assign(bytes, sent, bytes.size() - sent);
  phase_ = Phase::kFinishing;
  SetDeadline(group_->options.waits.write);
  WaitWritable();
  return false;
}

void Connection::WaitWritable() {
  socket_.async_wait(Socket::wait_write,
                     [self = shared_from_this()](const SysError& error) {
                       if (!error) self->OnWritable();
                     });
}

void Connection::OnWritable() {
  if (phase_ == Phase::kFinishing) {
    FinishReply();
  } else if (phase_ == Phase::kBlocked) {
    // S1: computed again, because the reply that could not be sent may be
    // outdated.
    if (Respond()) Resume();
  } else if (phase_ == Phase::kStreamBlocked) {
    PumpStream();
  }
}

// True if all of `unsent_` has left. If not, it waits for the socket, or the
// connection is closed.
bool Connection::SendUnsent() {
  SysError error;
  const std::size_t sent =
      socket_.write_some(boost::asio::buffer(unsent_), error);
  if (error && error != boost::asio::error::would_block) {
    Close();
    return false;
  }
  unsent_.erase(0, sent);
  if (unsent_.empty()) return true;
  if (sent > 0) waits_since_ = ++group_->turns;  // its client reads
  WaitWritable();
  return false;
}

void Connection::FinishReply() {
  // S1: the rest of an answer that is no longer true is not sent; its reader
  // sees a broken reply and asks again.
  if (!exchange_->StillTrue()) {
    Close();
    return;
  }
  if (!SendUnsent()) return;
  std::string().swap(unsent_);
  if (EndRequest()) Resume();
}

// The reply has left. True if another request may follow.
bool Connection::EndRequest() {
  if (keep_open_) {
    phase_ = Phase::kStreaming;  // neither idle nor overdue
    CloseWithClient();
    return false;
  }
  if (framing_ != Framing::kLength) {
    CloseWithClient();
    PumpStream();
    return false;
  }
  in_request_ = false;
  continued_ = false;
  if (close_after_) {
    Linger();
    return false;
  }
  phase_ = Phase::kReading;
  SetDeadline(group_->options.waits.idle);
  return true;
}

void Connection::Resume() {
  if (ServeBuffered()) Read();
}

void Connection::WakeStream() {
  if (phase_ == Phase::kStreaming) PumpStream();
}

// Sends what is due until the socket takes no more. After each part it asks for
// the next, because something may have changed while that was sent.
void Connection::PumpStream() {
  phase_ = Phase::kStreamBlocked;
  SetDeadline(group_->options.waits.write);
  while (unsent_.empty() || SendUnsent()) {
    if (stream_ends_) {
      Close();
      return;
    }
    stream_ends_ = !exchange_->NextPart(&unsent_);
    if (phase_ == Phase::kClosed) return;
    if (unsent_.empty() && !stream_ends_) {
      phase_ = Phase::kStreaming;
      return;
    }
    if (framing_ == Framing::kChunked) {
      if (!unsent_.empty()) unsent_ = Chunk(unsent_);
      if (stream_ends_) unsent_ += Chunk("");
    }
  }
}

// Throws away what the client sends, and closes when it does.
void Connection::CloseWithClient() {
  socket_.async_wait(
      Socket::wait_read, [self = shared_from_this()](SysError error) {
        if (error) return;
        std::array<char, 512> ignored;
        self->socket_.read_some(boost::asio::buffer(ignored), error);
        if (error && error != boost::asio::error::would_block) {
          self->Close();
        } else {
          self->CloseWithClient();
        }
      });
}

// Closes. After a bad request, only once the client has closed or sent enough:
// closing with unread bytes would reset the connection and lose the reply.
void Connection::Linger() {
  if (!bad_request_) {
    Close();
    return;
  }
  SysError ignored;
  socket_.shutdown(Socket::shutdown_send, ignored);
  phase_ = Phase::kLingering;
  SetDeadline(group_->options.waits.linger);
  ReadLinger();
}

void Connection::ReadLinger() {
  std::array<char, 4096> ignored;
  SysError error;
  const std::size_t most = kBodiesLingered * group_->options.limits.body_bytes;
  while (!error && lingered_ < most) {
    lingered_ += socket_.read_some(boost::asio::buffer(ignored), error);
  }
  if (error == boost::asio::error::would_block) {
    WaitReadable();
  } else {
    Close();
  }
}

}  // namespace tenure::http
