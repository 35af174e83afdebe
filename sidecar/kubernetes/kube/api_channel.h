// ApiChannel: one exchange at a time with the API server, each with an
// absolute deadline of its own, over one kept connection that is replaced when
// it is stale, worn or of older TLS material. Private to
// sidecar/kubernetes/kube, because it includes Asio.
//
// A write is sent once (S5). Before its first byte left, another address or
// a fresh connection may be tried; after it never. A given-up exchange resets
// its socket, so that its request is not sent later.
//
// Thread safety: the loop thread only.
// Invariants: `done` is called exactly once, never from inside Exchange, and
// never after destruction.
#ifndef TENURE_KUBE_API_CHANNEL_H_
#define TENURE_KUBE_API_CHANNEL_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/kube/api_connection.h"
#include "sidecar/kubernetes/kube/dialer.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/support/base/prng.h"

namespace tenure::kube {

// A connection is replaced, between exchanges, at a random age from `youngest`
// on, so that clients spread over the API servers again after a restart.
struct ConnectionAge {
  std::chrono::milliseconds youngest{5 * 60'000};
  std::chrono::milliseconds spread{5 * 60'000};
};

class ApiChannel : public std::enable_shared_from_this<ApiChannel> {
 public:
  using Done = std::function<void(HttpOutcome)>;

  ApiChannel(boost::asio::io_context& context, access::AccessSource* access,
             std::shared_ptr<access::TlsMaterial> tls,
             std::uint64_t jitter_seed, const ConnectionAge& age = {});

  // `text` is the whole request, made for `access`.
  // REQUIRES: no exchange in progress.
  void Exchange(std::shared_ptr<const access::ApiAccess> access,
                std::string text, Duration limit, Done done);
  // The same for a GET, which may be repeated on a second connection
  // (read_repeat.h). A repetition counts only if it succeeds.
  void Read(std::shared_ptr<const access::ApiAccess> access, std::string text,
            Duration limit, Done done);
  bool busy() const { return done_ != nullptr; }
  // How long the last exchange waited for connections that lost.
  Duration connect_delay() const { return connect_delay_; }

  // Makes the next exchange connect again. Call it when another connection has
  // failed: this one may be dead too, and would cost a request its timeout.
  void CloseIfIdle();

  // Resets whatever is in progress, silently; no call comes afterwards.
  void Close();

 private:
  void DropUnfitConnection();
  void Connect();
  void OnDialed(Dialer::Outcome outcome, std::size_t address);
  void Send();
  void OnAnswered(HttpOutcome outcome);
  void OnDeadline();
  void RepeatAfter(Duration waited);
  void Repeat(Duration waited);
  void OnRepeated(HttpOutcome outcome, Duration waited);
  void StopRepeating();
  void Finish(HttpOutcome outcome);
  void FailUnsent(const std::string& why);
  void StartAging();

  boost::asio::io_context& context_;
  access::AccessSource* const source_;
  const std::shared_ptr<access::TlsMaterial> tls_;
  Prng jitter_;
  const ConnectionAge wears_at_;
  boost::asio::steady_timer deadline_;
  boost::asio::steady_timer age_;
  boost::asio::steady_timer repeat_;
  std::shared_ptr<ApiConnection> connection_;
  bool worn_ = false;
  bool reusing_ = false;          // the connection is from before this exchange
  std::size_t next_address_ = 0;  // rotates after a failure

  // State of the exchange in progress.
  std::shared_ptr<const access::ApiAccess> access_;
  std::string text_;
  Duration limit_{0};
  Duration connect_delay_{0};
  std::shared_ptr<Dialer> dialer_;  // null unless it is connecting
  std::uint64_t exchange_ = 0;      // which exchange the deadline was set for
  Done done_;
  std::shared_ptr<ApiChannel> second_;  // null unless it is being repeated
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_API_CHANNEL_H_
