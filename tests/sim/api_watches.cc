// ApiService: the watches.
#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "tests/sim/api_service.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;

// WatchTiming::silence in sidecar/kubernetes/kube/watch_stream.h.
constexpr Duration kWatchSilence = std::chrono::seconds(90);

std::shared_ptr<const WatchEvent> Bare(WatchEvent::Kind kind) {
  WatchEvent event;
  event.kind = kind;
  return std::make_shared<const WatchEvent>(std::move(event));
}

std::int64_t RevisionOf(const std::string& text) {
  std::int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

std::uint64_t ApiService::OpenWatch(int node, int lease_index,
                                    const std::string& from, EventSink sink) {
  const std::uint64_t id = ++last_watch_;
  ApiServerModel& model = lease(lease_index);
  Watch& watch = watches_[id];
  watch = Watch{node,        lease_index,   model.revision(), false,
                Duration{0}, scene_->now(), std::move(sink)};
  Deliver(id, watch, Bare(WatchEvent::Kind::kOpened));
  watch.silent = link(node).watches_silent;
  if (watch.silent) CloseInTime(id);
  if (from.empty()) {
    if (model.lease()) {
      WatchEvent event;
      event.kind = WatchEvent::Kind::kChanged;
      event.record = *model.lease();
      Deliver(id, watch, std::make_shared<const WatchEvent>(std::move(event)));
    }
    return id;
  }
  watch.told = RevisionOf(from);
  if (watch.told < model.compacted()) {
    scene_->Count(Fault::kWatchExpired);
    Deliver(id, watch, Bare(WatchEvent::Kind::kExpired));
    return id;
  }
  TellWatches(lease_index);
  return id;
}

void ApiService::Deliver(std::uint64_t id, Watch& watch, Event event) {
  if (watch.silent) return scene_->Count(Fault::kWatchSilent);
  const Link& way = link(watch.node);
  // That it is open shows at once.
  const bool opens = event->kind == WatchEvent::Kind::kOpened;
  const Duration late = opens ? Duration{0} : way.watch_lag + watch.behind;
  if (late > Duration{0}) scene_->Count(Fault::kWatchStale);
  if (!opens) watch.behind += way.watch_creep;
  if (Lag(watch.node) > Duration{0}) scene_->Count(Fault::kLaggingReplica);
  watch.last_delivery = std::max(
      scene_->now() + Trip(way) + late + Lag(watch.node), watch.last_delivery);
  scene_->queue.At(watch.last_delivery, [this, id, event = std::move(event)] {
    const auto found = watches_.find(id);
    if (found == watches_.end()) return;
    // A partition swallows it; the watch finds out later.
    const Link& now = link(found->second.node);
    if (now.partitioned || now.half_open) return;
    found->second.sink(event);
  });
}

void ApiService::TellWatches(int lease_index) {
  const ApiServerModel& model = lease(lease_index);
  Remember(lease_index);
  std::int64_t& until = recurring_until_[static_cast<std::size_t>(lease_index)];
  if (until != 0 && model.revision() > until) {
    until = 0;
    scene_->Note(Incident::Kind::kRevisionsNew, -1, lease_index, 0);
  }
  const auto& past = past_[static_cast<std::size_t>(lease_index)];
  for (auto& [id, watch] : watches_) {
    if (watch.lease != lease_index) continue;
    auto change = model.changes().end();
    while (change != model.changes().begin() &&
           std::prev(change)->revision > watch.told) {
      --change;
    }
    for (; change != model.changes().end(); ++change) {
      watch.told = change->revision;
      if (std::next(change) != model.changes().end()) {
        Deliver(id, watch, std::make_shared<const WatchEvent>(change->event));
        continue;
      }
      Deliver(id, watch, past.back().event);  // shared by all
    }
  }
}

void ApiService::Remember(int lease_index) {
  constexpr std::size_t kKept = 64;
  const ApiServerModel& model = lease(lease_index);
  if (model.changes().empty()) return;
  auto& past = past_[static_cast<std::size_t>(lease_index)];
  past.push_back(Past{scene_->now(), std::make_shared<const WatchEvent>(
                                         model.changes().back().event)});
  if (past.size() > kKept) past.pop_front();
}

void ApiService::BreakWatches(int node) {
  for (std::size_t i = 0; i < replica_.size(); ++i) {
    // Connected again, to whichever replica answers.
    if (node < 0 || i == static_cast<std::size_t>(node)) {
      replica_[i] = scene_->chance.Next() % kReplicas;
    }
  }
  for (auto& [id, watch] : watches_) {
    if (node >= 0 && watch.node != node) continue;
    scene_->Count(Fault::kWatchBroken);
    // Told by the transport, not by the server: no partition swallows it.
    scene_->queue.In(milliseconds(1), [sink = watch.sink] {
      sink(Bare(WatchEvent::Kind::kClosed));
    });
  }
  std::erase_if(watches_, [node](const auto& entry) {
    return node < 0 || entry.second.node == node;
  });
}

void ApiService::SilenceWatches(int node) {
  for (auto& [id, watch] : watches_) {
    if (watch.node != node || std::exchange(watch.silent, true)) continue;
    CloseInTime(id);
  }
}

void ApiService::SilenceWatchesForGood() {
  usual_link_.watches_silent = true;
  for (std::size_t node = 0; node < links_.size(); ++node) {
    links_[node].watches_silent = true;
    SilenceWatches(static_cast<int>(node));
  }
}

// The client closes a watch on which not even a bookmark came.
void ApiService::CloseInTime(std::uint64_t id) {
  scene_->queue.In(kWatchSilence, [this, id] {
    const auto found = watches_.find(id);
    if (found == watches_.end()) return;
    const EventSink sink = std::move(found->second.sink);
    watches_.erase(found);
    sink(Bare(WatchEvent::Kind::kClosed));
  });
}

void ApiService::Restore(int lease_index, const ApiServerModel::Backup& backup,
                         bool bump) {
  std::int64_t& until = recurring_until_[static_cast<std::size_t>(lease_index)];
  if (!bump) until = std::max(until, lease(lease_index).revision());
  lease(lease_index).Restore(backup, bump);
  past_[static_cast<std::size_t>(lease_index)].clear();
  BreakWatches(-1);
  scene_->Note(Incident::Kind::kRestored, -1, lease_index, bump ? 1 : 0);
}

void ApiService::MoveTo(int lease_index, std::int64_t revision,
                        ApiServerModel::Numbering numbering) {
  lease(lease_index).MoveTo(revision, std::move(numbering));
  past_[static_cast<std::size_t>(lease_index)].clear();
  scene_->Count(Fault::kStoreMoved);
  BreakWatches(-1);
}

}  // namespace tenure::sim
