// WorldTraits: how the cluster of one world is, and what runs in its pods, from
// beginning to end. Faults come and go (fault_plan.h) and stop before the end;
// traits stay, and every claim has to hold with them.
//
// Thread safety: values.
#ifndef TENURE_TESTS_SIM_WORLD_TRAITS_H_
#define TENURE_TESTS_SIM_WORLD_TRAITS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/core/authority/authority_options.h"
#include "tests/sim/api_server_model.h"
#include "tests/sim/event_queue.h"

namespace tenure::sim {

// How the datastores of a world number their writes: what resource versions
// are.
enum class Versions : std::uint8_t {
  kCounted,    // one after the other, from a few thousand on: etcd, SQL
  kTimed,      // 19 digits: nanoseconds since 1970, as Spanner has them
  kAcross,     // nanoseconds, of which 2^52 are over while the world runs
  kMovesUp,    // counted at first; then the datastore is moved to a timed one
  kMovesDown,  // counted far up; then it is moved to one that begins at 1
};

// What runs beside the sidecar under one lease.
enum class Application : std::uint8_t {
  kWorks,       // wants the lease all the time, and works whenever it has it
  kReads,       // the same, but registers no work: it relies on what it is told
  kNeverAsks,   // its image cannot be pulled
  kCrashLoops,  // its command fails soon, again and again, ever more rarely
  kAsksRarely,  // once a minute
  kReadsOnce,   // works on for hours once it was told that it holds
  kStartsOver,  // asks at its start and crashes, again and again
};

// One that could do something with the lease, at any time.
constexpr bool IsNeedy(Application one) {
  return one == Application::kWorks || one == Application::kReads;
}
// One that may keep it: who asks rarely needs it from question to question.
constexpr bool MayKeep(Application one) {
  return IsNeedy(one) || one == Application::kAsksRarely;
}

struct WorldTraits {
  Versions versions = Versions::kCounted;
  // What a write waits in admission, at most; reads are quick.
  Duration admission{0};
  // From here on watches are open and tell nothing.
  TrueTime watches_silent_from = TrueTime::max();
  // Every event comes so late, and each so much later than the one before.
  Duration watch_lag{0};
  Duration watch_creep{0};
  // By node, and for each by lease; empty: all of them work.
  std::vector<Application> applications;
  // --step-aside-after: a few seconds, or never.
  bool steps_aside = true;
  // The sidecar is a native one, with a short --reader-grace: at SIGTERM the
  // application is dead, or dies with it.
  bool ends_after_application = false;
  // --await-decision: each process is the pod of another Job.
  bool jobs_ask = false;
  // The holder is killed when all faults have stopped, to see how it is
  // followed.
  bool holder_is_killed = false;
};

// For a person, in one line.
std::string Describe(const WorldTraits& traits);

// What `versions` begins with, and what it moves to. `true_time` is the
// world's.
struct Datastore {
  std::int64_t revision = 0;
  ApiServerModel::Numbering numbering;
};
Datastore FirstDatastore(Versions versions, Duration length,
                         const EventQueue* true_time);
Datastore NextDatastore(Versions versions, const EventQueue* true_time);

// From the seed alone. `lease_times` bound what admission may take.
WorldTraits DrawTraits(std::uint64_t seed, int nodes, int leases,
                       const LeaseTimes& lease_times);

// So long after the last fault nobody holds back for it any more.
Duration CalmAfter(const LeaseTimes& times);

// The longest that every write may take without a term being lost for it: two
// of them one after the other, and a margin, fit before the renew deadline.
Duration LongestAdmission(const LeaseTimes& times);

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_WORLD_TRAITS_H_
