// Holds: hold-at-least and hold-at-most, which keep a lock busy beyond its
// grant. A hold only delays the deletion of the record.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_LOCKS_HOLDS_H_
#define TENURE_GROUP_LOCKS_HOLDS_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sidecar/core/group/context.h"

namespace tenure::group {

// The end of a limit that begins at `from`. A limit of 0 ended long ago.
WallTime EndOfLimit(WallTime from, Duration limit);

struct Hold {
  // A call that has replaced the limits, and waits until they are stored.
  struct Change {
    std::uint64_t call = 0;
    Time until{0};
  };

  std::string grant;
  WallTime at_least;
  WallTime at_most;
  bool needs_success = false;  // for `at_least` to apply
  std::vector<Change> changes;

  // Its end, once the record has no grant.
  WallTime End() const {
    return std::max(at_most, needs_success ? WallTime{} : at_least);
  }
};

// `name` is that of a lock's record.
class Holds {
 public:
  explicit Holds(Context* context) : context_(context) {}

  void Begin(const std::string& name, const std::string& grant,
             const HoldLimits& limits, WallTime from);
  // `held`: the record of the call's grant, or "" if it no longer holds one.
  void Change(const Call& call, const std::string& held);
  void OnUnlock(const Call& call);
  void AnswerChanges(const std::string& name, Reply::Outcome outcome,
                     const std::string& error);
  // Fails the changes that have waited for too long.
  void Advance(const std::string& name);
  // Ends the limits at once.
  void Cancel(const std::string& name);
  void Forget(const std::string& name);

  bool Has(const std::string& name) const { return holds_.contains(name); }
  // A record without a hold has one that ended long ago.
  const Hold& Of(const std::string& name) const;

 private:
  Context* const context_;
  const Hold none_{};
  std::map<std::string, Hold> holds_;
  std::map<std::string, std::string> names_;  // by the grant's id
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_LOCKS_HOLDS_H_
