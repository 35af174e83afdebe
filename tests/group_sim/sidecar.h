// Sidecar: one process, with the production Driver for its member's Lease and
// the production Member. It stands in for Loop and GroupLoop, as two threads.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_SIDECAR_H_
#define TENURE_TESTS_GROUP_SIM_SIDECAR_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "sidecar/core/group/member.h"
#include "sidecar/daemon/coordinator/driver.h"
#include "sidecar/daemon/coordinator/member_store.h"
#include "tests/group_sim/link.h"
#include "tests/sim/node_clock.h"

namespace tenure::group_sim {

struct SidecarSettings {
  LeaseTimes times;
  sim::ClockRates rates;
  Duration rebalance_delay = std::chrono::seconds(30);
  std::int64_t lock_rate = 100;
  Duration drain_timeout = std::chrono::seconds(20);
  std::int32_t max_shards = 0;
  std::string revision{};  // NOLINT(readability-redundant-member-init)
};

class Sidecar : private LeaseStore, private Recorder {
 public:
  using Replied = std::function<void(const group::Reply&)>;

  Sidecar(Cluster* cluster, const SidecarSettings& settings);

  // `replied` runs on `application`; never, if this process ends first.
  void Submit(group::Call call, Thread* application, Replied replied);
  void Terminate();  // SIGTERM, and SIGKILL after the grace period
  void Kill();
  // The renewing thread wakes first, and the other one `later` after it.
  void Freeze(Duration length, Duration later);
  void StallGroup(Duration length);
  // Runs once, when the next create has been sent.
  void AfterCreate(std::function<void()> act) {
    after_create_ = std::move(act);
  }

  const std::string& identity() const { return identity_; }
  std::string lease() const { return GroupNames().Member(identity_); }
  Duration take_over() const { return take_over_; }
  bool ended() const { return group_thread_.dead(); }
  bool terminated() const { return terminated_; }
  bool owes_replies() const { return !callers_.empty(); }
  const group::Stats& stats() const { return member_.stats(); }
  bool IsHeld() {
    return CertaintyAt(*board_.Read(0), Now()).certainty == Certainty::kHeld;
  }
  Link& link() { return link_; }
  sim::NodeClock& clock() { return clock_; }

 private:
  struct Caller {
    group::Call call;
    TrueTime asked{0};
    Thread* application = nullptr;
    Replied replied;
  };

  void Start(const Request& request, Done done) override;
  void ReadFresh(Duration /*limit*/, FreshDone /*done*/) override {}
  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot& snapshot,
                    const Moment& now) override;
  void OnRequest(const std::string& /*lease*/, RequestKind /*kind*/,
                 const std::optional<StoreError>& /*error*/,
                 Duration /*round_trip*/) override {}

  const Moment& Now() { return clock_.Now(cluster_->queue.now()); }
  void PumpIn(Duration delay);
  void Step(const group::Input& input);
  void TickIn(Duration delay);
  void Send(const group::Request& request,
            const std::function<void(const Answer&)>& done);
  void Answered(const group::Reply& reply);
  void Leave();

  Cluster* const cluster_;
  const std::string identity_;
  const Duration take_over_;
  sim::NodeClock clock_;
  Thread renew_thread_;
  Thread group_thread_;
  Link link_;
  SnapshotBoard board_;
  MemberStore store_{this, &board_};
  Driver driver_;
  group::Member member_;
  std::map<std::uint64_t, Caller> callers_;
  std::function<void()> after_create_;
  TrueTime pump_at_ = TrueTime::max();
  TrueTime tick_at_ = TrueTime::max();
  bool terminated_ = false;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_SIDECAR_H_
