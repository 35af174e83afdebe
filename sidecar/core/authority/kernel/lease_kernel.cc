#include "sidecar/core/authority/kernel/lease_kernel.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "sidecar/core/authority/canary.h"
#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/core/authority/kernel/timing.h"
#include "sidecar/support/base/check.h"

namespace tenure {
namespace {

using Presence = Observation::Presence;

// A holder compares its clocks this often, to notice a hidden pause.
constexpr Duration kCompareClocksEvery = std::chrono::seconds(1);
constexpr Duration kTimeToReportAfterStall = std::chrono::seconds(1);

}  // namespace

LeaseKernel::LeaseKernel(const AuthorityOptions& options)
    : options_(options),
      valid_for_(ValidFor(options.times)),
      take_over_wait_(TakeOverWait(options.times.lease_duration_seconds,
                                   options.times.drift_ppm)),
      observation_(options),
      // A supervisor kills its command by the deadline in our last response. If
      // we have not heard from it for this long, that deadline has passed.
      work_(take_over_wait_),
      promises_(options) {
  CHECK(!options.identity.empty());  // S8
}

Effects LeaseKernel::PassTime(const Moment& now, bool stalled) {
  now_ = now;
  if (stalled) work_.Spare(now.instant, kTimeToReportAfterStall);
  work_.ForgetSilent(now.instant);

  Effects effects(role_);
  const Duration age = LongestElapsed(term_.sent.instant, now.instant);  // S2
  if (holding() && age >= valid_for_ &&
      !(CANARY(kLateAnswerRevivesATerm) && in_flight_)) {
    End(term_.clock_doubt ? EndReason::kClock : EndReason::kExpired, &effects);
    must_read_ = expired_ = true;
  } else if (holding() && PauseWasHidden(term_.sent, now)) {
    term_.clock_doubt = true;
  } else if (role_ == Role::kReleasing && age >= take_over_wait_) {
    End(EndReason::kExpired, &effects);  // No contender needs the release now.
  }
  return effects;
}

// Facts from the API server.

Effects LeaseKernel::OnResponse(const RequestDone& response) {
  Effects effects(role_);
  if (!in_flight_ || in_flight_->id != response.id) return effects;  // S6
  const SentRequest request = *std::exchange(in_flight_, std::nullopt);
  if (!response.result) return OnFailed(request, response.result.error().code);
  const LeaseRecord& record = response.result->record;
  if (request.kind == RequestKind::kRead) return OnRead(record);
  // S3: we know a later state, so a read must show whether the write still
  // counts.
  if (observation_.presence() == Presence::kPresent &&
      IsOlder(record, observation_.record())) {
    if (!request.nonce.empty()) own_writes_.AddUnsettled(request);
    must_read_ = true;
    effects.write = Effects::Write::kOvertaken;
    return effects;
  }
  if (request.kind == RequestKind::kCheck) return effects;  // nothing is stored
  if (request.kind == RequestKind::kCreate ||
      request.kind == RequestKind::kWant) {
    return Observe(record);
  }
  return OnWritten(request, *response.result);
}

// S5: the response to our own read settles the writes of unknown outcome. One
// that the record shows counts as acknowledged, from when it was sent.
Effects LeaseKernel::OnRead(const LeaseRecord& record) {
  Effects effects = Observe(record);
  if (!record.unreadable.empty()) {
    must_read_ = role_ == Role::kUnsettled;
    return effects;
  }
  must_read_ = false;
  if (role_ == Role::kUnsettled) End(EndReason::kOther, &effects);
  std::optional<SentRequest> applied;
  for (const SentRequest& write : own_writes_.unsettled()) {
    if (Shows(record, write)) applied = write;
  }
  own_writes_.DropSuperseded(record.resource_version);
  if (applied) effects.write = Effects::Write::kApplied;
  if (!applied || !BeginOrExtend(*applied, &effects))
    EndIfContradicted(record, &effects);
  return effects;
}

// Takes the 2xx response to an acquisition, a renewal or a release.
Effects LeaseKernel::OnWritten(const SentRequest& write,
                               const LeaseReply& reply) {
  // S13: nothing else was sent meanwhile, so no other term can have begun.
  CHECK(!holding() || term_.generation == write.generation);
  Effects effects = Observe(reply.record);
  if (write.kind == RequestKind::kRelease) {
    EndIfContradicted(reply.record, &effects);
    if (role_ == Role::kReleasing) effects.write = Effects::Write::kAltered;
  } else if (reply.created) {
    // S4: the server ignored the uid, so this write replaced nothing. The Lease
    // that was deleted may have had another holder, so we wait it out (S9).
    End(EndReason::kRecreated, &effects);
    own_writes_.Forget(write.nonce);
  } else if (Shows(reply.record, write)) {
    own_writes_.DropAllUnsettled();
    BeginOrExtend(write, &effects);
  } else {
    EndIfContradicted(reply.record, &effects);
    effects.write = Effects::Write::kAltered;
  }
  return effects;
}

// S5: a write that may have been applied stays unsettled until the next read.
// That includes a 409, because a proxy may have replayed a successful write.
Effects LeaseKernel::OnFailed(const SentRequest& request, ErrorCode code) {
  Effects effects(role_);
  if (IsNote(request.kind)) return effects;
  const bool conflict = code == ErrorCode::kConflict;
  const bool maybe_applied = conflict || code == ErrorCode::kOutcomeUnknown;
  if (!maybe_applied) own_writes_.Forget(request.nonce);
  if (request.kind == RequestKind::kCreate) {
    must_read_ = true;
    return effects;
  }
  if (code == ErrorCode::kNotFound) return OnAbsent();
  if (request.kind == RequestKind::kRead || !maybe_applied) return effects;

  const bool acquisition = request.kind == RequestKind::kAcquire;
  if (acquisition && conflict &&
      request.based_on != observation_.resource_version() &&
      !own_writes_.Has(record().write)) {
    effects.write = Effects::Write::kLostRace;
    return effects;
  }
  own_writes_.AddUnsettled(request);
  must_read_ = true;
  effects.write =
      conflict ? Effects::Write::kConflict : Effects::Write::kUnknown;
  if (acquisition && !conflict) {
    CHECK(role_ == Role::kStandby);
    role_ = Role::kUnsettled;
    term_.sent = request.sent;
  }
  return effects;
}

Effects LeaseKernel::OnWatchEvent(const LeaseRecord& record) {
  CHECK(!observation_.IsOld(record));
  Effects effects = Observe(record);
  if (!record.unreadable.empty()) return effects;
  EndIfContradicted(record, &effects);
  // S3: if the event shows a write of ours, a read must still confirm it.
  if (!own_writes_.Has(record.write))
    own_writes_.DropSuperseded(record.resource_version);
  if (own_writes_.unsettled().empty() && (role_ == Role::kStandby || holding()))
    must_read_ = false;
  return effects;
}

Effects LeaseKernel::OnOtherRead(const LeaseRecord& record) {
  Effects effects = Observe(record);
  EndIfContradicted(record, &effects);
  if (CANARY(kReadsGrantAuthority) && holding()) term_.sent = now_;
  return effects;
}

Effects LeaseKernel::OnAbsent() {
  Effects effects(role_);
  effects.seen = Effects::Seen::kAbsent;
  effects.restarted_wait = observation_.SeeAbsent(now_.instant);
  must_read_ = false;
  own_writes_.DropAllUnsettled();
  End(EndReason::kDeleted, &effects);
  return effects;
}

// Makes `record` the known state, as received now (S2). Its version may be
// lower, as after a restore. A holder ignores an unreadable one: its next write
// will show whether it still holds.
Effects LeaseKernel::Observe(const LeaseRecord& record) {
  Effects effects(role_);
  if (holding_or_releasing() && !record.unreadable.empty()) {
    effects.seen = Effects::Seen::kUnreadable;
    effects.unreadable = record.unreadable;
    return effects;
  }
  effects.seen = Effects::Seen::kRecord;
  // S4: a write that names us on a Lease that we have never seen has recreated
  // it. As after a 201, it does not show that nobody else holds.
  if (record.holder == options_.identity &&
      record.uid != observation_.record().uid) {
    own_writes_.Forget(record.write);
  }
  if (observation_.presence() == Presence::kPresent)
    effects.before = observation_.record();
  effects.restarted_wait = observation_.See(record, now_.instant);
  return effects;
}

// S3: whether `record` is `write` as we sent it. An admission webhook may have
// changed any of these fields, and contenders act on what is stored.
bool LeaseKernel::Shows(const LeaseRecord& record,
                        const SentRequest& write) const {
  return record.unreadable.empty() && record.uid == write.uid &&
         record.holder == options_.identity &&
         (CANARY(kTrustsAnyMark) || record.write == write.nonce) &&
         record.generation == std::to_string(write.generation) &&
         record.duration_seconds == options_.times.lease_duration_seconds;
}

// This is the only function that sets a term's deadline. Returns whether it
// did. REQUIRES: the known record shows `write`.
bool LeaseKernel::BeginOrExtend(const SentRequest& write, Effects* effects) {
  CHECK(Shows(record(), write));                                        // S3
  if (write.kind == RequestKind::kRenew && InTerm(write.generation)) {  // S6
    effects->change = Effects::Change::kRenewed;
    effects->request = write.id;
  } else if (write.kind == RequestKind::kAcquire && role_ == Role::kStandby) {
    highest_acquired_ = std::max(highest_acquired_, write.generation);
    // The term would be over already, or the store would refuse its writes.
    if (LongestElapsed(write.sent.instant, now_.instant) >= valid_for_ ||
        write.generation <= floor_)
      return false;
    effects->change = Effects::Change::kAcquired;
    role_ = Role::kHolding;
    expired_ = false;
    term_.uid = write.uid;
    term_.generation = write.generation;
  } else {
    return false;
  }
  term_.sent = CANARY(kCountsFromTheAnswer) ? now_ : write.sent;  // S2
  // Only a write that was sent after the pause was noticed clears the doubt.
  term_.clock_doubt = (term_.clock_doubt && !write.after_doubt) ||
                      PauseWasHidden(write.sent, now_);
  return true;
}

// Returns why `record` is not that of our term, or nullopt if it is.
std::optional<EndReason> LeaseKernel::Contradiction(
    const LeaseRecord& record) const {
  if (record.uid != term_.uid) return EndReason::kDeleted;
  if (record.holder.empty()) return EndReason::kEmptied;
  if (record.holder != options_.identity) return EndReason::kConflict;  // S8
  if (record.generation &&
      ParseGeneration(*record.generation).value_or(0) > term_.generation) {
    return EndReason::kGeneration;
  }
  if (holding() && WrittenByHolder(record) && !own_writes_.Has(record.write))
    return EndReason::kCopied;
  return std::nullopt;
}

// S3: ends the term or its release if `record` is no longer that of the term.
// Our next write would be based on that record, and would overwrite it.
void LeaseKernel::EndIfContradicted(const LeaseRecord& record,
                                    Effects* effects) {
  if (!holding_or_releasing() || !record.unreadable.empty()) return;
  const std::optional<EndReason> reason = Contradiction(record);
  if (!reason) return;
  const bool released = role_ == Role::kReleasing && IsReleased(record) &&
                        own_writes_.Has(record.write);
  End(released ? EndReason::kReleased : *reason, effects);
}

// Returns to kStandby from any role. The term's writes are forgotten, so no
// later read can bring it back (S6).
void LeaseKernel::End(EndReason reason, Effects* effects) {
  if (holding()) {
    effects->change = Effects::Change::kLost;
    effects->reason = reason;
    // S10: we may reacquire and release at once, before a client has heard of
    // this.
    if (!term_.clients.empty())
      promises_.Add(now_.instant, term_.sent.instant, Duration::max(), false);
    own_writes_.DropUnsettledOf(term_.generation);
  } else if (role_ == Role::kReleasing) {
    effects->change = reason == EndReason::kReleased
                          ? Effects::Change::kReleased
                          : Effects::Change::kReleaseAbandoned;
    own_writes_.DropAllUnsettled();
  }
  role_ = Role::kStandby;
  term_ = Term{};
}

// Facts from the application.

bool LeaseKernel::OnAsked(const Asked& asked) {
  // A query that does not state its origin comes from the registered work,
  // unless something else in this pod has asked before.
  const FromWork least =
      asked_outside_work_ ? FromWork::kYes : FromWork::kUnstated;
  const bool from_work = work_.running() > 0 && asked.from_work >= least;
  if (!from_work) asked_outside_work_ = true;
  // Another thread answers queries, so we may hear of one after stepping down.
  // The driver looks for such a query once more before a release leaves.
  if (asked.told_held && holding_or_releasing()) {
    promises_.Add(asked.last, term_.sent.instant, asked.validity, from_work);
  }
  return from_work;
}

WorkRegistry::Verdict LeaseKernel::RegisterWork(std::int64_t generation,
                                                const WorkRun& run) {
  CHECK(Holds(generation));  // S1
  term_.stopped = false;
  return work_.Start(generation, run, now_.instant);
}

bool LeaseKernel::UnregisterWork(std::int64_t generation, const WorkRun& run) {
  return work_.Finish(generation, run);
}

void LeaseKernel::OpenClientTerm(std::int64_t generation,
                                 const std::string& id) {
  CHECK(InTerm(generation));
  term_.stopped = false;
  term_.clients.push_back(id);
}

void LeaseKernel::CloseClientTerm(std::int64_t generation,
                                  const std::string& id) {
  if (InTerm(generation)) std::erase(term_.clients, id);
}

void LeaseKernel::ConfirmStopped(std::int64_t generation) {
  CHECK(InTerm(generation) && !WorkRuns());  // S10
  term_.stopped = true;
}

void LeaseKernel::OnShutdown() {
  promises_.Drain(now_.instant);
  // The term now goes on until its readers have left, and may get new ones.
  if (holding()) term_.stopped = false;
}

Effects LeaseKernel::RaiseFloor(std::int64_t floor) {
  Effects effects(role_);
  floor_ = std::max(floor_, floor);
  if (holding() && floor_ >= term_.generation) End(EndReason::kFloor, &effects);
  return effects;
}

// Actions.

Duration LeaseKernel::SafeIn(RequestKind kind, const Instant& now) const {
  const auto now_if = [](bool safe) {
    return safe ? Duration{0} : Duration::max();
  };
  if (in_flight_) return Duration::max();                        // S13
  const bool contends = role_ == Role::kStandby && !must_read_;  // S5
  switch (kind) {
    case RequestKind::kRead:
      break;
    case RequestKind::kCreate:
      return now_if(contends && observation_.presence() == Presence::kAbsent);
    case RequestKind::kAcquire:
      return contends ? FreeIn(now) : Duration::max();  // S9
    case RequestKind::kRenew:
      return now_if(holding() && !must_read_);  // S5, S6
    case RequestKind::kRelease:
      // It needs no read first: if an unsettled write was applied, it
      // conflicts.
      if (role_ != Role::kReleasing) return Duration::max();
      return term_.stopped ? Duration{0} : promises_.EndsIn(now);  // S10
    case RequestKind::kWant:
    case RequestKind::kCheck:
      return now_if(!holding_or_releasing() &&
                    observation_.presence() == Presence::kPresent);
  }
  return Duration{0};
}

// The name is not enough, because a copy of this process shares it.
bool LeaseKernel::StillOurs() const {
  return record().holder == options_.identity &&
         own_writes_.Has(record().write);
}

Duration LeaseKernel::FreeIn(const Instant& now, Duration courtesy) const {
  if (observation_.presence() != Presence::kPresent) return Duration::max();
  // S6: work that outlives its deadline cannot be killed, so waiting for it
  // would only let another pod start beside it.
  const bool returns = StillOurs() && (work_.running() == 0 || expired_);
  return returns ? Duration{0} : observation_.FreeIn(now, courtesy);
}

bool LeaseKernel::MayStepDown() const {
  return holding() && !InUse() && !in_flight_;
}

Effects LeaseKernel::StepDown(EndReason reason, bool wait_for_all) {
  CHECK(MayStepDown());  // S10
  Effects effects(role_);
  effects.change = Effects::Change::kSteppedDown;
  effects.reason = reason;
  if (!wait_for_all) promises_.ForgetWork();
  own_writes_.DropUnsettledOf(term_.generation);
  role_ = Role::kReleasing;
  return effects;
}

std::expected<Request, Obstacle> LeaseKernel::Send(
    RequestKind kind, const Entropy& entropy, Duration timeout,
    const Annotations& annotations) {
  CHECK(SafeIn(kind, now_.instant) == Duration{0});
  LeaseWrite write;
  switch (kind) {
    case RequestKind::kRead:
      break;
    case RequestKind::kCreate:
      // S9: a new Lease names no holder, and does not look released either.
      write.duration_seconds = options_.times.lease_duration_seconds;
      break;
    case RequestKind::kAcquire: {
      auto acquisition = Acquisition();
      if (!acquisition) return std::unexpected(std::move(acquisition.error()));
      write = std::move(*acquisition);
      break;
    }
    case RequestKind::kRenew:
    case RequestKind::kRelease:
      write = HolderWrite(kind);
      write.runs = annotations.runs;
      break;
    case RequestKind::kWant:
    case RequestKind::kCheck:
      write.note_only = true;
      write.dry_run = kind == RequestKind::kCheck;
      if (annotations.note_silence)
        write.silence = observation_.SilenceNote(now_.instant);  // S23
      break;
  }
  if (kind != RequestKind::kRead && kind != RequestKind::kCreate) {
    // S4: the write replaces only the state that we have judged.
    write.uid = record().uid;
    write.resource_version = record().resource_version;
    write.document = record().document;  // S11
    write.wanted = annotations.wanted;
    write.queue = annotations.queue;
  }
  if (kind != RequestKind::kRead && !IsNote(kind)) {
    write.write = WriteMark(options_.identity, entropy);  // S5
    own_writes_.Remember(write.write, record().write);
  }
  const std::int64_t generation = write.generation.value_or(0);
  if (!write.holder.empty()) {
    write.activity = ActivityReport(generation, annotations.activity,
                                    annotations.activity_count);
  }
  in_flight_ = SentRequest{.id = ++last_request_id_,
                           .kind = kind,
                           .sent = now_,
                           .nonce = write.write,
                           .uid = write.uid,
                           .based_on = write.resource_version,
                           .generation = generation,
                           .after_doubt = term_.clock_doubt};
  if (CANARY(kSendsNoUid)) write.uid.clear();
  return Request{last_request_id_, kind, timeout, std::move(write)};
}

// S7: the write that names us as the holder also raises the generation.
std::expected<LeaseWrite, Obstacle> LeaseKernel::Acquisition() const {
  const LeaseRecord& lease = record();
  if (!lease.unreadable.empty())
    return std::unexpected(UnreadableLease(lease.unreadable));
  if (!lease.paused.empty()) {
    return std::unexpected(
        Obstacle{"paused", "The lease is paused: " + lease.paused +
                               "; to go on, remove the Lease's annotation "
                               "tenure.dev/paused"});
  }
  const Result<std::int64_t> generation = NextGeneration(
      lease, {.highest_seen = std::max(highest_acquired_,
                                       observation_.highest_generation()),
              .min_generation = options_.min_generation,
              .floor = floor_});
  if (!generation)
    return std::unexpected(Obstacle{"generation", generation.error().message});
  CHECK(*generation > HighestGeneration());  // S7
  const bool returns = lease.holder == options_.identity;
  LeaseWrite write;
  write.generation = CANARY(kReturnsWithItsGeneration) && returns
                         ? highest_acquired_
                         : *generation;
  write.holder = options_.identity;
  write.duration_seconds = options_.times.lease_duration_seconds;
  write.acquire_time = write.renew_time = now_.wall;
  if (!lease.silence.empty()) write.silence = "";
  // As in client-go, a new Lease starts at 0, and a return does not count.
  if (!lease.transitions) {
    write.transitions = 0;
  } else if (!returns) {
    constexpr std::int32_t kMost = std::numeric_limits<std::int32_t>::max();
    write.transitions = std::min(*lease.transitions, kMost - 1) + 1;
  }
  return write;
}

// S7: a renewal restates the holder, D and the generation. A release has no
// holder and a D of 1.
LeaseWrite LeaseKernel::HolderWrite(RequestKind kind) const {
  CHECK(record().uid == term_.uid &&
        record().holder == options_.identity);  // S3
  const bool release = kind == RequestKind::kRelease;
  CHECK(!release || !InUse());  // S10
  LeaseWrite write;
  write.generation = term_.generation;
  write.renew_time = now_.wall;
  write.holder = release ? "" : options_.identity;
  write.duration_seconds = release ? 1 : options_.times.lease_duration_seconds;
  write.released = release;
  return write;
}

// Queries.

CertaintyGrounds LeaseKernel::Grounds() const {
  CertaintyGrounds grounds;
  if (holding()) {
    grounds.term = TermSnapshot{term_.generation, term_.sent,
                                options_.times.renew_deadline, valid_for_,
                                term_.clock_doubt};
  }
  grounds.settled =
      observation_.presence() != Presence::kUnknown && !MayHold(now_.instant);
  return grounds;
}

bool LeaseKernel::InTerm(std::int64_t generation) const {
  return holding() && term_.generation == generation;
}

bool LeaseKernel::Holds(std::int64_t generation) const {
  return InTerm(generation) &&
         CertaintyAt(Grounds(), now_).certainty == Certainty::kHeld;
}

bool LeaseKernel::MayHold(const Instant& now) const {
  return role_ == Role::kUnsettled &&
         LongestElapsed(term_.sent.instant, now) < valid_for_;
}

bool LeaseKernel::WorkRuns() const {
  return work_.running() > 0 && !CANARY(kReleasesUnderWork);
}

bool LeaseKernel::InUse() const {
  return WorkRuns() || (!term_.clients.empty() && !term_.stopped);
}

Duration LeaseKernel::NextDeadline(const Instant& now) const {
  Duration next = work_.ForgetsIn(now);
  const Duration age = LongestElapsed(term_.sent.instant, now);
  const auto wake_at = [&](Duration limit) {
    if (age < limit) next = std::min(next, limit - age);
  };
  if (role_ == Role::kUnsettled || holding()) wake_at(valid_for_);
  if (role_ == Role::kReleasing) wake_at(take_over_wait_);
  if (holding()) {
    wake_at(options_.times.renew_deadline);
    next = std::min(next, kCompareClocksEvery);
  }
  return next;
}

std::int64_t LeaseKernel::HighestGeneration() const {
  return std::max(
      {highest_acquired_, observation_.highest_generation(), floor_});
}

}  // namespace tenure
