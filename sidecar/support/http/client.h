// Client: questions to an HTTP server of this machine, over a connection that
// is kept. It never waits and has no event loop: its owner polls fd() for
// events(), beside whatever else it waits for, and then calls Receive(). Ask()
// and Follow() are for those who have nothing else to do.
//
// Thread safety: one thread at a time.
// Invariants: one question at a time; an answer has at most 1 MiB. A question
// is sent twice only where nothing of the first can have been acted upon.
#ifndef TENURE_HTTP_CLIENT_H_
#define TENURE_HTTP_CLIENT_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <system_error>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/response_reader.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::http {

// {} is what lets a caller name some fields and leave out the others.
// NOLINTBEGIN(readability-redundant-member-init)
struct Address {
  std::string socket{};    // path; "" for TCP
  std::uint16_t port = 0;  // of 127.0.0.1
  std::string flag{};      // by which a person can name it; "" for none
};

// "/run/tenure/tenure.sock" or "127.0.0.1:7421".
std::string AddressText(const Address& address);

// What to do where no sidecar answers, to follow the reason: "; start `tenure
// run` ..., or say where it listens with --status-socket". `flag` names the
// address. Empty where neither is the way out.
std::string HowToReach(const std::error_code& error, const std::string& flag);

struct Question {
  std::string target;
  std::string method = "GET";
  std::string accept = "application/json";
  std::string body{};   // JSON
  std::string field{};  // one more: "Tenure-Look: yes"
};
// NOLINTEND(readability-redundant-member-init)

struct Answer {
  int status = 0;
  std::string body;
};

class Client {
 public:
  explicit Client(Address address) : address_(std::move(address)) {}

  int fd() const { return socket_.get(); }  // -1: not connected
  short events() const;                     // what to poll it for
  bool waiting() const { return waiting_; }

  // Connects first if need be. REQUIRES: not waiting. Errors: kNotSent;
  // certainly nothing was asked.
  // A copy of `descriptor` goes with the question if the socket allows that.
  Result<void> Send(const Question& question, int descriptor = -1);

  // Once fd() is ready. Empty: more is to come. Errors: kUnavailable; closed
  // then.
  std::optional<Result<Answer>> Receive();
  // As that, of an answer without end: what came of its body since the last
  // call. Its status is 0 as long as the head is not whole. Closed at its end.
  Result<Answer> ReceivePart();

  void Close();

 private:
  bool Flush(int descriptor = -1);
  Result<void> Read();
  std::unexpected<Error> Broken(const std::string& why);

  const Address address_;
  os::Descriptor socket_;
  std::string unsent_;
  ResponseReader reader_;
  bool waiting_ = false;
};

// Waits at most `limit` for the answer. Errors: kUnavailable.
Result<Answer> Ask(const Address& address, const Question& question,
                   Duration limit);

// What is done meanwhile, whatever comes.
struct Tick {
  Duration every{0};            // 0: nothing
  std::function<void()> run{};  // NOLINT(readability-redundant-member-init)
};

// Asks for server-sent events. `on_event` has the data of each until it returns
// false. Errors: kDeadlineExceeded after `limit`; kUnavailable if nobody
// answers, or the events ended; kInvalidArgument for a 4xx, kThrottled for a
// 5xx, each with its first line.
Result<void> Follow(const Address& address, Question question, Duration limit,
                    const std::function<bool(const std::string&)>& on_event,
                    const Tick& tick = {});

}  // namespace tenure::http

#endif  // TENURE_HTTP_CLIENT_H_
