#include "sidecar/daemon/server/term_grants.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/text.h"

namespace tenure::server {
namespace {

using Kind = ControlRequest::Kind;
using std::chrono::milliseconds;

// On each listener. An unbound grant has no connection that would limit it.
constexpr int kMaxGrants = 1024;

// The reply to a client that reports the success of a run.
GrantReply ReplyToSuccess(const std::string& run,
                          const work::Outcome& outcome) {
  if (outcome.kind == work::Outcome::Kind::kSucceeded) return RunRecorded();
  if (outcome.kind == work::Outcome::Kind::kRepeated) {
    return GrantError(409, "repeated",
                      "run " + run + " was done twice: " + outcome.detail +
                          " has also completed it");
  }
  if (outcome.kind != work::Outcome::Kind::kUnrecorded) return GrantLost();
  return GrantError(503, "unrecorded",
                    "run " + run + " succeeded, but was not recorded (" +
                        outcome.detail + "); it may run again");
}

}  // namespace

struct TermGrants::View {
  std::size_t index = 0;
  std::shared_ptr<const AuthoritySnapshot> snapshot;
  Certainty certainty = Certainty::kUncertain;
  work::LeaseView lease;

  // A waiting query is answered when this changes.
  auto Version() const {
    return std::tuple(certainty, snapshot->renewals, lease.closing);
  }
};

struct TermGrants::Grant {
  struct Query {
    Deadline until;
    decltype(View().Version()) version;
    Done done;
  };

  Grant(const work::ClientOptions& options, const Instant& now,
        http::Server* server)
      : timer(server),
        state(options, now),
        has_timeout(options.wait != Duration::max() && !options.repeats) {}

  http::Timer timer;
  work::ClientGrant state;
  bool has_timeout;
  WorkRun run;  // `by` is the grant's id.
  Surface surface = Surface::kStatusUnix;
  std::size_t lease = 0;
  bool any_slot = false;
  Done acquired;
  Done unlocked;
  std::vector<Query> queries;
  bool reports_success = false;  // The client unlocked a run with the code 0.
  bool keep_lease = false;
  std::optional<std::size_t> demand;  // It is declared for this lease.
  std::string loop_error;

  work::Phase phase() const { return state.attempt().phase(); }

  ControlRequest Request(Kind kind, std::int64_t generation = 0) const {
    return {.kind = kind,
            .lease = lease,
            .generation = generation,
            .run = run,
            .failed = state.exit_code() != 0,
            .code = state.exit_code(),
            .keep_lease = keep_lease,
            .had_timeout = has_timeout};
  }
};

TermGrants::TermGrants(http::Server* server, SnapshotBoard* board,
                       ReplyComposer* composer, LoopCalls* calls)
    : server_(server),
      board_(board),
      composer_(composer),
      calls_(calls),
      post_(server->poster()),
      idle_waits_(board->leases().size()) {}

TermGrants::~TermGrants() = default;

std::function<void()> TermGrants::Waker() {
  return [this, wake = wake_, post = post_] {
    if (!wake->wanted || wake->posted.exchange(true)) return;
    post([this] {
      wake_->posted = false;
      AdvanceAll();
    });
  };
}

void TermGrants::Acquire(const std::string& id, const Call& call, Done done) {
  if (std::ranges::count_if(grants_, [&call](const auto& one) {
        return one.second->surface == call.surface;
      }) >= kMaxGrants) {
    return Reply(
        &done,
        GrantError(
            503, "limit",
            "this socket has " + std::to_string(kMaxGrants) +
                " terms and runs that are open or wait, which is the limit"));
  }
  const LocalServerOptions& options = composer_->options();
  const work::ClientOptions client{
      call.grant.run,   call.grant.wait,           call.grant.bind,
      call.grant.lapse, options.hand_over_timeout, call.repeats};
  Grant& grant = *(grants_[id] = std::make_unique<Grant>(
                       client, composer_->now().instant, server_));
  grant.run = {call.grant.run, id};
  grant.surface = call.surface;
  grant.lease = call.lease.value_or(0);
  grant.any_slot = !call.lease;
  grant.acquired = std::move(done);
  wake_->wanted = true;
  Advance(&grant);
}

void TermGrants::Query(const std::string& id, Duration wait, Done done) {
  const auto found = grants_.find(id);
  if (found == grants_.end()) return Reply(&done, GrantLost());
  Grant* const grant = found->second.get();
  const View view = ViewOf(*grant);
  if (grant->state.OnQuery(view.lease)) wait = Duration{0};
  grant->queries.push_back(
      {{view.lease.now, wait}, view.Version(), std::move(done)});
  Advance(grant);
}

void TermGrants::Unlock(const std::string& id, int code, bool release,
                        Done done) {
  const auto found = grants_.find(id);
  Grant* const grant = found == grants_.end() ? nullptr : found->second.get();
  const bool reports_success = code == 0 && id.starts_with(kRunPrefix);
  if (grant != nullptr && reports_success && grant->reports_success &&
      !grant->unlocked) {
    grant->state.RepeatUnlock(composer_->now().instant);
    grant->unlocked = std::move(done);
    return Advance(grant);
  }
  if (grant == nullptr || grant->state.ended()) {
    return Reply(&done, reports_success ? GrantLost() : GrantReply{});
  }
  if (grant->phase() == work::Phase::kRunning && !grant->state.is_run()) {
    failed_lease_ = grant->lease;
    grant->keep_lease = failures_.OnTermEnded(code) && !release &&
                        !composer_->options().take_turns;
  }
  grant->state.Unlock(ViewOf(*grant).lease, code);
  grant->reports_success = reports_success;
  grant->unlocked = std::move(done);
  Reply(&grant->acquired, GrantLost());
  Advance(grant);
}

void TermGrants::Abandon(const std::string& id, bool /*told*/) {
  Unlock(id, work::kCallerGone, true, nullptr);
}

TermGrants::View TermGrants::ViewOf(const Grant& grant) const {
  View view;
  const bool chooses = grant.any_slot && !grant.state.attempt().registered();
  view.index = chooses ? composer_->Slot().value_or(0) : grant.lease;
  view.snapshot = board_->Read(view.index);
  const Moment now = composer_->now();
  view.certainty = CertaintyAt(*view.snapshot, now).certainty;
  view.lease = work::ViewOf(*view.snapshot, now);
  view.lease.slot = composer_->options().lease_set == LeaseSetPolicy::kAny;
  return view;
}

void TermGrants::AdvanceAll() {
  for (auto next = grants_.begin(); next != grants_.end();) {
    Advance((next++)->second.get());
  }
  FollowFailures();
}

// Grants affect each other only through the board, so a request or a timer
// concerns one of them.
void TermGrants::Advance(Grant* grant) {
  const Duration next = Step(grant);
  if (grant->phase() == work::Phase::kFinished) {
    grants_.erase(grants_.find(grant->run.by));
    return FollowFailures();
  }
  if (next == Duration::max()) return grant->timer.Cancel();
  grant->timer.Start(std::max<Duration>(next, milliseconds(1)),
                     [this, grant] { Advance(grant); });
}

void TermGrants::FollowFailures() {
  failures_.OnLease(!board_->Read(failed_lease_)->wanted_by.empty());
  wake_->wanted = !grants_.empty() || failures_.any();
}

// It needs no timer, because each renewal of the holder changes the board.
void TermGrants::ReportIdleHolders(const Grant& waiting, const Instant& now) {
  const auto& report = composer_->options().on_idle_holder;
  if (!report || waiting.state.is_run()) return;
  for (std::size_t lease = 0; lease < idle_waits_.size(); ++lease) {
    if (!waiting.any_slot && lease != waiting.lease) continue;
    const auto snapshot = board_->Read(lease);
    if (idle_waits_[lease].OnWaiting(*snapshot, now)) {
      report(board_->leases()[lease], snapshot->holder);
    }
  }
}

Duration TermGrants::Step(Grant* grant) {
  const View view = ViewOf(*grant);
  const Instant& now = view.lease.now;
  work::ClientGrant& state = grant->state;
  const work::Command command = state.Step(view.lease);
  if (command.kind == work::Command::Kind::kRegister) grant->lease = view.index;
  if (command.kind == work::Command::Kind::kStart) {
    Reply(&grant->acquired, GiveTime(grant, view));
  } else if (state.ended() && grant->acquired) {
    Reply(&grant->acquired, NotStarted(*grant, view));
  }
  UpdateDemand(grant);
  Send(grant, command);
  if (state.TakeKeepAlive(now)) calls_->Tell(grant->Request(Kind::kKeep));
  if (state.TakeUrgency(view.lease))
    calls_->Tell(grant->Request(Kind::kUrgent));
  if (!state.ended() && !state.attempt().registered()) {
    ReportIdleHolders(*grant, now);
  }
  const Duration next_query = AnswerQueries(grant, view);
  if (const auto outcome = state.UnlockOutcome(now)) {
    GrantReply reply;
    if (grant->reports_success) reply = ReplyToSuccess(grant->run.id, *outcome);
    if (grant->phase() == work::Phase::kRecording)
      reply.more = R"("recording":true)";
    Reply(&grant->unlocked, std::move(reply));
  }
  return std::min(next_query, state.NextDeadline(now));
}

// A grant does not finish, and so is not erased, while a command is pending.
void TermGrants::Send(Grant* grant, const work::Command& command) {
  const bool run = grant->state.is_run();
  Kind kind = Kind::kRun;
  if (command.kind == work::Command::Kind::kRegister) {
    kind = run ? Kind::kWork : Kind::kOpenTerm;
  } else if (command.kind == work::Command::Kind::kUnregister) {
    kind = run ? Kind::kDone : Kind::kCloseTerm;
  } else if (command.kind != work::Command::Kind::kRecord) {
    return;
  }
  const auto on_reply = [this, grant, kind,
                         command](const ControlReply& reply) {
    if (reply.error) {
      grant->loop_error = reply.error->message;
      // The loop may still open the term. LoopCalls does the same for work.
      if (reply.error->code == ErrorCode::kDeadlineExceeded &&
          kind == Kind::kOpenTerm) {
        calls_->Tell(grant->Request(Kind::kCloseTerm, command.generation));
      }
    }
    grant->state.OnReply(
        composer_->now().instant,
        reply.error ? work::Reply::kTryAgain : work::Reply::kAccepted);
    Advance(grant);
  };
  calls_->Start(grant->Request(kind, command.generation), on_reply);
}

GrantReply TermGrants::NotStarted(const Grant& grant, const View& view) {
  const work::Outcome& outcome = grant.state.attempt().outcome();
  if (outcome.kind == work::Outcome::Kind::kAlreadyDone) {
    return RunIsDone(grant.run.id, "");
  }
  if (outcome.kind == work::Outcome::Kind::kMaybeDone) {
    return GrantError(400, "",
                      outcome.detail + "; to run it anyway, use another id");
  }
  if (outcome.kind == work::Outcome::Kind::kUnsupported) {
    return GrantError(400, "", "a run " + outcome.detail);
  }
  return TimedOut(grant, view);
}

GrantReply TermGrants::TimedOut(const Grant& grant, const View& view) {
  switch (work::ObstacleTo({grant.run.id}, view.lease)) {
    case work::Obstacle::kRenewalsFail:
      return GrantError(503, "uncertain", work::RenewalsFailText(view.lease));
    case work::Obstacle::kUnderWay:
      return GrantError(409, "busy", "run " + grant.run.id + " is under way");
    case work::Obstacle::kNone:
    case work::Obstacle::kClosing:
      return GrantError(409, "standby",
                        grant.loop_error.empty()
                            ? "the lease is being paused or handed over"
                            : grant.loop_error);
    case work::Obstacle::kNotHeld:
      break;
  }
  // The same as a poll of /v1/generation. A try also counts as one.
  Call poll;
  poll.route = Route::kGeneration;
  poll.lease = view.index;
  poll.application = !grant.demand;
  poll.validity = Duration{0};
  http::Reply text;
  composer_->Compose(poll, nullptr, &text);
  if (poll.application) calls_->Tell({Kind::kAsked, view.index});
  const char* const state = CertaintyName(view.certainty);
  return GrantError(
      view.certainty == Certainty::kStandby ? 409 : 503, state,
      text.status == 200 ? state : std::string(Trimmed(text.body)));
}

Duration TermGrants::AnswerQueries(Grant* grant, const View& view) {
  const Instant& now = view.lease.now;
  Duration next = Duration::max();
  for (Grant::Query& query : grant->queries) {
    if (!grant->state.Lasts(view.lease)) {
      Reply(&query.done, GrantLost());
    } else if (query.until.Passed(now) || query.version != view.Version() ||
               !view.lease.held()) {
      Reply(&query.done, GiveTime(grant, view));
    } else {
      next = std::min({next, query.until.Remaining(now), view.lease.held_for});
    }
  }
  std::erase_if(grant->queries,
                [](const Grant::Query& query) { return !query.done; });
  return next;
}

GrantReply TermGrants::GiveTime(Grant* grant, const View& view) const {
  GrantReply reply;
  reply.generation = grant->state.attempt().generation();
  reply.holder = view.snapshot->identity;
  // The name of a Lease needs no escaping.
  reply.more = R"("lease":")" + board_->leases()[grant->lease] + '"';
  reply.draining = grant->state.draining();
  reply.grounds = *view.snapshot;
  reply.validity = grant->state.Promise(view.lease);
  return reply;
}

void TermGrants::UpdateDemand(Grant* grant) {
  const bool declared = grant->state.has_demand();
  if (declared == grant->demand.has_value()) return;
  const std::size_t lease = grant->demand.value_or(grant->lease);
  grant->demand = declared ? std::optional(lease) : std::nullopt;
  if (grant->state.is_run()) {  // a job, whose demand is that of an exec
    return calls_->Tell(grant->Request(declared ? Kind::kKeep : Kind::kLeft));
  }
  board_->Follow(lease, declared);
  calls_->Tell({Kind::kAsked, lease});
}

void TermGrants::Reply(Done* done, GrantReply reply) {
  if (!*done) return;
  post_([done = std::exchange(*done, nullptr), reply = std::move(reply)] {
    done(reply);
  });
}

}  // namespace tenure::server
