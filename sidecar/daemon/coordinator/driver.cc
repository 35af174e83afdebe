#include "sidecar/daemon/coordinator/driver.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "sidecar/support/base/check.h"

namespace tenure {
namespace {

// A watch that floods us loses events: they are hints.
constexpr std::size_t kMaxQueued = 256;
constexpr std::size_t kMaxFreshWaiting = 256;
constexpr Duration kFreshSpacing = std::chrono::seconds(1);
// Below the 5 s that the HTTP server waits for the loop, so that the caller
// learns how the read ended.
constexpr Duration kFreshLimit = std::chrono::seconds(4);
// The minimum time between restarts of an expired or mute watch.
constexpr Duration kExpiredSpacing = std::chrono::seconds(1);
// Steps can queue more steps. After this many rounds they wait for a new Pump.
constexpr int kMaxRounds = 16;

bool TellsState(const WatchEvent& event) {
  return event.kind == WatchEvent::Kind::kChanged ||
         event.kind == WatchEvent::Kind::kDeleted ||
         event.kind == WatchEvent::Kind::kBookmark;
}

}  // namespace

struct Driver::Lane {
  explicit Lane(DriverLease settings)
      : lease(std::move(settings)), authority(lease.options) {}

  const DriverLease lease;
  LeaseAuthority authority;
  std::deque<Input> queue;
  std::shared_ptr<const AuthoritySnapshot> snapshot;

  // The request in flight.
  std::optional<RequestKind> in_flight;
  Instant request_started;
  bool held_back = false;  // it was never sent

  bool watch_running = false;
  std::uint64_t watch_round = 0;  // as LeaseAuthority::WatchRound
  // The watch expired (410), so restart it from the current state. The record's
  // resource version may be older than the server's history, and a watch from
  // there would expire every time.
  bool watch_expired = false;
  bool watch_mute = false;  // open, and to be started anew
  Instant watch_started;

  SetContention contend;
  bool watched = false;  // by an application, as the core was last told

  std::vector<ControlPort::Done> fresh_waiting;
  std::vector<ControlPort::Done> fresh_serving;
  std::optional<Instant> fresh_started;

  // If the queue is full, drops the oldest change, deletion or bookmark. Events
  // about the health of the watch itself are never dropped.
  void Enqueue(WatchEvent event) {
    if (queue.size() >= kMaxQueued) {
      const auto oldest =
          std::find_if(queue.begin(), queue.end(), [](const Input& input) {
            const auto* waiting = std::get_if<WatchEvent>(&input);
            return waiting != nullptr && TellsState(*waiting);
          });
      if (oldest != queue.end()) {
        queue.erase(oldest);
      } else if (TellsState(event)) {
        return;
      }
    }
    queue.emplace_back(std::move(event));
  }

  // 0, unless the watch expired or was mute: then restarts are a second apart.
  Duration WatchDueIn(const Instant& now) const {
    if (!watch_expired && !watch_mute) return Duration{0};
    return std::max(kExpiredSpacing - LongestElapsed(watch_started, now),
                    Duration{0});
  }

  void AwaitFreshRead(ControlPort::Done done) {
    if (fresh_waiting.size() < kMaxFreshWaiting) {
      fresh_waiting.push_back(std::move(done));
      return;
    }
    done({Error{ErrorCode::kUnavailable,
                "expected at most 256 waiting fresh checks, found that "
                "many; ask less often"},
          0});
  }

  Duration FreshDueIn(const Instant& now) const {
    if (fresh_waiting.empty() || !fresh_serving.empty()) {
      return Duration::max();
    }
    if (!fresh_started) return Duration{0};
    return std::max(kFreshSpacing - LongestElapsed(*fresh_started, now),
                    Duration{0});
  }
};

Driver::Driver(std::vector<DriverLease> leases, LeaseSetPolicy policy,
               std::size_t slot_start, SnapshotBoard* board, Recorder* recorder,
               Environment environment)
    : policy_(policy),
      slot_start_(slot_start),
      board_(board),
      recorder_(recorder),
      environment_(std::move(environment)) {
  CHECK(leases.size() == board->leases().size());
  for (std::size_t i = 0; i < leases.size(); ++i) {
    CHECK(leases[i].name == board->leases()[i]);
    CHECK(leases[i].store != nullptr);
    lanes_.push_back(std::make_unique<Lane>(std::move(leases[i])));
    lanes_[i]->snapshot = board->Read(i);
  }
}

Driver::~Driver() {
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    if (lane->watch_running) lane->lease.watch->Stop();
  }
}

Duration Driver::Pump() {
  ReportWatches();
  for (int round = 0; round < kMaxRounds; ++round) {
    for (std::size_t i = 0; i < lanes_.size(); ++i) {
      ReportReaders(i);
      TakeInputs(i);
      if (lanes_[i]->authority.NextDeadline(environment_.now()) <=
          Duration{0}) {
        Step(i, Tick{});
      }
    }
    if (lanes_.size() > 1) Arrange();
    const bool more =
        std::any_of(lanes_.begin(), lanes_.end(),
                    [](const auto& lane) { return !lane->queue.empty(); });
    if (!more) break;
  }
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    SteerWatch(i);
    SteerFreshRead(i);
  }
  return DueIn();
}

Duration Driver::DueIn() const {
  const Moment now = environment_.now();
  Duration due = Duration::max();
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    due = std::min({due, lane->authority.NextDeadline(now),
                    lane->FreshDueIn(now.instant)});
    if ((lane->watch_expired || lane->watch_mute) &&
        lane->authority.WantsWatch()) {
      due = std::min(due, lane->WatchDueIn(now.instant));
    }
    if (!lane->queue.empty()) due = Duration{0};
  }
  return due;
}

void Driver::ReportReaders(std::size_t lane) {
  const std::optional<Asked> asked = board_->TakeAsked(lane);
  if (!asked) return;
  Step(lane, *asked);
  // The exec of a command declares the demand for it.
  const bool declared = asked->from_work != FromWork::kNo &&
                        lanes_[lane]->snapshot->work_running > 0;
  if (!declared) SpreadDemand(lane, Asked{asked->last, false});
}

// A watch counts for the same leases as in SpreadDemand.
void Driver::ReportWatches() {
  std::size_t end = lanes_.size();
  while (end > 0 && !board_->Followed(end - 1)) --end;
  if (end > 0 && policy_ == LeaseSetPolicy::kAny) end = lanes_.size();
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    const bool open = i < end;
    if (std::exchange(lanes_[i]->watched, open) == open) continue;
    ReportReaders(i);
    Step(i, Watched{open});
  }
}

void Driver::EndDemand(const std::string& by) {
  if (by.empty()) return;
  for (std::size_t i = 0; i < lanes_.size(); ++i) Step(i, ExecLeft{by});
}

// An application that needs one lease needs others, too: with slots all of
// them, as any will do; otherwise those that must be acquired before it.
void Driver::SpreadDemand(std::size_t lane, const Input& input) {
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    const bool needed = policy_ == LeaseSetPolicy::kAny || i < lane;
    if (needed && i != lane) Step(i, input);
  }
}

void Driver::TakeInputs(std::size_t index) {
  Lane& lane = *lanes_[index];
  while (!lane.queue.empty()) {
    const Input input = std::move(lane.queue.front());
    lane.queue.pop_front();
    if (const auto* event = std::get_if<WatchEvent>(&input)) {
      if (event->kind == WatchEvent::Kind::kExpired) {
        lane.watch_running = false;
        lane.watch_expired = true;
      }
    }
    Step(index, input);
  }
}

void Driver::Step(std::size_t index, const Input& input,
                  const ControlPort::Done& done) {
  Lane& lane = *lanes_[index];
  const Moment now = environment_.now();
  const auto* answer = std::get_if<RequestDone>(&input);
  if (answer != nullptr && !std::exchange(lane.held_back, false)) {
    CHECK(lane.in_flight);
    recorder_->OnRequest(
        lane.lease.name, *lane.in_flight,
        answer->result ? std::nullopt
                       : std::optional<StoreError>(answer->result.error()),
        LongestElapsed(lane.request_started, now.instant));
  }
  if (answer != nullptr) lane.in_flight.reset();
  const Output output = lane.authority.Step(now, environment_.entropy(), input);
  const bool served = !lane.snapshot || lane.snapshot->serves;
  // Publish first, so that readers see the term end before the release is sent
  // (S10). Log and reply last, so that neither delays the request.
  lane.snapshot =
      std::make_shared<const AuthoritySnapshot>(lane.authority.Snapshot());
  board_->Publish(index, lane.snapshot);
  if (output.request) {
    lane.request_started = now.instant;
    StartRequest(index, *output.request);
  }
  if (lane.snapshot->serves != served) recorder_->OnServing(!served, now);
  for (const Transition& transition : output.transitions) {
    recorder_->OnTransition(lane.lease.name, transition, *lane.snapshot, now);
  }
  if (done) {
    CHECK(output.reply);
    done(*output.reply);
  }
}

void Driver::StartRequest(std::size_t index, const Request& request) {
  Lane& lane = *lanes_[index];
  CHECK(!lane.in_flight);  // S13
  lane.in_flight = request.kind;
  if (request.kind == RequestKind::kRelease) {
    // An application asked while the term was being ended: it may have been
    // told "held" a moment ago, and the release waits for it (S10).
    const std::optional<Asked> late = board_->TakeAsked(index);
    if (late) lane.queue.emplace_back(*late);
    if (late && late->told_held) {
      lane.queue.emplace_back(RequestDone{
          request.id,
          std::unexpected(StoreError{ErrorCode::kNotSent,
                                     "an application was told \"held\" just "
                                     "now; the release waits for it",
                                     Duration{0}})});
      lane.held_back = true;
      environment_.wake();
      return;
    }
  }
  lane.lease.store->Start(request, [this, index](RequestDone answer) {
    lanes_[index]->queue.push_back(std::move(answer));
    environment_.wake();
  });
}

void Driver::Arrange() {
  const Moment now = environment_.now();
  std::vector<LeaseSetMember> members;
  for (const std::unique_ptr<Lane>& lane : lanes_) {
    LeaseSetMember member;
    member.held = lane->snapshot->term.has_value();
    member.engaged = lane->authority.Engaged();
    member.takeable = lane->authority.Takeable(now);
    member.still_ours =
        lane->snapshot->ours_since != 0 && lane->snapshot->paused.empty();
    members.push_back(member);
  }
  const LeaseSetDecision decision = Decide(policy_, members, slot_start_);
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    Lane& lane = *lanes_[i];
    const std::int64_t generation =
        lane.snapshot->term ? lane.snapshot->term->generation : 0;
    // S10: the core refuses GiveUp while work runs. Repeating it during a
    // renewal does no harm, so every Pump checks again.
    if (decision.give_up[i] && lane.snapshot->work_running == 0) {
      Step(i, GiveUp{generation, true});
    }
    const SetContention contend{decision.contend[i], decision.needs_slot};
    if (std::exchange(lane.contend, contend) != contend) Step(i, contend);
  }
}

void Driver::SteerWatch(std::size_t index) {
  Lane& lane = *lanes_[index];
  if (lane.lease.watch == nullptr) return;
  const Instant now = environment_.now().instant;
  const bool wanted = lane.authority.WantsWatch();
  const std::uint64_t round = lane.authority.WatchRound();
  if (round != std::exchange(lane.watch_round, round)) lane.watch_mute = true;
  if (wanted && lane.WatchDueIn(now) > Duration{0}) return;
  const bool mute = std::exchange(lane.watch_mute, false);
  if (wanted == lane.watch_running && !(wanted && mute)) return;
  lane.watch_running = wanted;
  if (!wanted) {
    lane.lease.watch->Stop();
    return;
  }
  lane.watch_started = now;
  const bool from_now = std::exchange(lane.watch_expired, false);
  lane.lease.watch->Start(from_now ? "" : lane.authority.WatchFrom(),
                          [this, index](WatchEvent event) {
                            lanes_[index]->Enqueue(std::move(event));
                            environment_.wake();
                          });
}

void Driver::SteerFreshRead(std::size_t index) {
  Lane& lane = *lanes_[index];
  const Instant now = environment_.now().instant;
  if (lane.FreshDueIn(now) > Duration{0}) return;
  // Callers that arrive during a read wait for the next one, because the API
  // server may have answered this one before they asked.
  lane.fresh_serving.swap(lane.fresh_waiting);
  lane.fresh_started = now;
  lane.lease.store->ReadFresh(std::min(lane.snapshot->try_limit, kFreshLimit),
                              [this, index](FreshRead read) {
                                EndFreshRead(index, std::move(read));
                                environment_.wake();
                              });
}

void Driver::EndFreshRead(std::size_t index, FreshRead read) {
  Lane& lane = *lanes_[index];
  const std::vector<ControlPort::Done> serving =
      std::exchange(lane.fresh_serving, {});
  read.asked = *lane.fresh_started;
  Step(index, read, [&serving](const ControlReply& reply) {
    for (const ControlPort::Done& done : serving) done(reply);
  });
}

void Driver::Control(const ControlRequest& request, ControlPort::Done done) {
  if (lanes_.empty()) return done({});  // an exec's heartbeat needs no lease
  CHECK(request.lease < lanes_.size());
  ReportReaders(request.lease);
  switch (request.kind) {
    case ControlRequest::Kind::kAsked:  // ReportReaders and Pump do it all
      done(ControlReply{});
      break;
    case ControlRequest::Kind::kUrgent:
      Step(request.lease, Urgent{});
      SpreadDemand(request.lease, Urgent{});
      done(ControlReply{});
      break;
    case ControlRequest::Kind::kContainersReady:
      Step(request.lease, ContainersReady{});
      done(ControlReply{});
      break;
    case ControlRequest::Kind::kPodStopping:
      for (std::size_t i = 0; i < lanes_.size(); ++i) Step(i, PodStopping{});
      done(ControlReply{});
      break;
    case ControlRequest::Kind::kLeft:
      EndDemand(request.run.by);
      done(ControlReply{});
      break;
    case ControlRequest::Kind::kWork: {
      // N slots admit N commands, so a pod runs one at a time in its slot.
      const bool alone = request.alone || (policy_ == LeaseSetPolicy::kAny &&
                                           !request.run.by.empty());
      Step(request.lease, StartWork{request.generation, request.run, alone},
           done);
      break;
    }
    case ControlRequest::Kind::kDone:
      Step(request.lease,
           FinishWork{request.generation, request.run, request.failed,
                      request.code},
           done);
      EndDemand(request.run.by);
      break;
    case ControlRequest::Kind::kKeep:
      Step(request.lease,
           KeepRun{request.run, request.healthy, request.start_limit}, done);
      SpreadDemand(request.lease, KeepRun{request.run});
      break;
    case ControlRequest::Kind::kOpenTerm:
    case ControlRequest::Kind::kCloseTerm: {
      const ClientTerm term{request.generation,
                            request.run.by,
                            request.kind == ControlRequest::Kind::kOpenTerm,
                            request.keep_lease,
                            request.code,
                            request.had_timeout};
      if (!term.open) SpreadDemand(request.lease, term);
      Step(request.lease, term, done);
      break;
    }
    case ControlRequest::Kind::kRelease:
      Step(request.lease, GiveUp{request.generation}, done);
      break;
    case ControlRequest::Kind::kRun:
      Step(request.lease,
           RecordRun{request.generation, request.run.id, request.again}, done);
      break;
    case ControlRequest::Kind::kFloor:
      Step(request.lease, RaiseFloor{request.generation}, done);
      break;
    case ControlRequest::Kind::kFreshRead:
      lanes_[request.lease]->AwaitFreshRead(std::move(done));
      break;
  }
  environment_.wake();
}

void Driver::StartDraining() {
  draining_ = true;
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    ReportReaders(i);
    Step(i, Drain{});
  }
  environment_.wake();
}

bool Driver::Finished() const {
  return draining_ &&
         std::all_of(lanes_.begin(), lanes_.end(),
                     [](const auto& lane) { return lane->snapshot->finished; });
}

}  // namespace tenure
