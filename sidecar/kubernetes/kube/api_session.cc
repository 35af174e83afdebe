#include "sidecar/kubernetes/kube/api_session.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <utility>

#include "sidecar/kubernetes/access/request_policy.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/kube/api_channel.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/http/status_codes.h"
#include "sidecar/support/os/clock.h"

namespace tenure::kube {
namespace {

constexpr int kMostRetries = 10;  // as in kubectl

bool AsksForRetry(const HttpOutcome& outcome) {
  return outcome && outcome->has_retry_after &&
         http::IsServerBusy(outcome->status);
}

}  // namespace

std::string WithParameter(const std::string& target,
                          const std::string& parameter) {
  return target + (target.contains('?') ? "&" : "?") + parameter;
}

ApiRequest WithTimeout(ApiRequest request, Duration limit) {
  request.target =
      WithParameter(request.target, "timeout=" + ServerTimeout(limit));
  return request;
}

std::string ApiRequestText(const ApiRequest& request,
                           const access::ApiAccess& access,
                           const std::string& user_agent) {
  std::string text = request.method + " " + access.path_prefix +
                     request.target + " HTTP/1.1\r\n" +
                     access::HeaderLines(access, user_agent);
  if (!request.body.empty()) {
    text += std::string("Content-Type: ") + request.content_type +
            "\r\nContent-Length: " + std::to_string(request.body.size()) +
            "\r\n";
  }
  text.append("\r\n").append(request.body);
  return text;
}

struct ApiSession::Connection {
  Connection(boost::asio::io_context& context, access::AccessSource* access)
      : channel(std::make_shared<ApiChannel>(
            context, access, std::make_shared<access::TlsMaterial>(),
            os::ReadEntropy()[0])),
        pause(context) {}

  std::shared_ptr<ApiChannel> channel;
  boost::asio::steady_timer pause;
};

ApiSession::ApiSession(boost::asio::io_context& context,
                       access::AccessSource* access, Duration limit)
    : access_(access),
      limit_(limit),
      connection_(std::make_unique<Connection>(context, access)) {}

// Only cancelling a timer can throw here, and that ends the process.
// NOLINTNEXTLINE(bugprone-exception-escape)
ApiSession::~ApiSession() { connection_->channel->Close(); }

void ApiSession::Send(std::string text, Done done) {
  text_ = std::move(text);
  done_ = std::move(done);
  retries_ = 0;
  paused_ = Duration{0};
  Try();
}

void ApiSession::Try() {
  connection_->channel->Exchange(
      access_->Current(), text_, limit_,
      [this](HttpOutcome outcome) { OnOutcome(std::move(outcome)); });
}

void ApiSession::OnOutcome(HttpOutcome outcome) {
  if (outcome && outcome->status == 401) access_->Refresh();
  if (!AsksForRetry(outcome) || retries_ == kMostRetries ||
      paused_ + outcome->retry_after > limit_) {
    return std::exchange(done_, nullptr)(std::move(outcome));
  }
  ++retries_;
  paused_ += outcome->retry_after;
  connection_->pause.expires_after(outcome->retry_after);
  connection_->pause.async_wait([this](const boost::system::error_code& error) {
    if (!error) Try();
  });
}

}  // namespace tenure::kube
