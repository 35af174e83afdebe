#include "sidecar/kubernetes/kube/api_channel.h"

#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "sidecar/kubernetes/access/request_policy.h"
#include "sidecar/kubernetes/kube/read_repeat.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/duration_text.h"

namespace tenure::kube {
namespace {

using std::chrono::milliseconds;

}  // namespace

ApiChannel::ApiChannel(boost::asio::io_context& context,
                       access::AccessSource* access,
                       std::shared_ptr<access::TlsMaterial> tls,
                       std::uint64_t jitter_seed, const ConnectionAge& age)
    : context_(context),
      source_(access),
      tls_(std::move(tls)),
      jitter_(jitter_seed),
      wears_at_(age),
      deadline_(context),
      age_(context),
      repeat_(context) {}

void ApiChannel::Exchange(std::shared_ptr<const access::ApiAccess> access,
                          std::string text, Duration limit, Done done) {
  CHECK(!busy());
  access_ = std::move(access);
  text_ = std::move(text);
  limit_ = limit;
  connect_delay_ = Duration{0};
  done_ = std::move(done);
  ++exchange_;
  deadline_.expires_after(limit);
  deadline_.async_wait([weak = weak_from_this(),
                        exchange = exchange_](boost::system::error_code error) {
    const auto self = weak.lock();
    if (self == nullptr || error || self->exchange_ != exchange) return;
    self->OnDeadline();
  });
  DropUnfitConnection();
  reusing_ = connection_ != nullptr;
  if (reusing_) return Send();
  Connect();
}

void ApiChannel::Read(std::shared_ptr<const access::ApiAccess> access,
                      std::string text, Duration limit, Done done) {
  Exchange(std::move(access), std::move(text), limit, std::move(done));
  // It may have failed already.
  if (access_ != nullptr && ReadIsRepeated(limit)) RepeatAfter(Duration{0});
}

void ApiChannel::RepeatAfter(Duration waited) {
  repeat_.expires_after(kRepeatReadEvery);
  repeat_.async_wait([weak = weak_from_this(), exchange = exchange_,
                      waited](boost::system::error_code error) {
    const auto self = weak.lock();
    if (self == nullptr || error || self->exchange_ != exchange) return;
    self->Repeat(waited + kRepeatReadEvery);
  });
}

void ApiChannel::Repeat(Duration waited) {
  StopRepeating();
  second_ =
      std::make_shared<ApiChannel>(context_, source_, tls_, jitter_.Next());
  second_->next_address_ =
      next_address_ + static_cast<std::size_t>(waited / kRepeatReadEvery);
  // StopRepeating ends it, and silences this callback.
  second_->Exchange(access_, text_, limit_,
                    [weak = weak_from_this(), waited](HttpOutcome outcome) {
                      if (const auto self = weak.lock())
                        self->OnRepeated(std::move(outcome), waited);
                    });
  RepeatAfter(waited);
}

void ApiChannel::OnRepeated(HttpOutcome outcome, Duration waited) {
  if (!outcome || (outcome->status != 200 && outcome->status != 404)) return;
  if (connection_ != nullptr) connection_->Abandon();
  connection_ = std::move(second_->connection_);
  next_address_ = second_->next_address_;
  connect_delay_ = waited + second_->connect_delay_;
  StartAging();
  Finish(std::move(outcome));
}

void ApiChannel::StopRepeating() {
  repeat_.cancel();
  if (second_ != nullptr) std::exchange(second_, nullptr)->Close();
}

void ApiChannel::DropUnfitConnection() {
  if (connection_ == nullptr) return;
  const access::ApiAccess& then = connection_->access();
  const bool current =
      then.tls_serial == access_->tls_serial && then.tls == access_->tls;
  // The peek: a connection that the server closed while it was idle is
  // replaced before anything is sent on it.
  if (current && !worn_ && connection_->Usable()) return;
  connection_->Retire();
  connection_.reset();
}

void ApiChannel::Connect() {
  if (access_->addresses.empty()) {
    source_->RefreshEndpoint();
    return FailUnsent(
        "the name \"" +
        (access_->proxy_host.empty() ? access_->host : access_->proxy_host) +
        "\" did not resolve to an address; check DNS" +
        access::ProxyVariableHint(*access_));
  }
  auto tls = tls_->For(*access_);
  if (!tls.has_value()) return FailUnsent(tls.error().message);
  dialer_ =
      std::make_shared<Dialer>(context_, access_, *std::move(tls), limit_);
  dialer_->Start(
      next_address_,
      [weak = weak_from_this()](Dialer::Outcome outcome, std::size_t address) {
        if (const auto self = weak.lock()) {
          self->OnDialed(std::move(outcome), address);
        }
      });
}

void ApiChannel::OnDialed(Dialer::Outcome outcome, std::size_t address) {
  dialer_.reset();
  next_address_ = address;
  if (!outcome) {
    source_->RefreshEndpoint();  // the addresses or the CA may have changed
    return FailUnsent(outcome.error() + access::ProxyVariableHint(*access_));
  }
  connection_ = std::move(outcome->connection);
  connect_delay_ = outcome->delay;
  StartAging();
  Send();
}

void ApiChannel::Send() {
  if (const std::string why = connection_->Refuses(*access_); !why.empty()) {
    return FailUnsent(why);
  }
  const std::shared_ptr<ApiConnection> sending = connection_;
  sending->Send(text_, [weak = weak_from_this()](HttpOutcome end) {
    if (const auto self = weak.lock()) self->OnAnswered(std::move(end));
  });
}

void ApiChannel::OnAnswered(HttpOutcome outcome) {
  if (!outcome.has_value()) {
    connection_.reset();
    // Reconnect if a reused connection closed before we sent the first byte.
    if (std::exchange(reusing_, false) && !outcome.error().maybe_sent) {
      return Connect();
    }
    ++next_address_;
  } else if (!connection_->keep_alive()) {
    connection_->Retire();
    connection_.reset();
  }
  Finish(std::move(outcome));
}

void ApiChannel::OnDeadline() {
  HttpFailure failure;
  failure.message = "gave up after " + MsText(limit_);
  if (dialer_ != nullptr) {
    failure.message = dialer_->Progress() + ": " + failure.message;
  } else if (connection_ != nullptr) {
    failure.maybe_sent = connection_->sent();
    failure.message = connection_->Doing() + ": " + failure.message;
    connection_->Abandon();
    connection_.reset();
  }
  ++next_address_;
  if (!failure.maybe_sent) {
    source_->RefreshEndpoint();
    failure.message += access::ProxyVariableHint(*access_);
  }
  Finish(std::unexpected(std::move(failure)));
}

void ApiChannel::FailUnsent(const std::string& why) {
  Finish(std::unexpected(HttpFailure{false, why}));
}

void ApiChannel::Finish(HttpOutcome outcome) {
  ++exchange_;
  deadline_.cancel();
  StopRepeating();
  dialer_.reset();
  access_.reset();
  text_.clear();
  // Posted, because the caller of Exchange may still be on the stack.
  boost::asio::post(
      context_, [weak = weak_from_this(), end = std::move(outcome)]() mutable {
        const auto self = weak.lock();
        if (self == nullptr || self->done_ == nullptr) return;
        std::exchange(self->done_, nullptr)(std::move(end));
      });
}

void ApiChannel::StartAging() {
  worn_ = false;
  const auto spread =
      jitter_.Below(static_cast<std::uint64_t>(wears_at_.spread.count()) + 1);
  age_.expires_after(wears_at_.youngest +
                     milliseconds{static_cast<std::int64_t>(spread)});
  age_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    const auto self = weak.lock();
    if (self != nullptr && !error) self->worn_ = true;
  });
}

void ApiChannel::CloseIfIdle() {
  if (!busy()) Close();
}

void ApiChannel::Close() {
  done_ = nullptr;
  ++exchange_;
  deadline_.cancel();
  StopRepeating();
  dialer_.reset();
  age_.cancel();
  if (connection_ == nullptr) return;
  if (connection_->Usable()) {
    connection_->Retire();
  } else {
    connection_->Abandon();
  }
  connection_.reset();
}

}  // namespace tenure::kube
