// Everything that can happen to two or three nodes and one Lease.
#ifndef TENURE_TESTS_EXHAUSTIVE_MOVES_H_
#define TENURE_TESTS_EXHAUSTIVE_MOVES_H_

#include <array>
#include <cstdint>
#include <string>

#include "sidecar/core/authority/output.h"

namespace tenure::exhaustive {

inline constexpr int kMostNodes = 3;

enum class Choice : std::uint8_t {
  // The actions of a node, which a policy may choose whenever the kernel allows
  // them. Each request is either left on its way, or answered in the same move.
  kRead,
  kCreate,
  kAcquire,
  kRenew,
  kRelease,
  kNote,
  kNoteSilence,
  kDryRun,
  kStepDown,
  // What happens to its messages and its work.
  kDeliver,  // its request is applied and answered
  kApply,    // applied; the answer is on its way
  kAnswer,   // that answer arrives
  kBreak,    // the connection breaks; the request may land later
  kLand,     // it does
  kTell,     // the watch shows it the Lease as it is now
  kDone,     // its work is over
  kLeave,    // its client leaves the term
  // The events of a node. Their number is limited.
  kFresh,    // a read outside the renew path is answered
  kRestart,  // the process is killed and started again
  kAsk,      // its application is told "held", and relies on that
  kStopped,  // its application declares that it has stopped
  kWork,
  kEnter,  // a client enters the term
  kFloor,  // the store reports its generation
  kStep,   // its wall clock is stepped ahead, as after a hidden pause
  // Events that people and other programs cause.
  kDelete,
  kEmpty,
  kRelabel,
  kShorten,
  kForeign,  // an elector that knows nothing of us takes it
  kBlind,    // one that lost it long ago releases it, whoever holds now
  // One to four quarters of a lease duration pass. No other move takes time.
  kWait,
};
inline constexpr int kChoices = static_cast<int>(Choice::kWait) + 1;

struct Move {
  Choice choice = Choice::kWait;
  std::uint8_t node : 3 = 0;
  bool answered : 1 = false;      // with a request
  std::uint8_t quarters : 3 = 0;  // with kWait
  friend bool operator==(const Move&, const Move&) = default;
};

constexpr Move By(int node, Choice choice, bool answered = false) {
  Move move{.choice = choice, .answered = answered};
  move.node = static_cast<unsigned>(node) & 7U;
  return move;
}

constexpr Move Wait(unsigned quarters) {
  Move move;
  move.quarters = quarters & 7U;
  return move;
}

// The request of each choice up to kDryRun.
inline constexpr std::array kRequestKinds{
    RequestKind::kRead,  RequestKind::kCreate,  RequestKind::kAcquire,
    RequestKind::kRenew, RequestKind::kRelease, RequestKind::kWant,
    RequestKind::kWant,  RequestKind::kCheck};

constexpr bool IsEvent(Choice choice) {
  return choice >= Choice::kFresh && choice != Choice::kWait;
}

inline std::string MoveName(const Move& move) {
  static constexpr const char* kNames[kChoices] = {
      "read",        "create", "acquire",  "renew",   "release", "note",
      "noteSilence", "dryRun", "stepDown", "deliver", "apply",   "answer",
      "break",       "land",   "tell",     "done",    "leave",   "fresh",
      "restart",     "ask",    "stopped",  "work",    "enter",   "floor",
      "step",        "delete", "empty",    "relabel", "shorten", "foreign",
      "blind",       "wait"};
  std::string name = kNames[static_cast<int>(move.choice)];
  if (move.choice <= Choice::kStep)
    name += {' ', static_cast<char>('A' + move.node)};
  if (move.choice <= Choice::kDryRun && !move.answered) name += " (sent)";
  if (move.choice == Choice::kWait)
    name += {' ', static_cast<char>('0' + move.quarters)};
  return name;
}

}  // namespace tenure::exhaustive

#endif  // TENURE_TESTS_EXHAUSTIVE_MOVES_H_
