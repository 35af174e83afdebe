#include "lab/api_server/lease_exchange.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "lab/api_server/open_watch.h"
#include "sidecar/support/http/request_target.h"

namespace tenure::api_server {
namespace {

class LeaseExchange : public http::Exchange {
 public:
  LeaseExchange(http::Server* server, ServerState* state,
                http::Channel* channel)
      : server_(server), state_(state), channel_(channel), delay_(server) {}

  void OnRequest(const http::Request& request) override {
    // This server trusts whoever reaches it, so a web page must not reach it.
    if (request.has_origin ||
        (!request.host.empty() && !http::IsLoopbackHost(request.host))) {
      return Send(PlainText(403,
                            "403 Forbidden: expected Host 127.0.0.1 or "
                            "localhost and no Origin; this server is for "
                            "programs of this machine, not for browsers\n"));
    }
    auto route = ParseRoute(request.method, request.target);
    if (!route) return Send(PlainText(400, "400 Bad Request\n"));
    request_ = &request;
    route_ = *std::move(route);
    fault_ = state_->TakeFault(request, route_);
    if (fault_ && !fault_->applied) return Strike();
    Apply();
  }

  void OnBadRequest(const http::Request&, int status,
                    const std::string& why) override {
    reply_ = status == 413 ? Refusal(status, "RequestEntityTooLarge", why)
                           : PlainText(status, why + "\n");
  }

  void Compose(http::Reply* reply) override { *reply = reply_; }

  bool NextPart(std::string* part) override {
    return state_->Frozen(watch_->target()) || watch_->NextPart(part);
  }

  void OnClosed() override { state_->Remove(watch_.get()); }

 private:
  // Carries out the fault: on the request, or with `applied` on its answer.
  void Strike() {
    switch (fault_->action) {
      case FaultAction::kDelay:
        return delay_.Start(fault_->delay, [this] { Apply(); });
      case FaultAction::kSlowAdmission:
      case FaultAction::kSlowStorage:
        return ApplySlowly();
      case FaultAction::kFail:
        return Send(FaultAnswer(*fault_));
      case FaultAction::kClose:
        return fault_->reset ? channel_->Reset() : channel_->Close();
      case FaultAction::kSilence:
        return channel_->NeverReply();
      case FaultAction::kStale:
      case FaultAction::kFreezeWatch:
      case FaultAction::kMuteWatch:
        return Apply();
    }
  }

  // As kube-apiserver: a request that is not done within its time limit is
  // answered 504, or not at all once the answer has begun. When the time is
  // over or the client hangs up, a write that a webhook still has is dropped;
  // one that the storage already has takes effect.
  void ApplySlowly() {
    const Duration limit = TimeLimit(route_);
    const bool stored = fault_->action == FaultAction::kSlowStorage;
    if (fault_->delay < limit) {
      return delay_.Start(fault_->delay, [this, stored] {
        if (!stored && channel_->ClientHasLeft()) return channel_->Close();
        Apply();
      });
    }
    if (stored) state_->HandleLater(server_, fault_->delay, *request_, route_);
    delay_.Start(limit, [this] { GiveUp(); });
  }

  void GiveUp() {
    if (fault_->reset) return channel_->Reset();
    // kube-apiserver's own words, and as plain text.
    http::Reply reply = Refusal(
        504, "Timeout",
        "Timeout: request did not complete within the allotted timeout");
    reply.type = http::ContentType::kText;
    Send(std::move(reply));
  }

  void Apply() {
    LeaseApi::Answer answer = state_->Handle(*request_, route_, fault_);
    if (!fault_ || !fault_->applied) return Send(std::move(answer));
    if (fault_->action != FaultAction::kDelay) return Strike();
    delay_.Start(fault_->delay,
                 [this, late = std::move(answer)] { Send(late); });
  }

  void Send(LeaseApi::Answer answer) {
    if (auto* feed = std::get_if<WatchFeed>(&answer)) {
      watch_ = std::make_unique<OpenWatch>(server_, channel_, &state_->table(),
                                           std::move(*feed));
      state_->Add(watch_.get());
      reply_.Clear();
      reply_.type = http::ContentType::kJson;
      reply_.framing = http::Framing::kChunked;
    } else {
      reply_ = std::get<http::Reply>(std::move(answer));
    }
    channel_->SendReply();
  }

  http::Server* const server_;
  ServerState* const state_;
  http::Channel* const channel_;
  http::Timer delay_;

  // The request being answered.
  const http::Request* request_ = nullptr;
  ApiRoute route_;
  std::optional<Fault> fault_;
  http::Reply reply_;
  std::unique_ptr<OpenWatch> watch_;
};

}  // namespace

std::unique_ptr<http::Exchange> NewLeaseExchange(http::Server* server,
                                                 ServerState* state,
                                                 http::Channel* channel) {
  return std::make_unique<LeaseExchange>(server, state, channel);
}

}  // namespace tenure::api_server
