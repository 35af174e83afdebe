#include "sidecar/core/group/job_view.h"

namespace tenure::group {

void JobView::Put(const Object& object, bool current) {
  if (jobs_.empty()) return;
  const auto found = jobs_.find(context_->names.LockOfJob(object.name));
  if (found == jobs_.end()) return;
  found->second.listed = true;
  if (current || object.version > found->second.version) {
    Replace(found->first, object, &found->second);
  }
}

void JobView::Remove(const Object& object) {
  if (jobs_.empty()) return;
  Object absent;
  absent.name = object.name;
  absent.version = object.version;
  Put(absent, false);
}

void JobView::BeginList() {
  for (auto& [lock, known] : jobs_) known.listed = false;
}

void JobView::EndList() {
  for (auto& [lock, known] : jobs_) {
    // A job that was declared during the list has a read of its own.
    if (!known.listed && known.changes > 0) Replace(lock, {}, &known);
  }
}

void JobView::Replace(const std::string& lock, const Object& object,
                      Known* known) {
  if (known->changes > 0 && known->uid == object.uid &&
      known->version == object.version) {
    return;
  }
  if (!known->uid.empty() && known->uid != object.uid) ++known->removals;
  ++known->changes;
  known->changed_at = context_->now;
  known->uid = object.uid;
  known->version = object.version;
  known->record = object.job;
  context_->Wake(Topic::kJob, lock);
}

void JobView::OnLockChanged(const std::string& lock) {
  if (jobs_.contains(lock)) context_->Wake(Topic::kJob, lock);
}

void JobView::WakeAll() {
  for (const auto& [lock, known] : jobs_) context_->Wake(Topic::kJob, lock);
}

}  // namespace tenure::group
