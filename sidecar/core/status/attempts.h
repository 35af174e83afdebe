// Attempts at a run that have no result: they started and have not ended, or
// gave up waiting. They are for people, and never decide whether a run starts.
// Their annotation is separate from the runs, so earlier releases keep it.
//
// Thread safety: pure functions.
#ifndef TENURE_STATUS_ATTEMPTS_H_
#define TENURE_STATUS_ATTEMPTS_H_

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/instant.h"

namespace tenure::status {

inline constexpr char kAttemptsAnnotation[] = "tenure.dev/attempts";
// Of a lease or of one key. Each renewal of a lease carries them.
inline constexpr std::size_t kMaxAttemptsOfKey = 8;
inline constexpr std::size_t kMaxAttempts = 32;  // on one Lease
inline constexpr std::size_t kMaxCause = 200;    // bytes

// A recorded time that is further ahead comes from a wrong clock, and must not
// hide missed runs.
inline constexpr std::chrono::minutes kMostClockSkew{10};

struct Attempt {
  enum class State { kStarted, kGaveUp };

  std::string key;  // empty: under a lease
  std::string id;
  State state = State::kStarted;
  WallTime time;
  std::string pod;
  std::string cause;  // of giving up

  friend bool operator==(const Attempt&, const Attempt&) = default;
};
using Attempts = std::vector<Attempt>;  // the newest first

// "started" or "gave-up".
const char* StateName(Attempt::State state);

// A run that has a result, under a lease or a key.
struct RecordedRun {
  std::string key;  // empty: under a lease
  std::string id;
  WallTime ended;
  std::string pod;
  int code = 0;

  friend bool operator==(const RecordedRun&, const RecordedRun&) = default;
};
using RecordedRuns = std::vector<RecordedRun>;

// The runs of `log` that have a valid time, the newest first.
RecordedRuns RecordedRunsOf(const RunLog& log);

// One line for each: "ID STATE TIME POD key=KEY CAUSE", with the pod and the
// key percent-encoded.
std::string AttemptsText(const Attempts& attempts);
// Skips malformed lines, and those beyond kMaxAttempts.
Attempts ReadAttempts(std::string_view text);

// Removes the starts that have ended, and the waits for runs that have
// succeeded. A start that never ended stays after a retry has succeeded,
// because it explains repeated work.
void DropSettled(const RecordedRuns& runs, Attempts* attempts);
// Also counts the successes that `log` keeps by their id alone.
void DropSettled(const RunLog& log, Attempts* attempts);

// Replaces the same pod's earlier attempt in that state, and evicts the oldest
// that do not fit.
void AddAttempt(Attempt attempt, Attempts* attempts);

}  // namespace tenure::status

#endif  // TENURE_STATUS_ATTEMPTS_H_
