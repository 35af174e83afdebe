#include "tests/unit/server/grant_scene.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <map>
#include <thread>

#include "sidecar/support/base/check.h"
#include "tests/unit/server/snapshots.h"

namespace tenure::server {
namespace {

// More than the longest chain of tasks that post each other.
constexpr int kRoundsOfTasks = 24;

void PostAfterRounds(const http::Poster& post, int rounds, http::Task task) {
  if (rounds == 0) return task();
  post([post, rounds, task = std::move(task)] {
    PostAfterRounds(post, rounds - 1, task);
  });
}

}  // namespace

void GrantCaller::SendReply() {
  EXPECT_FALSE(reply) << "a second reply";
  exchange->Compose(&reply.emplace());
  body = nlohmann::json::parse(reply->body);
  exchange->OnReplied(reply->status);
}

std::string GrantCaller::Result() const {
  if (!reply) return "";
  const std::string reason = body.value("reason", "");
  return std::to_string(reply->status) + (reason.empty() ? "" : " " + reason);
}

GrantScene::GrantScene(const LocalServerOptions& options,
                       std::vector<std::string> leases)
    : server_(http::Server::Open().value()),
      board_(std::move(leases)),
      composer_(
          options, &board_, [this] { return ReadClock(); }, nullptr),
      calls_(server_.get(), this, std::chrono::hours(1)),
      terms_(server_.get(), &board_, &composer_, &calls_),
      group_(options.group.empty() ? nullptr : static_cast<GroupPort*>(this),
             options.group, server_->poster(), options.name_space) {
  context_.composer = &composer_;
  context_.terms = &terms_;
  context_.group = &group_;
  context_.containers = &containers_;
  context_.max_connections = options.max_connections;
  board_.SetListener([wake = terms_.Waker()](std::size_t) { wake(); });
  keep_running_.Start(std::chrono::hours(1), [] {});
  CHECK(server_->Start().has_value());
}

GrantScene::~GrantScene() { server_->Stop(); }

void GrantScene::OnServer(const std::function<void()>& task) {
  const auto done = std::make_shared<std::promise<void>>();
  const http::Poster post = server_->poster();
  post(task);
  PostAfterRounds(post, kRoundsOfTasks, [done] { done->set_value(); });
  done->get_future().wait();
}

GrantCaller& GrantScene::Ask(const std::string& target, Surface surface,
                             os::Descriptor attached) {
  http::Request request = headers;
  const bool reads = target.starts_with("grant") ||
                     target.starts_with("shards") || target == "locks";
  request.method = reads ? "GET" : "POST";
  request.target = "/v1/" + target;
  request.host = "localhost";
  request.host_fields = 1;
  GrantCaller& caller = callers_.emplace_back();
  caller.attached = std::move(attached);
  OnServer([&] {
    const auto call =
        Resolve(request, surface, board_.leases(), composer_.Slot());
    ASSERT_TRUE(call) << call.error().body;
    caller.exchange = std::make_shared<GrantExchange>(&context_, &caller);
    caller.exchange->Start(*call);
  });
  return caller;
}

void GrantScene::HangUp(GrantCaller* caller) {
  OnServer([caller] { caller->exchange->OnClosed(); });
}

void GrantScene::Publish(AuthoritySnapshot snapshot, std::size_t lease) {
  const auto shared =
      std::make_shared<const AuthoritySnapshot>(std::move(snapshot));
  // Twice, as the driver may before the server's thread has woken.
  OnServer([&] {
    board_.Publish(lease, shared);
    board_.Publish(lease, shared);
  });
}

void GrantScene::PublishAtNextClockRead(AuthoritySnapshot snapshot) {
  OnServer([&] {
    at_clock_read_ =
        std::make_shared<const AuthoritySnapshot>(std::move(snapshot));
  });
}

Moment GrantScene::ReadClock() {
  if (at_clock_read_) board_.Publish(0, std::exchange(at_clock_read_, nullptr));
  return At(now_);
}

void GrantScene::SetNow(Duration now) {
  OnServer([&] {
    now_ = now;
    terms_.Waker()();
  });
}

void GrantScene::SetNowAndAwait(Duration now, const GrantCaller& caller) {
  OnServer([&] { now_ = now; });
  bool replied = false;
  for (int i = 0; i < 10'000 && !replied; ++i) {
    std::this_thread::sleep_for(milliseconds(1));
    OnServer([&] { replied = caller.reply.has_value(); });
  }
}

void GrantScene::LoopRefuses(std::optional<ErrorCode> error) {
  OnServer([&] { loop_error_ = error; });
}

void GrantScene::LoopStalls() {
  OnServer([this] { loop_stalls_ = true; });
}

void GrantScene::LoopResumes() {
  OnServer([this] {
    loop_stalls_ = false;
    for (const auto& done : std::exchange(stalled_, {})) done({});
  });
}

std::vector<std::string> GrantScene::TakeLoopRequests() {
  std::vector<std::string> requests;
  OnServer([&] { requests = std::exchange(loop_requests_, {}); });
  return requests;
}

int GrantScene::TakeKeepAlives() {
  int count = 0;
  OnServer([&] { count = std::exchange(keep_alives_, 0); });
  return count;
}

std::string GrantScene::LastGrantOfLoop() {
  std::string grant;
  OnServer([&] { grant = last_grant_; });
  return grant;
}

bool GrantScene::LastTermHadTimeout() {
  bool had_timeout = false;
  OnServer([&] { had_timeout = had_timeout_; });
  return had_timeout;
}

void GrantScene::Submit(const ControlRequest& request, ControlPort::Done done) {
  using Kind = ControlRequest::Kind;
  const std::map<Kind, std::string> names{{Kind::kOpenTerm, "open"},
                                          {Kind::kCloseTerm, "close"},
                                          {Kind::kWork, "work"},
                                          {Kind::kDone, "done"},
                                          {Kind::kRun, "record"}};
  if (names.contains(request.kind)) {
    loop_requests_.push_back(
        names.at(request.kind) + " " + std::to_string(request.generation) +
        (request.failed ? " code " + std::to_string(request.code) : "") +
        (request.kind == Kind::kCloseTerm && request.keep_lease ? " keep"
                                                                : ""));
  }
  if (request.kind == Kind::kKeep) ++keep_alives_;
  if (request.kind == Kind::kCloseTerm) had_timeout_ = request.had_timeout;
  last_grant_ = request.run.by;
  if (loop_stalls_) return stalled_.push_back(std::move(done));
  ControlReply reply;
  if (loop_error_) reply.error = Error{*loop_error_, "the loop refuses"};
  done(reply);
}

void GrantScene::Submit(group::Call call, GroupPort::Done done) {
  group_calls_.emplace_back(std::move(call), std::move(done));
}

group::Stats GrantScene::Stats() const {
  group::Stats stats;
  stats.view_fresh = true;
  stats.members = 3;
  stats.records = 5;
  return stats;
}

group::Call GrantScene::GroupReplies(const group::Reply& reply) {
  CHECK(!group_calls_.empty());
  group::Call call;
  OnServer([&] {
    call = group_calls_.front().first;
    group_calls_.front().second(reply);
    group_calls_.pop_front();
  });
  return call;
}

}  // namespace tenure::server
