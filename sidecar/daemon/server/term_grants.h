// TermGrants serves the terms and runs that clients hold under the sidecar's
// leases. It drives one work::ClientGrant for each, which makes the decisions:
// snapshots go in, commands go to the main loop, and outcomes become replies.
//
// Thread safety: the server's thread only, except Waker's result.
#ifndef TENURE_SERVER_TERM_GRANTS_H_
#define TENURE_SERVER_TERM_GRANTS_H_

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/core/work/client_grant.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/server/grant_source.h"
#include "sidecar/daemon/server/idle_holder_wait.h"
#include "sidecar/daemon/server/loop_calls.h"
#include "sidecar/daemon/server/reply_composer.h"
#include "sidecar/support/http/server.h"

namespace tenure::server {

class TermGrants : public GrantSource {
 public:
  // REQUIRES: `server` is stopped before this is destroyed.
  TermGrants(http::Server* server, SnapshotBoard* board,
             ReplyComposer* composer, LoopCalls* calls);
  ~TermGrants() override;

  void Acquire(const std::string& id, const Call& call, Done done) override;
  void Query(const std::string& id, Duration wait, Done done) override;
  void Unlock(const std::string& id, int code, bool release,
              Done done) override;
  void Abandon(const std::string& id, bool told) override;

  // To be called after each change of the board. Any thread may call the
  // result, also when this is gone.
  std::function<void()> Waker();

 private:
  struct Grant;
  struct View;
  struct Wake {
    std::atomic<bool> wanted = false;  // there are grants or failures
    std::atomic<bool> posted = false;
  };

  void AdvanceAll();
  void Advance(Grant* grant);  // which may destroy it
  void FollowFailures();
  void ReportIdleHolders(const Grant& waiting, const Instant& now);
  // These return how long until they are due again, if nothing changes.
  Duration Step(Grant* grant);
  Duration AnswerQueries(Grant* grant, const View& view);

  void Send(Grant* grant, const work::Command& command);
  void UpdateDemand(Grant* grant);
  GrantReply NotStarted(const Grant& grant, const View& view);
  GrantReply TimedOut(const Grant& grant, const View& view);
  GrantReply GiveTime(Grant* grant, const View& view) const;
  View ViewOf(const Grant& grant) const;
  void Reply(Done* done, GrantReply reply);

  http::Server* const server_;
  SnapshotBoard* const board_;
  ReplyComposer* const composer_;
  LoopCalls* const calls_;
  const http::Poster post_;
  const std::shared_ptr<Wake> wake_ = std::make_shared<Wake>();
  std::map<std::string, std::unique_ptr<Grant>> grants_;
  std::vector<IdleHolderWait> idle_waits_;  // by lease
  work::TermFailures failures_;
  std::size_t failed_lease_ = 0;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_TERM_GRANTS_H_
