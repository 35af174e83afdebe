// LeaseStatus: what a sidecar tells of one lease, and the JSON of it that GET
// /v1/status answers. The sidecar writes that JSON, and every verb reads it,
// with the functions below, so no field is known to one side alone.
//
// Thread safety: values and pure functions.
#ifndef TENURE_STATUS_LEASE_STATUS_H_
#define TENURE_STATUS_LEASE_STATUS_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/last_run.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::status {

// How long a "held" response that is only a number binds the sidecar, at most.
inline constexpr Duration kPlainValidity = std::chrono::seconds(10);

struct LeaseStatus {
  // For who asked, and not in the JSON: the instant before the question was
  // sent. What the answer says remains counts from there (S1).
  Instant asked;

  std::string lease;
  bool slot = false;  // one of several, any of which would do
  std::string name_space;
  std::string identity;

  Certainty certainty = Certainty::kUncertain;
  std::string reason;           // of an uncertain answer: "renewBy", "clock"
  std::int64_t generation = 0;  // only while held
  Duration to_renew_by{0};      // until doubt begins
  Duration to_valid_until{0};   // until others may take the lease
  bool draining = false;
  std::int64_t work_running = 0;
  std::vector<std::string> runs_under_way;  // those that are to happen once
  RunLog runs;                              // what the Lease records
  LastRun last_run;                         // a summary of `runs`
  std::vector<std::string> attempts;        // lines of AttemptsText
  RevisionSnapshot revision;
  Rollout rollout;

  std::string holder;
  std::int64_t holder_generation = 0;  // 0: none known
  std::string holder_since;            // RFC 3339, by the holder's clock
  // Since it was last seen to renew; nothing: it may be dead.
  std::optional<Duration> holder_silent;
  std::string refusal;         // why this sidecar cannot acquire
  std::string refusal_reason;  // the same in one word: "forbidden"
  std::vector<std::string> warning_reasons;
  std::string warning;
  std::string wanted_by;
  std::string holder_activity;            // ActivityName
  std::string server_error;               // why its last request got no answer
  std::optional<Duration> server_silent;  // since the API server answered
  std::string renewal_error;              // see AuthoritySnapshot

  Duration lease_duration{0};
  Duration renew_deadline{0};
  Duration renew_interval{0};
  Duration try_limit{0};  // of one request to the API server
  Duration take_over{0};  // until the lease of a holder that died is free
  std::string last_renewal;
  std::int64_t renewals = 0;
  Duration round_trip_last{0};
  Duration round_trip_p99{0};
  Duration margin{0};

  bool forbidden() const { return refusal_reason == "forbidden"; }
  friend bool operator==(const LeaseStatus&, const LeaseStatus&) = default;
};

// Without a newline.
std::string StatusJson(const LeaseStatus& status);
// {"leases": [...]}
std::string StatusListJson(std::span<const LeaseStatus> leases);
// The answer to a control request: the lease, who has authority over it and for
// how long, and the work that runs.
std::string AuthorityJson(const LeaseStatus& status);
// The member "rollout", which `tenure list` prints too.
std::string RolloutJson(const Rollout& rollout);

// Reads any of these; what is missing stays as it is in a new LeaseStatus.
// Errors: kInvalidArgument, also for {"leases": [...]}.
Result<LeaseStatus> ReadStatus(std::string_view json,
                               const Instant& asked = Instant{});

// One or several.
struct StatusAnswer {
  std::vector<LeaseStatus> leases;  // never empty
  bool listed = false;              // as {"leases": [...]}
};
Result<StatusAnswer> ReadStatusAnswer(std::string_view json);

// Takes `since_asked` off what remains. If nothing remains, held becomes
// uncertain (S1).
void Age(Duration since_asked, LeaseStatus* status);

}  // namespace tenure::status

#endif  // TENURE_STATUS_LEASE_STATUS_H_
