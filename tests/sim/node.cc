#include "tests/sim/node.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/support/base/check.h"

namespace tenure::sim {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Settings::drain_timeout: then the program ends, whatever is left.
constexpr Duration kDrainTimeout = seconds(20);

class HistoryRecorder : public Recorder {
 public:
  HistoryRecorder(Scene* scene, int node, const SnapshotBoard* board)
      : scene_(scene), node_(node), board_(board) {}

  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot&, const Moment&) override {
    scene_->AddToDigest(node_, lease, transition);
    int index = 0;
    while (board_->leases()[static_cast<std::size_t>(index)] != lease) ++index;
    scene_->history.transitions.push_back(
        Transitioned{scene_->now(), node_, index, transition.kind,
                     transition.generation, transition.reason});
  }
  void OnRequest(const std::string&, RequestKind,
                 const std::optional<StoreError>&, Duration) override {}

 private:
  Scene* const scene_;
  const int node_;
  const SnapshotBoard* const board_;
};

std::vector<std::string> LeaseNames(int leases) {
  std::vector<std::string> names;
  for (int i = 0; i < leases; ++i)
    names.push_back("lease-" + std::to_string(i));
  return names;
}

}  // namespace

struct SimNode::Process {
  Process(Scene* scene, int node, int leases, Prng bits)
      : board(LeaseNames(leases)),
        recorder(scene, node, &board),
        entropy(bits) {}

  bool draining = false;
  SnapshotBoard board;
  HistoryRecorder recorder;
  Prng entropy;
  std::vector<std::unique_ptr<SimStore>> stores;
  std::vector<std::unique_ptr<SimWatch>> watches;
  std::unique_ptr<Driver> driver;
};

SimNode::SimNode(Scene* scene, ApiService* service, const WorldPlan* plan,
                 int index)
    : scene_(scene),
      service_(service),
      plan_(plan),
      index_(index),
      work_registered_(static_cast<std::size_t>(plan->leases), 0),
      waiting_(static_cast<std::size_t>(plan->leases), false),
      stopped_(static_cast<std::size_t>(plan->leases), 0) {}

SimNode::~SimNode() = default;

void SimNode::StartProcess() {
  const std::string index = std::to_string(index_);
  if (process_number_ > 0) scene_->Count(Fault::kRestart);
  Begin("pod-" + index + "_uid-" + index + "_" +
            std::to_string(process_number_ + 1),
        Prng(scene_->chance.Next()));
}

void SimNode::BecomeCloneOf(const SimNode& original) {
  CHECK(original.process_);
  Die();
  Begin(original.identity_, plan_->clones_share_entropy
                                ? original.process_->entropy
                                : Prng(scene_->chance.Next()));
}

void SimNode::Begin(std::string identity, Prng entropy) {
  CHECK(!process_);
  const int number = ++process_number_;
  identity_ = std::move(identity);
  identity_number_ = IdentityNumber();
  work_until_ = scene_->now();
  killed_.reset();
  process_ = std::make_unique<Process>(scene_, index_, plan_->leases, entropy);
  Process& process = *process_;
  process.board.SetListener([this](std::size_t lease) {
    Note(static_cast<int>(lease), *process_->board.Read(lease));
  });
  std::vector<DriverLease> leases;
  for (int i = 0; i < plan_->leases; ++i) {
    const Origin origin{index_, number, i};
    process.stores.push_back(
        std::make_unique<SimStore>(scene_, service_, this, origin));
    process.watches.push_back(std::make_unique<SimWatch>(scene_, service_, this,
                                                         origin, plan_->watch));
    if (const auto at = static_cast<std::size_t>(i); waiting_[at]) {
      process.board.Follow(at, true);
    }
    DriverLease lease;
    lease.name = process.board.leases()[static_cast<std::size_t>(i)];
    lease.options.identity = identity_;
    lease.options.times = plan_->times;
    lease.options.absent_lease = plan_->absent;
    lease.options.jitter_seed = scene_->chance.Next();
    // As the program sets them, by default and by its flags.
    lease.options.check_writes = true;
    lease.options.least_observation = LeastObservation(kDrainTimeout);
    if (plan_->traits.steps_aside) lease.options.step_aside_after = seconds(5);
    if (plan_->traits.ends_after_application) {
      lease.options.reader_grace = milliseconds(250);
    }
    if (plan_->traits.jobs_ask) {
      lease.options.await_decision = true;
      lease.options.job = identity_;
    }
    lease.store = process.stores.back().get();
    lease.watch = process.watches.back().get();
    leases.push_back(std::move(lease));
  }
  Driver::Environment environment;
  environment.now = [this] { return Now(); };
  environment.entropy = [this] {
    Prng& bits = process_->entropy;
    return Entropy{bits.Next(), bits.Next()};
  };
  environment.wake = [this] { woken_ = true; };
  process.driver = std::make_unique<Driver>(
      std::move(leases), plan_->policy, static_cast<std::size_t>(index_),
      &process.board, &process.recorder, std::move(environment));
  scene_->Note(Incident::Kind::kStarted, index_, -1, number);
  if (on_start_) on_start_(index_);
  PumpIn(microseconds(1));
}

int SimNode::IdentityNumber() {
  auto& known = scene_->history.identities;
  auto found = std::find(known.begin(), known.end(), identity_);
  if (found == known.end()) found = known.insert(known.end(), identity_);
  return static_cast<int>(found - known.begin());
}

void SimNode::Note(int lease, const AuthoritySnapshot& snapshot) {
  scene_->AddToDigest(index_, lease, snapshot);
  scene_->history.published.push_back(Published{
      scene_->now(), index_, lease, true, identity_number_, snapshot,
      snapshot.renew_interval, snapshot.try_limit, snapshot.round_trip_p99});
  if (snapshot.term && on_term_) on_term_(lease);
}

void SimNode::PumpIn(Duration true_delay) {
  const TrueTime at = scene_->now() + true_delay;
  if (pump_epoch_ != 0 && pump_at_ >= scene_->now() && pump_at_ <= at) return;
  pump_at_ = at;
  const std::uint64_t epoch = ++pump_epoch_;
  const int process = process_number_;
  scene_->queue.At(at, [this, process, epoch] {
    if (epoch != pump_epoch_) return;
    pump_at_ = TrueTime{-1};
    Deliver(process, [this] { woken_ = true; });
  });
}

void SimNode::Pump() {
  ++pump_epoch_;
  pump_at_ = TrueTime{-1};
  const Duration due = process_->driver->Pump();
  scene_->AddToDigest(index_, due);
  if (process_->driver->Finished()) {
    // Exits; the pod's next process comes after a while.
    Crash(scene_->chance.Between(seconds(1), seconds(20)));
    return;
  }
  if (due == Duration::max()) return;
  PumpIn(clock().TrueDelay(due) +
         scene_->chance.Between(microseconds(20), microseconds(200)));
}

void SimNode::Die() {
  if (!process_) return;
  process_.reset();
  ready_.clear();
  ++pump_epoch_;
  pump_at_ = TrueTime{-1};
  for (int lease = 0; lease < plan_->leases; ++lease) {
    scene_->history.published.push_back(
        Published{scene_->now(), index_, lease, false, 0, {}, {}, {}, {}});
  }
}

void SimNode::Crash(Duration delay) {
  if (!process_) return;
  // Not from inside its own call stack.
  const int process = process_number_;
  scene_->queue.In(Duration{0}, [this, process, delay] {
    if (process != process_number_ || !process_) return;
    Die();
    scene_->queue.In(delay, [this] {
      if (!process_) StartProcess();
    });
  });
}

void SimNode::Drain() {
  if (!process_ || std::exchange(process_->draining, true)) return;
  if (on_drain_) on_drain_();
  Deliver(process_number_, [this] { process_->driver->StartDraining(); });
  const int process = process_number_;
  scene_->queue.In(kDrainTimeout, [this, process] {
    if (!process_ || process != process_number_) return;
    DrainGivenUp given_up{scene_->now(), index_, process, 0, WorkUntil()};
    for (std::size_t lease = 0; lease < waiting_.size(); ++lease) {
      given_up.work_running += process_->board.Read(lease)->work_running;
    }
    // Frozen, it could not hear of the end of anything.
    if (DriverRuns()) scene_->history.drains_given_up.push_back(given_up);
    Crash(seconds(1));
  });
}

void SimNode::Stop(bool work_too) {
  ++driver_stops_;
  if (!work_too) return;
  if (work_stops_++ == 0) {
    scene_->history.standstills.push_back(Standstill{index_, scene_->now()});
  }
}

void SimNode::Resume() {
  driver_stops_ = 0;
  work_stops_ = 0;
  // The driver gets the wrapper's last heartbeats only now.
  if (std::exchange(killed_in_stall_, false)) killed_ = Now().instant;
  for (Standstill& one : scene_->history.standstills) {
    if (one.node == index_) one.to = std::min(one.to, scene_->now());
  }
  // What became ready meanwhile comes in any order.
  for (std::vector<Task>* tasks : {&ready_, &work_ready_}) {
    std::vector<Task> ready = std::exchange(*tasks, {});
    while (!ready.empty()) {
      const auto pick = static_cast<std::size_t>(scene_->chance.Between(
          0, static_cast<std::int64_t>(ready.size()) - 1));
      std::swap(ready[pick], ready.back());
      scene_->queue.In(
          scene_->chance.Between(Duration{0}, microseconds(300)),
          [this, number = process_number_, own = tasks == &ready_,
           task = std::make_shared<Task>(std::move(ready.back()))] {
            if (own) {
              Deliver(number, std::move(*task));
            } else {
              DeliverWork(std::move(*task));
            }
          });
      ready.pop_back();
    }
  }
  if (on_resume_) on_resume_();
}

void SimNode::Deliver(int process, Task task) {
  if (!process_ || process != process_number_) return;
  if (!DriverRuns()) {
    ready_.push_back(std::move(task));
    return;
  }
  const bool outermost = !std::exchange(delivering_, true);
  task();
  if (!outermost) return;
  delivering_ = false;
  if (!std::exchange(woken_, false)) return;
  // Mostly at once; now and then late enough for inputs to come together.
  if (scene_->chance.Permille(950)) return Pump();
  PumpIn(scene_->chance.Between(microseconds(1), milliseconds(2)));
}

void SimNode::DeliverWork(Task task) {
  if (!WorkRuns()) {
    work_ready_.push_back(std::move(task));
    return;
  }
  task();
}

CertaintyAnswer SimNode::AnswerNow(int lease) {
  if (!process_) return CertaintyAnswer{};
  return CertaintyAt(*process_->board.Read(static_cast<std::size_t>(lease)),
                     Now());
}

std::optional<CertaintyAnswer> SimNode::Ask(int lease) {
  if (!process_ || !WorkRuns()) return std::nullopt;
  const Moment now = Now();
  const auto snapshot =
      process_->board.Ask(static_cast<std::size_t>(lease), now.instant);
  if (!snapshot->in_need) {
    Control({ControlRequest::Kind::kAsked, static_cast<std::size_t>(lease)},
            [](const ControlReply&) {});
  }
  return CertaintyAt(*snapshot, now);
}

std::optional<CertaintyAnswer> SimNode::AskStatus(int lease) {
  if (!process_ || !WorkRuns()) return std::nullopt;
  return AnswerNow(lease);
}

void SimNode::SetWaiting(int lease, bool waits) {
  const auto index = static_cast<std::size_t>(lease);
  if (waiting_[index] == waits) return;
  waiting_[index] = waits;
  if (!process_) return;
  process_->board.Follow(index, waits);
  Control({ControlRequest::Kind::kAsked, index}, [](const ControlReply&) {});
}

void SimNode::Rely(int lease, const Moment& asked,
                   const CertaintyAnswer& answer) {
  if (answer.generation <= stopped_[static_cast<std::size_t>(lease)]) return;
  scene_->history.told.push_back(Told{scene_->now(), index_, lease,
                                      asked.instant, answer.until_renew_by,
                                      identity_number_});
}

void SimNode::RelyNoMore(int lease, std::int64_t generation) {
  stopped_[static_cast<std::size_t>(lease)] = generation;
  scene_->history.told.push_back(Told{scene_->now(), index_, lease,
                                      Now().instant, Duration{0},
                                      identity_number_});
}

void SimNode::ForgetWork(int lease) {
  SetWorkRegistered(lease, false);
  killed_ = Now().instant;
  killed_in_stall_ = !DriverRuns();
}

TrueTime SimNode::WorkUntil() {
  const bool runs =
      std::any_of(work_registered_.begin(), work_registered_.end(),
                  [this](int process) { return process == process_number_; });
  // Of one that was killed the claim has to run out first.
  const LeaseTimes& times = plan_->times;
  const bool seems = killed_ && ShortestElapsed(*killed_, Now().instant) <
                                    TakeOverWait(times.lease_duration_seconds,
                                                 times.drift_ppm) +
                                        seconds(1);
  return runs || seems ? scene_->now() : work_until_;
}

bool SimNode::Draining(int lease) {
  return process_ &&
         process_->board.Read(static_cast<std::size_t>(lease))->draining;
}

std::shared_ptr<const AuthoritySnapshot> SimNode::Snapshot(int lease) {
  return process_->board.Read(static_cast<std::size_t>(lease));
}

void SimNode::Control(ControlRequest request, ControlPort::Done done) {
  const auto call =
      std::make_shared<std::pair<ControlRequest, ControlPort::Done>>(
          std::move(request), std::move(done));
  Deliver(process_number_, [this, call] {
    process_->driver->Control(call->first,
                              [this, call](const ControlReply& reply) {
                                scene_->AddToDigest(index_, reply);
                                call->second(reply);
                              });
  });
}

void SimNode::RaiseFloor(int lease, std::int64_t floor,
                         const std::function<void()>& taken) {
  Control(
      {ControlRequest::Kind::kFloor, static_cast<std::size_t>(lease), floor},
      [this, lease, floor, taken](const ControlReply& reply) {
        if (reply.error) return;
        if (taken) taken();
        scene_->history.floors.push_back(
            FloorTaken{index_, lease, process_number_, floor,
                       scene_->history.sent.size()});
      });
}

}  // namespace tenure::sim
