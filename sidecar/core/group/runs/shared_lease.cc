#include "sidecar/core/group/runs/shared_lease.h"

#include <algorithm>

#include "sidecar/support/base/check.h"

namespace tenure::group {

bool SharedLease::Admit() {
  return context_->outbox.Admit(task_, Outbox::Queue::kCleanup, context_->now);
}

void SharedLease::Read() {
  Object object;
  object.name = name_;
  Send(Request::Verb::kRead, std::move(object));
}

void SharedLease::Write(Object changed) {
  const auto verb =
      changed.uid.empty() ? Request::Verb::kCreate : Request::Verb::kUpdate;
  Send(verb, std::move(changed));
}

void SharedLease::Send(Request::Verb verb, Object object) {
  CHECK(!in_flight_);
  in_flight_ = true;
  Request request;
  request.verb = verb;
  request.object = std::move(object);
  context_->outbox.Send(task_, std::move(request));
}

std::expected<const Object*, StoreError> SharedLease::On(
    const Request& request, const Response& response) {
  in_flight_ = false;
  stored_.reset();
  context_->agenda.Add(task_, context_->now);
  if (response.result) return &response.result->objects.front();
  if (request.verb == Request::Verb::kRead &&
      response.result.error().code == ErrorCode::kNotFound) {
    return &request.object;
  }
  return std::unexpected(response.result.error());
}

void SharedLease::BackOff(const Backoff& backoff) {
  ++context_->stats.request_failures;
  retry_at_ = context_->now + backoff.WithJitter(failures_, &context_->random);
  failures_ = std::min(failures_ + 1, backoff.Doublings());
}

}  // namespace tenure::group
