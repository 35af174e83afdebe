// GrantLink: a connection to the control socket for the routes of grants, with
// one request at a time. It never blocks.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_GROUP_GRANT_LINK_H_
#define TENURE_EXEC_GROUP_GRANT_LINK_H_

#include <chrono>
#include <optional>
#include <string>

#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/group/schedule_outcome.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"

namespace tenure::exec {

inline constexpr Duration kRecordAfterSignal = std::chrono::seconds(2);

class GrantLink {
 public:
  explicit GrantLink(const std::string& control_socket);

  // `target` has a query, to which `wait` is added; Duration::max() is
  // "forever", and a route without that parameter takes none. `header` is a
  // whole line, or "". REQUIRES: not busy.
  void Acquire(const std::string& target, std::optional<Duration> wait,
               const Instant& now, const std::string& header = "");
  // Asks about a grant at `route`, which keeps it alive. The sidecar may delay
  // its response for a part of `certain`, the time that the caller has left.
  void Query(const std::string& route, const std::string& grant,
             Duration certain, const Instant& now);
  // `code` is the work's exit code: 0 keeps a lock's hold-at-least.
  void Unlock(const std::string& grant, int code, const Instant& now);
  // The unlock of a run that has succeeded. It is repeated while the sidecar is
  // still recording, and if the connection breaks.
  void ReportSuccess(const std::string& grant, const Instant& now);
  // The unlock of a scheduled job's attempt.
  void EndAttempt(const std::string& grant, const AttemptEnd& end,
                  const Instant& now);
  // The work of a shard has ended by itself.
  void ReportResult(const ShardResult& result, const Instant& now);

  // The outcome, once for each request. A failure has status 0.
  std::optional<GrantResponse> Receive(const Instant& now);
  // Closes the connection, which also ends a wait in the sidecar.
  void Cancel();

  bool busy() const { return limit_.has_value(); }
  int fd() const { return busy() ? client_.fd() : -1; }
  Duration NextDeadline(const Instant& now) const;

 private:
  void Send(const http::Question& question, Duration limit, const Instant& now,
            int descriptor = -1);

  std::optional<GrantResponse> ReceiveOne(const Instant& now);

  http::Client client_;
  std::optional<Deadline> limit_;  // of the request, from before it was sent
  std::string send_error_;
  std::optional<http::Question> success_;  // the request, if it reports one
  int broken_reports_ = 0;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_GRANT_LINK_H_
