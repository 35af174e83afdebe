#include "sidecar/daemon/coordinator/snapshot_board.h"

#include <algorithm>
#include <utility>

#include "sidecar/support/base/check.h"

namespace tenure {

SnapshotBoard::SnapshotBoard(std::vector<std::string> leases)
    : leases_(std::move(leases)),
      slots_(leases_.size(), std::make_shared<const AuthoritySnapshot>()),
      asked_(leases_.size()),
      followers_(leases_.size()) {}

std::shared_ptr<const AuthoritySnapshot> SnapshotBoard::Read(
    std::size_t index) const {
  CHECK(index < leases_.size());
  const std::lock_guard lock(mutex_);
  return slots_[index];
}

std::shared_ptr<const AuthoritySnapshot> SnapshotBoard::Ask(
    std::size_t index, const Instant& now, Duration validity,
    FromWork from_work) {
  CHECK(index < leases_.size());
  const std::lock_guard lock(mutex_);
  std::optional<Asked>& all = asked_[index];
  if (!all) all = Asked{now, false, Duration{0}, from_work};
  all->last = now;
  all->from_work = std::min(all->from_work, from_work);
  if (slots_[index]->term) {
    all->told_held = true;
    all->validity = std::max(all->validity, validity);
  }
  return slots_[index];
}

void SnapshotBoard::Follow(std::size_t index, bool follows) {
  CHECK(index < leases_.size());
  const std::lock_guard lock(mutex_);
  followers_[index] += follows ? 1 : -1;
}

bool SnapshotBoard::Followed(std::size_t index) const {
  CHECK(index < leases_.size());
  const std::lock_guard lock(mutex_);
  return followers_[index] > 0;
}

std::optional<Asked> SnapshotBoard::TakeAsked(std::size_t index) {
  CHECK(index < leases_.size());
  const std::lock_guard lock(mutex_);
  return std::exchange(asked_[index], std::nullopt);
}

void SnapshotBoard::Publish(std::size_t index,
                            std::shared_ptr<const AuthoritySnapshot> snapshot) {
  CHECK(index < leases_.size());
  CHECK(snapshot != nullptr);
  {
    const std::lock_guard lock(mutex_);
    // Swapped, so that the old one is destroyed outside the mutex.
    slots_[index].swap(snapshot);
  }
  if (listener_) listener_(index);
}

void SnapshotBoard::SetListener(std::function<void(std::size_t)> listener) {
  listener_ = std::move(listener);
}

void SnapshotBoard::Beat(const Instant& now) {
  const std::lock_guard lock(mutex_);
  last_beat_ = now;
}

Instant SnapshotBoard::LastBeat() const {
  const std::lock_guard lock(mutex_);
  return last_beat_;
}

}  // namespace tenure
