#include "tests/sim/run_ledger.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include "tests/sim/caller.h"
#include "tests/sim/checkers.h"
#include "tests/sim/world.h"

namespace tenure::sim {
namespace {

using OutcomeKind = work::Outcome::Kind;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kJobPeriod = seconds(15);

// One process that tries the run of each tick, as an exec or as a client.
class ScheduledJob {
 public:
  // A pod has one connection for terms, so only one job `takes_terms`.
  ScheduledJob(World* world, int node, bool takes_terms, RunLedger* ledger)
      : world_(*world),
        node_(world->node(node)),
        takes_terms_(takes_terms),
        ledger_(*ledger) {
    In(kJobPeriod, &ScheduledJob::Try);
  }

 private:
  Chance& chance() { return world_.scene().chance; }
  TrueTime now() { return world_.scene().now(); }

  void In(Duration delay, void (ScheduledJob::*step)()) {
    world_.scene().queue.In(delay, [this, step] {
      node_.DeliverWork([this, step] { (this->*step)(); });
    });
  }

  bool Stored() {
    const auto& lease = world_.service().lease(0).lease();
    return lease && !entry_->run_id.empty() &&
           WasDone(entry_->run_id, lease->runs);
  }

  void Try() {
    entry_ = &ledger_.entries.emplace_back();
    entry_->node = node_.index();
    entry_->client = chance().Permille(500);
    if (!takes_terms_ || chance().Permille(700)) {
      entry_->run_id = "job-" + std::to_string(now() / kJobPeriod);
    }
    CallerOptions options;
    options.run = {entry_->run_id, std::to_string(ledger_.entries.size())};
    options.client = entry_->client;
    options.wait = chance().Permille(300) ? seconds(0) : seconds(40);
    options.longest_delay = milliseconds(400);
    options.on_start = [this] { Start(); };
    options.on_outcome = [this](const work::Outcome& outcome) {
      entry_->outcome = outcome.kind;
      entry_->terminated = caller_->terminated();
      entry_->concluded = now();
      entry_->stored_at_outcome = Stored();
      if (!entry_->started) In(Duration{0}, &ScheduledJob::AwaitExit);
    };
    caller_ = std::make_shared<Caller>(&world_.scene(), &node_, options);
    caller_->Poll();
  }

  void Start() {
    entry_->started = now();
    entry_->generation = caller_->attempt().generation();
    entry_->stored_at_start = Stored();
    const Duration longest =
        chance().Permille(500) ? milliseconds(5) : milliseconds(20'000);
    works_until_ = now() + chance().Between(Duration{0}, longest);
    // Synchronous work blocks its client, which then notices nothing.
    notices_ = !entry_->client || chance().Permille(500);
    In(Duration{0}, &ScheduledJob::Work);
  }

  void Work() {
    caller_->Poll();
    const bool stopped = notices_ && caller_->MustStop();
    if (!stopped && now() < works_until_) {
      return In(std::min<Duration>(works_until_ - now(), milliseconds(500)),
                &ScheduledJob::Work);
    }
    entry_->superseded_at_completion = std::ranges::any_of(
        world_.history().applied, [this](const Applied& write) {
          // A client's run outlasts its term until another pod comes between.
          const bool kept = entry_->client && !entry_->run_id.empty() &&
                            write.node == node_.index();
          return write.kind == RequestKind::kAcquire &&
                 write.generation > entry_->generation && !kept;
        });
    const int code = stopped || chance().Permille(100) ? 1 : 0;
    if (caller_->Finish(code)) entry_->completed = now();
    if (!entry_->client && chance().Permille(30)) caller_.reset();
    AwaitExit();
  }

  void AwaitExit() {
    if (caller_ && !caller_->finished()) {
      return In(milliseconds(500), &ScheduledJob::AwaitExit);
    }
    const bool retries = !entry_->stored_at_outcome && chance().Permille(500);
    In(retries ? seconds(1) : kJobPeriod - now() % kJobPeriod,
       &ScheduledJob::Try);
  }

  World& world_;
  SimNode& node_;
  const bool takes_terms_;
  RunLedger& ledger_;
  LedgerEntry* entry_ = nullptr;
  std::shared_ptr<Caller> caller_;
  TrueTime works_until_{0};
  bool notices_ = true;
};

// The other entries that completed the run of `entry` by `time`.
std::vector<const LedgerEntry*> OtherCompletions(const RunLedger& ledger,
                                                 const LedgerEntry& entry,
                                                 TrueTime time) {
  std::vector<const LedgerEntry*> found;
  for (const LedgerEntry& other : ledger.entries) {
    if (&other != &entry && other.completed && *other.completed <= time &&
        !entry.run_id.empty() && other.run_id == entry.run_id) {
      found.push_back(&other);
    }
  }
  return found;
}

Verdict OutcomeIsTruthful(const RunLedger& ledger, const LedgerEntry& entry) {
  // A client that is cut off cannot know that yet, and gets no success.
  const bool open = entry.client && !entry.run_id.empty() &&
                    entry.outcome != OutcomeKind::kSucceeded &&
                    entry.outcome != OutcomeKind::kRepeated;
  if (entry.completed && entry.superseded_at_completion && !open) {
    return "O2 work counts as completed after a later term began";
  }
  if (entry.outcome == OutcomeKind::kSucceeded &&
      (!entry.completed ||
       (!entry.run_id.empty() && !entry.stored_at_outcome))) {
    return "O2 a success was not completed or not recorded";
  }
  if ((entry.outcome == OutcomeKind::kAlreadyDone ||
       entry.outcome == OutcomeKind::kRepeated) &&
      OtherCompletions(ledger, entry, entry.concluded).empty()) {
    return "O2 the run is reported as done by another caller, and was not";
  }
  return std::nullopt;
}

Verdict RunIsDoneOnce(const History& history, const RunLedger& ledger,
                      const LedgerEntry& entry) {
  if (!entry.started) return std::nullopt;
  if (entry.stored_at_start) return "O3 a recorded run started again";
  // The pod's clock may be slewed by a tenth.
  const Duration limit =
      seconds(std::max(30, 5 * history.times.lease_duration_seconds));
  if (entry.outcome == OutcomeKind::kUnrecorded && !entry.terminated &&
      entry.concluded - *entry.completed < limit * 9 / 10) {
    return "O3 recording was given up early";
  }
  for (const LedgerEntry* first :
       OtherCompletions(ledger, entry, *entry.started)) {
    // A release carries the record, so only a term that was lost excuses.
    const bool released =
        std::ranges::any_of(history.applied, [first](const Applied& write) {
          return write.kind == RequestKind::kRelease &&
                 write.generation == first->generation;
        });
    if (first->outcome && (released || first->generation == entry.generation)) {
      return "O3 a completed run started again without a crash or a lost term";
    }
  }
  return std::nullopt;
}

WorldPlan PlanForRuns(std::uint64_t seed) {
  WorldPlan plan = PlanWorld(seed, std::chrono::minutes(8));
  plan.leases = 1;
  plan.policy = LeaseSetPolicy::kAll;
  plan.absent = AbsentLease::kWait;
  plan.within_allowance = true;
  plan.traits.versions = Versions::kCounted;
  plan.traits.steps_aside = true;
  plan.traits.applications.assign(static_cast<std::size_t>(plan.nodes),
                                  Application::kNeverAsks);
  std::erase_if(plan.faults, [](const PlannedFault& fault) {
    return fault.kind >= Fault::kDeleteLease || fault.kind == Fault::kVmPause ||
           fault.kind == Fault::kClone || fault.kind == Fault::kDriftBeyond;
  });
  for (PlannedFault& fault : plan.faults) fault.lease = 0;
  return plan;
}

}  // namespace

RunLedger SimulateRuns(std::uint64_t seed) {
  const WorldPlan plan = PlanForRuns(seed);
  World world(plan);
  RunLedger ledger;
  std::deque<ScheduledJob> jobs;
  for (int node = 0; node < plan.nodes; ++node) {
    for (const bool terms : {true, false})
      jobs.emplace_back(&world, node, terms, &ledger);
  }
  // No planned fault outlasts the limit for recording, so this one is added.
  if (seed % 3 == 0) {
    world.RunUntil(4 * kJobPeriod + seconds(2));
    world.service().ForbidUntil(world.scene().now() + seconds(100));
  }
  world.Run();
  for (const LedgerEntry& entry : ledger.entries) {
    for (const Verdict& verdict :
         {OutcomeIsTruthful(ledger, entry),
          RunIsDoneOnce(world.history(), ledger, entry)}) {
      if (!verdict) continue;
      ledger.violations.push_back(*verdict + ": " + entry.run_id + " on node " +
                                  std::to_string(entry.node));
    }
  }
  if (const Verdict verdict = NoTwoHeldAtOnce(world.history())) {
    ledger.violations.push_back("S1 " + *verdict);
  }
  return ledger;
}

}  // namespace tenure::sim
