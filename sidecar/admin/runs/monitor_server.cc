#include "sidecar/admin/runs/monitor_server.h"

#include <expected>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/admin/runs/overview_metrics.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/exchange.h"
#include "sidecar/support/http/message.h"
#include "sidecar/support/os/clock.h"

namespace tenure::admin {
namespace {

constexpr int kMostScrapers = 32;
constexpr int kScrapePartBytes = 128 * 1024;

// Sends the metrics in parts, so that no connection needs a copy of them.
class MonitorExchange : public http::Exchange {
 public:
  MonitorExchange(const MonitorServer* monitor, http::Channel* channel)
      : monitor_(monitor), channel_(channel) {}

  void OnRequest(const http::Request& request) override {
    request_ = &request;
    channel_->SendReply();
  }

  void OnBadRequest(const http::Request& /*request*/, int status,
                    const std::string& why) override {
    request_ = nullptr;
    bad_status_ = status;
    bad_reason_ = why;
  }

  void Compose(http::Reply* reply) override {
    const auto say = [reply](int status, const std::string& text) {
      reply->status = status;
      reply->body = text + "\n";
    };
    if (request_ == nullptr) return say(bad_status_, bad_reason_);
    if (request_->method != "GET" && request_->method != "HEAD") {
      reply->allow = "GET, HEAD";
      return say(405, "expected GET");
    }
    std::string_view target = request_->target;
    const std::string_view path = TakeUntil(&target, "?");
    if (path == "/readyz") {
      return monitor_->IsReady() ? say(200, "ready")
                                 : say(503, "the first reading is under way");
    }
    if (path != "/metrics") return say(404, "expected /metrics or /readyz");
    metrics_ = monitor_->MetricsAt(os::ReadClocks().instant);
    unsent_ = *metrics_;
    reply->type = http::ContentType::kMetricsText;
    reply->framing = request_->http11 ? http::Framing::kChunked
                                      : http::Framing::kUntilClosed;
  }

  bool NextPart(std::string* part) override {
    *part = unsent_.substr(0, kScrapePartBytes);
    unsent_.remove_prefix(part->size());
    return !unsent_.empty();
  }

  void OnClosed() override { metrics_.reset(); }

 private:
  const MonitorServer* const monitor_;
  http::Channel* const channel_;
  const http::Request* request_ = nullptr;  // null: it is malformed
  int bad_status_ = 400;
  std::string bad_reason_;
  std::shared_ptr<const std::string> metrics_;
  std::string_view unsent_;  // of `metrics_`
};

}  // namespace

Result<void> MonitorServer::Start(http::ListeningSocket* socket) {
  Result<std::unique_ptr<http::Server>> opened = http::Server::Open();
  if (!opened) return std::unexpected(opened.error());
  server_ = *std::move(opened);
  http::ListenerOptions options;
  options.name = "the monitor's port";
  options.max_connections = kMostScrapers;
  options.send_buffer_bytes = kScrapePartBytes;
  options.new_exchange = [this](http::Channel* channel) {
    return std::make_unique<MonitorExchange>(this, channel);
  };
  const Result<void> listening = server_->Listen(socket, std::move(options));
  return listening ? server_->Start() : listening;
}

void MonitorServer::Publish(std::string metrics, WallTime began,
                            const Deadline& expiry) {
  const std::scoped_lock lock(mutex_);
  metrics_ = std::make_shared<const std::string>(std::move(metrics));
  expiry_ = expiry;
  last_read_ = began;
  ready_ = true;
}

void MonitorServer::Withdraw() {
  const std::scoped_lock lock(mutex_);
  metrics_.reset();
  ready_ = true;
}

std::shared_ptr<const std::string> MonitorServer::MetricsAt(
    const Instant& now) const {
  const std::scoped_lock lock(mutex_);
  if (metrics_ != nullptr && !expiry_.Passed(now)) return metrics_;
  return std::make_shared<const std::string>(OutOfDateMetrics(last_read_));
}

bool MonitorServer::IsReady() const {
  const std::scoped_lock lock(mutex_);
  return ready_;
}

}  // namespace tenure::admin
