// GrantExchange: one request to a grant route, and the connection that a grant
// is bound to.
//
// Thread safety: the server's thread only.
// Invariants: a grant whose caller got no 200 is unlocked. The server never
// closes a bound connection while it runs, so its end means that the caller
// left.
#ifndef TENURE_SERVER_GRANT_EXCHANGE_H_
#define TENURE_SERVER_GRANT_EXCHANGE_H_

#include <memory>
#include <optional>
#include <string>

#include "sidecar/core/status/run_step.h"
#include "sidecar/daemon/server/api_exchange.h"
#include "sidecar/daemon/server/grant_source.h"
#include "sidecar/daemon/server/routes.h"
#include "sidecar/daemon/server/run_watch.h"
#include "sidecar/support/http/exchange.h"

namespace tenure::server {

class GrantExchange : public std::enable_shared_from_this<GrantExchange> {
 public:
  GrantExchange(ApiContext* context, http::Channel* channel)
      : context_(context),
        channel_(channel),
        run_(&context->composer->options()) {}

  // The rest is called as on an http::Exchange.
  void Start(const Call& call);
  void Compose(http::Reply* reply);
  bool StillTrue() const;
  void OnReplied(int status);
  void OnClosed();

 private:
  void Acquire(Call call);
  GrantSource* Source() const;
  bool IsRun() const;
  void ReportRun(int status);
  GrantSource::Done ReplyLater();
  GrantSource::Done EndRunAndReply(std::optional<int> code);
  Duration AdmitWait(Duration wait);
  void EndWait();
  // The connection and the grant have nothing more to do with each other.
  void LetGo(bool abandon);
  // The times that the reply gives at `now`; not "held" if it gives none.
  CertaintyAnswer TimeLeft(const Moment& now) const;

  ApiContext* const context_;
  http::Channel* const channel_;
  RunWatch run_;
  status::RunStep start_;  // of the run that is asked for
  Route route_ = Route::kGrant;
  std::string grant_;
  Instant received_;
  GrantReply reply_;
  bool bind_ = false;
  bool owns_grant_ = false;  // closing the connection unlocks it
  bool waits_ = false;       // counted in ApiContext::grant_queries
  bool composed_valid_ = false;
  bool closed_ = false;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_GRANT_EXCHANGE_H_
