#include "sidecar/core/group/ownership/ownership.h"

#include <algorithm>
#include <chrono>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/canary.h"

namespace tenure::group {
namespace {

// A caller has to ask again within this time, however long the term lasts.
constexpr Duration kLongestValidity = std::chrono::seconds(10);

bool IsStoredAsSent(const Object& record, const Object& wanted) {
  return record.name == wanted.name && record.holder == wanted.holder &&
         record.mark == wanted.mark && record.seconds == wanted.seconds &&
         record.shards == wanted.shards &&
         record.keep_until == wanted.keep_until && !record.ended &&
         record.labelled;
}

// A deletion's conflict means that the record which it names is gone.
bool ShowsAbsence(Request::Verb verb, const Response& response) {
  const bool deletion = verb == Request::Verb::kDelete;
  if (response.result) return deletion;
  const ErrorCode code = response.result.error().code;
  if (code == ErrorCode::kConflict) return deletion;
  return code == ErrorCode::kNotFound &&
         (deletion || verb == Request::Verb::kRead);
}

}  // namespace

StoreError VersionsFell() {
  return {ErrorCode::kRefused,
          "the API server's resource versions have fallen, as after a restore "
          "of its datastore, so generations would repeat; restart all members "
          "of the group with one higher --generation-offset, which `tenure "
          "offset` computes"};
}

bool Ownership::OnMembership(const Membership& membership) {
  const bool renewed = membership.version != context_->membership().version;
  if (renewed) context_->SawVersion(membership.version);
  const bool rolled_back =
      membership.rollbacks != context_->membership().rollbacks;
  context_->membership_ = membership;
  if (rolled_back && !GROUP_CANARY(kIgnoresRollback)) OnRollback();
  context_->certainty_ = CertaintyAt(membership.grounds, context_->moment);
  const std::int64_t term =
      context_->certainty().until_valid_until > Duration{0}
          ? membership.grounds.term->generation
          : 0;
  if (std::exchange(context_->term_, term) != term &&
      !GROUP_CANARY(kGrantOutlivesTerm)) {
    for (auto& [grant, award] : awards_) award.term_ended = true;  // S14
  }
  return (renewed || context_->now >= next_deadline_) && ReviewRechecks();
}

// S21. Only the versions show that a renewal was stored after a record.
bool Ownership::ReviewRechecks() {
  bool overdue = false;
  next_deadline_ = kNever;
  for (const auto& [name, grant] : holders_) {
    Award& award = awards_.at(grant);
    if (award.recheck == Award::Recheck::kAwaitsRenewal &&
        context_->membership().version > award.version &&
        context_->names.KindOf(name) != Kind::kTicket) {
      award.recheck = Award::Recheck::kDue;
      award.recheck_by =
          context_->now +
          std::chrono::seconds(context_->options.lease_duration_seconds);
      context_->Wake(Topic::kRecord, name);
    }
    if (!award.AwaitsRecheck()) continue;
    if (context_->now >= award.recheck_by) {
      award.recheck = Award::Recheck::kOverdue;
      overdue = true;
    } else {
      next_deadline_ = std::min(next_deadline_, award.recheck_by);
    }
  }
  return overdue;
}

// S21. Any record may be gone, and generations would repeat up to the floor.
void Ownership::OnRollback() {
  ++context_->rollbacks_;
  rollback_unreported_ = true;
  version_floor_ =
      std::max(version_floor_, std::exchange(context_->highest_version, 0));
  version_at_rollback_ = context_->membership().version;
  for (const auto& [name, grant] : holders_) MarkRemoved(name);
}

Ownership::Barrier Ownership::barrier() const {
  const Membership& membership = context_->membership();
  if (!context_->MemberIsHeld()) return Barrier::kMemberNotHeld;
  if (membership.versions_too_dense) return Barrier::kVersionsTooDense;
  if (membership.version > version_floor_) return Barrier::kNone;
  return membership.version == version_at_rollback_ ? Barrier::kAwaitsRenewal
                                                    : Barrier::kVersionsFell;
}

void Ownership::Create(const std::string& grant, Object record) {
  CHECK_RULE(barrier() == Barrier::kNone);
  CHECK_RULE(!Owns(record.name) && !holders_.contains(record.name));
  const Options& options = context_->options;
  record.holder = options.identity;
  record.mark = WriteMark(options.identity,
                          {context_->random.Next(), options.entropy[1]});
  record.seconds = options.lease_duration_seconds;  // S18: others wait for it
  record.acquired = context_->moment.wall;
  record.generation_offset = options.generation_offset;
  Send(Request::Verb::kCreate, std::move(record), grant);
}

void Ownership::Read(const std::string& name) {
  // S21, S22: only a read that is sent after it became due counts.
  Award* const award = AwardOn(name);
  if (award != nullptr && award->AwaitsProof()) {
    award->proof = Award::Proof::kSent;
  }
  if (award != nullptr && award->AwaitsRecheck()) {
    award->recheck = Award::Recheck::kSent;
  }
  Object object;
  object.name = name;
  if (const Entry* const entry = view_->Find(name)) object.uid = entry->uid;
  Send(Request::Verb::kRead, std::move(object));
}

void Ownership::Update(const Object& stored, Object record) {
  CHECK_RULE(Owns(record.name));
  // S20: the mark lets any member delete the record.
  CHECK_RULE(record.ended == stored.ended || !holders_.contains(record.name));
  Send(Request::Verb::kUpdate, std::move(record));
}

void Ownership::DeleteOwn(const std::string& name) {
  CHECK_RULE(Owns(name));
  Delete(name, records_.at(name).uid, 0);
}

Ownership::Garbage Ownership::Classify(const Entry& entry) const {
  if (entry.owner == nullptr) return Garbage::kNo;
  if (view_->IsOwn(entry)) {
    // Without a term, a copy of this process may be the one that holds it.
    return context_->term() != 0 ? Garbage::kOwn : Garbage::kNo;
  }
  if (entry.serial <= entry.owner->expired) return Garbage::kOwnerDead;
  return entry.ended ? Garbage::kEnded : Garbage::kNo;
}

void Ownership::DeleteGarbage(const std::string& name) {
  const Entry* const entry = view_->Find(name);
  CHECK(entry != nullptr);
  const Garbage garbage = Classify(*entry);
  CHECK_RULE(garbage != Garbage::kNo);  // S18
  // S20: only the version that we saw is known to have the mark.
  Delete(name, entry->uid, garbage == Garbage::kEnded ? entry->version : 0);
}

void Ownership::Delete(const std::string& name, const std::string& uid,
                       std::uint64_t version) {
  CHECK_RULE(!holders_.contains(name));  // S17
  Object object;
  object.name = name;
  if (!GROUP_CANARY(kDeletesByName)) object.uid = uid;
  object.version = version;
  Send(Request::Verb::kDelete, std::move(object));
}

void Ownership::Send(Request::Verb verb, Object object,
                     const std::string& grant) {
  CHECK_RULE(!InFlight(object.name));  // S15
  sent_[object.name] = {grant, context_->term(), context_->rollbacks(),
                        std::max(context_->highest_version, version_floor_)};
  const Task task{Topic::kRecord, object.name};
  Request request;
  request.verb = verb;
  request.object = std::move(object);
  context_->outbox.Send(task, std::move(request));
}

Ownership::Finding Ownership::On(const Request& request,
                                 const Response& response,
                                 const std::string& waiter) {
  const Object& wanted = request.object;
  CHECK(InFlight(wanted.name));
  const Sent sent = std::move(sent_.extract(wanted.name).mapped());
  if (ShowsAbsence(request.verb, response)) {
    Abandon(wanted.name);
    return {Finding::Kind::kAbsent};
  }
  if (!response.result) {
    return {Finding::Kind::kFailed, response.result.error()};
  }
  const Object& record = response.result->objects.front();
  if (request.verb == Request::Verb::kCreate) {
    return OnCreated(wanted, record, sent, waiter);
  }
  if (request.verb == Request::Verb::kRead) {
    return OnRead(wanted.name, record, waiter);
  }
  return {Finding::Kind::kOwn};
}

Ownership::Finding Ownership::OnCreated(const Object& wanted,
                                        const Object& record, const Sent& sent,
                                        const std::string& waiter) {
  records_[wanted.name] = {record.uid, record.version, view_->lists_begun()};
  context_->SawVersion(record.version);
  if (!IsStoredAsSent(record, wanted)) {  // S15
    return {Finding::Kind::kFailed, ChangedByAdmission(wanted.name)};
  }
  if (record.version <= sent.highest_version &&
      !GROUP_CANARY(kIgnoresRollback)) {  // S21
    OnRollback();
    ++context_->stats.generations_refused;
    return {Finding::Kind::kFailed, VersionsFell()};
  }
  if (context_->GenerationOf(record.version) == 0) {  // S16
    return {Finding::Kind::kFailed,
            StoreError{ErrorCode::kRefused,
                       "the generation would be above 2^53 with this "
                       "--generation-offset"}};
  }
  // S15: between two terms, another member may have deleted the record.
  const bool same_term =
      sent.term == context_->term() || GROUP_CANARY(kAnswerInLaterTerm);
  if (waiter != sent.grant || !same_term ||
      sent.rollbacks != context_->rollbacks() || !context_->MemberIsHeld()) {
    return {Finding::Kind::kNotAwarded};
  }
  return MakeAward(waiter, record);
}

Ownership::Finding Ownership::MakeAward(const std::string& grant,
                                        const Object& record) {
  CHECK_RULE(!holders_.contains(record.name) && !awards_.contains(grant));
  holders_[record.name] = grant;
  Award& award = awards_[grant];
  award.name = record.name;
  award.version = record.version;
  // S16: each record of a name is created after the previous one.
  award.generation = GROUP_CANARY(kGenerationOfMember)
                         ? context_->term()
                         : context_->GenerationOf(record.version);
  award.term = context_->term();
  award.awarded_at = context_->now;
  return {Finding::Kind::kAwarded};
}

Ownership::Finding Ownership::OnRead(const std::string& name,
                                     const Object& record,
                                     const std::string& waiter) {
  Award* const award = AwardOn(name);
  if (Owns(name) && records_.at(name).uid == record.uid) {
    if (award != nullptr && award->recheck == Award::Recheck::kSent) {
      award->recheck = Award::Recheck::kPassed;
    }
    if (award != nullptr && !award->removed &&
        award->proof == Award::Proof::kSent) {
      award->proof = Award::Proof::kIntact;
      context_->Wake(Topic::kRun, HolderOf(name));
    }
    return {Finding::Kind::kOwn};
  }
  Abandon(name);
  if (record.holder != context_->options.identity || context_->term() == 0 ||
      record.terminating) {
    return {Finding::Kind::kForeign};
  }
  records_[name] = {record.uid, record.version, view_->lists_begun()};
  if (GROUP_CANARY(kAdoptsRecord) && award == nullptr && !waiter.empty()) {
    return MakeAward(waiter, record);
  }
  return {Finding::Kind::kOrphan};
}

bool Ownership::CheckRemoved(const std::string& name) {
  if (EntryOfOwn(name) != nullptr) return false;
  const Record& record = records_.at(name);
  // Versions fall in a rollback, but a later list still lacks the record (S21).
  const bool listed = view_->last_complete_list() > record.after_list &&
                      !GROUP_CANARY(kIgnoresRollback);
  if (view_->version() < record.version && !listed) return false;
  MarkRemoved(name);
  return true;
}

void Ownership::Abandon(const std::string& name) {
  MarkRemoved(name);
  records_.erase(name);
}

// The award keeps the name in this pod, because its caller may still work.
void Ownership::MarkRemoved(const std::string& name) {
  Award* const award = AwardOn(name);
  if (award == nullptr) return;
  if (award->AwaitsProof()) context_->Wake(Topic::kRun, HolderOf(name));
  award->removed = true;
}

void Ownership::Promise(const std::string& grant, Reply* reply) {
  Award& award = awards_.at(grant);
  CHECK_RULE(context_->MemberIsHeld());                             // S1
  CHECK_RULE(!award.term_ended && award.term == context_->term());  // S14
  CHECK_RULE(award.recheck != Award::Recheck::kOverdue);            // S21
  CHECK_RULE(!award.removed);                                       // S21
  CHECK_RULE(!award.stopped || AwardOn(award.name) != &award);      // S17
  award.promised_at = context_->now;
  // A reply that lists shards has one deadline, the earliest of their own.
  if (!reply->grounds.term) reply->grounds = context_->membership().grounds;
  if (award.AwaitsRecheck()) {
    TermSnapshot& term = *reply->grounds.term;
    term.valid_for =
        std::min(term.valid_for,
                 LongestElapsed(term.sent.instant, context_->moment.instant) +
                     award.recheck_by - context_->now);
    term.renew_by = std::min(term.renew_by, term.valid_for);
  }
  reply->validity = {
      context_->moment.instant,
      std::min(kLongestValidity,
               CertaintyAt(reply->grounds, context_->moment).until_renew_by)};
}

Duration Ownership::LongestPromise() const {
  return context_->TakeOver(context_->options.lease_duration_seconds);
}

void Ownership::Stopped(const std::string& grant) {
  awards_.at(grant).stopped = true;
}

void Ownership::RequestProof(const std::string& grant) {
  awards_.at(grant).proof = GROUP_CANARY(kRecordsWithoutProof)
                                ? Award::Proof::kIntact
                                : Award::Proof::kDue;
}

void Ownership::Detach(const std::string& grant) {
  Award& award = awards_.at(grant);
  CHECK_RULE(context_->names.KindOf(award.name) == Kind::kWorker);
  CHECK_RULE(HolderOf(award.name) == grant);
  holders_.erase(award.name);
  award.recheck = Award::Recheck::kPassed;  // there is no record to read
}

void Ownership::Free(const std::string& grant) {
  const Award& award = awards_.at(grant);
  if (HolderOf(award.name) == grant) {
    CHECK_RULE(!award.promised_at || award.stopped ||
               context_->now >= *award.promised_at + LongestPromise());  // S17
    holders_.erase(award.name);
  }
  awards_.erase(grant);
}

std::string Ownership::HolderOf(const std::string& name) const {
  const auto holder = holders_.find(name);
  return holder == holders_.end() ? "" : holder->second;
}

Award* Ownership::AwardOn(const std::string& name) {
  const auto holder = holders_.find(name);
  return holder == holders_.end() ? nullptr : &awards_.at(holder->second);
}

const Entry* Ownership::EntryOfOwn(const std::string& name) const {
  const Entry* const entry = view_->Find(name);
  return entry != nullptr && entry->uid == records_.at(name).uid ? entry
                                                                 : nullptr;
}

}  // namespace tenure::group
