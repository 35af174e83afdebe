#include "sidecar/core/authority/lease_authority.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "sidecar/core/authority/application_inputs.h"
#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/job_mark.h"
#include "sidecar/core/authority/policy/policies.h"
#include "sidecar/core/authority/server_inputs.h"

namespace tenure {
namespace {

// A step that comes this late shows that the process was frozen.
constexpr Duration kStall = std::chrono::milliseconds(500);

}  // namespace

struct LeaseAuthority::State {
  explicit State(const AuthorityOptions& options) : kernel(options) {}

  void PassTime(const Moment& now, bool tick);
  std::optional<ControlReply> Take(const Input& input);
  std::optional<Request> Act(const Entropy& entropy);
  std::optional<Request> Send(RequestKind kind, const Entropy& entropy);
  NextRequest Next(const Instant& now) const;
  Duration StepDownIn(const Instant& now) const;
  void FinishIfDrained();

  LeaseKernel kernel;
  Policies policies{kernel};
  Deadline due{Instant{}, Duration::max()};  // set by the last step
  bool finished = false;
};

void LeaseAuthority::State::PassTime(const Moment& now, bool tick) {
  const Duration late = LongestElapsed(due.from, now.instant) - due.after;
  policies.OnEffects(kernel.PassTime(now, late > kStall));
  if (tick && late >= Duration{0}) policies.pacer.OnLateTick(late);
  policies.holder_return.PassTime();
  policies.watch.PassTime();
}

std::optional<ControlReply> LeaseAuthority::State::Take(const Input& input) {
  struct Inputs : ServerInputs, ApplicationInputs {
    using ApplicationInputs::On;
    using ServerInputs::On;
    static void On(const Tick&) {}
  } inputs{{&kernel, &policies}, {&kernel, &policies}};
  std::optional<ControlReply> reply;
  const auto take = [&](const auto& one) {
    if constexpr (std::is_void_v<decltype(inputs.On(one))>) {
      inputs.On(one);
    } else {
      const Result<void> result = inputs.On(one);
      reply.emplace();
      if (!result) reply->error = result.error();
      if (kernel.holding()) reply->generation = kernel.term().generation;
    }
  };
  std::visit(take, input);
  return reply;
}

NextRequest LeaseAuthority::State::Next(const Instant& now) const {
  if (kernel.in_flight() || finished) return {};
  const NextRequest wanted = policies.Next(now);
  return {wanted.kind, std::max(wanted.in, kernel.SafeIn(wanted.kind, now))};
}

Duration LeaseAuthority::State::StepDownIn(const Instant& now) const {
  return kernel.MayStepDown() ? policies.turns.StepDownIn(now)
                              : Duration::max();
}

std::optional<Request> LeaseAuthority::State::Act(const Entropy& entropy) {
  const Instant& now = kernel.now().instant;
  NextRequest next;
  if (StepDownIn(now) == Duration{0}) {
    const Turns& turns = policies.turns;
    policies.OnEffects(kernel.StepDown(
        turns.GivesWay() ? EndReason::kWanted : EndReason::kReleased,
        turns.EndsOnOrder()));
    // The first try of a release skips any pause or read.
    next = {RequestKind::kRelease, kernel.SafeIn(RequestKind::kRelease, now)};
  } else {
    next = Next(now);
  }
  if (next.in > Duration{0}) return std::nullopt;
  return Send(next.kind, entropy);
}

std::optional<Request> LeaseAuthority::State::Send(RequestKind kind,
                                                   const Entropy& entropy) {
  Annotations annotations =
      IsNote(kind) ? policies.notes.Start(kind, policies.watch.denied())
                   : policies.turns.Annotate(kind);
  if (kind != RequestKind::kRead) annotations.runs = policies.runs.Annotation();
  const Duration timeout = IsNote(kind) ? policies.notes.TimeoutFor(kind)
                                        : policies.pacer.TimeoutFor(kind);
  auto request = kernel.Send(kind, entropy, timeout, annotations);
  if (!request) {
    policies.diagnostics.OnObstacle(request.error());
    return std::nullopt;
  }
  LeaseWrite& write = request->write;
  if (!write.holder.empty()) {
    write.activity +=
        JobMark(kernel.options().job,
                policies.turns.demand().IsStuck(kernel.now().instant));
  }
  write.revisions = IsNote(kind) ? policies.notes.Revisions(kind)
                                 : policies.trials.ForWrite(
                                       kind, write.generation.value_or(0));
  policies.pacer.OnSent(*request);
  policies.runs.OnSent(*request);
  return std::move(*request);
}

void LeaseAuthority::State::FinishIfDrained() {
  if (policies.turns.draining() && !finished && !kernel.in_flight() &&
      Next(kernel.now().instant).in == Duration::max()) {
    finished = true;
    policies.diagnostics.Emit(Transition::Kind::kFinished);
  }
}

LeaseAuthority::LeaseAuthority(const AuthorityOptions& options)
    : state_(std::make_unique<State>(options)) {}

LeaseAuthority::~LeaseAuthority() = default;

Output LeaseAuthority::Step(const Moment& now, const Entropy& entropy,
                            const Input& input) {
  Policies& policies = state_->policies;
  Output output;
  state_->PassTime(now, std::holds_alternative<Tick>(input));
  output.reply = state_->Take(input);
  policies.trials.Judge();
  output.request = state_->Act(entropy);
  if (!WantsWatch()) policies.watch.OnClosed();  // The driver closes it.
  state_->FinishIfDrained();
  policies.diagnostics.ReportCertainty();
  output.transitions = policies.diagnostics.TakeTransitions();
  state_->due = Deadline{now.instant, NextDeadline(now)};
  return output;
}

Duration LeaseAuthority::NextDeadline(const Moment& now) const {
  const Policies& policies = state_->policies;
  Duration next =
      std::min({state_->Next(now.instant).in, state_->StepDownIn(now.instant),
                state_->kernel.NextDeadline(now.instant)});
  if (state_->kernel.holding()) return next;
  const auto wake_in = [&next](Duration in) {
    if (in > Duration{0}) next = std::min(next, in);
  };
  wake_in(policies.pacer.SilentIn(now.instant));
  // LeaseSet asks again when a slot becomes free.
  if (!policies.turns.contends())
    wake_in(policies.turns.AcquireIn(now.instant));
  return next;
}

AuthoritySnapshot LeaseAuthority::Snapshot() const {
  const LeaseKernel& kernel = state_->kernel;
  const Policies& policies = state_->policies;
  const Observation& seen = kernel.observation();
  const LeaseRecord& record = kernel.record();
  const LeaseTimes& times = kernel.options().times;
  AuthoritySnapshot snapshot;
  static_cast<CertaintyGrounds&>(snapshot) = kernel.Grounds();
  snapshot.server_seen = policies.pacer.server_seen();
  snapshot.silence_limit = std::chrono::seconds(times.lease_duration_seconds);
  snapshot.identity = kernel.options().identity;
  snapshot.draining = policies.turns.draining();
  snapshot.finished = state_->finished;
  snapshot.work_running = kernel.work().running();
  snapshot.clients_must_stop = policies.turns.ClientsMustStop();
  snapshot.runs_under_way = kernel.work().Runs();
  snapshot.ours_since = policies.holder_return.ours_since();
  snapshot.revision = policies.trials.Describe();
  snapshot.serves =
      !policies.trials.enabled() || policies.trials.term().Serves();
  snapshot.rollout = RolloutOf(record);
  // A caller that only tries must not give up for a holder that is proved dead.
  if (!seen.ProvedByNote()) {
    snapshot.holder = record.holder;
    snapshot.holder_generation = seen.holder_generation();
  }
  snapshot.holder_alive_at = seen.holder_alive_at();
  snapshot.saw_holder_write = seen.SawHolderWrite();
  snapshot.holder_of_own_job = HolderIsOfJob(record, kernel.options().job);
  snapshot.holder_stuck = HolderIsStuck(record);
  snapshot.holder_unused = IsUnused(record);
  snapshot.holder_since = record.acquire_time;
  snapshot.paused = record.paused;
  snapshot.runs = policies.runs.Recorded();
  snapshot.attempts = record.attempts;
  snapshot.in_need = policies.turns.demand().Needed(kernel.now().instant);
  snapshot.wanted_by = WhoWishes(record.wanted);
  snapshot.holder_activity = ActivityName(
      kernel.holding() ? policies.turns.OwnActivity() : ActivityOf(record));
  snapshot.take_over_wait = TakeOverWait(seen.SecondsGood(), times.drift_ppm);
  snapshot.lease_duration_seconds = times.lease_duration_seconds;
  snapshot.renew_deadline = times.renew_deadline;
  snapshot.highest_generation = kernel.HighestGeneration();
  policies.diagnostics.Describe(&snapshot);
  return snapshot;
}

bool LeaseAuthority::WantsWatch() const {
  const Turns& turns = state_->policies.turns;
  return !turns.draining() &&
         state_->policies.watch.WantsWatch(
             turns.demand().Needed(state_->kernel.now().instant) &&
             !state_->policies.trials.ExpectsRequest());
}

const std::string& LeaseAuthority::WatchFrom() const {
  return state_->kernel.observation().resource_version();
}

std::uint64_t LeaseAuthority::WatchRound() const {
  return state_->policies.watch.health().round();
}

bool LeaseAuthority::Takeable(const Moment& now) const {
  const Policies& policies = state_->policies;
  return state_->kernel.role() == Role::kStandby &&
         !state_->kernel.must_read() && !policies.turns.draining() &&
         !policies.pacer.Silent(now.instant) &&
         policies.turns.AcquireIn(now.instant) == Duration{0};
}

bool LeaseAuthority::Engaged() const {
  const LeaseKernel& kernel = state_->kernel;
  return kernel.holding() || kernel.MayHold(kernel.now().instant) ||
         (kernel.in_flight() &&
          kernel.in_flight()->kind == RequestKind::kAcquire);
}

}  // namespace tenure
