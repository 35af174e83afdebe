// GrantScene: the grant routes without sockets. The test sets the clock,
// publishes the snapshots, and plays the main loop and the group's loop.
//
// Thread safety: the test's thread. Each method runs on the server's thread,
// and returns when all that it caused has happened.
#ifndef TENURE_TESTS_UNIT_SERVER_GRANT_SCENE_H_
#define TENURE_TESTS_UNIT_SERVER_GRANT_SCENE_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/daemon/server/grant_exchange.h"
#include "sidecar/daemon/server/term_grants.h"
#include "sidecar/kubernetes/ports/group_port.h"

namespace tenure::server {

// One request on a connection of its own.
struct GrantCaller final : http::Channel {
  void SendReply() override;
  void WakeStream() override {}
  void Close() override {}
  void Reset() override {}
  void NeverReply() override {}
  void CloseIfClientLeaves() override { watched = true; }
  bool ClientHasLeft() override { return false; }
  http::PeerIds peer() override { return {}; }
  os::Descriptor TakeDescriptor() override { return std::move(attached); }

  // "200", "409 lost"; empty while it waits.
  std::string Result() const;
  // The query that names its grant.
  std::string Grant() const { return "grant=" + body.value("grant", ""); }

  std::shared_ptr<GrantExchange> exchange;
  os::Descriptor attached;
  bool watched = false;
  std::optional<http::Reply> reply;
  nlohmann::json body;
};

class GrantScene final : ControlPort, GroupPort {
 public:
  explicit GrantScene(const LocalServerOptions& options = {},
                      std::vector<std::string> leases = {"demo"});
  ~GrantScene() override;

  // `target`: "term?wait=1s", for POST or GET /v1/term?wait=1s.
  GrantCaller& Ask(const std::string& target,
                   Surface surface = Surface::kControl,
                   os::Descriptor attached = {});
  void HangUp(GrantCaller* caller);
  void Publish(AuthoritySnapshot snapshot, std::size_t lease = 0);
  // As the driver may, between the server's reading of the board and the clock.
  void PublishAtNextClockRead(AuthoritySnapshot snapshot);
  void SetNow(Duration now);
  // Changes the clock, and waits until a timer has led to a reply to `caller`.
  void SetNowAndAwait(Duration now, const GrantCaller& caller);
  void OnServer(const std::function<void()>& task);

  // The main loop answers at once with `error`, or else when told to.
  void LoopRefuses(std::optional<ErrorCode> error);
  void LoopStalls();
  void LoopResumes();
  // Since the last call: "open 41", "done 41 code 3". Demand is left out.
  std::vector<std::string> TakeLoopRequests();
  int TakeKeepAlives();
  std::string LastGrantOfLoop();
  bool LastTermHadTimeout();
  bool HasDemand(std::size_t lease = 0) const { return board_.Followed(lease); }
  bool WasPolled() { return board_.TakeAsked(0).has_value(); }

  // Answers the oldest call to the group that has no reply, and returns it.
  group::Call GroupReplies(const group::Reply& reply);
  std::size_t group_calls() const { return group_calls_.size(); }

  http::Request headers;  // of every request

 private:
  Moment ReadClock();
  void Submit(const ControlRequest& request, ControlPort::Done done) override;
  void Submit(group::Call call, GroupPort::Done done) override;
  group::Stats Stats() const override;
  std::string NotReady(const Moment&) const override { return ""; }
  Instant LastBeat() const override { return {}; }

  const std::unique_ptr<http::Server> server_;
  http::Timer keep_running_{server_.get()};  // an idle thread would end
  Duration now_{0};
  std::shared_ptr<const AuthoritySnapshot> at_clock_read_;
  SnapshotBoard board_;
  ReplyComposer composer_;
  LoopCalls calls_;
  TermGrants terms_;
  GroupGrants group_;
  ContainerWatch containers_{server_.get(), &calls_};
  ApiContext context_;
  std::deque<GrantCaller> callers_;

  std::optional<ErrorCode> loop_error_;
  bool loop_stalls_ = false;
  std::vector<ControlPort::Done> stalled_;
  std::vector<std::string> loop_requests_;
  int keep_alives_ = 0;
  std::string last_grant_;
  bool had_timeout_ = false;
  std::deque<std::pair<group::Call, GroupPort::Done>> group_calls_;
};

}  // namespace tenure::server

#endif  // TENURE_TESTS_UNIT_SERVER_GRANT_SCENE_H_
