#include "sidecar/kubernetes/kube/dialer.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "sidecar/support/base/check.h"

namespace tenure::kube {
namespace {

// This limits the open attempts, and the addresses tried if all refuse.
constexpr std::size_t kMaxAttempts = 3;
constexpr Duration kLongestAttemptDelay = std::chrono::seconds(1);

}  // namespace

Dialer::Dialer(boost::asio::io_context& context,
               std::shared_ptr<const access::ApiAccess> access,
               std::shared_ptr<const access::TlsContext> tls, Duration timeout)
    : context_(context),
      access_(std::move(access)),
      tls_(std::move(tls)),
      timeout_(timeout),
      timer_(context) {}

void Dialer::Start(std::size_t first_address, Done done) {
  first_address_ = next_address_ = first_address;
  done_ = std::move(done);
  shared_from_this()->StartAttempt();  // `done` may drop the owner's reference
}

std::string Dialer::Progress() const {
  CHECK(!attempts_.empty());
  return (last_error_.empty() ? "" : last_error_ + "; ") +
         attempts_.begin()->second.connection->Doing();
}

void Dialer::StartAttempt() {
  // The oldest attempt stays, so that a slow handshake has the whole timeout.
  if (attempts_.size() == kMaxAttempts) {
    attempts_.erase(std::next(attempts_.begin()));
  }
  const Duration delay =
      std::min(timeout_ / int{kMaxAttempts}, kLongestAttemptDelay);
  timer_.expires_after(delay);
  timer_.async_wait(
      [weak = weak_from_this(), delay](boost::system::error_code error) {
        const auto self = weak.lock();
        if (self == nullptr || error || !self->done_) return;
        self->waited_ += delay;
        self->StartAttempt();
      });
  const std::size_t address = next_address_++;
  const auto attempt = std::make_shared<ApiConnection>(context_, access_, tls_);
  attempts_.emplace(address, Attempt{attempt, waited_});
  attempt->Open(access_->addresses[address % access_->addresses.size()],
                Patience{timeout_},
                [weak = weak_from_this(), address](const std::string& error) {
                  if (const auto self = weak.lock()) {
                    self->OnOpened(address, error);
                  }
                });
}

void Dialer::OnOpened(std::size_t address, const std::string& error) {
  if (error.empty()) return Finish(attempts_.at(address), address);
  attempts_.erase(address);
  last_error_ = error;
  const std::size_t tried = next_address_ - first_address_;
  if (tried < std::min(access_->addresses.size(), kMaxAttempts)) {
    return StartAttempt();
  }
  if (attempts_.empty()) Finish(std::unexpected(error), next_address_);
}

void Dialer::Finish(Outcome outcome, std::size_t address) {
  attempts_.clear();
  std::exchange(done_, nullptr)(std::move(outcome), address);
}

}  // namespace tenure::kube
