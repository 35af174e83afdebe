#include "sidecar/daemon/coordinator/group_loop.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

#include "sidecar/core/group/member.h"
#include "sidecar/support/os/clock.h"

namespace tenure {
namespace {

// S12. It also bounds how late a suspension of the machine is noticed.
constexpr Duration kGroupBeat = std::chrono::seconds(2);

}  // namespace

class GroupLoop::State {
 public:
  State(group::Options options, Callbacks callbacks)
      : own_lease_(
            group::Names(options.group, options.hash).Member(options.identity)),
        member_(std::move(options)),
        callbacks_(std::move(callbacks)) {}

  boost::asio::io_context& context() { return context_; }

  void Run(GroupStore* store) {
    store_ = store;
    Step(Tick{});
    context_.run();
  }

  void Call(group::Call call, GroupPort::Done done) {
    call.id = ++last_call_;
    callers_.emplace(call.id, std::move(done));
    Step(call);
  }

  void Step(const group::Input& input) {
    // S1: the clock comes last, so that no deadline looks further away.
    const group::Membership membership = callbacks_.membership();
    const Moment now = os::ReadClocks();
    CarryOut(member_.Step(now, membership, input));
    callbacks_.on_version(member_.highest_version());
    {
      const std::lock_guard lock(mutex_);
      status_ = {member_.stats(), member_.NotListed(), now.instant};
    }
    TickAfter(std::min(member_.NextDeadline(), kGroupBeat));
    if (member_.Drained() && !std::exchange(leaving_, true)) Leave();
  }

  Status status() const {
    const std::lock_guard lock(mutex_);
    return status_;
  }

 private:
  using Clock = boost::asio::steady_timer::clock_type;

  void CarryOut(group::Output output) {
    for (const group::Request& request : output.requests) {
      store_->Start(request, [this](group::Response response) {
        Step(std::move(response));
      });
    }
    for (group::Reply& reply : output.replies) {
      const auto caller = callers_.extract(reply.call);
      caller.mapped()(std::move(reply));
    }
    if (output.stop_watch) store_->StopWatch();
    if (output.watch_from) {
      store_->Watch(*output.watch_from,
                    [this](group::Event event) { Step(std::move(event)); });
    }
    for (const group::Notice& notice : output.notices) {
      callbacks_.on_notice(notice);
    }
  }

  // Most steps leave the timer as it is: an early tick does no harm.
  void TickAfter(Duration wait) {
    const Clock::time_point at = Clock::now() + wait;
    if (at >= tick_at_) return;
    tick_at_ = at;
    timer_.expires_at(at);
    timer_.async_wait([this](const boost::system::error_code& error) {
      if (error) return;
      tick_at_ = Clock::time_point::max();
      Step(Tick{});
    });
  }

  void Leave() {
    callbacks_.on_drained();
    group::Request request;
    request.verb = group::Request::Verb::kDelete;
    request.object.name = own_lease_;
    store_->Start(request,
                  [this](const group::Response&) { callbacks_.on_left(); });
  }

  boost::asio::io_context context_{1};
  boost::asio::steady_timer timer_{context_};
  Clock::time_point tick_at_ = Clock::time_point::max();
  const std::string own_lease_;
  group::Member member_;
  const Callbacks callbacks_;
  GroupStore* store_ = nullptr;
  std::map<std::uint64_t, GroupPort::Done> callers_;
  std::uint64_t last_call_ = 0;
  bool leaving_ = false;
  mutable std::mutex mutex_;
  Status status_;
};

GroupLoop::GroupLoop(group::Options options, Callbacks callbacks)
    : state_(
          std::make_unique<State>(std::move(options), std::move(callbacks))) {}

GroupLoop::~GroupLoop() = default;

boost::asio::io_context& GroupLoop::context() { return state_->context(); }

void GroupLoop::Run(GroupStore* store) { state_->Run(store); }

void GroupLoop::Stop() { context().stop(); }

void GroupLoop::Drain() {
  boost::asio::post(context(), [this] { state_->Step(tenure::Drain{}); });
}

void GroupLoop::MembershipChanged() {
  boost::asio::post(context(), [this] { state_->Step(Tick{}); });
}

// Not bounded here: a connection has one call at a time, and an unlock must
// never be dropped.
void GroupLoop::Submit(group::Call call, GroupPort::Done done) {
  boost::asio::post(context(), [this, call = std::move(call),
                                done = std::move(done)]() mutable {
    state_->Call(std::move(call), std::move(done));
  });
}

GroupLoop::Status GroupLoop::status() const { return state_->status(); }

}  // namespace tenure
