#include "sidecar/core/group/member.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "sidecar/core/group/grants/grants.h"
#include "sidecar/core/group/jobs/jobs.h"
#include "sidecar/core/group/locks/locks.h"
#include "sidecar/core/group/ownership/expiry.h"
#include "sidecar/core/group/ownership/ownership.h"
#include "sidecar/core/group/records.h"
#include "sidecar/core/group/runs/runs.h"
#include "sidecar/core/group/shards/shards.h"
#include "sidecar/core/group/view.h"
#include "sidecar/core/group/view_feed.h"

namespace tenure::group {
namespace {

constexpr std::size_t kMaxListed = 1000;

}  // namespace

class Member::State {
 public:
  explicit State(Options options) : context_(std::move(options)) {
    context_.Wake(Topic::kFeed);
  }

  Output Step(const Moment& now, const Membership& membership,
              const Input& input) {
    if (std::exchange(started_, true)) {
      context_.now += ShortestElapsed(context_.moment.instant, now.instant);
    }
    context_.moment = now;
    Follow(membership);
    std::visit([this](const auto& one) { On(one); }, input);
    if (ownership_.TakeRollback()) OnRollback();
    RunDueTasks();
    context_.stats.longest_wait = grants_.LongestWait();
    context_.stats.awaited_run_leases = view_.AwaitedRunLeases();
    context_.out.requests = context_.outbox.TakeRequests();
    return std::exchange(context_.out, {});
  }

  Duration NextDeadline() const {
    const Time next = std::min({context_.agenda.Next(), context_.outbox.Next(),
                                ownership_.next_deadline()});
    const CertaintyAnswer& certainty = context_.certainty();
    Duration wait = next == kNever ? next : AtLeastZero(next - context_.now);
    // Time alone makes the member uncertain, and then ends its term.
    for (const Duration left :
         {certainty.until_renew_by, certainty.until_valid_until}) {
      if (left > Duration{0}) wait = std::min(wait, left);
    }
    return wait;
  }

  bool Drained() const {
    return context_.draining && grants_.empty() && records_.Settled() &&
           jobs_.Settled() && expiry_.Drained();
  }

  const Stats& stats() const { return context_.stats; }

  std::uint64_t highest_version() const { return context_.highest_version; }

  std::string NotListed() const {
    if (view_.last_complete_list() > 0) return "";
    return feed_.error() ? feed_.error()->message : "it is being listed";
  }

 private:
  void Follow(const Membership& membership) {
    const auto summary = [this] {
      return std::tuple(context_.term(), context_.certainty().certainty,
                        context_.membership().refused);
    };
    const auto before = summary();
    if (membership.version != context_.membership().version) {
      context_.Wake(Topic::kFeed);
    }
    const bool overdue = ownership_.OnMembership(membership);
    if (ownership_.TakeRollback()) OnRollback();
    context_.stats.in_term = context_.term() != 0;
    // Removing dead members may be the only way to get room in a full quota.
    expiry_.SetCutOff(context_.certainty().certainty != Certainty::kHeld &&
                      !IsFullQuota(membership.problem));
    if (overdue || summary() != before) grants_.Review();
  }

  // S21. The watch stays silent after a rollback.
  void OnRollback() {
    context_.out.notices.push_back(
        {true, "The datastore was rolled back", "",
         "the API server has shown an older resource version than before"});
    view_.SetFresh(false);
    feed_.ListAgain();
    grants_.LoseRecords("the datastore was rolled back");
  }

  void On(const Tick&) {}
  void On(const Event& event) { feed_.On(event); }

  void On(const Drain&) {
    context_.draining = true;
    expiry_.Drain();
    grants_.OnShutdown();
    view_.jobs().WakeAll();
  }

  void On(const Call& call) {
    switch (call.verb) {
      case Call::Verb::kLock:
        return call.run.empty() ? locks_.Acquire(call) : runs_.Acquire(call);
      case Call::Verb::kJoin:
        return shards_.Join(call);
      case Call::Verb::kSchedule:
        return jobs_.Declare(call);
      case Call::Verb::kQuery:
      case Call::Verb::kShards:
        return grants_.Query(call);
      case Call::Verb::kUnlock:
        jobs_.Cancel(call);
        locks_.holds().OnUnlock(call);
        return grants_.Unlock(call);
      case Call::Verb::kHold:
        return locks_.ChangeHold(call);
      case Call::Verb::kResult:
        return shards_.OnResult(call);
      case Call::Verb::kList:
        return List(call);
    }
  }

  void On(const Response& response) {
    const auto sent = context_.outbox.Answered(response.id);
    if (!sent) return;
    const auto& [task, request] = *sent;
    if (!response.result) {
      context_.outbox.Pause(context_.now, response.result.error().retry_after);
    }
    if (task.topic == Topic::kJob) return jobs_.On(task.key, request, response);
    if (task.topic == Topic::kRunLease) return runs_.On(request, response);
    if (task.topic == Topic::kRecord) return records_.On(request, response);
    if (task.topic == Topic::kPeer) return expiry_.On(request, response);
    if (feed_.On(response) || !response.result) {
      context_.Wake(Topic::kShards);
      grants_.Review();
    }
  }

  void List(const Call& call) {
    Reply& reply = context_.out.replies.emplace_back();
    reply.call = call.id;
    for (const auto& [name, entry] :
         view_.Under(context_.options.group + ".")) {
      if (reply.records.size() == kMaxListed) break;
      if (entry.deleted) continue;
      reply.records.push_back(
          {context_.names.KindOf(name), entry.key,
           entry.owner == nullptr ? "" : entry.owner->identity,
           context_.GenerationOf(entry.version), entry.acquired});
    }
  }

  void RunDueTasks() {
    for (;;) {
      // Those that have waited for room go before those that ask for it now.
      std::optional<Task> task = context_.outbox.TakeAdmitted(context_.now);
      if (!task) task = context_.agenda.TakeDue(context_.now);
      if (task) {
        Run(*task);
      } else if (std::exchange(fresh_, view_.fresh()) != view_.fresh()) {
        grants_.Review();  // without a fresh view, waiters ask the API server
      } else {
        return;
      }
    }
  }

  void Run(const Task& task) {
    switch (task.topic) {
      case Topic::kJob:
        return jobs_.Advance(task.key);
      case Topic::kRecord:
        return records_.Advance(task.key);
      case Topic::kRun:
        return runs_.Follow(task.key);
      case Topic::kRunLease:
        return runs_.Advance(task.key);
      case Topic::kGrant:
        return grants_.Advance(task.key);
      case Topic::kPeer:
        return expiry_.Advance(task.key);
      case Topic::kShards:
        return shards_.Advance();
      case Topic::kFeed:
        return feed_.Advance();
    }
  }

  Context context_;
  View view_{&context_};
  ViewFeed feed_{&context_, &view_};
  Expiry expiry_{&context_, &view_};
  Ownership ownership_{&context_, &view_};
  Grants grants_{&context_, &view_, &feed_, &ownership_};
  Locks locks_{&grants_};
  Records records_{&view_, &feed_, &grants_, &locks_, &expiry_};
  WarningLimit write_limit_warnings_;
  Runs runs_{&grants_, &locks_, &write_limit_warnings_};
  Jobs jobs_{&view_, &grants_, &locks_, &write_limit_warnings_};
  Shards shards_{&context_, &view_, &feed_, &grants_, &records_};
  bool started_ = false;
  bool fresh_ = false;  // the view, as the grants last saw it
};

Member::Member(Options options)
    : state_(std::make_unique<State>(std::move(options))) {}
Member::~Member() = default;

Output Member::Step(const Moment& now, const Membership& membership,
                    const Input& input) {
  return state_->Step(now, membership, input);
}
Duration Member::NextDeadline() const { return state_->NextDeadline(); }
bool Member::Drained() const { return state_->Drained(); }
const Stats& Member::stats() const { return state_->stats(); }
std::uint64_t Member::highest_version() const {
  return state_->highest_version();
}
std::string Member::NotListed() const { return state_->NotListed(); }

}  // namespace tenure::group
