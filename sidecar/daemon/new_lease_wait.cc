#include "sidecar/daemon/new_lease_wait.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"

namespace tenure::daemon {
namespace {

constexpr Duration kShortestStep = std::chrono::seconds(5);
constexpr int kMostSteps = 4;

// Several new Leases share one countdown, to the end of the last wait.
class NewLeaseWait : public Recorder {
 public:
  NewLeaseWait(bool waits, Loop* loop, telemetry::Telemetry* telemetry)
      : waits_(waits), telemetry_(telemetry), timer_(loop->context()) {}

  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot& snapshot,
                    const Moment& now) override {
    using Kind = Transition::Kind;
    if (!waits_ || transition.kind == Kind::kCertain ||
        transition.kind == Kind::kWarned ||
        transition.kind == Kind::kWatchDenied) {
      return;
    }
    const bool is_new =
        transition.kind == Kind::kHolderObserved && transition.holder.empty() &&
        !snapshot.draining && snapshot.paused.empty() &&
        (transition.reason == "absent" || snapshot.highest_generation == 0);
    if (!is_new) {
      leases_.erase(lease);
      return;
    }
    if (end_.Passed(now.instant)) leases_.clear();
    const bool counts = !leases_.empty();
    leases_.insert(lease);
    end_ = {now.instant, snapshot.take_over_wait};
    step_ = std::max(kShortestStep, snapshot.take_over_wait / kMostSteps);
    if (counts) return;
    Count(
        "a new Lease may replace a deleted one whose holder still works, so "
        "its first holder waits for one lease duration");
  }

  void OnRequest(const std::string& /*lease*/, RequestKind /*kind*/,
                 const std::optional<StoreError>& /*error*/,
                 Duration /*round_trip*/) override {}

 private:
  void Count(const char* detail) {
    const Duration left = end_.Remaining(os::ReadClocks().instant);
    if (leases_.empty() || left < std::chrono::seconds(1)) return;
    telemetry_->Log(telemetry::LogLevel::kInfo, "Waiting for a new Lease",
                    {{"leases", Joined({leases_.begin(), leases_.end()}, ",")},
                     {"remainingMs", std::to_string(WholeMs(left))},
                     {"detail", detail}});
    timer_.expires_after(step_);
    timer_.async_wait([this](const boost::system::error_code& error) {
      if (!error) Count("");
    });
  }

  const bool waits_;
  telemetry::Telemetry* const telemetry_;
  boost::asio::steady_timer timer_;
  std::set<std::string> leases_;
  Deadline end_;
  Duration step_{0};
};

}  // namespace

std::unique_ptr<Recorder> ObserveNewLeaseWait(bool waits, Loop* loop,
                                              telemetry::Telemetry* telemetry) {
  return std::make_unique<NewLeaseWait>(waits, loop, telemetry);
}

}  // namespace tenure::daemon
