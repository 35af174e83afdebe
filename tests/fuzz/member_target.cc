// Bytes to inputs of a group member: an API server and a watch that may say
// anything that their decoders pass on, callers, and clocks that jump.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <expected>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/core/authority/kernel/generation.h"
#include "tests/fuzz/bytes.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/member_oracle.h"
#include "tests/fuzz/targets.h"
#include "tests/passing_time.h"
#include "tests/unit/group/stored_leases.h"

namespace tenure::fuzz {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kMostMemberMoves = 200;

group::Options MemberOptions(Bytes* bytes) {
  const unsigned choice = bytes->Next();
  group::Options options;
  options.group = "g";
  options.identity = "me";
  options.hash = [](std::string_view text) { return std::string(text); };
  options.entropy = {choice, 1};
  options.lease_duration_seconds = (choice & 1U) != 0 ? 3 : 15;
  options.lock_rate = (choice & 2U) != 0 ? 1 : 0;
  if ((choice & 4U) != 0) options.generation_offset = kMaxGeneration - 120;
  if ((choice & 8U) != 0) options.rebalance_delay = seconds(0);
  if ((choice & 16U) != 0) options.drain_timeout = seconds(1);
  return options;
}

class MemberRun {
 public:
  explicit MemberRun(Bytes* bytes)
      : bytes_(*bytes), options_(MemberOptions(bytes)), oracle_(options_) {
    now_.wall = WallTime{std::chrono::microseconds{1'800'000'000'000'000}};
  }

  void Run() {
    Renew();
    for (int move = 0; move < kMostMemberMoves && !bytes_.empty(); ++move) {
      Move();
    }
    Finish();
  }

 private:
  void Move() {
    switch (bytes_.Next() % 16) {
      case 0:
        return Settle();
      case 1:
        return Respond(false);
      case 2:
        return Respond(true);
      case 3:
        return Deliver();
      case 4:
        return InventEvent();
      case 5:
        return server_.Store(AnyObject());
      case 6:
        return server_.Erase(AnyObject().name);
      case 7:
        return Acquire(group::Call::Verb::kLock);
      case 8:
        return Acquire(group::Call::Verb::kJoin);
      case 9:
        return UseGrant();
      case 10:
        return Renew();
      case 11:
        return ChangeMembership();
      case 12:
        return Pass(
            std::min<Duration>(oracle_.member().NextDeadline(), seconds(20)));
      case 13:
        return JumpClocks();
      case 14:
        return RunCalmly(1 + bytes_.Next() % 20);
      default:
        return Rare();
    }
  }

  void Give(const group::Input& input) {
    group::Output output = oracle_.Step(now_, membership_, input);
    for (group::Request& request : output.requests) {
      requests_.push_back(std::move(request));
    }
    for (const group::Reply& reply : output.replies) {
      for (const group::GrantFacts& shard : reply.shards) {
        if (std::ranges::count(grants_, shard.grant) == 0) {
          grants_.push_back(shard.grant);
        }
      }
    }
  }

  void Pass(Duration by) {
    PassTime(&now_, by);
    Give(Tick{});
  }

  // No step is made, so the next input finds the time changed.
  void JumpClocks() {
    const Duration by = bytes_.Pick(std::array<Duration, 6>{
        milliseconds(10), milliseconds(600), seconds(2), seconds(11),
        seconds(16), std::chrono::hours(30)});
    const unsigned clocks = bytes_.Next();
    const auto wall = std::chrono::duration_cast<std::chrono::microseconds>(by);
    if ((clocks & 1U) == 0) now_.instant.boot += by;
    if ((clocks & 2U) == 0) now_.instant.raw += by;
    if ((clocks & 4U) == 0) now_.wall.since_epoch += wall;
    if ((clocks & 8U) != 0) now_.wall.since_epoch -= 2 * wall;
  }

  // An ended term stays ended (S6), so a late renewal begins a new one.
  void Renew() {
    if (CertaintyAt(membership_.grounds, now_).until_valid_until ==
        Duration{0}) {
      ++term_;
    }
    const Duration duration = seconds(options_.lease_duration_seconds);
    server_.Store(NewObject("g.member.me", "me"));
    membership_.problem.clear();
    membership_.refused = membership_.versions_too_dense = false;
    membership_.grounds.term =
        TermSnapshot{term_, now_, duration * 2 / 3, duration * 99 / 100, false};
    membership_.version = server_.version;
    Give(Tick{});
  }

  void ChangeMembership() {
    const unsigned choice = bytes_.Next();
    if ((choice & 1U) != 0) membership_.grounds.term.reset();
    if (membership_.grounds.term) {
      membership_.grounds.term->clock_doubt = (choice & 2U) != 0;
    }
    membership_.problem = (choice & 4U) != 0 ? "no term" : "";
    membership_.refused = (choice & 8U) != 0;
    membership_.versions_too_dense = (choice & 16U) != 0;
    if ((choice & 32U) != 0) membership_.version /= 2;
    if ((choice & 64U) != 0) ++membership_.rollbacks;
  }

  void Submit(group::Call call) {
    call.id = ++last_call_;
    Give(call);
  }

  void Acquire(group::Call::Verb verb) {
    const unsigned choice = bytes_.Next();
    group::Call call;
    call.verb = verb;
    call.grant = grants_.emplace_back("lock-" + std::to_string(last_call_));
    call.wait = std::array<Duration, 4>{seconds(0), seconds(1), seconds(30),
                                        Duration::max()}[choice % 4];
    if (verb == group::Call::Verb::kJoin) {
      call.shards = std::array{2, 3, 1, 20}[choice / 4 % 4];
    } else {
      call.key = (choice & 4U) != 0 ? "b" : "a";
      if ((choice & 8U) != 0) call.key = call.grant;
      if ((choice & 128U) != 0) {
        call.run = (choice & 16U) != 0 ? "r1" : "r2";
        call.bound = (choice & 32U) != 0;
        if (call.bound) {
          call.lapse = group::Lapse::kNo;
          keepers_.push_back(call.grant);
        }
      } else {
        if ((choice & 16U) != 0) call.hold.at_least = seconds(20);
        if ((choice & 32U) != 0) call.hold.at_most = seconds(40);
        call.hold.needs_success = (choice & 64U) != 0;
      }
    }
    Submit(std::move(call));
  }

  void UseGrant() {
    using Verb = group::Call::Verb;
    const unsigned choice = bytes_.Next();
    group::Call call;
    call.verb = std::array{Verb::kQuery, Verb::kShards, Verb::kUnlock,
                           Verb::kList}[choice % 4];
    call.grant = grants_[grants_.size() - 1 - bytes_.Next() % grants_.size()];
    if ((choice & 4U) != 0) call.wait = seconds(2);
    call.caller_gone = (choice & 8U) != 0;
    call.ends_hold = (choice & 16U) != 0;
    call.code = call.ends_hold ? 1 : 0;
    if ((choice & 32U) != 0) {
      call.verb = (choice & 1U) != 0 ? Verb::kHold : Verb::kResult;
      call.hold.at_most = call.wait;
    }
    Submit(std::move(call));
  }

  void Rare() {
    const unsigned choice = bytes_.Next() % 4;
    if (choice == 0) Give(Drain{});
    if (choice == 1) Give(group::Response{0, group::Found{}});
    if (choice == 2) server_.events.clear();
    if (choice == 3)
      server_.version |= std::uint64_t{1} << (52 + bytes_.Next() % 12);
  }

  group::Object NewObject(std::string name, std::string holder) const {
    group::Object object;
    object.name = std::move(name);
    object.holder = std::move(holder);
    object.seconds = options_.lease_duration_seconds;
    return object;
  }

  group::Object AnyObject() {
    group::Object object =
        NewObject(bytes_.Pick(std::array{
                      "g.lock.a",   "g.member.x",  "g.worker.x",  "g.shard.0",
                      "g.wait.a.x", "g.lock.b",    "g.member.y",  "g.worker.me",
                      "g.shard.1",  "g.wait.a.me", "g.member.me", "g.worker.y",
                      "g.shard.-1", "g.shard.7",   "g.shard.x",   "g.wait..",
                      "g.lock.a.b", "g.lock.",     "g.other.a",   "h.lock.a"}),
                  "x");
    object.shards = 2;
    Alter(&object);
    return object;
  }

  void Alter(group::Object* object) {
    const unsigned choice = bytes_.Next();
    if ((choice & 1U) != 0) {
      object->holder = bytes_.Pick(std::array{"me", "y", "", "x"});
    }
    if ((choice & 2U) != 0) {
      object->seconds = bytes_.Pick(
          std::array{30, 1, 0, std::numeric_limits<std::int32_t>::max()});
    }
    if ((choice & 4U) != 0) object->shards = bytes_.Pick(std::array{3, 0, -1});
    if ((choice & 8U) != 0) object->mark = "another";
    if ((choice & 16U) != 0) {
      const std::chrono::microseconds ages = std::chrono::years(2000);
      object->keep_until =
          WallTime{now_.wall.since_epoch +
                   bytes_.Pick(std::array<std::chrono::microseconds, 3>{
                       seconds(30), ages, -ages})};
    }
    if ((choice & 32U) != 0) {
      const unsigned more = bytes_.Next();
      if ((more & 1U) != 0)
        object->ended = object->keep_until.value_or(now_.wall);
      if ((more & 2U) != 0)
        object->renewed = object->keep_until.value_or(now_.wall);
      if ((more & 4U) != 0) object->failing = {0, 1, 30};
      if ((more & 8U) != 0) object->generation_offset = 7;
      object->terminating = (more & 16U) != 0;
      object->labelled = (more & 32U) == 0;
      object->runs_unreadable = (more & 64U) != 0;
    }
  }

  void Respond(bool wrongly) {
    if (requests_.empty()) return;
    std::swap(requests_.front(), requests_[bytes_.Next() % requests_.size()]);
    if (!wrongly) return ServeFirst();
    const group::Request request = requests_.front();
    requests_.pop_front();
    const unsigned choice = bytes_.Next();
    group::StoredLeases::Result result = std::unexpected(StoreError{});
    if ((choice & 1U) == 0) result = server_.Apply(request);
    if (result && (choice & 2U) != 0) {
      for (group::Object& object : result->objects) Alter(&object);
    } else {
      result = std::unexpected(StoreError{
          bytes_.Pick(std::array{ErrorCode::kOutcomeUnknown,
                                 ErrorCode::kNotFound, ErrorCode::kConflict,
                                 ErrorCode::kUnauthenticated,
                                 ErrorCode::kForbidden, ErrorCode::kThrottled,
                                 ErrorCode::kRefused, ErrorCode::kNotSent}),
          "failed", (choice & 4U) != 0 ? Duration::max() : Duration{0}});
    }
    Give(group::Response{request.id, std::move(result)});
  }

  void ServeFirst() {
    const group::Request request = requests_.front();
    requests_.pop_front();
    Give(group::Response{request.id, server_.Apply(request)});
  }

  void Deliver() {
    if (server_.events.empty()) return;
    const group::Event event = server_.events.front();
    server_.events.pop_front();
    Give(event);
  }

  void InventEvent() {
    group::Event event;
    event.kind = static_cast<WatchEvent::Kind>(bytes_.Next() % 7);
    event.object = AnyObject();
    event.object.uid = "invented";
    event.object.version = ++server_.version;
    const unsigned choice = bytes_.Next() % 4;
    if (choice == 1) event.object.version /= 2;
    if (choice == 2) event.object.version = UINT64_MAX;
    if (choice == 3) event.object.unreadable = "garbled";
    Give(event);
  }

  // Serves requests and delivers events, until none is left.
  void Settle() {
    for (int round = 0; round < 100; ++round) {
      if (!server_.events.empty()) {
        Deliver();
      } else if (!requests_.empty()) {
        ServeFirst();
      }
    }
  }

  void RunCalmly(unsigned for_seconds) {
    for (unsigned second = 0; second < for_seconds; ++second) {
      PassTime(&now_, seconds(1));
      Renew();
      Settle();
    }
  }

  // Whatever has happened, a member can shut down once the server works.
  void Finish() {
    Give(Drain{});
    // A run that keeps its key waits for its caller, and then for a term.
    for (const std::string& grant : keepers_) {
      group::Call unlock;
      unlock.verb = group::Call::Verb::kUnlock;
      unlock.grant = grant;
      Submit(std::move(unlock));
    }
    for (int round = 0; round < 40 && !oracle_.member().Drained(); ++round) {
      if (!keepers_.empty()) Renew();
      Settle();
      Pass(seconds(5));
    }
    Expect(oracle_.member().Drained(), "a member drains");
    Expect(oracle_.all_calls_answered(), "each call gets a reply");
    const group::Stats& stats = oracle_.member().stats();
    Expect(stats.locks_held + stats.locks_waiting + stats.shards_held == 0,
           "a drained member counts no grants");
  }

  Bytes& bytes_;
  const group::Options options_;
  MemberOracle oracle_;
  Moment now_;
  group::Membership membership_;
  std::int64_t term_ = 0;
  std::uint64_t last_call_ = 0;
  std::vector<std::string> grants_{"lock-unknown"};
  std::vector<std::string> keepers_;
  std::deque<group::Request> requests_;
  group::StoredLeases server_;
};

}  // namespace

void GroupMember(std::string_view bytes) {
  Bytes choices(bytes);
  MemberRun(&choices).Run();
}

}  // namespace tenure::fuzz
