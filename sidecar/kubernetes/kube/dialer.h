// Dialer opens one connection to the API server. Private to
// sidecar/kubernetes/kube, because it includes Asio.
//
// A slow attempt looks the same as one that will never be answered. So while
// none is ready, the dialer starts further attempts beside it, each on the next
// address. The first to complete its TCP, proxy and TLS handshakes wins.
//
// Thread safety: the loop thread only.
// Invariants: it sends no request (S5). It has no deadline: destroying it
// resets all attempts, and `done` is not called afterwards.
#ifndef TENURE_KUBE_DIALER_H_
#define TENURE_KUBE_DIALER_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/kube/api_connection.h"
#include "sidecar/support/base/instant.h"

namespace tenure::kube {

class Dialer : public std::enable_shared_from_this<Dialer> {
 public:
  struct Attempt {
    std::shared_ptr<ApiConnection> connection;
    Duration delay{0};  // how long it waited for earlier attempts
  };
  using Outcome = std::expected<Attempt, std::string>;
  // `address` is the index at which the next dialer should start.
  using Done = std::function<void(Outcome, std::size_t address)>;

  // `timeout` is that of the request. `tls` is null for plain HTTP.
  // REQUIRES: `access` has an address.
  Dialer(boost::asio::io_context& context,
         std::shared_ptr<const access::ApiAccess> access,
         std::shared_ptr<const access::TlsContext> tls, Duration timeout);

  // Calls `done` at most once, possibly from inside. `done` may release the
  // dialer. The index `first_address` wraps around.
  void Start(std::size_t first_address, Done done);

  // Describes the oldest attempt and the last failure, for an error message.
  // REQUIRES: it has started and is not done.
  std::string Progress() const;

 private:
  void StartAttempt();
  void OnOpened(std::size_t address, const std::string& error);
  void Finish(Outcome outcome, std::size_t address);

  boost::asio::io_context& context_;
  const std::shared_ptr<const access::ApiAccess> access_;
  const std::shared_ptr<const access::TlsContext> tls_;
  const Duration timeout_;
  boost::asio::steady_timer timer_;
  // The key is the address index before wrapping, so the oldest comes first.
  std::map<std::size_t, Attempt> attempts_;
  Duration waited_{0};
  std::size_t first_address_ = 0;
  std::size_t next_address_ = 0;
  std::string last_error_;
  Done done_;
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_DIALER_H_
