// OpenWatch: the events of one watch that are not sent yet, and its end.
// Private to this folder.
//
// Thread safety: the server's one thread.
// Invariants: events leave in order; a reader that is 4 MiB behind is cut off.
#ifndef TENURE_LAB_API_SERVER_OPEN_WATCH_H_
#define TENURE_LAB_API_SERVER_OPEN_WATCH_H_

#include <string>

#include "lab/api_server/faults.h"
#include "lab/api_server/watch_feed.h"
#include "sidecar/support/http/server.h"

namespace tenure::api_server {

class OpenWatch {
 public:
  OpenWatch(http::Server* server, http::Channel* channel,
            const LeaseTable* table, WatchFeed feed);

  // As http::Exchange::NextPart.
  bool NextPart(std::string* part);

  FaultTarget target() const {
    return {"watch", feed_.name_space(), feed_.name()};
  }
  void OnChange(const LeaseChange& change);
  void OnThaw() { channel_->WakeStream(); }
  void OnMute();  // sends nothing from now on, and stays open
  void OnRestart() { channel_->Close(); }

 private:
  void Add(const std::string& lines);
  void BookmarkLater();

  http::Channel* const channel_;
  const LeaseTable* const table_;
  WatchFeed feed_;
  http::Timer end_;
  http::Timer bookmark_;
  std::string pending_;
  bool ending_ = false;  // once everything is sent
  bool muted_ = false;
};

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_OPEN_WATCH_H_
