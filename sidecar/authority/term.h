// What the core remembers of a term, of the writes it sent, and of what is in
// the way. Values; private to sidecar/authority.
#ifndef TENURE_AUTHORITY_TERM_H_
#define TENURE_AUTHORITY_TERM_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/authority/lease_record.h"
#include "sidecar/authority/output.h"
#include "sidecar/authority/run_id.h"
#include "sidecar/base/instant.h"

namespace tenure {

// How many writes of unknown outcome we remember: more than we can send while
// the API server may still apply the oldest.
inline constexpr std::size_t kMaxUnsettled = 64;
// How many of our marks we remember: unsettled ones, plus some for late events.
inline constexpr std::size_t kMaxOwnMarks = kMaxUnsettled + 32;

// Runs that wait to be recorded: while the API server is away they add up.
inline constexpr std::size_t kMostNewRuns = 256;

// A write that left, until its outcome is known.
struct SentWrite {
  RequestKind kind = RequestKind::kRenew;
  Moment sent;
  std::string mark;  // tenure.dev/write
  std::string uid;
  std::string based_on;  // resource version: it can land only on this one
  std::int64_t generation = 0;
  std::uint64_t term = 0;             // serial; 0: of no term
  bool after_doubt = false;           // sent after a hidden pause was noticed
  RunLog runs;                        // the log written; empty: unchanged
  std::vector<FinishedRun> new_runs;  // the runs that this write adds
};

struct NextRequest {
  RequestKind kind = RequestKind::kRead;
  Duration in = Duration::max();  // max: nothing to send
};

// The request in flight.
struct Pending {
  std::uint64_t id = 0;
  Duration limit{0};
  SentWrite write;  // for kRead only kind and sent

  // Whether it was given up for being slow, by us or by the API server, which
  // is asked to give up a little earlier.
  bool TimedOut(const Instant& now) const {
    return LongestElapsed(write.sent.instant, now) >= limit / 4 * 3;
  }
};

struct Term {
  std::uint64_t serial = 0;
  std::string uid;
  std::int64_t generation = 0;
  Moment sent;
  Duration renew_after{0};  // after sent, jittered
  bool clock_doubt = false;
  // Runs to record. Every renewal and the release include them until the Lease
  // shows them. `runs_due` triggers a renewal at once.
  std::vector<FinishedRun> new_runs;
  bool runs_due = false;
  std::vector<std::string> clients;  // the ids of open ClientTerms
  // One request has failed since the last renewal. That is common, and the
  // retry usually succeeds, so only the error of a further one is published.
  bool request_failed = false;
  std::string renewal_error;
  // The recorded runs, from when a read has returned an older Lease until the
  // next renewal. Only that tells a lagging replica from a restore.
  std::optional<RunLog> newer_runs;
};

inline const RunLog& RecordedRuns(const std::optional<Term>& term,
                                  const LeaseRecord& record) {
  return term && term->newer_runs ? *term->newer_runs : record.runs;
}

// A release that is not acknowledged yet: the same one is sent again until it
// is, or until the lease has run out for everybody.
struct Release {
  std::string uid;
  std::int64_t generation = 0;
  Instant sent_before;  // the ended term's last acknowledged write
  // Applications that only read may still rely on what they were told.
  bool readers_may_rely = false;
  std::vector<FinishedRun> new_runs;  // carried over from the term
};

// Why the lease cannot be acquired. kRecord: because of what the Lease says,
// until it changes. kReads, kWrites: because the API server refuses such
// requests, until it accepts one.
struct Refusal {
  enum class Of { kRecord, kReads, kWrites };
  std::string message;      // empty: nothing
  const char* reason = "";  // as in the transition
  Of of = Of::kRecord;
};

// How long until a request that was refused is tried again.
inline constexpr Duration kCheckAgain = std::chrono::seconds(5);

// The last dry run that was answered.
struct LastDryRun {
  Instant answered_at;
  Duration took = Duration::max();
};

// The note that a standby writes before it exits. Only a conflict repeats it.
struct LastNote {
  bool due = true;
  int tries_left = 3;
};

// How a term is to be given up.
enum class ReleaseWish {
  kNo,
  kWhenReadersLeft,  // keep holding until no reader relies on "held"
  kEndsNow,          // nobody is told "held" any more; the release follows when
                     // nobody relies on it
  kNow,              // the application confirmed that it has stopped
};

// What people are told of a record that could not be decoded.
std::string UnreadableMessage(const LeaseRecord& record);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_TERM_H_
