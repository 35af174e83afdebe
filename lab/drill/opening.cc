#include "lab/drill/opening.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "lab/drill/event.h"
#include "lab/drill/late_requests.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::drill {
namespace {

using Kind = DrillEventKind;

constexpr Duration kSlack = std::chrono::seconds(30);
// For the first answer of a sidecar.
constexpr Duration kSettling = std::chrono::seconds(60);
constexpr Duration kCalm = std::chrono::milliseconds(600);
constexpr Duration kLongestLease = std::chrono::seconds(180);

// The first generation is one higher.
constexpr char kAbove[] = "40";
// For a user's store: the second generation has one more digit than the first,
// and neither fits into 32 bits. A store that compares tokens as text, or keeps
// only 32 bits, then refuses the new holder.
constexpr char kAboveForStores[] = "9999999998";

std::string OffsetFile(const DrillRig& rig, const std::string& who) {
  return rig.folder() + "/" + who + ".clock";
}

bool Settled(const Contender& contender) {
  return contender.report() &&
         contender.report()->certainty != Certainty::kUncertain;
}

// The accepted write with the highest generation; null if there is none.
const Attempt* Newest(const std::vector<Attempt>& attempts) {
  const Attempt* newest = nullptr;
  for (const Attempt& attempt : attempts) {
    if (attempt.outcome == StoreOutcome::kAccepted && attempt.op == "write" &&
        (newest == nullptr || attempt.generation > newest->generation)) {
      newest = &attempt;
    }
  }
  return newest;
}

Contender* Holder(DrillRig* rig) {
  for (const auto& contender : rig->contenders()) {
    if (!contender->Held() || rig->WriterOf(contender->name()) == 0) continue;
    const auto attempts = Attempts(rig->events());
    const Attempt* newest = Newest(attempts);
    if (newest != nullptr &&
        newest->generation == contender->report()->generation) {
      return contender.get();
    }
  }
  return nullptr;
}

Contender* AddOne(DrillRig* rig, const StartOptions& casting,
                  const std::string& name, bool first) {
  std::vector<std::string> flags;
  if (first && casting.take_absent && rig->options().embedded) {
    flags = {"--absent-lease", "take"};
  }
  if (rig->options().embedded) {
    flags.insert(
        flags.end(),
        {"--min-generation", rig->options().store ? kAboveForStores : kAbove});
  }
  std::vector<std::pair<std::string, std::string>> environment;
  if (casting.step_clocks) {
    StepClock(rig, name, "+0");
    environment = {{"LD_PRELOAD", rig->options().faketime},
                   {"FAKETIME_TIMESTAMP_FILE", OffsetFile(*rig, name)},
                   {"FAKETIME_NO_CACHE", "1"},
                   // Fake only the wall clock: leases use the other clocks.
                   {"DONT_FAKE_MONOTONIC", "1"}};
  }
  return rig->Add(casting.relayed, flags, environment);
}

}  // namespace

FirstHolder StartContenders(DrillRig* rig, const StartOptions& casting) {
  for (std::size_t i = 0; i < rig->options().contenders; ++i) {
    const Contender* const contender =
        AddOne(rig, casting, DrillRig::NameOf(i), i == 0);
    if (i == 0) {
      rig->Until("the first contender to hold the lease and write",
                 kLongestLease + kSettling,
                 [&] { return Holder(rig) != nullptr; });
    } else {
      rig->Until("contender " + contender->name() + " to stand by", kSettling,
                 [&] { return Settled(*contender); });
    }
  }
  // A few writes as they are when nothing is wrong.
  rig->Wait(kCalm);
  const FirstHolder first = PresentHolder(rig);
  rig->Say(Kind::kNote, first.contender->name(),
           first.contender->name() + " holds the lease under generation " +
               std::to_string(first.generation) +
               " and writes; the others stand by");
  return first;
}

FirstHolder PresentHolder(DrillRig* rig) {
  Contender* holder = nullptr;
  rig->Until("somebody to hold the lease and write", kLongestLease + kSettling,
             [&] {
               holder = Holder(rig);
               return holder != nullptr;
             });
  const status::LeaseStatus& report = *holder->report();
  return {holder, report.generation, report.identity, report.take_over};
}

void AwaitSuccessor(DrillRig* rig, const FirstHolder& first) {
  Attempt newest;
  rig->Until("another generation to write", first.lease_duration * 3 + kSlack,
             [&] {
               const auto attempts = Attempts(rig->events());
               const Attempt* const found = Newest(attempts);
               if (found != nullptr) newest = *found;
               return newest.generation > first.generation;
             });
  rig->Say(Kind::kNote, newest.who,
           newest.who + " acquired the lease: generation " +
               std::to_string(newest.generation) +
               "; it writes, and the store takes it");
}

void AwaitExpiry(DrillRig* rig, const FirstHolder& first, Duration from) {
  const Duration passed = rig->Now() - from;
  if (passed < first.lease_duration) rig->Wait(first.lease_duration - passed);
}

void AwaitStopped(DrillRig* rig, const FirstHolder& first) {
  const std::string who = first.contender->name();
  const auto gone = [&] {
    return std::ranges::any_of(rig->events(), [&](const DrillEvent& event) {
      return event.kind == Kind::kGone && event.who == who &&
             event.generation == first.generation;
    });
  };
  rig->Until("the writer of " + who + " to be stopped",
             first.lease_duration * 2 + kSlack, gone);
  rig->Say(Kind::kNote, who,
           "the writer of " + who + " is dead, killed by its guard");
}

std::string LateWrite(DrillRig* rig, const FirstHolder& first) {
  const std::string who = first.contender->name();
  rig->Say(Kind::kFault, who,
           "a write of " + who + " under generation " +
               std::to_string(first.generation) +
               ", held up on its way, reaches the store");
  return DeliverLate(rig, Late{who, first.generation, first.identity});
}

void StepClock(DrillRig* rig, const std::string& who,
               const std::string& offset) {
  const Result<void> written =
      os::WriteWholeFile(OffsetFile(*rig, who), offset + "\n");
  if (!written) throw DrillEnded(written.error().message);
}

}  // namespace tenure::drill
