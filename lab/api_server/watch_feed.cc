#include "lab/api_server/watch_feed.h"

#include <algorithm>
#include <utility>

#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::api_server {
namespace {

using nlohmann::json;

std::string Line(const char* type, const std::string& object) {
  return std::string(R"({"type":")") + type + R"(","object":)" + object + "}\n";
}

std::string BookmarkLine(std::uint64_t version, bool end_of_list) {
  json metadata{{"resourceVersion", std::to_string(version)}};
  if (end_of_list) {
    metadata["annotations"] = {{"k8s.io/initial-events-end", "true"}};
  }
  return Line("BOOKMARK",
              http::JsonText({{"kind", "Lease"},
                              {"apiVersion", "coordination.k8s.io/v1"},
                              {"metadata", metadata},
                              {"spec", json::object()}}));
}

}  // namespace

ApiResult<WatchFeed> WatchFeed::Open(const ApiRoute& route, const View& view) {
  WatchFeed feed;
  feed.name_space_ = route.name_space;
  feed.view_ = view;
  feed.bookmarks_ = route.Flag("allowWatchBookmarks");
  feed.list_first_ = route.Flag("sendInitialEvents");
  ApiResult<Selector> selector = ReadSelector(route);
  if (!selector) return std::unexpected(selector.error());
  feed.selector_ = *std::move(selector);
  const std::string seconds = route.Get("timeoutSeconds");
  const std::string from = route.Get("resourceVersion");
  feed.seconds_ = ReadNumber<std::int64_t>(seconds);
  const auto version = ReadNumber<std::uint64_t>(from);
  feed.from_ = version.value_or(0);
  if ((!seconds.empty() && !feed.seconds_) || (!from.empty() && !version)) {
    return Refuse(400, "BadRequest",
                  "expected numbers in timeoutSeconds and resourceVersion");
  }
  return feed;
}

std::string WatchFeed::Start(const LeaseTable& table, WallTime now) {
  const bool list = list_first_ || from_ == 0;
  if (!list && from_ < table.compacted()) {
    over_ = true;
    std::string gone =
        Refusal(410, "Expired",
                "too old resource version: " + std::to_string(from_) + " (" +
                    std::to_string(table.compacted()) + ")")
            .body;
    gone.pop_back();  // its newline
    return Line("ERROR", gone);
  }
  std::string lines;
  if (list) {
    for (const LeaseVersion& lease : table.List(name_space_)) {
      if (selector_.Matches(lease->object)) {
        lines += Event("ADDED", lease->object, now);
      }
    }
    if (list_first_ && bookmarks_) lines += BookmarkLine(table.version(), true);
  } else if (from_ < table.version()) {
    seen_ = from_;
    for (const LeaseChange& change : table.ChangesSince(from_)) {
      lines += OnChange(change, now);
    }
  }
  // A watch from the future stays silent up to its version.
  began_ = seen_ = std::max(table.version(), from_);
  return lines;
}

std::string WatchFeed::OnChange(const LeaseChange& change, WallTime now) {
  if (change.version <= seen_) return "";
  seen_ = change.version;
  const auto sees = [this](const LeaseVersion& lease) {
    return lease != nullptr &&
           (name_space_.empty() || KeyOf(lease->object).first == name_space_) &&
           selector_.Matches(lease->object);
  };
  const bool before = sees(change.before);
  if (sees(change.after)) {
    return Event(before ? "MODIFIED" : "ADDED", change.after->object, now);
  }
  if (!before) return "";
  // DELETED carries the Lease's last state with the version of this change.
  json last = change.before->object;
  last["metadata"]["resourceVersion"] = std::to_string(change.version);
  return Event("DELETED", last, now);
}

std::string WatchFeed::Bookmark(std::uint64_t version) const {
  return bookmarks_ && version > began_ ? BookmarkLine(version, false) : "";
}

std::string WatchFeed::Event(const char* type, const json& lease,
                             WallTime now) {
  const bool with_columns = !std::exchange(columns_sent_, true);
  return Line(type, Render(lease, view_, now, with_columns));
}

}  // namespace tenure::api_server
