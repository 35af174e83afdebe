// LeaseView is the state of one lease, as far as work depends on it.
//
// The server reads that state from the core's snapshot, and `tenure exec` from
// a status document. Both are converted here, so that the rules of this folder
// cannot tell the two callers apart. Either source may be old: its deadlines
// are evaluated at `now`, so an outdated source never shows a held lease (S1).
//
// Thread safety: a value. It refers to its source, which must outlive it.
#ifndef TENURE_WORK_LEASE_VIEW_H_
#define TENURE_WORK_LEASE_VIEW_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/instant.h"

namespace tenure::work {

struct LeaseView {
  Instant now;
  // The generation of the sidecar's term, or 0 if it has none. The term is
  // held for `held_for`, is then uncertain, and ends after `valid_for`.
  std::int64_t term = 0;
  Duration held_for{0};
  Duration valid_for{0};
  // No other pod has held the lease since the term with this generation began.
  // It is 0 if that is not known of any term.
  std::int64_t ours_since = 0;
  // The sidecar is giving the lease up, and accepts no new work.
  bool closing = false;
  // Another pod, an operator or the sidecar's shutdown waits for the lease.
  bool wanted = false;
  // The lease is one of several slots.
  bool slot = false;
  // Why renewals fail. It is empty while they succeed.
  std::string_view renewal_error;
  std::string_view pod;
  const RunLog* runs = nullptr;
  std::span<const std::string> runs_under_way;
  Duration lease_duration{0};
  Duration take_over_wait{0};

  bool held() const { return held_for > Duration{0}; }
};

LeaseView ViewOf(const AuthoritySnapshot& snapshot, const Moment& now);
LeaseView ViewOf(const status::LeaseStatus& status, const Instant& now);

}  // namespace tenure::work

#endif  // TENURE_WORK_LEASE_VIEW_H_
