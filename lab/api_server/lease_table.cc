#include "lab/api_server/lease_table.h"

#include <iterator>

#include "sidecar/support/base/check.h"

namespace tenure::api_server {
namespace {

LeaseTable::Key KeyOfChange(const LeaseChange& change) {
  return KeyOf((change.after ? change.after : change.before)->object);
}

}  // namespace

LeaseTable::Key KeyOf(const nlohmann::json& object) {
  const nlohmann::json& metadata = object.at("metadata");
  return {metadata.value("namespace", ""), metadata.value("name", "")};
}

LeaseVersion LeaseTable::Find(const Key& key) const {
  const auto found = leases_.find(key);
  return found == leases_.end() ? nullptr : found->second;
}

std::vector<LeaseVersion> LeaseTable::List(
    const std::string& name_space) const {
  std::vector<LeaseVersion> leases;
  for (const auto& [key, lease] : leases_) {
    if (name_space.empty() || key.first == name_space) leases.push_back(lease);
  }
  return leases;
}

std::map<LeaseTable::Key, LeaseVersion> LeaseTable::At(
    std::uint64_t version) const {
  std::map<Key, LeaseVersion> then = leases_;
  for (auto change = history_.rbegin();
       change != history_.rend() && change->version > version; ++change) {
    if (change->before == nullptr) {
      then.erase(KeyOfChange(*change));
    } else {
      then[KeyOfChange(*change)] = change->before;
    }
  }
  return then;
}

std::uint64_t LeaseTable::Rewind(const Key& key, std::size_t steps) const {
  std::uint64_t at = version_;
  for (auto change = history_.rbegin(); change != history_.rend() && steps > 0;
       ++change) {
    if (KeyOfChange(*change) != key) continue;
    at = change->version - 1;
    --steps;
  }
  return at;
}

LeaseVersion LeaseTable::Put(const Key& key, nlohmann::json object) {
  LeaseVersion& slot = leases_[key];
  const LeaseVersion before = slot;
  const LeaseVersion after = Stamped(std::move(object));
  slot = after;
  Record({version_, before, after});
  return after;
}

void LeaseTable::Remove(const Key& key) {
  const auto found = leases_.find(key);
  CHECK(found != leases_.end());
  const LeaseVersion before = found->second;
  leases_.erase(found);
  version_ = counting_(version_);
  Record({version_, before, nullptr});
}

void LeaseTable::Move(std::uint64_t first, Counting counting) {
  version_ = first;
  counting_ = counting;
  for (auto& [key, lease] : leases_) lease = Stamped(lease->object);
  ForgetHistory();
}

bool LeaseTable::Restore(std::uint64_t version) {
  if (version < compacted_ || version > version_) return false;
  leases_ = At(version);
  version_ = version;
  ForgetHistory();
  return true;
}

std::vector<LeaseChange> LeaseTable::ChangesSince(std::uint64_t after) const {
  CHECK(after >= compacted_);
  const auto first =
      std::ranges::upper_bound(history_, after, {}, &LeaseChange::version);
  return {first, history_.end()};
}

LeaseVersion LeaseTable::Stamped(nlohmann::json object) {
  version_ = counting_(version_);
  object["metadata"]["resourceVersion"] = std::to_string(version_);
  return std::make_shared<const StoredLease>(std::move(object), version_);
}

void LeaseTable::Record(const LeaseChange& change) {
  history_.push_back(change);
  if (history_.size() > kMostChanges) {
    compacted_ = history_.front().version;
    history_.pop_front();
  }
  if (listener_) listener_(change);
}

void LeaseTable::ForgetHistory() {
  history_.clear();
  compacted_ = version_;
}

}  // namespace tenure::api_server
