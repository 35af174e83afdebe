#include "sidecar/daemon/server/loop_calls.h"

#include <utility>

namespace tenure::server {

LoopCalls::LoopCalls(http::Server* server, ControlPort* control, Duration limit)
    : server_(server), control_(control), limit_(limit) {}

void LoopCalls::Start(const ControlRequest& request, Done done) {
  const std::uint64_t id = ++last_id_;
  Waiting& waiting = waiting_.try_emplace(id, server_).first->second;
  waiting.done = std::move(done);
  waiting.timer.Start(limit_,
                      [this, id, kind = request.kind] { OnSilence(id, kind); });
  control_->Submit(request, [this, post = server_->poster(), id,
                             request](ControlReply reply) {
    post([this, id, request, reply = std::move(reply)] {
      OnReply(id, request, reply);
    });
  });
}

void LoopCalls::Tell(const ControlRequest& request) {
  control_->Submit(request, [](const ControlReply&) {});
}

void LoopCalls::GiveBack(const ControlRequest& request) {
  ControlRequest done = request;
  done.kind = ControlRequest::Kind::kDone;
  Tell(done);
}

void LoopCalls::OnReply(std::uint64_t id, const ControlRequest& request,
                        const ControlReply& reply) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) {
    // The caller was told "not responding" and will not begin.
    if (request.kind == ControlRequest::Kind::kWork && !reply.error) {
      GiveBack(request);
    }
    return;
  }
  const Done done = std::move(found->second.done);
  waiting_.erase(found);
  done(reply);
}

void LoopCalls::OnSilence(std::uint64_t id, ControlRequest::Kind kind) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;
  const Done done = std::move(found->second.done);
  waiting_.erase(found);
  ControlReply reply;
  reply.error = Error{
      ErrorCode::kDeadlineExceeded,
      kind == ControlRequest::Kind::kFreshRead
          ? "the API server did not answer in time; nothing was changed, so "
            "retry"
          : "the coordinator is not responding; whether the request takes "
            "effect later is unknown"};
  done(reply);
}

}  // namespace tenure::server
