#include "tests/group_sim/worker_pod.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tenure::group_sim {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

WorkerPod::WorkerPod(Cluster* cluster, Sidecar* sidecar, Release release)
    : Application(cluster, sidecar), release_(std::move(release)) {
  thread_.In(cluster_->chance.Between(2s, 6s), [this] { StartContainer(); });
  Tick();
}

void WorkerPod::Quit() {
  quitting_ = true;
  if (!trial_) return sidecar_->Terminate();
  Ask(group::Call::Verb::kUnlock, grant_, 0s, [](const group::Reply&) {});
  kill_at_ = now() + 30s;
}

bool WorkerPod::IsHealthy() const {
  return works_since_ && now() - *works_since_ >= release_.warm_up;
}

bool WorkerPod::IsReady() const {
  return trial_ && !quitting_ && (!works_since_ || IsHealthy()) &&
         (!release_.has_trials || trial_->IsReady());
}

std::set<std::int32_t> WorkerPod::Working() const {
  std::set<std::int32_t> working;
  for (const auto& [grant, command] : commands_) {
    if (command.started && !command.told && IsHealthy() && !gone()) {
      working.insert(command.shard);
    }
  }
  return working;
}

void WorkerPod::StartContainer() {
  if (quitting_) return;
  trial_.emplace(release_.warm_up > 0s);
  Join();
}

void WorkerPod::EndContainer() {
  trial_.reset();
  works_since_.reset();
  for (const auto& [grant, command] : std::exchange(commands_, {})) {
    StopAndUnlock(grant, [] {});
  }
  StopAndUnlock(grant_, [] {});
  container_back_off_ =
      std::clamp<Duration>(2 * container_back_off_, 10s, 5min);
  thread_.In(container_back_off_, [this] { StartContainer(); });
}

void WorkerPod::Join() {
  if (quitting_) return;
  group::Call call = NewGrant(group::Call::Verb::kJoin);
  call.shards = release_.shards;
  call.wait = 2s;
  sidecar_->Submit(call, &thread_, [this](const group::Reply& reply) {
    exec::GrantResponse response;
    if (reply.outcome == group::Reply::Outcome::kBusy) response.reason = "busy";
    trial_->OnJoinResponse(response);
    if (reply.outcome == group::Reply::Outcome::kOk) return Follow();
    thread_.In(100ms, [this] { Join(); });
  });
}

void WorkerPod::Follow() {
  Ask(group::Call::Verb::kShards, grant_, 2s,
      [this, worker = grant_](const group::Reply& reply) {
        if (!trial_ || worker != grant_) return;
        if (reply.outcome == group::Reply::Outcome::kUncertain) {
          return thread_.In(100ms, [this] { Follow(); });
        }
        Update(reply);
        if (reply.outcome == group::Reply::Outcome::kOk) return Follow();
        StopAndUnlock(grant_, [this] { Join(); });
      });
}

void WorkerPod::Update(const group::Reply& reply) {
  exec::GrantResponse list;
  list.spare = reply.spare;
  list.lease_duration = 15s;
  list.trial_timeout = 10min;
  list.trial = reply.trial;
  list.revision_proven = reply.revision_proven;
  for (const group::GrantFacts& shard : reply.shards) {
    list.shards.emplace_back().id = shard.grant;
    Command& command = commands_[shard.grant];
    command.shard = shard.shard;
    if (!shard.draining || std::exchange(command.told, true)) continue;
    if (!release_.lingers || !command.started) {
      command.started.reset();
      StopAndUnlock(shard.grant, [] {});
    }
  }
  trial_->OnList(list);
  // The command of a lost shard is killed before its grant lapses.
  std::erase_if(commands_, [&](const auto& one) {
    if (std::ranges::contains(list.shards, one.first, &exec::Grant::id)) {
      return false;
    }
    if (!one.second.started) return true;
    ++kills_;
    dying_.insert(one.first);
    thread_.In(14s, [this, grant = one.first] {
      dying_.erase(grant);
      StopAndUnlock(grant, [] {});
    });
    return true;
  });
}

void WorkerPod::Tick() {
  if (gone()) return;
  thread_.In(250ms, [this] { Tick(); });
  if (!trial_) return;
  // The sidecar gets its SIGTERM once the container has ended.
  if (quitting_ &&
      (now() >= kill_at_ || (commands_.empty() && dying_.empty()))) {
    for (const std::string& grant : dying_) cluster_->checker.OnStopped(grant);
    for (const auto& one : commands_) cluster_->checker.OnStopped(one.first);
    Kill(/*bound=*/true);
    trial_.reset();
    commands_.clear();
    return sidecar_->Terminate();
  }
  for (auto& [grant, command] : commands_) Run(grant, &command);
  if (std::ranges::none_of(commands_, [](const auto& one) {
        return one.second.started.has_value();
      })) {
    works_since_.reset();
  } else {
    works_since_ = works_since_.value_or(now());
    trial_->OnHealth(IsHealthy(), release_.startup_allowance, instant());
  }
  if (!release_.has_trials) return;
  if (const auto state = trial_->Advance(instant())) Report(grant_, state);
  const bool startup_failed =
      release_.startup_allowance > 0s && works_since_ && !IsHealthy() &&
      now() - *works_since_ >= release_.startup_allowance;
  if (startup_failed || trial_->needs_restart()) EndContainer();
}

void WorkerPod::Run(const std::string& grant, Command* command) {
  if (command->told || now() < command->start_at) return;
  if (!command->started) {
    command->started = now();
    trial_->OnStarted(grant, instant());
    ++starts_;
  }
  if (command->shard != release_.broken_shard &&
      (*command->started >= release_.crashes_until ||
       now() - *command->started < release_.crashes_after)) {
    return;
  }
  command->started.reset();
  command->back_off = std::clamp<Duration>(2 * command->back_off, 1s, 30s);
  command->start_at = now() + command->back_off;
  trial_->OnFailed(grant, instant());
  Report(grant, std::nullopt);
}

void WorkerPod::Report(const std::string& grant,
                       std::optional<WorkerTrial> trial) {
  group::Call call;
  call.verb = group::Call::Verb::kResult;
  call.grant = grant;
  call.code = 1;
  call.trial = trial;
  sidecar_->Submit(call, &thread_, [](const group::Reply&) {});
}

}  // namespace tenure::group_sim
