// MemberScene: the member "me" of the group "g", with an API server that
// answers in no time. The hash of a text is the text: "g.lock.a". A request is
// named by its verb and Lease: "create g.lock.a", "list".
//
// Thread safety: one thread at a time.
#ifndef TENURE_TESTS_UNIT_GROUP_MEMBER_SCENE_H_
#define TENURE_TESTS_UNIT_GROUP_MEMBER_SCENE_H_

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/group/member.h"
#include "tests/unit/group/stored_leases.h"

namespace tenure::group {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)
using Outcome = Reply::Outcome;

inline constexpr Duration kW = 15'150ms;  // at the default timings
inline constexpr Duration kForever = Duration::max();

Options TestOptions();
Object LeaseOf(std::string name, std::string holder, std::int32_t shards = 0);

class MemberScene {
 public:
  // Empty until the member has replied.
  using Pending = std::optional<Reply>;

  // Requests that begin with `withhold` get no response, as after Withhold.
  explicit MemberScene(Options options = TestOptions(),
                       std::string withhold = "none");

  // Each of these returns when nothing more happens without time passing.
  void Give(const Input& input);
  const Pending& Submit(Call call);
  const Pending& Lock(const std::string& grant, const std::string& key,
                      Duration wait = 0s, Duration hold_at_least = 0s);
  const Pending& Join(const std::string& grant, std::int32_t shards,
                      Duration wait = 0s);
  const Pending& Query(const std::string& grant, Duration wait = 0s);
  const Pending& QueryShards(const std::string& grant, Duration wait = 0s);
  const Pending& Unlock(const std::string& grant, int code = 0);
  void Put(Object object);
  void Erase(const std::string& name);
  // A member that renews whenever this one would, until it is killed.
  void AddMember(const std::string& identity);
  void Kill(const std::string& identity) { alive_.erase(identity); }
  void Renew();
  void BeginNewTerm();

  // Renews every 2 s, and steps only when the member says that it is due.
  void Pass(Duration length);
  // Runs until `request` is sent, and returns how long that took. kForever if
  // it was not sent within a minute.
  Duration RunUntilSent(const std::string& request);

  void Withhold(std::string prefix) { withhold_ = std::move(prefix); }
  // These end the withholding, and take the oldest such request.
  Request TakeWithheld();
  void Serve();
  void Fail(ErrorCode code, Duration retry_after = 0s);

  // Since the last call.
  std::vector<std::string> TakeSent() { return std::exchange(sent_, {}); }
  std::vector<std::string> TakeNotices() { return std::exchange(notices_, {}); }
  bool Has(const std::string& name) const {
    return server.objects.contains(name);
  }
  WallTime WallIn(std::chrono::microseconds length) const {
    return {now.wall.since_epoch + length};
  }
  const Stats& stats() const { return member.stats(); }

  Member member;
  StoredLeases server;
  Membership membership;
  Moment now;
  bool renews = true;
  bool watch_delivers = true;
  std::vector<std::uint64_t> watches;  // the version of each start
  std::deque<Request> withheld;

 private:
  void Step(const Input& input);
  void Advance(Duration most);

  std::string withhold_;
  std::int64_t term_ = 1;
  Duration until_renewal_{0};
  Duration since_step_{0};
  bool watching_ = false;
  std::set<std::string> alive_;
  std::deque<Request> requests_;
  std::map<std::uint64_t, Pending> replies_;
  std::vector<std::string> sent_;
  std::vector<std::string> notices_;
};

}  // namespace tenure::group

#endif  // TENURE_TESTS_UNIT_GROUP_MEMBER_SCENE_H_
