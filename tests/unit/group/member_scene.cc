#include "tests/unit/group/member_scene.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <expected>
#include <string_view>

#include "sidecar/support/base/check.h"
#include "tests/passing_time.h"

namespace tenure::group {
namespace {

constexpr Duration kRenewEvery = 2s;

std::string NameOf(const Request& request) {
  constexpr std::array kVerbs{"create ", "delete ", "read ", "list", "update "};
  return kVerbs.at(static_cast<std::size_t>(request.verb)) +
         request.object.name;
}

Call CallOf(Call::Verb verb, const std::string& grant, Duration wait) {
  Call call;
  call.verb = verb;
  call.grant = grant;
  call.wait = wait;
  return call;
}

}  // namespace

Options TestOptions() {
  Options options;
  options.group = "g";
  options.identity = "me";
  options.hash = [](std::string_view text) { return std::string(text); };
  options.lock_rate = 0;
  return options;
}

Object LeaseOf(std::string name, std::string holder, std::int32_t shards) {
  Object object;
  object.name = std::move(name);
  object.holder = std::move(holder);
  object.seconds = 15;
  object.shards = shards;
  return object;
}

MemberScene::MemberScene(Options options, std::string withhold)
    : member(std::move(options)), withhold_(std::move(withhold)) {
  now.instant = {1h, 1h};
  now.wall = WallTime{500'000h};
  Renew();
  sent_.clear();
}

void MemberScene::Step(const Input& input) {
  Output output = member.Step(now, membership, input);
  since_step_ = 0s;
  for (Request& request : output.requests) {
    sent_.push_back(NameOf(request));
    (sent_.back().starts_with(withhold_) ? withheld : requests_)
        .push_back(std::move(request));
  }
  for (Reply& reply : output.replies) {
    Pending& pending = replies_.at(reply.call);
    EXPECT_FALSE(pending) << "a second reply";
    pending = std::move(reply);
  }
  for (const Notice& notice : output.notices) {
    notices_.push_back(std::string(notice.warning ? "warning: " : "") +
                       notice.message);
  }
  if (output.watch_from) watches.push_back(*output.watch_from);
  watching_ = output.watch_from || (watching_ && !output.stop_watch);
}

void MemberScene::Give(const Input& input) {
  Step(input);
  for (int round = 0;; ++round) {
    CHECK(round < 100'000);
    if (!requests_.empty()) {
      const Request request = requests_.front();
      requests_.pop_front();
      Step(Response{request.id, server.Apply(request)});
    } else if (watching_ && watch_delivers && !server.events.empty()) {
      const Event event = server.events.front();
      server.events.pop_front();
      Step(event);
    } else {
      return;
    }
  }
}

const MemberScene::Pending& MemberScene::Submit(Call call) {
  call.id = replies_.size() + 1;
  const Pending& pending = replies_[call.id];
  Give(call);
  return pending;
}

const MemberScene::Pending& MemberScene::Lock(const std::string& grant,
                                              const std::string& key,
                                              Duration wait,
                                              Duration hold_at_least) {
  Call call = CallOf(Call::Verb::kLock, grant, wait);
  call.key = key;
  call.hold.at_least = hold_at_least;
  return Submit(call);
}

const MemberScene::Pending& MemberScene::Join(const std::string& grant,
                                              std::int32_t shards,
                                              Duration wait) {
  Call call = CallOf(Call::Verb::kJoin, grant, wait);
  call.shards = shards;
  return Submit(call);
}

const MemberScene::Pending& MemberScene::Query(const std::string& grant,
                                               Duration wait) {
  return Submit(CallOf(Call::Verb::kQuery, grant, wait));
}

const MemberScene::Pending& MemberScene::QueryShards(const std::string& grant,
                                                     Duration wait) {
  return Submit(CallOf(Call::Verb::kShards, grant, wait));
}

const MemberScene::Pending& MemberScene::Unlock(const std::string& grant,
                                                int code) {
  Call call = CallOf(Call::Verb::kUnlock, grant, 0s);
  call.code = code;
  call.ends_hold = code != 0;
  return Submit(call);
}

void MemberScene::Put(Object object) {
  server.Store(std::move(object));
  Give(Tick{});
}

void MemberScene::Erase(const std::string& name) {
  server.Erase(name);
  Give(Tick{});
}

void MemberScene::AddMember(const std::string& identity) {
  alive_.insert(identity);
  Object lease = LeaseOf("g.member." + identity, identity);
  lease.renewed = now.wall;
  Put(lease);
}

void MemberScene::Renew() {
  until_renewal_ = kRenewEvery;
  for (const std::string& other : alive_) {
    server.Store(LeaseOf("g.member." + other, other));
  }
  if (renews) {
    server.Store(LeaseOf("g.member.me", "me"));
    membership.grounds.term = TermSnapshot{term_, now, 10s, 14'850ms, false};
    membership.version = server.version;
  }
  Give(Tick{});
}

void MemberScene::BeginNewTerm() {
  ++term_;
  renews = true;
  Renew();
}

void MemberScene::Advance(Duration most) {
  const Duration due = member.NextDeadline() - since_step_;
  CHECK(due > 0s);
  const Duration by = std::min({most, due, until_renewal_});
  now.instant = Later(now.instant, by);
  // Computed anew, because rounding each step would add up to a drift.
  now.wall = WallTime{
      std::chrono::floor<std::chrono::microseconds>(now.instant.boot - 1h) +
      500'000h};
  until_renewal_ -= by;
  since_step_ += by;
  if (until_renewal_ == 0s) return Renew();
  if (by == due) Give(Tick{});
}

void MemberScene::Pass(Duration length) {
  const Duration end = now.instant.boot + length;
  while (now.instant.boot < end) Advance(end - now.instant.boot);
}

Duration MemberScene::RunUntilSent(const std::string& request) {
  const Duration began = now.instant.boot;
  sent_.clear();
  while (std::ranges::count(sent_, request) == 0) {
    if (now.instant.boot - began > 1min) return kForever;
    Advance(kForever);
  }
  return now.instant.boot - began;
}

Request MemberScene::TakeWithheld() {
  CHECK(!withheld.empty());
  withhold_ = "none";
  Request request = withheld.front();
  withheld.pop_front();
  return request;
}

void MemberScene::Serve() {
  const Request request = TakeWithheld();
  Give(Response{request.id, server.Apply(request)});
}

void MemberScene::Fail(ErrorCode code, Duration retry_after) {
  Give(Response{TakeWithheld().id,
                std::unexpected(StoreError{code, "it failed", retry_after})});
}

}  // namespace tenure::group
