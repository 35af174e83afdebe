// JobView: the last known records of the jobs that this pod has declared. It
// keeps no others, so they cost a member no memory. Like the View that feeds
// it, it only says when to act.
//
// A job goes by the name of its key's lock, here and on the agenda.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_JOB_VIEW_H_
#define TENURE_GROUP_JOB_VIEW_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "sidecar/core/group/context.h"

namespace tenure::group {

class JobView {
 public:
  struct Known {
    std::uint64_t changes = 0;  // 0: nothing is known yet
    Time changed_at{0};
    std::int64_t removals = 0;  // of a record that was known
    std::string uid;            // empty: there is no record
    std::uint64_t version = 0;
    std::shared_ptr<const JobRecord> record;  // null unless it was decoded
    bool listed = false;                      // since the current list began
  };

  explicit JobView(Context* context) : context_(context) {}

  // The result stays valid until Drop.
  const Known* Follow(const std::string& lock) { return &jobs_[lock]; }
  void Drop(const std::string& lock) { jobs_.erase(lock); }

  // These ignore all Leases but the records of followed jobs. An `object`
  // without a uid is absent. One that is older than the known state is ignored,
  // unless it is `current`.
  void Put(const Object& object, bool current);
  void Remove(const Object& object);
  void BeginList();
  void EndList();

  void OnLockChanged(const std::string& lock);
  void WakeAll();

 private:
  void Replace(const std::string& lock, const Object& object, Known* known);

  Context* const context_;
  std::map<std::string, Known> jobs_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOB_VIEW_H_
