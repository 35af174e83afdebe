// Answers: what a resolved request is told at one moment. Nothing here
// remembers an earlier answer (S1).
//
// Thread safety: pure functions.
#ifndef TENURE_SERVER_ANSWERS_H_
#define TENURE_SERVER_ANSWERS_H_

#include <string>
#include <string_view>
#include <tuple>

#include "sidecar/core/authority/output.h"
#include "sidecar/daemon/server/board_view.h"
#include "sidecar/daemon/server/routes.h"
#include "sidecar/support/http/message.h"

namespace tenure::server {

// Fills `reply`, which is clear. With call.lease set, `view.leases` holds that
// lease alone, else all of them. Not for kMetrics (its text is telemetry's)
// nor for the control routes.
void Answer(const Call& call, const BoardView& view, http::Reply* reply);

// As Answer, for what the loop was asked first. A work that was registered but
// is no longer covered at this moment is refused: it must not begin.
void AnswerFromLoop(const Call& call, const BoardView& view,
                    const ControlReply& said, http::Reply* reply);

// The parts of the status document whose change is an event.
inline auto NewsOf(const AuthoritySnapshot& snapshot, const Moment& now) {
  const CertaintyAnswer answer = CertaintyAt(snapshot, now);
  return std::tuple(answer.certainty, std::string_view(answer.reason),
                    answer.generation, snapshot.renewals, snapshot.draining,
                    snapshot.finished, snapshot.work_running, snapshot.holder,
                    snapshot.holder_generation, snapshot.runs, snapshot.refusal,
                    snapshot.server_error, snapshot.lease_duration_seconds,
                    snapshot.revision);
}
using EventNews = decltype(NewsOf(AuthoritySnapshot(), Moment()));

// One event of an event stream: the status document.
void AppendEvent(const BoardView& view, std::string* out);

// How long until the answer changes by time alone; Duration::max() if it does
// not.
Duration UntilChange(const AuthoritySnapshot& snapshot, const Moment& now);

}  // namespace tenure::server

#endif  // TENURE_SERVER_ANSWERS_H_
