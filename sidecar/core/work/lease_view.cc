#include "sidecar/core/work/lease_view.h"

#include <chrono>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/support/base/deadline.h"

namespace tenure::work {
namespace {

// Reads the fields that a snapshot and a status document have in common.
template <typename Source>
LeaseView CommonView(const Source& source, const Instant& now) {
  LeaseView view;
  view.now = now;
  view.wanted = !source.wanted_by.empty() || source.draining;
  view.renewal_error =
      source.server_error.empty() ? source.renewal_error : source.server_error;
  view.pod = PodOf(source.identity);
  view.runs = &source.runs;
  view.runs_under_way = source.runs_under_way;
  return view;
}

}  // namespace

LeaseView ViewOf(const AuthoritySnapshot& snapshot, const Moment& now) {
  LeaseView view = CommonView(snapshot, now.instant);
  const CertaintyAnswer answer = CertaintyAt(snapshot, now);
  view.held_for = answer.until_renew_by;
  view.valid_for = answer.until_valid_until;
  if (view.valid_for > Duration{0}) view.term = snapshot.term->generation;
  view.ours_since = snapshot.ours_since;
  view.closing = snapshot.clients_must_stop;
  view.wanted |= view.closing;
  view.lease_duration = std::chrono::seconds(snapshot.lease_duration_seconds);
  view.take_over_wait = snapshot.take_over_wait;
  return view;
}

LeaseView ViewOf(const status::LeaseStatus& status, const Instant& now) {
  LeaseView view = CommonView(status, now);
  const bool held = status.certainty == Certainty::kHeld;
  if (held) {
    view.held_for = Deadline{status.asked, status.to_renew_by}.Remaining(now);
  }
  view.valid_for = Deadline{status.asked, status.to_valid_until}.Remaining(now);
  // An uncertain sidecar serves no generation, but it is still the holder.
  if (view.valid_for > Duration{0}) {
    view.term = held ? status.generation : status.holder_generation;
  }
  view.closing = status.draining;
  view.slot = status.slot;
  view.lease_duration = status.lease_duration;
  view.take_over_wait = status.take_over;
  return view;
}

}  // namespace tenure::work
