#include "sidecar/core/group/view_feed.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/support/base/backoff.h"

namespace tenure::group {
namespace {

constexpr Duration kOverdue = std::chrono::seconds(2);

}  // namespace

void ViewFeed::Advance() {
  const Task task{Topic::kFeed, ""};
  if (!listing_) CheckWatch();
  if (in_flight_) return;
  if (!listing_ && context_->now < list_at_) {
    context_->agenda.Add(task, std::min(list_at_, overdue_at_));
    return;
  }
  if (!context_->outbox.Admit(task, Outbox::Queue::kCleanup, context_->now)) {
    return;
  }
  if (!std::exchange(listing_, true)) {
    list_at_ = overdue_at_ = kNever;
    page_.clear();
    context_->out.stop_watch = true;
    context_->out.watch_from.reset();
    view_->BeginList();
  }
  in_flight_ = true;
  Request request;
  request.verb = Request::Verb::kList;
  request.page = page_;
  context_->outbox.Send(task, std::move(request));
}

void ViewFeed::CheckWatch() {
  const std::uint64_t own = context_->membership().version;
  if (list_at_ != kNever) return;
  if (overdue_at_ == kNever && own > view_->version()) {
    awaited_ = own;
    overdue_at_ = context_->now + kOverdue;
  }
  if (context_->now < overdue_at_) return;
  if (view_->fresh()) {
    context_->out.notices.push_back(
        {true, "The view of the group became stale", "",
         "the watch has not shown this member's own renewal within 2 s"});
  }
  if (failures_ > 0) return ListAfterBackOff();
  // A new connection is cheaper than a list, and usually enough.
  ++failures_;
  view_->SetFresh(false);
  context_->out.watch_from = view_->version();
  overdue_at_ = context_->now + kOverdue;
}

void ViewFeed::ListAgain() {
  list_at_ = std::min(list_at_, context_->now);
  context_->Wake(Topic::kFeed);
}

void ViewFeed::ListAfterBackOff() {
  list_at_ = context_->now +
             backoff::kGroupList.WithJitter(failures_++, &context_->random);
  overdue_at_ = kNever;
  view_->SetFresh(false);
  context_->Wake(Topic::kFeed);
}

void ViewFeed::On(const Event& event) {
  using Kind = WatchEvent::Kind;
  if (listing_ || event.kind == Kind::kOpened || event.kind == Kind::kClosed) {
    return;
  }
  if (event.kind == Kind::kExpired || event.kind == Kind::kDenied) {
    if (event.kind == Kind::kDenied) {
      context_->out.notices.push_back(
          {true, "Could not watch the group", "", event.message});
    }
    return ListAfterBackOff();
  }
  // A watch that is opened anew may begin with an older state.
  if (event.object.version <= view_->version()) return;
  if (event.kind == Kind::kChanged) view_->Put(event.object);
  if (event.kind == Kind::kDeleted) view_->Remove(event.object);
  view_->Reach(event.object.version);
  if (event.object.version >= context_->membership().version ||
      (overdue_at_ != kNever && event.object.version >= awaited_)) {
    overdue_at_ = kNever;
    failures_ = 0;
    if (list_at_ == kNever) view_->SetFresh(true);
  }
}

bool ViewFeed::On(const Response& response) {
  in_flight_ = false;
  context_->Wake(Topic::kFeed);
  if (!response.result) {
    const StoreError& error = response.result.error();
    if (!error_ || error_->code != error.code) {
      context_->out.notices.push_back(
          {true, "Could not list the group", "", error.message});
    }
    ++context_->stats.request_failures;
    error_ = error;
    listing_ = false;
    ListAfterBackOff();
    return false;
  }
  error_.reset();
  for (const Object& object : response.result->objects) view_->Put(object);
  page_ = response.result->next_page;
  if (!page_.empty()) return false;
  listing_ = false;
  view_->EndList(response.result->version);
  view_->SetFresh(true);
  context_->out.watch_from = response.result->version;
  return true;
}

}  // namespace tenure::group
