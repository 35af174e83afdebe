#include "sidecar/daemon/group_runtime.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "sidecar/config/build_info.h"
#include "sidecar/core/status/reason_text.h"
#include "sidecar/daemon/coordinator/driver.h"
#include "sidecar/daemon/coordinator/group_loop.h"
#include "sidecar/daemon/coordinator/loop.h"
#include "sidecar/daemon/coordinator/member_store.h"
#include "sidecar/daemon/report/run_observers.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/group_transport.h"
#include "sidecar/kubernetes/kube/lease_transport.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/signals.h"

namespace tenure::daemon {
namespace {

group::Options GroupOptions(const config::SidecarSetup& setup,
                            const std::string& identity) {
  const config::Settings& settings = setup.settings;
  group::Options options;
  options.group = settings.group;
  options.identity = identity;
  options.hash = &kube::GroupHash;
  options.entropy = os::ReadEntropy();
  options.lease_duration_seconds = setup.authority.times.lease_duration_seconds;
  options.drift_ppm = setup.authority.times.drift_ppm;
  options.generation_offset = settings.generation_offset;
  options.lock_rate = settings.lock_rate;
  options.rebalance_delay = settings.rebalance_delay;
  options.max_shards = static_cast<std::int32_t>(settings.max_shards);
  const TrialOptions& trial = setup.authority.trial;
  options.revision = trial.revision;
  if (trial.revision.empty()) {
    options.trial_timeout = Duration{0};
  } else if (trial.timeout != Duration{0}) {
    options.trial_timeout = trial.timeout;
  }
  options.keep_timeout = settings.hand_over_timeout;
  if (settings.move_timeout != Duration{0}) {
    options.move_timeout = settings.move_timeout;
  }
  options.drain_timeout = settings.drain_timeout == Duration{0}
                              ? Duration::max()
                              : settings.drain_timeout;
  return options;
}

class RunningGroup : public GroupRuntime, Recorder {
 public:
  RunningGroup(const config::SidecarSetup& setup, access::AccessSource* access,
               const std::string& name_space, const std::string& identity,
               telemetry::Telemetry* telemetry, report::Reporter* runs)
      : group_(setup.settings.group),
        telemetry_(telemetry),
        board_({group::Names(group_, &kube::GroupHash).Member(identity)}),
        member_loop_(&board_),
        transport_(kube::NewLeaseTransport(
            member_loop_.context(), access,
            std::make_shared<access::TlsMaterial>(), name_space,
            board_.leases().front(), UserAgent(), nullptr, group_)),
        store_(transport_.get(), &board_),
        driver_({MemberLane(setup, identity)}, LeaseSetPolicy::kAll, 0, &board_,
                this,
                {&os::ReadClocks, &os::ReadEntropy, member_loop_.Waker()}),
        loop_(
            GroupOptions(setup, identity),
            {[this] { return store_.Read(); },
             [this](std::uint64_t version) {
               store_.SetHighestVersion(version);
             },
             [this](const group::Notice& notice) { Log(notice); },
             [this] { member_loop_.Stop(); }, [this] { leaves_.set_value(); }}),
        records_(report::ObserveKeyRuns(
            kube::NewGroupTransport(loop_.context(), access, name_space, group_,
                                    UserAgent()),
            runs)) {
    board_.SetListener([this](std::size_t) { loop_.MembershipChanged(); });
  }

  Result<void> Start() override {
    const os::SignalsBlocked blocked;
    try {
      member_thread_ = std::thread([this] { member_loop_.Run(&driver_); });
      thread_ = std::thread([this] { loop_.Run(records_.get()); });
    } catch (const std::system_error& failure) {
      return Fail(ErrorCode::kUnavailable,
                  std::string("cannot start the threads of the group: ") +
                      failure.what() + "; raise the pids limit");
    }
    return {};
  }

  void Drain(Duration limit) override {
    draining_ = true;
    give_up_ = {os::ReadClocks().instant, limit};
    loop_.Drain();
  }

  bool Finish(Duration step) override {
    const Duration left = give_up_.Remaining(os::ReadClocks().instant);
    left_ =
        leaving_.wait_for(std::min(step, left)) == std::future_status::ready;
    if (!left_ && left > step) return false;
    member_loop_.Stop();
    member_thread_.join();
    loop_.Stop();
    thread_.join();
    return true;
  }

  bool left() const override { return left_; }

  void Submit(group::Call call, Done done) override {
    loop_.Submit(std::move(call), std::move(done));
  }

  group::Stats Stats() const override { return loop_.status().stats; }

  // As for a lease, an outage of the API server does not keep a pod unready.
  std::string NotReady(const Moment& now) const override {
    const auto member = board_.Read(0);
    const CertaintyAnswer answer = CertaintyAt(*member, now);
    std::string why;
    if (draining_) {
      why = "it is draining";
    } else if (member->highest_generation == 0) {
      why = store_.Read().problem;
      if (why.empty()) why = "it is joining";
    } else if (answer.certainty == Certainty::kUncertain && HoldsGrants()) {
      why = std::string("its membership is uncertain (") + answer.reason +
            "): " + status::WhyUncertain(answer.reason);
    } else {
      why = loop_.status().not_listed;
    }
    return why.empty() ? "" : "group " + group_ + ": " + why;
  }

  Instant LastBeat() const override {
    const Instant beat = loop_.status().beat;
    const Instant member = board_.LastBeat();
    return draining_ || beat.boot < member.boot ? beat : member;
  }

 private:
  static std::string UserAgent() {
    return std::string("tenure/") + config::BuildVersion();
  }

  bool HoldsGrants() const {
    const group::Stats stats = Stats();
    return stats.locks_held + stats.shards_held > 0;
  }

  DriverLease MemberLane(const config::SidecarSetup& setup,
                         const std::string& identity) {
    AuthorityOptions options = setup.authority;
    options.identity = identity;
    options.jitter_seed = os::ReadEntropy()[0];
    return {board_.leases().front(), MemberOptions(options), &store_, nullptr};
  }

  void Log(const group::Notice& notice) {
    telemetry_->Log(notice.warning ? telemetry::LogLevel::kWarn
                                   : telemetry::LogLevel::kInfo,
                    notice.message,
                    {{"group", group_},
                     {"lease", notice.name},
                     {notice.field, notice.detail}});
  }

  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot& /*snapshot*/,
                    const Moment& /*now*/) override {
    using Kind = Transition::Kind;
    if (transition.kind == Kind::kAcquired) {
      Log({false, "Joined group", lease, ""});
    } else if (transition.kind == Kind::kLost ||
               transition.kind == Kind::kReleasing) {
      Log({true, "Lost membership, and every grant", lease, transition.reason});
    } else if (transition.kind == Kind::kRefused) {
      Log({true, "Could not join group", lease, transition.message});
    }
  }

  // Warns of the first failure in a row.
  void OnRequest(const std::string& lease, RequestKind /*kind*/,
                 const std::optional<StoreError>& error,
                 Duration /*round_trip*/) override {
    const bool failed = error && !Answered(error->code);
    if (!std::exchange(failing_, failed) && failed) {
      Log({true, "Request to API server failed", lease, error->message});
    }
  }

  const std::string group_;
  telemetry::Telemetry* const telemetry_;
  SnapshotBoard board_;
  Loop member_loop_;
  const std::unique_ptr<LeaseStore> transport_;
  MemberStore store_;
  Driver driver_;
  GroupLoop loop_;
  const std::unique_ptr<GroupStore> records_;
  std::thread member_thread_;
  std::thread thread_;
  bool failing_ = false;  // on the member's thread
  std::atomic<bool> draining_ = false;
  Deadline give_up_;
  std::promise<void> leaves_;
  std::future<void> leaving_ = leaves_.get_future();
  bool left_ = false;
};

}  // namespace

std::unique_ptr<GroupRuntime> GroupRuntime::New(
    const config::SidecarSetup& setup, access::AccessSource* access,
    const std::string& name_space, const std::string& identity,
    telemetry::Telemetry* telemetry, report::Reporter* runs) {
  return std::make_unique<RunningGroup>(setup, access, name_space, identity,
                                        telemetry, runs);
}

}  // namespace tenure::daemon
