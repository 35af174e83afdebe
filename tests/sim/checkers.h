// Checkers: the safety and liveness claims as functions over a History. Each
// is named for the claim and cites its rule; docs/development/protocol.md lists
// them.
//
// Thread safety: pure functions.
#ifndef TENURE_TESTS_SIM_CHECKERS_H_
#define TENURE_TESTS_SIM_CHECKERS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/sim/history.h"

namespace tenure::sim {

// Empty: the claim holds.
using Verdict = std::optional<std::string>;

// The reasons for which a checker has left out a history, or a part of it.
using Excuses = std::set<std::string_view>;

// Returns `applies`, and notes the reason if it does. `excuses` may be null.
inline bool Excuse(Excuses* excuses, bool applies, std::string_view reason) {
  if (applies && excuses != nullptr) excuses->insert(reason);
  return applies;
}

// By checker and excuse, the number of histories. "" counts those without any.
using Judged =
    std::map<std::pair<std::string_view, std::string_view>, std::int64_t>;

struct Checker {
  const char* name;
  Verdict (*check)(const History& history, Excuses* excuses);
};

// S1: at no true instant are two nodes told "held" of one lease, while clocks
// keep to the allowance. (checkers_time.cc)
Verdict NoTwoHeldAtOnce(const History& history, Excuses* excuses = nullptr);
// S2: nobody is told "held" while another's claim (valid_until) still runs.
Verdict NoClaimOutlivesATakeOver(const History& history,
                                 Excuses* excuses = nullptr);
// S9: no node is told "held" when a foreign elector acquires.
Verdict NoneHeldWhenAForeignElectorAcquires(const History& history,
                                            Excuses* excuses = nullptr);
// S10: no node is told "held" while what an application elsewhere was told has
// not lapsed; also of one that registered no work, and relies on it.
Verdict NobodyHoldsWhileAReaderRelies(const History& history,
                                      Excuses* excuses = nullptr);

// L2: after faults stop, each lease is held within its bound, and by one node.
// (checkers_liveness.cc)
Verdict SomeoneHoldsAfterFaultsStop(const History& history,
                                    Excuses* excuses = nullptr);
// L2: D(1+rho) + 2 s and round trips after the last change of a holder that was
// killed, another has the lease. Only lag that a standby cannot detect is
// added.
Verdict AKilledHolderIsFollowedInTime(const History& history,
                                      Excuses* excuses = nullptr);
// L5: where nothing fails, no term is lost because writes are slow.
Verdict NoTermIsLostToSlowness(const History& history,
                               Excuses* excuses = nullptr);
// L6: an application that needs the lease does not wait for one that does not.
Verdict WhoNeedsTheLeaseGetsIt(const History& history,
                               Excuses* excuses = nullptr);
// L7: a process whose pod has no work left knows it when the time is over that
// it has after SIGTERM.
Verdict NoWorkIsImagined(const History& history, Excuses* excuses = nullptr);

// S3: each deadline served comes from a write of our own that was applied, and
// counts from no later than when that write was sent. (checkers_writes.cc)
Verdict AuthorityComesFromAnAppliedWrite(const History& history,
                                         Excuses* excuses = nullptr);
// S4: uid and resource version with every write but the create, which names
// no holder; nothing but a create ever creates.
Verdict WritesAreIdentified(const History& history, Excuses* excuses = nullptr);
// S5: no two writes carry the same mark.
Verdict MarksAreFresh(const History& history, Excuses* excuses = nullptr);
// S6: a claim that ran out or was given up never comes back.
Verdict EndedTermsStayEnded(const History& history, Excuses* excuses = nullptr);
// S6: a node does not take its own lease again at once while its work runs.
Verdict OwnReturnWaitsForTheWork(const History& history,
                                 Excuses* excuses = nullptr);
// S6, S7: generations rise along the applied acquisitions of a lease.
Verdict GenerationsRise(const History& history, Excuses* excuses = nullptr);
// S7: what a process acquires is above each floor it was told, also after a
// restore: there nothing else knows what the store has seen.
Verdict AcquiresAboveTheFloor(const History& history,
                              Excuses* excuses = nullptr);
// S10: a release is sent only when nobody is told "held" and no registered
// work runs, and no other write of its generation follows it.
Verdict ReleaseEndsItsTerm(const History& history, Excuses* excuses = nullptr);
// S11: what others put into the object stays.
Verdict OthersFieldsAreKept(const History& history, Excuses* excuses = nullptr);
// S13: one request in flight for each lease.
Verdict OneRequestInFlight(const History& history, Excuses* excuses = nullptr);
// S13: no storms: requests for each lease in any minute, and in one in which
// nothing fails.
Verdict RequestsAreBounded(const History& history, Excuses* excuses = nullptr);
// S13: nor beside them: a process sends a fresh read, or has a watch opened
// again, at the earliest a second after the last one by its own clocks; a watch
// also after a write of its own, for which it may have been given up.
Verdict FreshReadsAndWatchesAreSpaced(const History& history,
                                      Excuses* excuses = nullptr);

// S10: a command under a guard is dead before the claim it runs under ends, by
// the clocks of its own machine, unless the machine stood still just then.
// (checkers_work.cc)
Verdict ChildrenDieBeforeTheClaimEnds(const History& history,
                                      Excuses* excuses = nullptr);

// The fence: no write of a term is accepted after a later term was raised at
// the store, whatever clocks do.
Verdict NoStaleWriteIsAccepted(const History& history,
                               Excuses* excuses = nullptr);

const std::vector<Checker>& AllCheckers();

// Whether the unfenced twin took a write of an earlier term after a later
// one's: proof that the faults bite, not a failure.
bool UnfencedStoreWasCorrupted(const History& history);

// The most requests any node sent for one lease within one minute.
int BusiestMinute(const History& history);

// "name: what happened (at 12.345 s)" for each claim that does not hold.
std::vector<std::string> Violations(const History& history,
                                    Judged* judged = nullptr);

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_CHECKERS_H_
