#include "tests/sim/rollout/sidecar.h"

#include <utility>

#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/kubernetes/kube/read_repeat.h"
#include "sidecar/support/base/check.h"

namespace tenure::sim::rollout {
namespace {

// As the program sets them, except that the first pod need not wait.
AuthorityOptions SidecarOptions(Stage* stage, const std::string& pod,
                                int revision) {
  const Manifest& manifest = stage->manifest;
  AuthorityOptions options;
  options.identity = pod + "_uid_" + std::to_string(stage->sidecars);
  options.times = manifest.Times();
  options.absent_lease = AbsentLease::kTake;
  options.jitter_seed = stage->scene.chance.Next();
  options.step_aside_after = 5s;
  options.reader_grace = 250ms;
  options.check_writes = true;
  options.least_observation = LeastObservation(kDrainTimeout);
  options.trial = {RevisionName(revision), manifest.stated_timeout,
                   manifest.label_pod};
  return options;
}

}  // namespace

Sidecar::Sidecar(Stage* stage, const std::string& pod, int revision,
                 std::function<void()> on_event)
    : stage_(*stage),
      node_(stage->sidecars++),
      on_event_(std::move(on_event)),
      core_(SidecarOptions(stage, pod, revision)) {
  CHECK(node_ < kMaxSidecars);
  TickIn(0s);
  stage_.scene.queue.In(200ms, [this] { Step(ContainersReady{}); });
}

Moment Sidecar::Now() const {
  const TrueTime now = stage_.now();
  return {Instant{5h + now, 4h + now},
          WallTime{std::chrono::floor<std::chrono::microseconds>(
              now + 24h * 365 * 56)}};
}

bool Sidecar::Step(const Input& input) {
  if (!alive_) return false;
  Chance& chance = stage_.scene.chance;
  const Output output =
      core_.Step(Now(), Entropy{chance.Next(), chance.Next()}, input);
  const RevisionSnapshot revision = std::move(snapshot_.revision);
  snapshot_ = core_.Snapshot();
  if (output.request) Send(*output.request);
  if (!output.transitions.empty() || revision != snapshot_.revision)
    stage_.scene.queue.In(1ms, [this] { on_event_(); });
  SteerWatch();
  TickIn(core_.NextDeadline(Now()));
  if (snapshot_.finished) Kill();
  return output.reply && !output.reply->error;
}

void Sidecar::Kill() {
  alive_ = false;
  stage_.api.CloseWatch(watch_);
}

void Sidecar::Send(const Request& request) {
  in_flight_ = request.id;
  stage_.scene.queue.In(request.limit, [this, id = request.id] {
    Finish(id, std::unexpected(
                   StoreError{ErrorCode::kOutcomeUnknown, "no answer", 0s}));
  });
  Transmit(request, 0s);
}

// As kube::ApiChannel does it. A repetition ends when the next one begins.
void Sidecar::Transmit(const Request& request, Duration waited) {
  const TrueTime ends =
      waited > 0s ? stage_.now() + kube::kRepeatReadEvery : kNever;
  stage_.api.Send({node_, 1, 0}, request,
                  [this, waited, ends](const auto& sent) {
                    if (waited == 0s || (sent->answer && stage_.now() < ends))
                      Finish(sent->request.id, std::move(sent->answer), waited);
                  });
  if (request.kind != RequestKind::kRead ||
      !kube::ReadIsRepeated(request.limit))
    return;
  stage_.scene.queue.In(kube::kRepeatReadEvery,
                        [this, id = request.id, limit = request.limit, waited] {
                          if (alive_ && id == in_flight_)
                            Transmit({id, RequestKind::kRead, limit, {}},
                                     waited + kube::kRepeatReadEvery);
                        });
}

void Sidecar::Finish(std::uint64_t id, Answer answer, Duration waited) {
  if (id != in_flight_) return;
  in_flight_ = 0;
  Step(RequestDone{id, std::move(answer), waited});
}

void Sidecar::OnWatchEvent(const WatchEvent& event) {
  watch_expired_ = event.kind == WatchEvent::Kind::kExpired;
  if (watch_expired_ || event.kind == WatchEvent::Kind::kClosed)
    stage_.api.CloseWatch(std::exchange(watch_, 0));
  Step(event);
}

void Sidecar::SteerWatch() {
  const bool restarts =
      std::exchange(watch_round_, core_.WatchRound()) != core_.WatchRound();
  if (restarts || !core_.WantsWatch())
    stage_.api.CloseWatch(std::exchange(watch_, 0));
  if (watch_ != 0 || !core_.WantsWatch() || stage_.api_down) return;
  // The step may close the watch, and with it the sink.
  watch_ = stage_.api.OpenWatch(
      node_, 0, watch_expired_ ? "" : core_.WatchFrom(),
      [this](const ApiService::Event& event) {
        stage_.scene.queue.In(0s, [this, event, watch = watch_] {
          if (watch == watch_) OnWatchEvent(*event);
        });
      });
}

void Sidecar::TickIn(Duration delay) {
  if (delay == Duration::max()) return;
  const TrueTime at = stage_.now() + delay + 50us;
  if (at >= tick_at_) return;
  tick_at_ = at;
  stage_.scene.queue.At(at, [this, at] {
    if (at != tick_at_) return;
    tick_at_ = kNever;
    Step(Tick{});
  });
}

}  // namespace tenure::sim::rollout
