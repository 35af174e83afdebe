#include "tests/group_sim/applications.h"

#include <algorithm>
#include <utility>

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)
using CallVerb = group::Call::Verb;
using Outcome = group::Reply::Outcome;

constexpr Duration kAskAgain = 300ms;

}  // namespace

void Application::Kill(bool bound) {
  if (thread_.dead()) return;
  thread_.Kill();
  if ((!bound && !bound_ && !waiting_) || grant_.empty()) return;
  cluster_->checker.OnStopped(grant_);
  group::Call call;
  call.verb = CallVerb::kUnlock;
  call.grant = grant_;
  call.code = 137;
  call.caller_gone = true;
  sidecar_->Submit(call, &thread_, nullptr);
}

group::Call Application::NewGrant(CallVerb verb, const char* prefix) {
  group::Call call;
  call.verb = verb;
  waiting_ = true;
  call.grant = grant_ = prefix + std::to_string(++cluster_->last_id);
  return call;
}

void Application::Ask(CallVerb verb, const std::string& grant, Duration wait,
                      Sidecar::Replied replied) {
  group::Call call;
  call.verb = verb;
  call.grant = grant;
  call.wait = wait;
  sidecar_->Submit(call, &thread_, std::move(replied));
}

void Application::StopAndUnlock(const std::string& grant,
                                std::function<void()> then, bool failed) {
  cluster_->checker.OnStopped(grant);
  if (failed) cluster_->checker.OnHoldEnded(grant);
  group::Call call;
  call.verb = CallVerb::kUnlock;
  call.grant = grant;
  call.code = failed ? 1 : 0;
  call.ends_hold = failed;
  sidecar_->Submit(call, &thread_,
                   [then = std::move(then)](const group::Reply&) { then(); });
}

void Application::CountIfFar(const char* subject) {
  if (sidecar_->link().faults().delay == 0s) return;
  cluster_->checker.Count(sim::Condition::kFarPod);
  cluster_->checker.Count(subject);
}

Locker::Locker(Cluster* cluster, Sidecar* sidecar, Habits habits)
    : Application(cluster, sidecar), habits_(std::move(habits)) {
  Begin();
}

void Locker::Begin() {
  const Job job = habits_.next();
  thread_.In(job.pause, [this, job] { Lock(job); });
}

void Locker::Lock(const Job& job) {
  if (quitting_) return;
  group::Call call =
      NewGrant(CallVerb::kLock, job.run.empty() ? "grant-" : "once-");
  call.key = job.key;
  call.wait = job.wait;
  call.hold = job.hold;
  call.run = job.run;
  call.bound = bound_ = job.keeps_key;
  if (job.keeps_key && !job.run.empty()) call.lapse = group::Lapse::kNo;
  fails_ = job.fails;
  ignores_loss_ = job.ignores_loss;
  lost_ = false;
  if (habits_.on_asked) habits_.on_asked();
  sidecar_->Submit(call, &thread_, [this, job](const group::Reply& reply) {
    waiting_ = false;
    if (reply.outcome == Outcome::kDraining) return;
    if (reply.outcome == Outcome::kDone) {
      return thread_.In(kAskAgain, [this] { Begin(); });
    }
    if (reply.outcome != Outcome::kOk) {
      cluster_->checker.Count(reply.outcome == Outcome::kBusy ? "lockBusy"
                                                              : "lockFailed");
      if (habits_.on_refused) habits_.on_refused();
      return thread_.In(kAskAgain, [this] { Begin(); });
    }
    ++granted_;
    working_ = true;
    CountIfFar(job.run.empty() ? "farLock" : "farRun");
    if (habits_.on_granted) habits_.on_granted();
    Work(cluster_->queue.now() + job.work);
  });
}

void Locker::Work(TrueTime until) {
  const Duration left =
      std::max(until, prolonged_until_) - cluster_->queue.now();
  if (left <= 0s || quitting_) {
    working_ = false;
    if (std::exchange(prolonged_until_, 0s) > 0s) {
      cluster_->checker.Count(sim::Condition::kLongWork);
    }
    if (lost_ && bound_) cluster_->checker.Count("runOutlastedLoss");
    if (DependencyIsDown()) {
      cluster_->checker.Count(sim::Condition::kDependencyDown);
    }
    return StopAndUnlock(
        grant_, [this] { Begin(); }, fails_ || DependencyIsDown());
  }
  Ask(CallVerb::kQuery, grant_, std::min<Duration>(left, 1s),
      [this, until](const group::Reply& reply) {
        if (reply.outcome == Outcome::kUncertain) {
          return thread_.In(kAskAgain, [this, until] { Work(until); });
        }
        if (reply.outcome == Outcome::kOk) return Work(until);
        if (!std::exchange(lost_, true)) cluster_->checker.Count("lockLost");
        if (ignores_loss_) {
          return thread_.In(1s, [this, until] { Work(until); });
        }
        // A slow application uses the time that it was given before.
        thread_.In(cluster_->chance.LongTail(1s, 16s), [this] { Work(0s); });
      });
}

Worker::Worker(Cluster* cluster, Sidecar* sidecar, std::int32_t shards,
               Duration stop_time)
    : Application(cluster, sidecar), shards_(shards), stop_time_(stop_time) {
  thread_.In(0s, [this] { Join(); });
}

void Worker::Quit() {
  quitting_ = true;
  thread_.In(0s, [this] {
    Ask(CallVerb::kUnlock, grant_, 0s, [](const group::Reply&) {});
  });
}

void Worker::Join() {
  if (quitting_) return;
  group::Call call = NewGrant(CallVerb::kJoin);
  call.shards = shards_;
  call.wait = Duration::max();
  sidecar_->Submit(call, &thread_, [this](const group::Reply& reply) {
    waiting_ = false;
    if (reply.outcome == Outcome::kOk) return Follow();
    if (reply.outcome == Outcome::kDraining) return;
    thread_.In(kAskAgain, [this] { Join(); });
  });
}

void Worker::Follow() {
  Ask(CallVerb::kShards, grant_, 1s, [this](const group::Reply& reply) {
    if (reply.outcome == Outcome::kUncertain) {
      return thread_.In(kAskAgain, [this] { Follow(); });
    }
    Update(reply);
    if (reply.outcome == Outcome::kOk) return Follow();
    StopAndUnlock(grant_, [this] { Join(); });
  });
}

void Worker::Update(const group::Reply& reply) {
  std::set<std::string> ended;
  for (const auto& [grant, shard] : std::exchange(running_, {}))
    ended.insert(grant);
  for (const group::GrantFacts& shard : reply.shards) {
    if (shard.draining) {
      ended.insert(shard.grant);
    } else {
      running_[shard.grant] = shard.shard;
      if (ended.erase(shard.grant) != 0) continue;
      CountIfFar("farShard");
      Attempt(shard.grant, 1s);
    }
  }
  for (const std::string& grant : ended) {
    if (!stopping_.insert(grant).second) continue;
    thread_.In(cluster_->chance.Between(0s, stop_time_),
               [this, grant] { StopAndUnlock(grant, [] {}); });
  }
}

void Worker::NoticeFaults(Duration spread) {
  if (sidecar_->ended()) return;
  for (const auto& shard : running_) {
    thread_.In(cluster_->chance.Between(0s, spread),
               [this, grant = shard.first] {
                 if (!restarting_.contains(grant)) Attempt(grant, 1s);
               });
  }
}

void Worker::Attempt(const std::string& grant, Duration back_off) {
  const auto shard = running_.find(grant);
  restarting_.erase(grant);
  if (shard == running_.end() || !Fails(shard->second)) return;
  restarting_.insert(grant);
  cluster_->checker.Count("shardFailed");
  group::Call call;
  call.verb = CallVerb::kResult;
  call.grant = grant;
  call.code = 1;
  sidecar_->Submit(call, &thread_, [](const group::Reply&) {});
  thread_.In(back_off, [this, grant, back_off] {
    Attempt(grant, std::min<Duration>(2 * back_off, 30s));
  });
}

std::set<std::int32_t> Worker::Working() const {
  std::set<std::int32_t> working;
  for (const auto& [grant, shard] : running_) {
    if (!Fails(shard) && !restarting_.contains(grant)) {
      working.insert(shard);
    }
  }
  return working;
}

}  // namespace tenure::group_sim
