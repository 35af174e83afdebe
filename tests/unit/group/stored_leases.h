// StoredLeases: the Leases of a group, as an API server without faults keeps
// them. Its user decides when requests and events arrive.
//
// Thread safety: one thread at a time.
#ifndef TENURE_TESTS_UNIT_GROUP_STORED_LEASES_H_
#define TENURE_TESTS_UNIT_GROUP_STORED_LEASES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <string>
#include <utility>

#include "sidecar/core/group/api.h"

namespace tenure::group {

struct StoredLeases {
  using Result = std::expected<Found, StoreError>;
  static constexpr std::size_t kPageSize = 3;

  // By lists and watches.
  static bool Shown(const Object& object) {
    return object.labelled && !object.name.starts_with("g.runs.");
  }

  // Creates or updates.
  void Store(Object object) {
    object.version = ++version;
    const auto old = objects.find(object.name);
    object.uid =
        old == objects.end() ? std::to_string(version) : old->second.uid;
    if (Shown(object))
      events.push_back({WatchEvent::Kind::kChanged, object, ""});
    objects[object.name] = object;
  }

  void Erase(const std::string& name) {
    auto node = objects.extract(name);
    if (node.empty()) return;
    node.mapped().version = ++version;
    if (!Shown(node.mapped())) return;
    events.push_back({WatchEvent::Kind::kDeleted, node.mapped(), ""});
  }

  Result Apply(const Request& request) {
    const auto fail = [](ErrorCode code) {
      return std::unexpected(StoreError{code, "refused"});
    };
    const Object& sent = request.object;
    if (request.verb == Request::Verb::kList) return Page(request.page);
    if (request.verb == Request::Verb::kCreate) {
      if (objects.contains(sent.name)) return fail(ErrorCode::kConflict);
      Store(sent);
    }
    const bool update = request.verb == Request::Verb::kUpdate;
    if (!objects.contains(sent.name)) {
      return fail(update ? ErrorCode::kConflict : ErrorCode::kNotFound);
    }
    const Object stored = objects.at(sent.name);
    if (request.verb != Request::Verb::kDelete && !update) {
      return Found{{stored}, 0, ""};
    }
    if ((!sent.uid.empty() && sent.uid != stored.uid) ||
        (sent.version != 0 && sent.version != stored.version)) {
      return fail(ErrorCode::kConflict);
    }
    if (update) {
      Store(sent);
      return Found{{objects.at(sent.name)}, 0, ""};
    }
    Erase(sent.name);
    return Found{};
  }

  Found Page(const std::string& after) const {
    Found page;
    page.version = version;
    for (auto next = objects.upper_bound(after); next != objects.end();
         ++next) {
      if (page.objects.size() == kPageSize) {
        page.next_page = page.objects.back().name;
        break;
      }
      if (Shown(next->second)) page.objects.push_back(next->second);
    }
    return page;
  }

  std::map<std::string, Object> objects;
  std::uint64_t version = 100;
  std::deque<Event> events;  // that the watch has yet to deliver
};

}  // namespace tenure::group

#endif  // TENURE_TESTS_UNIT_GROUP_STORED_LEASES_H_
