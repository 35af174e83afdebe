#include "tests/sim/caller.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tenure::sim {
namespace {

constexpr Duration kCallerPollInterval = std::chrono::milliseconds(500);

}  // namespace

Caller::Caller(Scene* scene, SimNode* node, CallerOptions options)
    : scene_(scene),
      node_(node),
      options_(std::move(options)),
      exec_({options_.run.id}, {.outlives_sidecar = true}),
      snapshot_(std::make_shared<AuthoritySnapshot>()),
      give_up_{node->Now().instant, options_.wait},
      process_(node->process()) {
  if (!options_.client) return;
  grant_.emplace(work::ClientOptions{options_.run.id, options_.wait, true,
                                     options_.lapse, std::chrono::minutes(10)},
                 give_up_.from);
}

work::LeaseView Caller::Lease() const {
  return work::ViewOf(*snapshot_, node_->Now());
}

void Caller::Refresh() {
  if (node_->alive()) snapshot_ = node_->Snapshot(options_.lease);
  if (node_->alive() && node_->process() == process_) return;
  if (grant_) {
    finished_ = true;
    if (has_demand_ && !grant_->is_run())
      node_->SetWaiting(options_.lease, false);
    has_demand_ = false;
    Conclude({work::Outcome::Kind::kLost, ""});
  } else if (exec_.pending() != work::Command::Kind::kNone) {
    OnReply(false);
  }
}

void Caller::Poll() {
  if (!finished_) Refresh();
  if (finished_) return;
  const work::LeaseView lease = Lease();
  const work::Command command = grant_ ? StepClient(lease) : StepExec(lease);
  const work::Phase phase = attempt().phase();
  finished_ = phase == work::Phase::kFinished;
  if (phase >= work::Phase::kFinishing) Conclude(attempt().outcome());
  if (command.kind == work::Command::Kind::kStart) options_.on_start();
  if (finished_ || phase == work::Phase::kRunning) return;
  // The poll stands for an event, which mostly comes soon.
  const Duration poll = command.kind == work::Command::Kind::kNone &&
                                phase == work::Phase::kRecording
                            ? scene_->chance.LongTail(kCallerPollInterval / 16,
                                                      kCallerPollInterval)
                            : kCallerPollInterval;
  PollIn(std::min(poll, grant_ ? grant_->NextDeadline(lease.now)
                               : exec_.NextDeadline(lease.now)));
  if (command.kind != work::Command::Kind::kNone) Send(command);
}

work::Command Caller::StepExec(const work::LeaseView& lease) {
  if (keep_alive_.Passed(lease.now)) {
    keep_alive_ = {lease.now, kCallerPollInterval};
    Tell(ControlRequest::Kind::kKeep);
    if (exec_.phase() == work::Phase::kWaiting &&
        work::IsUrgent(give_up_.Remaining(lease.now))) {
      Tell(ControlRequest::Kind::kUrgent);
    }
  }
  // The whole pod gets SIGTERM.
  if (snapshot_->draining && exec_.phase() > work::Phase::kRunning) {
    terminated_ = true;
    exec_.Hurry(lease.now);
  }
  work::Command command = exec_.Step(lease);
  if (exec_.phase() == work::Phase::kWaiting && !exec_.registered() &&
      give_up_.Passed(lease.now)) {
    exec_.Withdraw();
    command = exec_.Step(lease);
  }
  if (exec_.phase() == work::Phase::kFinished) {
    if (exec_.registered() && !node_->DriverRuns())
      node_->ForgetWork(options_.lease);
    Tell(ControlRequest::Kind::kLeft);
  }
  return command;
}

work::Command Caller::StepClient(const work::LeaseView& lease) {
  const work::Command command = grant_->Step(lease);
  if (attempt().phase() == work::Phase::kRunning) grant_->OnQuery(lease);
  if (grant_->Lasts(lease)) grant_->Promise(lease);
  if (grant_->TakeKeepAlive(lease.now)) Tell(ControlRequest::Kind::kKeep);
  if (grant_->TakeUrgency(lease)) Tell(ControlRequest::Kind::kUrgent);
  if (has_demand_ == grant_->has_demand()) return command;
  has_demand_ = grant_->has_demand();
  if (!grant_->is_run()) {
    node_->SetWaiting(options_.lease, has_demand_);
  } else if (!has_demand_) {
    Tell(ControlRequest::Kind::kLeft);
  }
  return command;
}

bool Caller::MustStop() const {
  const work::LeaseView lease = Lease();
  if (grant_) return finished_ || grant_->draining() || !grant_->Lasts(lease);
  return !lease.held() || lease.term != exec_.generation();
}

bool Caller::Finish(int code) {
  code_ = code;
  Refresh();
  if (finished_) return false;
  if (!grant_) {
    const work::End end =
        code == 0 ? work::End::kSucceeded : work::End::kFailed;
    exec_.Finish(Lease(), MustStop() ? work::End::kLost : end);
  } else if (!grant_->ended()) {
    grant_->Unlock(Lease(), code);
  }
  const bool completed =
      attempt().phase() == work::Phase::kRecording ||
      attempt().outcome().kind == work::Outcome::Kind::kSucceeded;
  Poll();
  return completed;
}

void Caller::Send(const work::Command& command) {
  using Kind = ControlRequest::Kind;
  const bool term = grant_ && !grant_->is_run();
  auto request = std::make_shared<ControlRequest>(Request(Kind::kRun));
  request->generation = command.generation;
  if (command.kind == work::Command::Kind::kRegister) {
    request->kind = term ? Kind::kOpenTerm : Kind::kWork;
  } else if (command.kind == work::Command::Kind::kUnregister) {
    request->kind = term ? Kind::kCloseTerm : Kind::kDone;
  }
  process_ = node_->process();
  auto deliver = [node = node_, process = process_, request,
                  caller = weak_from_this()] {
    if (process != node->process()) return;
    node->Control(*request, [caller](const ControlReply& reply) {
      if (const auto self = caller.lock()) self->OnReply(!reply.error);
    });
  };
  if (options_.longest_delay == Duration{0}) return deliver();
  scene_->queue.In(scene_->chance.LongTail(options_.longest_delay / 32,
                                           options_.longest_delay),
                   std::move(deliver));
}

void Caller::OnReply(bool accepted) {
  const work::Reply reply =
      accepted ? work::Reply::kAccepted : work::Reply::kTryAgain;
  const Instant now = node_->Now().instant;
  grant_ ? grant_->OnReply(now, reply) : exec_.OnReply(now, reply);
  PollIn(Duration{0});
}

void Caller::Conclude(const work::Outcome& outcome) {
  if (options_.on_outcome) std::exchange(options_.on_outcome, nullptr)(outcome);
}

void Caller::PollIn(Duration delay) {
  scene_->queue.In(delay + std::chrono::microseconds(100),
                   [node = node_, caller = weak_from_this(), timer = ++timer_] {
                     node->DeliverWork([caller = caller, timer] {
                       const auto self = caller.lock();
                       if (self && self->timer_ == timer) self->Poll();
                     });
                   });
}

ControlRequest Caller::Request(ControlRequest::Kind kind) const {
  return {.kind = kind,
          .lease = static_cast<std::size_t>(options_.lease),
          .run = options_.run,
          .failed = code_ != 0,
          .code = code_};
}

void Caller::Tell(ControlRequest::Kind kind) {
  node_->Control(Request(kind), [](const ControlReply&) {});
}

}  // namespace tenure::sim
