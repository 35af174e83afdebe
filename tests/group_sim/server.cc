#include "tests/group_sim/server.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "tests/sim/node_clock.h"

namespace tenure::group_sim {
namespace {

using Verb = group::Request::Verb;

Answer Refusal(ErrorCode code) {
  return std::unexpected(StoreError{code, ErrorCodeName(code)});
}

std::uint64_t FirstRevision(Versions versions) {
  if (versions == Versions::kCounted) return 1000;
  if (versions == Versions::kCrossing) {
    return (std::uint64_t{1} << 52U) - 40'000'000'000;
  }
  return 1'767'225'600'000'000'000;
}

}  // namespace

Server::Server(const sim::EventQueue* queue, Versions versions,
               std::size_t page_size,
               std::function<void(const group::Event&)> on_change)
    : queue_(queue),
      versions_(versions),
      page_size_(page_size),
      on_change_(std::move(on_change)),
      first_revision_(FirstRevision(versions)),
      revision_(first_revision_) {}

std::uint64_t Server::NextRevision() {
  if (versions_ == Versions::kCounted || versions_ == Versions::kDense) {
    return ++revision_;
  }
  constexpr std::uint64_t kFastestWrite = 5000;
  return revision_ = std::max(revision_ + kFastestWrite,
                              first_revision_ + static_cast<std::uint64_t>(
                                                    queue_->now().count()));
}

void Server::Publish(WatchEvent::Kind kind, group::Object object) {
  object.version = revision_;
  if (kind == WatchEvent::Kind::kDeleted) {
    objects_.erase(object.name);
    failed_creates_ = 0;
  } else {
    objects_[object.name] = object;
  }
  history_.push_back({queue_->now(), {kind, std::move(object), ""}});
  on_change_(history_.back().event);
}

void Server::WithLease(const std::string& name,
                       const std::function<void(sim::ApiServerModel*)>& act) {
  const auto [found, added] = leases_.try_emplace(name);
  sim::ApiServerModel& model = found->second;
  if (added) {
    model.SetNumbering([this](std::int64_t) {
      return static_cast<std::int64_t>(NextRevision());
    });
  }
  act(&model);
  for (const auto& [revision, event] : model.changes()) {
    group::Object lease;
    lease.name = name;
    lease.uid = event.record.uid;
    lease.holder = event.record.holder;
    lease.renewed = event.record.renew_time;
    lease.seconds = event.record.duration_seconds.value_or(0);
    Publish(event.kind, std::move(lease));
  }
  model.Compact();
}

WallTime Server::wall() const {
  return sim::NodeClock(Duration{0}, {}).At(queue_->now()).wall;
}

Answer Server::Apply(const group::Request& request) {
  if (request.verb == Verb::kList) return List(request.page);
  if (request.verb == Verb::kCreate) return Create(request.object);
  if (request.verb != Verb::kRead) return Modify(request);
  const auto found = objects_.find(request.object.name);
  if (found == objects_.end()) return Refusal(ErrorCode::kNotFound);
  return group::Found{{found->second}, 0, ""};
}

Answer Server::Create(group::Object record) {
  if (quota_used() >= quota_) {
    return std::unexpected(StoreError{ErrorCode::kForbidden, "exceeded quota"});
  }
  const std::string name = record.name;
  if (objects_.contains(name)) {
    ++failed_creates_;
    return Refusal(ErrorCode::kConflict);
  }
  record.created = {
      std::chrono::floor<std::chrono::seconds>(wall().since_epoch)};
  record.uid = "record-" + std::to_string(++last_uid_);
  NextRevision();
  Publish(WatchEvent::Kind::kChanged, std::move(record));
  return group::Found{{objects_.at(name)}, 0, ""};
}

// Updates or deletes.
Answer Server::Modify(const group::Request& request) {
  const group::Object& wanted = request.object;
  const bool update = request.verb == Verb::kUpdate;
  const auto found = objects_.find(wanted.name);
  if (found == objects_.end()) {
    return Refusal(update ? ErrorCode::kConflict : ErrorCode::kNotFound);
  }
  if ((!wanted.uid.empty() && wanted.uid != found->second.uid) ||
      (wanted.version != 0 && wanted.version != found->second.version)) {
    return Refusal(ErrorCode::kConflict);
  }
  if (update) {
    NextRevision();
    Publish(WatchEvent::Kind::kChanged, wanted);
    return group::Found{{found->second}, 0, ""};
  }
  if (leases_.contains(wanted.name)) {
    WithLease(wanted.name, [](sim::ApiServerModel* lease) { lease->Delete(); });
  } else {
    NextRevision();
    Publish(WatchEvent::Kind::kDeleted, found->second);
  }
  return group::Found{};
}

Answer Server::List(const std::string& page) {
  Listing listing;
  if (page.empty()) {
    listing.version = revision_;
    for (const auto& [name, object] : objects_) listing.rest.push_back(object);
  } else if (auto begun = listings_.extract(page)) {
    listing = std::move(begun.mapped());
  } else {
    return Refusal(ErrorCode::kOutcomeUnknown);
  }
  group::Found found;
  found.version = listing.version;
  while (!listing.rest.empty() && found.objects.size() < page_size_) {
    found.objects.push_back(std::move(listing.rest.front()));
    listing.rest.pop_front();
  }
  if (!listing.rest.empty()) {
    found.next_page = std::to_string(++last_token_);
    listings_[found.next_page] = std::move(listing);
  }
  return found;
}

void Server::Compact() {
  compacted_ = revision_;
  listings_.clear();
}

Server::Backup Server::Save() const {
  Backup backup{revision_, objects_, {}, history_.size()};
  for (const auto& [name, lease] : leases_) backup.leases[name] = lease.Save();
  return backup;
}

void Server::Restore(const Backup& backup, bool bump) {
  highest_ = std::max(highest_, revision_);
  objects_ = backup.objects;
  for (auto& [name, lease] : leases_) {
    const auto saved = backup.leases.find(name);
    lease.Restore(saved == backup.leases.end() ? sim::ApiServerModel::Backup{}
                                               : saved->second);
  }
  history_.resize(backup.changes);
  listings_.clear();
  const bool rises = bump || versions_ != Versions::kCounted;
  revision_ = rises ? highest_ + 1000 : backup.revision;
  compacted_ = revision_;
}

}  // namespace tenure::group_sim
