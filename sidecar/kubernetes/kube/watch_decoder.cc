#include "sidecar/kubernetes/kube/watch_decoder.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/kubernetes/access/status_message.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::kube {
namespace {

constexpr std::size_t kMaxQuoted = 80;

// Whether a metav1.Status says that the history asked for is gone.
bool IsGone(std::string_view object) {
  return http::Member(http::JsonOrNull(object), "code") == 410;
}

}  // namespace

std::vector<WatchEvent> WatchDecoder::Feed(std::string_view bytes) {
  std::vector<WatchEvent> events;
  while (!bytes.empty() && !dead_) {
    const std::size_t newline = bytes.find('\n');
    const std::string_view piece = bytes.substr(0, newline);
    if (piece.size() > max_line_ - partial_.size()) {
      Die(WatchEvent::Kind::kClosed,
          "the API server sent a watch event above the limit of " +
              std::to_string(max_line_) + " bytes; shrink the Lease",
          &events);
      break;
    }
    if (newline == std::string_view::npos) {
      partial_ += piece;
      break;
    }
    bytes.remove_prefix(newline + 1);
    if (partial_.empty()) {
      Line(piece, &events);
    } else {
      const std::string line = std::exchange(partial_, "").append(piece);
      Line(line, &events);
    }
  }
  return events;
}

void WatchDecoder::Line(std::string_view line,
                        std::vector<WatchEvent>* events) {
  if (line.empty() || line == "\r") return;
  std::string_view type;
  std::string_view object;
  const bool readable = http::ForEachRawMember(
      line, [&](std::string_view key, std::string_view value) {
        if (key == "type") type = value;
        if (key == "object") object = value;
      });
  if (!readable || type.empty() || object.empty()) {
    Die(WatchEvent::Kind::kClosed,
        "expected a watch event from the API server, found: " +
            OneLine(line, kMaxQuoted),
        events);
    return;
  }
  WatchEvent event;
  if (type == "\"ADDED\"" || type == "\"MODIFIED\"") {
    event.kind = WatchEvent::Kind::kChanged;
    event.record = decode_(object);
  } else if (type == "\"DELETED\"") {
    event.kind = WatchEvent::Kind::kDeleted;
    event.record = decode_(object);
  } else if (type == "\"BOOKMARK\"") {
    // An empty object but for the resource version.
    event.kind = WatchEvent::Kind::kBookmark;
    event.record.resource_version = DecodeLease(object).resource_version;
  } else if (type == "\"ERROR\"") {
    Die(IsGone(object) ? WatchEvent::Kind::kExpired : WatchEvent::Kind::kClosed,
        "the API server ended the watch: " + access::StatusMessage(object),
        events);
    return;
  } else {
    Die(WatchEvent::Kind::kClosed,
        "expected a known watch event type, found: " +
            OneLine(type, kMaxQuoted),
        events);
    return;
  }
  events->push_back(std::move(event));
}

void WatchDecoder::Die(WatchEvent::Kind kind, std::string message,
                       std::vector<WatchEvent>* events) {
  dead_ = true;
  std::string().swap(partial_);
  WatchEvent event;
  event.kind = kind;
  event.message = std::move(message);
  events->push_back(std::move(event));
}

}  // namespace tenure::kube
