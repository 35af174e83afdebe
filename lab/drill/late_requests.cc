#include "lab/drill/late_requests.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "lab/drill/event.h"
#include "sidecar/support/os/clock.h"

namespace tenure::drill {
namespace {

using Kind = DrillEventKind;
using Op = StoreRequest::Op;

constexpr int kMostReads = 20;
constexpr Duration kBetweenReads = std::chrono::milliseconds(20);

void Deliver(DrillRig* rig, const Late& late, const StoreRequest& request) {
  DrillEvent event;
  event.who = late.who;
  event.kind = Kind::kTry;
  event.generation = late.generation;
  event.op = StoreOpName(request.op);
  event.id = request.id;
  rig->RecordNow(event);
  StoreAnswer answer = rig->AskStore(request);
  // A retry is safe: the store applies each request id only once.
  if (answer.result == StoreAnswer::Result::kUnknown) {
    answer = rig->AskStore(request);
  }
  TakeAnswer(answer, &event);
  rig->RecordNow(event);
}

void RaiseLate(DrillRig* rig, const Late& late) {
  StoreRequest request;
  request.op = Op::kRaise;
  request.token = late.generation;
  request.holder = late.holder;
  request.id = late.who + "-" + std::to_string(late.generation) + "-late-raise";
  Deliver(rig, late, request);
}

// The highest number with a digit less than `number`; 0: there is none.
std::int64_t Shorter(std::int64_t number) {
  std::int64_t power = 1;
  while (power <= number / 10) power *= 10;
  return power - 1;
}

// Whether this write was on its way while the store was read: what was read may
// or may not count it.
bool UnderWay(const Attempt& attempt, const DrillEvent& read) {
  return attempt.op == "write" && attempt.tried < read.at &&
         attempt.answered > read.before;
}

// Reads the store until no write was on its way meanwhile. Then its count of
// writes is exact.
void ReadBetweenWrites(DrillRig* rig) {
  for (int i = 0; i < kMostReads; ++i) {
    DrillEvent event;
    event.kind = Kind::kStored;
    event.before = os::ReadClocks().instant.boot;
    const StoreAnswer answer = rig->AskStore({});
    if (answer.result != StoreAnswer::Result::kOk) return;
    event.token = answer.token;
    event.writes = answer.writes;
    rig->RecordNow(event);
    const DrillEvent read = rig->events().back();
    // Give the writers time to report writes that overlapped this read.
    rig->Wait(kBetweenReads);
    if (std::ranges::none_of(
            Attempts(rig->events()),
            [&](const Attempt& attempt) { return UnderWay(attempt, read); })) {
      return;
    }
  }
}

}  // namespace

std::string DeliverLate(DrillRig* rig, const Late& late) {
  StoreRequest request;
  request.op = Op::kWrite;
  request.token = late.generation;
  request.holder = late.holder;
  request.id = late.who + "-" + std::to_string(late.generation) + "-late";
  request.value = "a late write of " + late.who + " under " +
                  std::to_string(late.generation);
  request.fenced = rig->options().fenced;
  Deliver(rig, late, request);
  return request.id;
}

void DeliverTheRest(DrillRig* rig, const std::string& stale_id) {
  Late late;
  std::int64_t known = 0;
  for (const Attempt& attempt : Attempts(rig->events())) {
    if (attempt.id == stale_id) {
      late = {attempt.who, attempt.generation, attempt.who + "-late"};
    }
    if (attempt.outcome == StoreOutcome::kAccepted) {
      known = std::max(known, attempt.generation);
    }
  }
  if (late.who.empty()) return;
  const Late older{late.who, Shorter(known), late.holder};
  const bool has_older =
      older.generation > 0 && older.generation != late.generation;
  rig->Say(Kind::kFault, late.who,
           "more of what " + late.who + " sent arrives late: a raise under " +
               std::to_string(late.generation) +
               (has_older ? ", and a write of an older generation, " +
                                std::to_string(older.generation)
                          : std::string()));
  RaiseLate(rig, late);
  if (has_older) std::ignore = DeliverLate(rig, older);
  ReadBetweenWrites(rig);
}

}  // namespace tenure::drill
