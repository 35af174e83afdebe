// Grants: the grants of this pod by their ids, and a line of waiters for each
// record. It sends no request; Records does that for the first in each line.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_GRANTS_GRANTS_H_
#define TENURE_GROUP_GRANTS_GRANTS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/grants/grant.h"
#include "sidecar/core/group/ownership/ownership.h"
#include "sidecar/core/group/view.h"
#include "sidecar/core/group/view_feed.h"

namespace tenure::group {

inline constexpr char kDrainingText[] =
    "this sidecar is ending and grants nothing";
inline constexpr char kUnknownGrantText[] =
    "the grant has ended, or is unknown";
// The reply to an unlock waits this long for the API server.
inline constexpr Duration kUnlockWithin = std::chrono::seconds(1);

class Grants {
 public:
  Grants(Context* context, const View* view, const ViewFeed* feed,
         Ownership* ownership)
      : context_(context), view_(view), feed_(feed), ownership_(ownership) {}

  // Whether there is room for another caller. If not, `call` gets its reply.
  bool Admit(const Call& call);
  // Makes a grant, at the end of its line. REQUIRES: its id is new.
  template <typename T, typename... Arguments>
  T* Add(Arguments&&... arguments) {
    auto grant =
        std::make_unique<T>(this, std::forward<Arguments>(arguments)...);
    T* const added = grant.get();
    Insert(std::move(grant));
    return added;
  }

  void Query(const Call& call);
  void Unlock(const Call& call);
  void Advance(const std::string& id);
  // The record is deleted, or a hold keeps it. Its unlocks get their replies.
  void OnFreed(const std::string& name);

  // These apply to every grant.
  void Review();
  void LoseRecords(const char* why);
  void OnShutdown();

  // These return null if there is no such grant of the type T.
  template <typename T = Grant>
  T* Find(const std::string& id) const {
    const auto found = grants_.find(id);
    return found == grants_.end() ? nullptr
                                  : dynamic_cast<T*>(found->second.get());
  }
  template <typename T = Grant>
  T* Holder(const std::string& name) const {
    return Find<T>(ownership_->HolderOf(name));
  }
  Grant* FirstWaiter(const std::string& name) const;

  bool empty() const { return grants_.empty() && unlocks_.empty(); }
  Duration LongestWait() const;
  Context* context() const { return context_; }
  const View& view() const { return *view_; }
  const ViewFeed& feed() const { return *feed_; }
  Ownership* ownership() const { return ownership_; }

 private:
  friend class Grant;

  // It waits for the deletion of the record.
  struct UnlockReply {
    std::string name;
    std::uint64_t call = 0;
    Reply::Outcome outcome = Reply::Outcome::kOk;
    std::string text;
  };

  std::string NewId(Kind kind);
  void Insert(std::unique_ptr<Grant> grant);
  // These enclose every change of a grant's state.
  void Uncount(Grant* grant);
  void Count(Grant* grant, bool first_in_line);
  void Destroy(Grant* grant);
  void Release(Grant* grant, UnlockReply unlock);
  void AnswerUnlock(const std::string& id);
  // `visit` may end any grant.
  void ForEach(const std::function<void(Grant*)>& visit);

  Context* const context_;
  const View* const view_;
  const ViewFeed* const feed_;
  Ownership* const ownership_;
  std::map<std::string, std::unique_ptr<Grant>> grants_;  // by id
  std::map<std::string, UnlockReply> unlocks_;            // by id
  // The last verdicts on runs, by id, for callers that repeat their unlock.
  std::deque<std::pair<std::string, UnlockReply>> verdicts_;
  // By the record's name.
  std::map<std::string, std::vector<Grant*>> lines_;
  std::multiset<Time> waiting_since_;  // of the callers that wait
  std::size_t callers_ = 0;
  std::uint64_t last_id_ = 0;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_GRANTS_GRANTS_H_
