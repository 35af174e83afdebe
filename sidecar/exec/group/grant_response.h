// GrantResponse: the outcome of one request about a lock, a worker or a shard.
//
// Thread safety: values and pure functions.
#ifndef TENURE_EXEC_GROUP_GRANT_RESPONSE_H_
#define TENURE_EXEC_GROUP_GRANT_RESPONSE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/worker_trial.h"

namespace tenure::exec {

inline constexpr int kMostShards = 1024;

struct Grant {
  std::string id;
  std::int64_t generation = 0;
  std::string holder;
  bool draining = false;
  int shard = 0;  // only in a list of shards
};

// What the sidecar is told: the exit code of a shard's command, or the state of
// a worker's trial.
struct ShardResult {
  std::string grant;
  int code = 0;
  std::optional<WorkerTrial> trial = std::nullopt;
};

struct GrantResponse {
  Instant asked;           // before the request was sent (S1)
  int status = 0;          // 0: no usable response
  bool responded = false;  // the sidecar did, whatever it said

  // With status 200. The times count from `asked`.
  Grant grant;
  std::string group;
  std::string name_space;
  Duration to_renew_by{0};
  Duration to_valid_until{0};
  std::vector<Grant> shards;
  bool spare = false;  // the group has too few shards for this worker
  Duration lease_duration{0};
  // 0: the sidecar has no trials; none: the default.
  std::optional<Duration> trial_timeout;
  std::optional<WorkerTrial> trial;  // as the sidecar knows it
  bool revision_proven = false;      // by another worker
  // For an attempt of a scheduled job. The times are in RFC 3339.
  std::string scheduled_time;
  std::string last_success;  // "": none
  std::uint64_t attempt = 0;

  bool recorded = false;   // the run that an unlock has ended
  bool recording = false;  // not yet, and the sidecar is still trying

  // With any other status.
  std::string error;  // one line
  std::string reason;
  // With the reason "uncertain": until a silent holder is proved dead.
  std::optional<Duration> proof;

  // With the reason "busy".
  std::string holder;
  std::optional<Duration> holder_silent;  // since its sidecar was seen to renew
  std::optional<Duration> caller_silent;  // since a holder in this pod asked
  std::optional<Duration> lapse;          // until a dead caller's grant ends
  bool watched = false;                   // a dead caller's grant ends at once
  bool kept = false;                      // by hold-at-least
  std::optional<WallTime> kept_until;
  // The rest of that hold, while its work has not ended and may still fail.
  std::optional<Duration> provisional;

  Deadline renew_by() const { return {asked, to_renew_by}; }
  Deadline valid_until() const { return {asked, to_valid_until}; }
};

// A 200 whose body is no complete grant gets status 0. `elapsed`, the time that
// the request took, limits the wait that the sidecar may add to the validity.
GrantResponse ReadGrantResponse(int status, std::string_view body,
                                const Instant& asked, Duration elapsed);

// From the response to the unlock of a run by key that succeeded.
RunOutcome OutcomeOfUnlock(const std::string& id,
                           const GrantResponse& response);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_GRANT_RESPONSE_H_
