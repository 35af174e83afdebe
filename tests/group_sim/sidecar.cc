#include "tests/group_sim/sidecar.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

constexpr Duration kSocketLatency = 100us;
constexpr Duration kGracePeriod = 30s;

AuthorityOptions LeaseOptions(Cluster* cluster, const std::string& identity,
                              const SidecarSettings& settings) {
  AuthorityOptions options;
  options.identity = identity;
  options.times = EffectiveTimes(settings.times).value();
  options.jitter_seed = cluster->chance.Next();
  return MemberOptions(options);
}

group::Options GroupOptions(Cluster* cluster, const std::string& identity,
                            const SidecarSettings& settings) {
  group::Options options;
  options.group = "g";
  options.identity = identity;
  options.hash = &PlainHash;
  options.entropy = {cluster->chance.Next(), cluster->chance.Next()};
  options.lease_duration_seconds = settings.times.lease_duration_seconds;
  options.rebalance_delay = settings.rebalance_delay;
  options.drain_timeout = settings.drain_timeout;
  options.max_shards = settings.max_shards;
  options.revision = settings.revision;
  options.lock_rate = settings.lock_rate;
  return options;
}

// By when the HTTP API promises a response.
Duration ReplyLimit(const group::Call& call) {
  using Verb = group::Call::Verb;
  if (call.verb == Verb::kUnlock &&
      (call.grant.starts_with("once") || call.grant.starts_with("job-"))) {
    return 32s;
  }
  const bool acquires = call.verb == Verb::kLock || call.verb == Verb::kJoin ||
                        call.verb == Verb::kHold;
  const Duration wait =
      std::clamp<Duration>(call.wait, acquires ? 5s : 1s, 24h);
  return wait + wait / 50 + (acquires ? 1s : 0s);
}

}  // namespace

Sidecar::Sidecar(Cluster* cluster, const SidecarSettings& settings)
    : cluster_(cluster),
      // Names do not follow the order in which pods start.
      identity_(std::to_string(cluster->chance.Between(100, 999)) + "-" +
                std::to_string(cluster->links.size())),
      take_over_(TakeOverWait(settings.times.lease_duration_seconds,
                              settings.times.drift_ppm)),
      clock_(cluster->chance.Between(1h, 100h), settings.rates),
      renew_thread_(&cluster->queue),
      group_thread_(&cluster->queue),
      link_(cluster, &group_thread_),
      board_({lease()}),
      driver_({{lease(), LeaseOptions(cluster, identity_, settings), &store_}},
              LeaseSetPolicy::kAll, 0, &board_, this,
              {[this] { return Now(); },
               [cluster] {
                 return Entropy{cluster->chance.Next(), cluster->chance.Next()};
               },
               [this] { PumpIn(0s); }}),
      member_(GroupOptions(cluster, identity_, settings)) {
  cluster->checker.OnJoined(identity_, take_over_);
  board_.SetListener([this](std::size_t) { TickIn(0s); });
  PumpIn(0s);
  TickIn(0s);
}

void Sidecar::PumpIn(Duration delay) {
  const TrueTime at = cluster_->queue.now() + delay;
  if (at >= pump_at_) return;
  pump_at_ = at;
  renew_thread_.In(delay, [this, at] {
    if (at != pump_at_) return;
    pump_at_ = TrueTime::max();
    PumpIn(clock_.TrueDelay(std::min<Duration>(driver_.Pump(), 4s)));
  });
}

void Sidecar::TickIn(Duration delay) {
  const TrueTime at = cluster_->queue.now() + delay;
  if (at >= tick_at_) return;
  tick_at_ = at;
  group_thread_.In(delay, [this, at] {
    if (at != tick_at_) return;
    tick_at_ = TrueTime::max();
    Step(Tick{});
  });
}

void Sidecar::Start(const Request& request, Done done) {
  cluster_->checker.Count("leaseRequest");
  const auto result = std::make_shared<sim::Answer>();
  link_.Exchange(
      &renew_thread_, request.limit, true,
      [this, request, result](bool answers) {
        cluster_->server.WithLease(lease(), [&](sim::ApiServerModel* model) {
          sim::Answer answer = request.kind == RequestKind::kRead
                                   ? model->Get()
                                   : model->Put(request.write);
          if (answers) *result = std::move(answer);
        });
      },
      [id = request.id, result, done](const StoreError* error) {
        done({id, error == nullptr ? *result : std::unexpected(*error)});
      });
}

void Sidecar::OnTransition(const std::string& /*lease*/,
                           const Transition& transition,
                           const AuthoritySnapshot& /*snapshot*/,
                           const Moment& /*now*/) {
  if (transition.kind == Transition::Kind::kLost) {
    cluster_->checker.Count("termLost");
  }
}

void Sidecar::Step(const group::Input& input) {
  const group::Output output = member_.Step(Now(), store_.Read(), input);
  cluster_->digest.AddStep(member_, output);
  store_.SetHighestVersion(member_.highest_version());
  for (const group::Request& request : output.requests) {
    Send(request, [this, id = request.id](const Answer& answer) {
      Step(group::Response{id, answer});
    });
  }
  for (const group::Reply& reply : output.replies) Answered(reply);
  if (output.stop_watch) link_.StopWatch();
  if (output.watch_from) {
    link_.Watch(*output.watch_from,
                [this](const group::Event& event) { Step(event); });
  }
  const Duration wait = member_.NextDeadline();
  if (wait <= 0s) {
    cluster_->checker.Fail("spin", identity_ + " is due again at once");
    return Kill();
  }
  // Without GroupLoop's beat, which would hide a forgotten deadline.
  TickIn(clock_.TrueDelay(wait));
  if (member_.Drained() && !renew_thread_.dead()) Leave();
}

void Sidecar::Send(const group::Request& request,
                   const std::function<void(const Answer&)>& done) {
  using Verb = group::Request::Verb;
  cluster_->checker.Count("groupRequest");
  if (request.verb == Verb::kDelete) {
    cluster_->checker.OnDeleteSent(request.object, Now().wall);
  } else if (request.verb == Verb::kUpdate) {
    cluster_->checker.OnUpdateSent(request.object, Now().wall);
  }
  const auto result = std::make_shared<Answer>();
  link_.Exchange(
      &group_thread_, request.verb == Verb::kList ? 15s : 5s, false,
      [this, request, result](bool answers) {
        Answer answer = cluster_->server.Apply(request);
        if (answers) *result = std::move(answer);
      },
      [result, done](const StoreError* error) {
        if (error != nullptr) return done(std::unexpected(*error));
        done(*result);
      });
  if (request.verb == Verb::kCreate && after_create_) {
    cluster_->queue.In(0s, std::exchange(after_create_, nullptr));
  }
}

void Sidecar::Submit(group::Call call, Thread* application, Replied replied) {
  call.id = ++cluster_->last_id;
  Caller caller{std::move(call), cluster_->queue.now(), application,
                std::move(replied)};
  group_thread_.In(kSocketLatency, [this, caller] {
    callers_.emplace(caller.call.id, caller);
    Step(caller.call);
  });
}

void Sidecar::Answered(const group::Reply& reply) {
  Checker& checker = cluster_->checker;
  const auto found = callers_.extract(reply.call);
  if (found.empty()) return checker.Fail("reply", "a call got a second one");
  const Caller& caller = found.mapped();
  if (group_thread_.paused_until() <= caller.asked &&
      cluster_->queue.now() - caller.asked > ReplyLimit(caller.call)) {
    checker.Fail("reply", "one of " + identity_ + " came late");
  }
  if (!reply.facts.grant.empty()) {
    if (CertaintyAt(reply.grounds, Now()).certainty != Certainty::kHeld) {
      checker.Fail("reply", identity_ + " gave time that it did not have");
    }
    checker.OnReply({reply.facts, reply.grounds, &clock_, caller.application,
                     caller.call.hold, caller.call.run, identity_});
  }
  for (const group::GrantFacts& shard : reply.shards) {
    checker.OnReply(
        {shard, reply.grounds, &clock_, caller.application, {}, "", identity_});
  }
  checker.OnOutcome(caller.call, reply);
  caller.application->In(kSocketLatency,
                         [replied = caller.replied, reply] { replied(reply); });
}

void Sidecar::Leave() {
  renew_thread_.Kill();
  group::Request request;
  request.verb = group::Request::Verb::kDelete;
  request.object.name = lease();
  Send(request, [this](const Answer&) { Kill(); });
}

void Sidecar::Terminate() {
  if (std::exchange(terminated_, true)) return;
  group_thread_.In(0s, [this] { Step(Drain{}); });
  cluster_->queue.In(kGracePeriod, [this] { Kill(); });
}

void Sidecar::Kill() {
  terminated_ = true;
  renew_thread_.Kill();
  group_thread_.Kill();
}

void Sidecar::Freeze(Duration length, Duration later) {
  renew_thread_.Pause(length);
  StallGroup(length + later);
}

void Sidecar::StallGroup(Duration length) { group_thread_.Pause(length); }

}  // namespace tenure::group_sim
