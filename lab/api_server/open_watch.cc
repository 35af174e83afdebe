#include "lab/api_server/open_watch.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "sidecar/support/os/clock.h"

namespace tenure::api_server {
namespace {

// As kube-apiserver: half an hour to an hour if the client names no time, so
// that the watches of many clients do not end together.
constexpr std::int64_t kUsualSeconds = 1800;
constexpr std::int64_t kMostSeconds = 7 * 24 * 3600;
constexpr std::chrono::seconds kBookmarkEvery{60};
constexpr std::size_t kMostPending = 4U << 20U;

}  // namespace

OpenWatch::OpenWatch(http::Server* server, http::Channel* channel,
                     const LeaseTable* table, WatchFeed feed)
    : channel_(channel),
      table_(table),
      feed_(std::move(feed)),
      end_(server),
      bookmark_(server) {
  const auto jitter =
      static_cast<std::int64_t>(os::ReadEntropy()[0] % kUsualSeconds);
  const std::int64_t seconds = std::clamp<std::int64_t>(
      feed_.seconds().value_or(kUsualSeconds + jitter), 0, kMostSeconds);
  if (seconds > 0) pending_ = feed_.Start(*table_, os::ReadClocks().wall);
  ending_ = seconds == 0 || feed_.over();
  end_.Start(std::chrono::seconds(seconds), [this] {
    ending_ = true;
    channel_->WakeStream();
  });
  BookmarkLater();
}

bool OpenWatch::NextPart(std::string* part) {
  part->swap(pending_);
  return !ending_;
}

void OpenWatch::OnChange(const LeaseChange& change) {
  if (!ending_) Add(feed_.OnChange(change, os::ReadClocks().wall));
}

void OpenWatch::OnMute() {
  muted_ = true;
  pending_.clear();
  end_.Cancel();
}

void OpenWatch::Add(const std::string& lines) {
  if (lines.empty() || muted_) return;
  pending_ += lines;
  if (pending_.size() > kMostPending) return channel_->Close();
  channel_->WakeStream();
}

void OpenWatch::BookmarkLater() {
  bookmark_.Start(kBookmarkEvery, [this] {
    Add(feed_.Bookmark(table_->version()));
    BookmarkLater();
  });
}

}  // namespace tenure::api_server
