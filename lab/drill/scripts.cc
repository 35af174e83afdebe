#include "lab/drill/scripts.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <functional>
#include <span>
#include <string>

#include "lab/drill/event.h"
#include "lab/drill/opening.h"
#include "lab/drill/writer.h"
#include "sidecar/support/base/duration_text.h"

namespace tenure::drill {
namespace {

using Kind = DrillEventKind;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kThawing = seconds(30);
// How long the drill keeps running, so that the timeline shows what follows.
constexpr Duration kAfterwards = milliseconds(600);
// From the new holder's first request to its first accepted write. It includes
// the start of its adapter on a busy machine.
constexpr seconds kLongestBlock{20};

// An unknown outcome, such as that of a commit on a closed connection, counts
// only after the writer's one retry.
bool Answered(const DrillRig& rig, const std::string& id) {
  int answers = 0;
  for (const Attempt& attempt : Attempts(rig.events())) {
    if (attempt.id != id || attempt.answered <= attempt.tried) continue;
    if (attempt.outcome != StoreOutcome::kUnknown || ++answers > 1) return true;
  }
  return false;
}

// Fails the drill if the frozen holder's transaction keeps the new holder from
// writing.
void RequireUnblockedSuccessor(DrillRig* rig, const FirstHolder& first) {
  const auto newer = [&](const Attempt& attempt) {
    return attempt.generation > first.generation;
  };
  const auto written = [&](const Attempt& attempt) {
    return newer(attempt) && attempt.op == "write" &&
           attempt.outcome == StoreOutcome::kAccepted;
  };
  rig->Until("another generation to ask the store",
             first.lease_duration * 3 + kThawing, [&] {
               return std::ranges::any_of(Attempts(rig->events()), newer);
             });
  try {
    rig->Until("another generation to write", kLongestBlock, [&] {
      return std::ranges::any_of(Attempts(rig->events()), written);
    });
  } catch (const DrillEnded& ended) {
    if (ended.late) {
      rig->Say(Kind::kBlocked, "",
               "the open transaction of " + first.contender->name() +
                   " BLOCKED the new holder for " +
                   std::to_string(kLongestBlock.count()) +
                   " s; the fence must end the old holder's session or time "
                   "it out");
    }
    throw;
  }
}

// Stops the holder's writer, and sets `id` to its write. On a busy machine a
// term can end before its writer obeys, so the next one gets the order too.
FirstHolder HoldPresentWriter(DrillRig* rig, const char* order,
                              std::string* id) {
  constexpr int kMostOrders = 5;
  for (int i = 0; i < kMostOrders; ++i) {
    FirstHolder holder = PresentHolder(rig);
    *id = rig->HoldWriter(holder.contender, order);
    if (!id->empty()) return holder;
  }
  throw DrillEnded(std::to_string(kMostOrders) +
                       " writers in a row ended before they could be paused",
                   /*too_late=*/true);
}

enum class PausePoint { kBeforeWrite, kBeforeCommit };

// The main step of most drills: freezes the holder between its check and its
// write, waits for another contender to take over, then resumes the old holder.
std::string PauseAndThaw(DrillRig* rig,
                         PausePoint point = PausePoint::kBeforeWrite,
                         const std::function<void()>& once_frozen = {}) {
  const bool inside = point == PausePoint::kBeforeCommit;
  std::string id;
  const FirstHolder first = HoldPresentWriter(
      rig, inside ? kHoldInTransactionOrder : kHoldOrder, &id);
  Contender* const contender = first.contender;
  const std::string& who = contender->name();
  const pid_t writer = rig->WriterOf(who);
  const Duration frozen = rig->Now();
  rig->Freeze(contender);
  rig->Say(Kind::kFault, who,
           who +
               (inside ? " is paused inside its transaction"
                       : " is paused between its check and its write") +
               ": sidecar, wrapper, watchdog and writer (SIGSTOP)");
  if (once_frozen) once_frozen();
  if (inside) RequireUnblockedSuccessor(rig, first);
  AwaitSuccessor(rig, first);
  AwaitExpiry(rig, first, frozen);
  // Worst case: the writer resumes while its guard and watchdog are stopped.
  rig->Say(
      Kind::kFault, who,
      who + (inside
                 ? " wakes up and tries to commit"
                 : " wakes up and sends the write that it was about to make"));
  contender->ResumeWriter(writer);
  rig->Until("an answer of the store to the stale write", kThawing,
             [&] { return Answered(*rig, id); });
  const Duration thawed = rig->Now();
  rig->ResumeGuards(contender);
  rig->Until("the guard of " + who + " to kill its writer", kThawing,
             [&] { return rig->WriterOf(who) != writer; });
  rig->Say(Kind::kNote, who,
           "its wrapper woke up, too, and killed the writer after " +
               MsText(rig->Now() - thawed));
  rig->Wait(kAfterwards);
  return id;
}

std::string Pause(DrillRig* rig) {
  StartContenders(rig, {});
  return PauseAndThaw(rig);
}

std::string PauseInTransaction(DrillRig* rig) {
  StartContenders(rig, {});
  return PauseAndThaw(rig, PausePoint::kBeforeCommit);
}

std::string LostAcquireResponse(DrillRig* rig) {
  StartContenders(rig, {});
  std::string id = PauseAndThaw(rig, PausePoint::kBeforeWrite, [rig] {
    rig->Say(Kind::kFault, "",
             "the API server will do the next update and lose its answer");
    rig->server().AddFault(
        R"({"match":{"verb":"update"},"count":1,"action":"close",)"
        R"("applied":true})");
  });
  if (rig->server().Strikes() == 0) {
    throw DrillEnded(
        "expected the answer to an acquisition to be lost, found that none "
        "was");
  }
  return id;
}

std::string ApiPartition(DrillRig* rig) {
  const FirstHolder first = StartContenders(rig, {.relayed = true});
  const std::string who = first.contender->name();
  rig->server().SignalRelay(who, SIGSTOP);
  rig->Say(Kind::kFault, who,
           who + " is cut off from the API server: silence, not refusal");
  AwaitStopped(rig, first);
  AwaitSuccessor(rig, first);
  std::string id = LateWrite(rig, first);
  rig->server().SignalRelay(who, SIGCONT);
  rig->Say(Kind::kFault, who,
           "the partition heals, and what was on its way arrives");
  rig->Wait(seconds(1));
  return id;
}

std::string ApiRestart(DrillRig* rig) {
  const FirstHolder first = StartContenders(rig, {.relayed = true});
  const Duration away = rig->Now();
  for (const auto& contender : rig->contenders()) {
    rig->server().SignalRelay(contender->name(), SIGKILL);
  }
  rig->Say(Kind::kFault, "",
           "the API server goes away for everybody: connections reset, port "
           "closed");
  AwaitStopped(rig, first);
  // Otherwise the first holder would renew in time, and keep the lease.
  AwaitExpiry(rig, first, away);
  for (const auto& contender : rig->contenders()) {
    rig->server().StartRelay(contender->name());
  }
  rig->Say(Kind::kFault, "", "the API server is back, with what it knew");
  AwaitSuccessor(rig, first);
  return LateWrite(rig, first);
}

// Who holds the lease a lease duration after `first` did.
FirstHolder HolderLater(DrillRig* rig, const FirstHolder& first) {
  const FirstHolder now = PresentHolder(rig);
  rig->Say(Kind::kNote, now.contender->name(),
           now.generation == first.generation
               ? "a lease duration later the holder and its generation are "
                 "the same"
               : "meanwhile the lease changed hands: generation " +
                     std::to_string(now.generation));
  return now;
}

std::string ClockStep(DrillRig* rig) {
  const FirstHolder first = StartContenders(rig, {.step_clocks = true});
  const std::string ahead = rig->contenders().front()->name();
  for (const auto& contender : rig->contenders()) {
    StepClock(rig, contender->name(),
              contender->name() == ahead ? "+3600" : "-3600");
  }
  // Record one event per direction, not per pod: the timeline numbers each.
  rig->Say(Kind::kFault, ahead,
           "the wall clock of " + ahead + " jumps one hour ahead");
  rig->Say(Kind::kFault, "",
           "the wall clocks of all others jump one hour back");
  // Outlast the lease: a contender that trusted wall clocks would take over.
  rig->Wait(first.lease_duration + seconds(1));
  HolderLater(rig, first);
  return PauseAndThaw(rig);
}

std::string SlowApi(DrillRig* rig) {
  const FirstHolder first = StartContenders(rig, {});
  rig->server().AddFault(R"({"action":"delay","delayMs":100})");
  rig->Say(Kind::kFault, "", "each answer of the API server takes 100 ms");
  rig->Wait(first.lease_duration);
  const FirstHolder slowed = HolderLater(rig, first);
  const auto late =
      std::chrono::duration_cast<milliseconds>(slowed.lease_duration) * 2;
  rig->server().ClearFaults();
  rig->server().AddFault(R"({"action":"delay","delayMs":)" +
                         std::to_string(late.count()) + "}");
  rig->Say(Kind::kFault, "",
           "now each request takes effect two lease durations late");
  const Duration stuck = rig->Now();
  AwaitStopped(rig, slowed);
  AwaitExpiry(rig, slowed, stuck);
  rig->server().ClearFaults();
  rig->Say(Kind::kFault, "", "the API server is as quick as before");
  AwaitSuccessor(rig, slowed);
  return LateWrite(rig, slowed);
}

std::string HolderKill(DrillRig* rig) {
  const FirstHolder first = StartContenders(rig, {});
  const std::string who = first.contender->name();
  first.contender->Kill();
  rig->Say(Kind::kFault, who,
           "the sidecar and the wrapper of " + who + " are killed (SIGKILL)");
  AwaitStopped(rig, first);
  AwaitSuccessor(rig, first);
  return LateWrite(rig, first);
}

std::string LeaseDeleted(DrillRig* rig) {
  // Otherwise the first contender would take the deleted Lease again at once.
  const FirstHolder first = StartContenders(rig, {.take_absent = false});
  rig->server().DeleteLease(rig->lease());
  rig->Say(Kind::kFault, "", "the Lease is deleted while it is held");
  AwaitStopped(rig, first);
  AwaitSuccessor(rig, first);
  return LateWrite(rig, first);
}

constexpr char kFaults[] = "the fault knobs of the embedded API server";
constexpr char kRelays[] = "a relay between a contender and the API server";

constexpr std::array<Drill, 9> kDrills{{
    {"pause", "the holder is paused longer than its lease", nullptr, false,
     &Pause},
    {"api-partition", "the holder alone is cut off from the API server",
     kRelays, false, &ApiPartition},
    {"api-restart", "the API server is away longer than a lease", kRelays,
     false, &ApiRestart},
    {"clock-step", "wall clocks jump an hour, then the holder is paused",
     nullptr, true, &ClockStep},
    {"slow-api", "the API server becomes slow, then slower than the lease",
     kFaults, false, &SlowApi},
    {"holder-kill", "the holder is killed", nullptr, false, &HolderKill},
    {"lease-deleted", "somebody deletes the Lease",
     "the right to delete the Lease", false, &LeaseDeleted},
    {"lost-acquire-response",
     "the answer to the acquisition after a pause is lost", kFaults, false,
     &LostAcquireResponse},
    {"pause-in-transaction", "the holder is paused inside a transaction",
     nullptr, false, &PauseInTransaction, /*needs_pause=*/true},
}};

}  // namespace

std::span<const Drill> Drills() { return kDrills; }

std::string WhySkipped(const Drill& drill, const DrillOptions& options) {
  if (drill.needs_embedded != nullptr && !options.embedded) {
    return std::string("it needs ") + drill.needs_embedded +
           ", which a given API server does not have; run it without "
           "--kubeconfig and --context";
  }
  if (drill.needs_faketime && options.faketime.empty()) {
    return "it needs libfaketime to step wall clocks, which was not found; "
           "install faketime, and use the development build";
  }
  return "";
}

}  // namespace tenure::drill
