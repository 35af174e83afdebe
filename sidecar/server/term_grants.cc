#include "sidecar/server/term_grants.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/authority/last_run.h"
#include "sidecar/authority/lease_record.h"
#include "sidecar/authority/run_id.h"
#include "sidecar/base/duration_text.h"
#include "sidecar/base/text.h"

namespace tenure::server {
namespace {

using Kind = ControlRequest::Kind;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kMaxGrants = 64;  // on each listener
// A program that keeps failing and retrying must not block healthy pods.
constexpr int kFailuresToGiveWay = 3;
// The most that a handover has to wait for a client that is frozen.
constexpr Duration kValidity = seconds(10);
constexpr Duration kRecordWithin = seconds(30);
constexpr Duration kRetry = milliseconds(50);
// Well below the shortest silence after which the core forgets work.
constexpr Duration kKeepEvery = milliseconds(500);

// The result for a run that must not start, if the Lease's records say so.
std::optional<GrantReply> RefuseRun(const std::string& run,
                                    const AuthoritySnapshot& snapshot) {
  if (run.empty()) return std::nullopt;
  if (WasDone(run, snapshot.runs)) return RunIsDone(run, "");
  const std::optional<std::string> mark = MarkAbove(run, snapshot.runs);
  if (!mark) return std::nullopt;
  return GrantError(400, "",
                    "run " + run +
                        " may be done already: an earlier release recorded "
                        "only its newest run, " +
                        *mark + "; to run it anyway, use another id");
}

// For a run that has succeeded here and is listed as done.
GrantReply ReplyToSuccess(const std::string& run,
                          const AuthoritySnapshot& snapshot) {
  const std::vector<FinishedRun> known = KnownRuns(snapshot.runs);
  const auto listed = std::ranges::find(known, run, &FinishedRun::id);
  if (listed == known.end() || listed->pod == PodOf(snapshot.identity)) {
    return RunRecorded();
  }
  return GrantError(409, "repeated",
                    "run " + run + " was done twice: " + listed->pod +
                        " has also completed it");
}

}  // namespace

struct TermGrants::View {
  std::size_t lease = 0;
  std::shared_ptr<const AuthoritySnapshot> snapshot;
  Moment now;
  CertaintyAnswer answer;

  bool held() const { return answer.certainty == Certainty::kHeld; }
  // The term may be uncertain, but it is not over.
  bool InTerm(std::int64_t generation) const {
    return answer.until_valid_until > Duration{0} &&
           snapshot->term->generation == generation;
  }
  // By another pod, an operator or the sidecar's own shutdown.
  bool IsWanted() const {
    return !snapshot->wanted_by.empty() || snapshot->clients_must_stop ||
           snapshot->draining;
  }
  // What a waiting query is answered for.
  auto News() const {
    return std::tuple(answer.certainty, snapshot->renewals,
                      snapshot->clients_must_stop);
  }
};

struct TermGrants::Grant {
  enum class State { kWaiting, kHeld, kRecording, kEnding, kGone };
  struct Query {
    Deadline until;
    decltype(View().News()) news;
    Done done;
  };

  WorkRun run;  // `by` is the grant's id; `id` is empty for a term
  Surface surface = Surface::kStatusUnix;
  std::size_t lease = 0;
  bool any_slot = false;
  bool bound = false;
  group::Lapse lapse = group::Lapse::kNo;  // although it is bound; see Hold
  State state = State::kWaiting;
  Deadline give_up;  // waiting or recording
  Done acquired;
  Done unlocked;
  GrantReply outcome;  // for `unlocked`
  int code = 0;
  bool keep_lease = false;  // the term was left normally
  std::vector<Query> queries;

  std::optional<std::size_t> demand;  // the lease for which it is declared
  std::int64_t generation = 0;
  bool registered = false;  // or may be
  bool asking = false;      // a request to the loop is under way
  Deadline retry;
  std::string refusal;            // the loop's last
  std::int64_t recorded_in = 0;   // the generation that has the run to record
  Deadline keep;                  // the core has to hear of a run by then
  Deadline promised;              // the last time that was given
  std::optional<Deadline> drain;  // it has to stop by then
  bool told_to_stop = false;

  bool is_run() const { return !run.id.empty(); }

  ControlRequest Request(Kind kind) const {
    return {.kind = kind,
            .lease = lease,
            .generation = kind == Kind::kRun ? recorded_in : generation,
            .run = run,
            .failed = code != 0,
            .code = code,
            .keep_lease = keep_lease};
  }
};

TermGrants::TermGrants(http::Server* server, SnapshotBoard* board,
                       ReplyComposer* composer, LoopCalls* calls)
    : board_(board),
      composer_(composer),
      calls_(calls),
      post_(server->poster()),
      timer_(server),
      idle_waits_(board->leases().size()) {}

TermGrants::~TermGrants() = default;

std::function<void()> TermGrants::Waker() {
  return [this, wake = wake_, post = post_] {
    if (!wake->wanted || wake->posted.exchange(true)) return;
    post([this] {
      wake_->posted = false;
      Advance();
    });
  };
}

void TermGrants::Acquire(const std::string& id, const Call& call, Done done) {
  const LocalServerOptions& options = composer_->options();
  const int most = std::clamp(options.max_connections / 4, 1, kMaxGrants);
  if (std::ranges::count_if(grants_, [&call](const auto& one) {
        return one.second->surface == call.surface;
      }) >= most) {
    return Reply(&done, GrantError(503, "limit",
                                   "expected at most " + std::to_string(most) +
                                       " waiting or open terms and runs here, "
                                       "found as many; try again later"));
  }
  if (!call.grant.run.empty() && options.lease_set == LeaseSetPolicy::kAny) {
    return Reply(&done, GrantError(400, "",
                                   "a run does not work with --slots, because "
                                   "each slot records runs of its own"));
  }
  Grant& grant = *(grants_[id] = std::make_unique<Grant>());
  grant.run = {call.grant.run, id};
  grant.surface = call.surface;
  grant.lease = call.lease.value_or(0);
  grant.any_slot = !call.lease;
  grant.bound = call.grant.bind;
  grant.lapse = call.grant.lapse;
  grant.give_up = {composer_->now().instant, call.grant.wait};
  grant.acquired = std::move(done);
  wake_->wanted = true;
  Advance();
}

void TermGrants::Query(const std::string& id, Duration wait, Done done) {
  const auto found = grants_.find(id);
  if (found == grants_.end()) return Reply(&done, GrantLost());
  Grant* const grant = found->second.get();
  const View view = ViewOf(*grant);
  if (grant->lapse == group::Lapse::kUntilQueried) {
    grant->lapse = group::Lapse::kNo;
  }
  // A caller that has not been told to stop yet learns that at once.
  const bool untold = view.snapshot->clients_must_stop && !grant->is_run() &&
                      !grant->told_to_stop;
  grant->queries.push_back({{view.now.instant, untold ? Duration{0} : wait},
                            view.News(),
                            std::move(done)});
  Advance();
}

void TermGrants::Unlock(const std::string& id, int code, bool release,
                        Done done) {
  const auto found = grants_.find(id);
  Grant* const grant = found == grants_.end() ? nullptr : found->second.get();
  if (grant == nullptr || grant->state >= Grant::State::kRecording) {
    const bool unrecorded = code == 0 && id.starts_with(kRunPrefix);
    return Reply(&done, unrecorded ? GrantLost() : GrantReply{});
  }
  const View view = ViewOf(*grant);
  const bool began = grant->state == Grant::State::kHeld;
  grant->state = Grant::State::kEnding;
  grant->code = began ? code : 0;
  if (began && !grant->is_run()) {
    failures_ = code == 0 ? 0 : std::min(failures_ + 1, kFailuresToGiveWay);
    failed_lease_ = grant->lease;
    grant->keep_lease = !release && !composer_->options().take_turns &&
                        code != kCallerGone && failures_ < kFailuresToGiveWay;
  }
  grant->unlocked = std::move(done);
  if (grant->is_run() && code == 0) {
    grant->outcome = GrantLost();
    if (began && view.InTerm(grant->generation)) {
      grant->state = Grant::State::kRecording;
      grant->give_up = {view.now.instant, kRecordWithin};
    }
  }
  Advance();
}

void TermGrants::Abandon(const std::string& id, bool /*told*/) {
  Unlock(id, kCallerGone, true, nullptr);
}

TermGrants::View TermGrants::ViewOf(const Grant& grant) const {
  View view;
  const bool chooses = grant.any_slot && !grant.registered;
  view.lease = chooses ? composer_->Slot().value_or(0) : grant.lease;
  view.snapshot = board_->Read(view.lease);
  view.now = composer_->now();
  view.answer = CertaintyAt(*view.snapshot, view.now);
  return view;
}

void TermGrants::Advance() {
  Duration next = Duration::max();
  for (const auto& [id, grant] : grants_) {
    next = std::min(next, Advance(grant.get()));
  }
  std::erase_if(grants_, [](const auto& one) {
    return one.second->state == Grant::State::kGone;
  });
  ForgetFailuresAfterWithdrawal();
  wake_->wanted = !grants_.empty() || failures_ > 0;
  if (next == Duration::max()) return timer_.Cancel();
  timer_.Start(std::max<Duration>(next, milliseconds(1)),
               [this] { Advance(); });
}

// A pod that stops waiting has tried for one tick. If it got the lease at a
// later failure, it would repeat that tick's work.
void TermGrants::ForgetFailuresAfterWithdrawal() {
  const bool wanted =
      failures_ > 0 && !board_->Read(failed_lease_)->wanted_by.empty();
  if (std::exchange(was_wanted_, wanted) && !wanted) failures_ = 0;
}

// It needs no timer, because each renewal of the holder changes the board.
void TermGrants::ReportIdleHolders(const Grant& waiting, const Instant& now) {
  const auto& report = composer_->options().on_idle_holder;
  if (!report || waiting.is_run()) return;
  for (std::size_t lease = 0; lease < idle_waits_.size(); ++lease) {
    if (!waiting.any_slot && lease != waiting.lease) continue;
    const auto snapshot = board_->Read(lease);
    if (idle_waits_[lease].OnWaiting(*snapshot, now)) {
      report(board_->leases()[lease], snapshot->holder);
    }
  }
}

Duration TermGrants::Advance(Grant* grant) {
  using State = Grant::State;
  const View view = ViewOf(*grant);
  const Duration pause = grant->retry.Remaining(view.now.instant);
  Duration next = pause > Duration{0} ? pause : Duration::max();
  const auto at = [&next](Duration due) { next = std::min(next, due); };
  if (grant->state == State::kWaiting && !grant->asking) at(Wait(grant, view));
  if (grant->state == State::kHeld) at(Hold(grant, view));
  if (grant->state == State::kRecording) at(Record(grant, view));
  at(AnswerQueries(grant, view));
  if (grant->state == State::kEnding && !grant->asking &&
      (pause == Duration{0} || !grant->registered)) {
    Unregister(grant);
  }
  return next;
}

Duration TermGrants::Wait(Grant* grant, const View& view) {
  const AuthoritySnapshot& snapshot = *view.snapshot;
  std::optional<GrantReply> result = RefuseRun(grant->run.id, snapshot);
  if (!result && grant->registered) {
    if (view.held() && view.answer.generation == grant->generation) {
      grant->state = Grant::State::kHeld;
      Reply(&grant->acquired, GiveTime(grant, view));
    } else {
      Unregister(grant);  // and then it waits again
    }
    return Duration::max();
  }
  // A run that starts while renewals fail is likely to be repeated.
  const bool possible =
      view.held() && !snapshot.clients_must_stop &&
      (!grant->is_run() || snapshot.server_error.empty()) &&
      std::ranges::count(snapshot.runs_under_way, grant->run.id) == 0;
  if (!result && possible && grant->retry.Passed(view.now.instant)) {
    Register(grant, view);
    return Duration::max();
  }
  if (!result && grant->give_up.Passed(view.now.instant)) {
    result = NotAcquired(*grant, view);
  }
  if (result) {
    grant->state = Grant::State::kEnding;
    Reply(&grant->acquired, *std::move(result));
    return Duration::max();
  }
  DeclareDemand(grant, true);
  ReportIdleHolders(*grant, view.now.instant);
  return std::min(KeepWorkAlive(grant, view),
                  grant->give_up.after == Duration::max()
                      ? Duration::max()
                      : grant->give_up.Remaining(view.now.instant));
}

GrantReply TermGrants::NotAcquired(const Grant& grant, const View& view) {
  const AuthoritySnapshot& snapshot = *view.snapshot;
  if (view.held()) {
    if (grant.is_run() && !snapshot.server_error.empty()) {
      return GrantError(
          503, "uncertain",
          "no run starts while renewals fail: " + snapshot.server_error);
    }
    if (std::ranges::count(snapshot.runs_under_way, grant.run.id) > 0) {
      return GrantError(409, "busy", "run " + grant.run.id + " is under way");
    }
    return GrantError(409, "standby",
                      grant.refusal.empty()
                          ? "the lease is being paused or handed over"
                          : grant.refusal);
  }
  // The same as a poll of /v1/generation. A try also counts as one.
  Call poll;
  poll.route = Route::kGeneration;
  poll.lease = view.lease;
  poll.application = !grant.demand;
  poll.validity = Duration{0};
  http::Reply text;
  composer_->Compose(poll, nullptr, &text);
  if (poll.application) calls_->Tell({Kind::kAsked, view.lease});
  const char* const state = CertaintyName(view.answer.certainty);
  return GrantError(
      view.answer.certainty == Certainty::kStandby ? 409 : 503, state,
      text.status == 200 ? state : std::string(Trimmed(text.body)));
}

void TermGrants::Register(Grant* grant, const View& view) {
  grant->lease = view.lease;
  grant->generation = view.answer.generation;
  grant->registered = true;
  DeclareDemand(grant, true);
  AskLoop(grant, grant->is_run() ? Kind::kWork : Kind::kOpenTerm,
          [this, grant](const ControlReply& said) {
            if (!said.error) return;
            grant->registered = false;
            grant->refusal = said.error->message;
            // The loop may still apply it. LoopCalls does the same for work.
            if (said.error->code == ErrorCode::kDeadlineExceeded &&
                !grant->is_run()) {
              calls_->Tell(grant->Request(Kind::kCloseTerm));
            }
          });
}

void TermGrants::Unregister(Grant* grant) {
  if (!grant->registered) {
    // Only now, so that no lease of a set moves before the core has the ending.
    DeclareDemand(grant, false);
    grant->state = Grant::State::kGone;
    Reply(&grant->unlocked, grant->outcome);
    return;
  }
  AskLoop(grant, grant->is_run() ? Kind::kDone : Kind::kCloseTerm,
          [grant](const ControlReply& said) {
            grant->registered = said.error.has_value();
          });
}

Duration TermGrants::Hold(Grant* grant, const View& view) {
  const Instant& now = view.now.instant;
  const bool in_term = view.InTerm(grant->generation);
  if (!in_term || !view.snapshot->clients_must_stop || grant->is_run()) {
    grant->drain.reset();
    grant->told_to_stop = false;
  } else if (!grant->drain) {
    grant->drain = Deadline{now, composer_->options().hand_over_timeout};
  }
  // S2: the caller may use either clock, so count the shorter time.
  const Duration silent = ShortestElapsed(grant->promised.from, now);
  const Duration lapses_in =
      AtLeastZero(view.snapshot->take_over_wait - silent);
  // A silent term that is bound may only be busy, so it stays until the lease
  // is wanted. It withdraws its demand, or polling pods would never request it.
  // One that was told to stop has until its `drain`.
  const bool lapses = grant->lapse != group::Lapse::kNo;
  const bool yields = lapses && !grant->is_run() && !grant->told_to_stop;
  if (yields) DeclareDemand(grant, lapses_in > Duration{0});
  Duration ends_in = Duration::max();
  if (!grant->bound || !in_term || (yields && view.IsWanted()) ||
      (lapses && grant->is_run())) {
    ends_in = lapses_in;
  }
  if (grant->drain) ends_in = std::min(ends_in, grant->drain->Remaining(now));
  ends_in = std::max(ends_in, AtLeastZero(grant->promised.after - silent));
  if (ends_in > Duration{0} && (in_term || grant->is_run())) {
    return std::min(ends_in, KeepWorkAlive(grant, view));
  }
  grant->state = Grant::State::kEnding;
  grant->code = kCallerGone;
  return Duration::max();
}

Duration TermGrants::KeepWorkAlive(Grant* grant, const View& view) {
  if (!grant->is_run()) return Duration::max();
  if (grant->keep.Passed(view.now.instant)) {
    grant->keep = {view.now.instant, kKeepEvery};
    calls_->Tell(grant->Request(Kind::kKeep));
  }
  return grant->keep.Remaining(view.now.instant);
}

// The run completed under authority, so any later term may record that.
Duration TermGrants::Record(Grant* grant, const View& view) {
  const bool recorded = WasDone(grant->run.id, view.snapshot->runs);
  if (recorded || grant->give_up.Passed(view.now.instant)) {
    grant->state = Grant::State::kEnding;
    grant->outcome =
        recorded
            ? ReplyToSuccess(grant->run.id, *view.snapshot)
            : GrantError(503, "unrecorded",
                         "run " + grant->run.id +
                             " succeeded, but was not recorded within " +
                             TimeText(kRecordWithin) + "; it may run again");
    return Duration::max();
  }
  if (view.held() && view.answer.generation != grant->recorded_in &&
      !grant->asking && grant->retry.Passed(view.now.instant)) {
    grant->recorded_in = view.answer.generation;
    AskLoop(grant, Kind::kRun, [grant](const ControlReply& said) {
      if (said.error) grant->recorded_in = 0;
    });
  }
  return KeepWorkAlive(grant, view);
}

Duration TermGrants::AnswerQueries(Grant* grant, const View& view) {
  const Instant& now = view.now.instant;
  const bool lasts = grant->state == Grant::State::kHeld &&
                     view.InTerm(grant->generation) &&
                     !(grant->drain && grant->drain->Passed(now));
  Duration next = Duration::max();
  for (Grant::Query& query : grant->queries) {
    if (!lasts) {
      Reply(&query.done, GrantLost());
    } else if (query.until.Passed(now) || query.news != view.News() ||
               !view.held()) {
      Reply(&query.done, GiveTime(grant, view));
    } else {
      next = std::min(
          {next, query.until.Remaining(now), view.answer.until_renew_by});
    }
  }
  std::erase_if(grant->queries,
                [](const Grant::Query& query) { return !query.done; });
  return next;
}

GrantReply TermGrants::GiveTime(Grant* grant, const View& view) const {
  const Instant& now = view.now.instant;
  GrantReply reply;
  reply.generation = grant->generation;
  reply.holder = view.snapshot->identity;
  // The name of a Lease needs no escaping.
  reply.more = R"("lease":")" + board_->leases()[grant->lease] + '"';
  reply.draining = grant->told_to_stop = grant->drain.has_value();
  reply.grounds = *view.snapshot;
  reply.validity = {now, std::min(kValidity, view.answer.until_renew_by)};
  if (grant->drain) {
    reply.validity.after =
        std::min(reply.validity.after, grant->drain->Remaining(now));
  }
  const Duration earlier =
      grant->promised.after - ShortestElapsed(grant->promised.from, now);
  grant->promised = {now, std::max(reply.validity.after, earlier)};
  return reply;
}

// A grant is not erased while it is `asking`.
void TermGrants::AskLoop(Grant* grant, Kind kind,
                         std::function<void(const ControlReply&)> then) {
  grant->asking = true;
  calls_->Start(grant->Request(kind), [this, grant, then = std::move(then)](
                                          const ControlReply& said) {
    grant->asking = false;
    if (said.error) grant->retry = {composer_->now().instant, kRetry};
    then(said);
    Advance();
  });
}

void TermGrants::DeclareDemand(Grant* grant, bool declared) {
  if (declared == grant->demand.has_value()) return;
  const std::size_t lease = grant->demand.value_or(grant->lease);
  grant->demand = declared ? std::optional(lease) : std::nullopt;
  if (grant->is_run()) {  // a job, whose demand is that of an exec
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
