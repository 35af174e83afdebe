// ViewFeed: lists and watches the group, and notices a watch that has stalled.
// The member's own renewals come back through the watch, so their absence
// shows that.
//
// Thread safety: one thread at a time.
// Invariants: no watch runs during a list.
#ifndef TENURE_GROUP_VIEW_FEED_H_
#define TENURE_GROUP_VIEW_FEED_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/view.h"

namespace tenure::group {

class ViewFeed {
 public:
  ViewFeed(Context* context, View* view) : context_(context), view_(view) {}

  void Advance();
  void On(const Event& event);
  // True if a list is complete.
  bool On(const Response& response);
  // Starts a list soon, even if the view is fresh.
  void ListAgain();

  // Why the last list failed; nothing if it did not.
  const std::optional<StoreError>& error() const { return error_; }

 private:
  void CheckWatch();
  void ListAfterBackOff();

  Context* const context_;
  View* const view_;
  Time list_at_{0};  // kNever: no list is due
  bool listing_ = false;
  bool in_flight_ = false;
  std::string page_;
  int failures_ = 0;  // since the watch last delivered a renewal
  std::optional<StoreError> error_;

  std::uint64_t awaited_ = 0;  // a renewal that the watch has to show
  Time overdue_at_ = kNever;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_VIEW_FEED_H_
