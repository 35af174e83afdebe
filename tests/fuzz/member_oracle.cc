#include "tests/fuzz/member_oracle.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <variant>

#include "sidecar/core/authority/kernel/generation.h"
#include "tests/fuzz/expect.h"

namespace tenure::fuzz {
namespace {

using CallVerb = group::Call::Verb;
using RequestVerb = group::Request::Verb;

bool IsAcquisition(const group::Call& call) {
  return call.verb == CallVerb::kLock || call.verb == CallVerb::kJoin;
}

Duration LongestWaitForReply(const group::Call& call) {
  // A run is recorded first.
  if (call.verb == CallVerb::kUnlock) return std::chrono::seconds(31);
  if (call.verb == CallVerb::kHold) return std::chrono::seconds(5);
  if (call.verb == CallVerb::kList) return Duration{0};
  if (!IsAcquisition(call)) return call.wait;
  return std::max<Duration>(
      group::After(call.wait, std::chrono::milliseconds(500)),
      std::chrono::seconds(5));
}

bool StoredAsSent(const group::Object& stored, const group::Object& sent) {
  return stored.holder == sent.holder && stored.mark == sent.mark &&
         stored.seconds == sent.seconds && stored.shards == sent.shards &&
         stored.keep_until == sent.keep_until && !stored.ended &&
         stored.labelled;
}

}  // namespace

MemberOracle::MemberOracle(const group::Options& options)
    : options_(options),
      names_(options.group, options.hash),
      member_(options) {}

group::Output MemberOracle::Step(const Moment& now,
                                 const group::Membership& membership,
                                 const group::Input& input) {
  ++step_;
  now_ += ShortestElapsed(last_.value_or(now.instant), now.instant);
  last_ = now.instant;
  certainty_ = CertaintyAt(membership.grounds, now);
  const auto& term = membership.grounds.term;
  term_ =
      term && certainty_.until_valid_until > Duration{0} ? term->generation : 0;
  if (const auto* call = std::get_if<group::Call>(&input)) Note(*call);
  if (const auto* done = std::get_if<group::Response>(&input)) Note(*done);
  if (const auto* event = std::get_if<group::Event>(&input)) See(event->object);
  if (std::holds_alternative<Drain>(input)) draining_ = true;

  group::Output output = member_.Step(now, membership, input);
  for (const group::Reply& reply : output.replies) Check(reply);
  for (const group::Request& request : output.requests) Check(request);

  const Duration next = member_.NextDeadline();
  Expect(next > Duration{0}, "a step leaves nothing due");
  for (const auto& [id, open] : calls_) {
    Expect(group::After(now_, next) <= open.due,
           "a step is due before a reply is late", open.call.grant);
  }
  const group::Stats& stats = member_.stats();
  Expect(std::min({stats.members, stats.records, stats.locks_held,
                   stats.locks_waiting, stats.shards_held}) >= 0,
         "no gauge is negative");
  return output;
}

void MemberOracle::Note(const group::Call& call) {
  calls_[call.id] = {call, group::After(now_, LongestWaitForReply(call))};
  if (call.verb != CallVerb::kUnlock) return;
  unlocked_.insert(call.grant);
  if (call.caller_gone) gone_.insert(call.grant);
}

void MemberOracle::Note(const group::Response& response) {
  const auto node = in_flight_.extract(response.id);
  if (node.empty()) return;
  const SentRequest& sent = node.mapped();
  const group::Object& target = sent.request.object;
  const RequestVerb verb = sent.request.verb;
  if (!response.result) {
    const ErrorCode code = response.result.error().code;
    if (verb == RequestVerb::kRead && code == ErrorCode::kNotFound) {
      proofs_.push_back({target.name, sent.step, now_});
    } else if (verb == RequestVerb::kDelete &&
               (code == ErrorCode::kNotFound || code == ErrorCode::kConflict)) {
      deleted_.insert(target.uid);
    }
    return;
  }
  for (const group::Object& object : response.result->objects) See(object);
  if (verb == RequestVerb::kList) return NoteList(sent, *response.result);
  if (verb == RequestVerb::kCreate) {
    own_uids_.insert(response.result->objects.front().uid);
  }
  if (verb == RequestVerb::kDelete) {
    deleted_.insert(target.uid);
    proofs_.push_back({target.name, sent.step, std::nullopt});
  } else if (verb == RequestVerb::kCreate && sent.term == term_ &&
             StoredAsSent(response.result->objects.front(), target)) {
    Created& created = created_[target.mark];
    created.record = response.result->objects.front();
    created.record.key = target.key;
    created.step = step_;
    created.term = term_;
  }
}

void MemberOracle::NoteList(const SentRequest& sent, const group::Found& page) {
  if (sent.request.page.empty()) {
    list_began_ = sent.step;
    listed_.clear();
  }
  for (const group::Object& object : page.objects) {
    listed_[object.name] = object;
  }
  if (page.next_page.empty()) complete_list_began_ = list_began_;
}

void MemberOracle::See(const group::Object& object) {
  sightings_.emplace(object.uid, Sighting{object, step_, now_});
}

void MemberOracle::Check(const group::Reply& reply) {
  const auto node = calls_.extract(reply.call);
  Expect(!node.empty(), "each call gets one reply");
  const group::Call& call = node.mapped().call;
  if (reply.outcome != group::Reply::Outcome::kOk) {
    Expect(!reply.error.empty() ||
               reply.outcome == group::Reply::Outcome::kRecorded,
           "an error says something");
    if (reply.outcome != group::Reply::Outcome::kLost) return;
    for (auto& [mark, created] : created_) {
      created.reported_lost |=
          call.verb == CallVerb::kQuery && created.grant == call.grant;
    }
    return;
  }
  if (!IsAcquisition(call) && call.verb != CallVerb::kQuery &&
      call.verb != CallVerb::kShards) {
    return;
  }
  Expect(!draining_ || !IsAcquisition(call),
         "a draining member grants nothing");
  Expect(certainty_.certainty == Certainty::kHeld && reply.grounds.term &&
             reply.grounds.term->generation == term_ &&
             reply.validity.after <= certainty_.until_renew_by,
         "S14: a reply carries the deadlines of the member's term");
  Expect(reply.facts.grant == call.grant, "a reply is about its call's grant");
  CheckGrant(reply.facts, "");
  const Created& created = created_.at(reply.facts.holder);
  if (call.verb == CallVerb::kLock) {
    Expect(created.record.name == names_.Lock(call.key),
           "a lock is granted with the record of its key");
  }
  if (call.verb == CallVerb::kJoin) CheckWorker(created);
  for (const group::GrantFacts& shard : reply.shards) {
    CheckGrant(shard, call.grant);
    const group::Object& record = created_.at(shard.holder).record;
    Expect(record.name == names_.Shard(shard.shard) &&
               record.shards == created.record.shards &&
               shard.shard < record.shards,
           "S19: a worker's shards have its count");
  }
}

// `worker`: of a shard that is listed in its worker's reply.
void MemberOracle::CheckGrant(const group::GrantFacts& facts,
                              const std::string& worker) {
  const auto found = created_.find(facts.holder);
  Expect(found != created_.end(),
         "S15: only the 201 to the member's own create grants", facts.grant);
  Created& created = found->second;
  Expect(created.grant.empty() || created.grant == facts.grant,
         "S15: a record has one caller", facts.grant);
  Expect(created.term == term_ && !created.reported_lost,
         "S14: a grant lives within one term, and is not revived", facts.grant);
  const std::int64_t base =
      GenerationOfVersion(std::to_string(created.record.version)).value_or(0);
  Expect(facts.generation == base + options_.generation_offset && base > 0 &&
             facts.generation <= kMaxGeneration,
         "S16: the generation is the version of the 201", facts.grant);
  for (const auto& [mark, other] : created_) {
    Expect(&other == &created || other.record.name != created.record.name ||
               !ReliedOn(other),
           "a name has one holder in a member", facts.grant);
  }
  created.grant = facts.grant;
  created.answered = now_;
  if (!worker.empty()) created.worker = worker;
}

void MemberOracle::CheckWorker(const Created& worker) const {
  Expect(complete_list_began_ >= worker.step,
         "S19: a worker lists the group after it has created its record");
  for (const auto& [name, object] : listed_) {
    const group::Kind kind = names_.KindOf(name);
    if (kind != group::Kind::kWorker && kind != group::Kind::kShard) continue;
    // If one version was shown with two counts, the member may believe either.
    const auto agrees = [&, version = object.version](const auto& named) {
      const group::Object& seen = named.second.object;
      return seen.version == version &&
             (seen.shards <= 0 || seen.shards == worker.record.shards);
    };
    const auto [first, last] = sightings_.equal_range(object.uid);
    Expect(std::any_of(first, last, agrees) || deleted_.contains(object.uid),
           "S19: that list shows no other shard count", name);
  }
}

void MemberOracle::Check(const group::Request& request) {
  for (const auto& [id, sent] : in_flight_) {
    Expect(sent.request.object.name != request.object.name,
           "S15: one request is in flight for each name", request.object.name);
  }
  in_flight_[request.id] = {request, step_, term_};
  Expect(in_flight_.size() <= group::kMaxInFlight, "requests are bounded");
  if (request.object.name.starts_with("g.runs.")) return;
  if (request.verb == RequestVerb::kCreate) CheckCreate(request.object);
  if (request.verb == RequestVerb::kUpdate) CheckUpdate(request.object);
  if (request.verb != RequestVerb::kDelete) return;
  Expect(!request.object.uid.empty(), "S17, S18: a deletion names a uid",
         request.object.name);
  if (names_.KindOf(request.object.name) == group::Kind::kMember) {
    CheckLeaseDeletion(request.object);
  } else {
    CheckRecordDeletion(request.object);
  }
}

void MemberOracle::CheckCreate(const group::Object& record) {
  Expect(certainty_.certainty == Certainty::kHeld,
         "S15: a record is created within a term");
  Expect(record.holder == options_.identity &&
             record.seconds == options_.lease_duration_seconds,
         "a record names its member and that member's duration");
  Expect(marks_.insert(record.mark).second, "S16: each record has a new nonce");
}

void MemberOracle::CheckUpdate(const group::Object& record) const {
  Expect(!record.uid.empty() && record.version != 0,
         "S20: an update names a uid and a version", record.name);
  const auto [first, last] = sightings_.equal_range(record.uid);
  const bool ended_before = std::any_of(first, last, [](const auto& seen) {
    return seen.second.object.ended.has_value();
  });
  if (record.ended && !ended_before) CheckRecordDeletion(record);
}

void MemberOracle::CheckLeaseDeletion(const group::Object& lease) const {
  const auto [first, last] = sightings_.equal_range(lease.uid);
  // If one version was shown with two durations, the member may believe either.
  Duration unchanged{0};
  Duration wait = Duration::max();
  for (const auto& [uid, seen] : std::ranges::subrange(first, last)) {
    if (seen.object.version != lease.version) continue;
    unchanged = std::max(unchanged, now_ - seen.at);
    wait = std::min(wait, Wait(seen.object.seconds));
  }
  Expect(lease.name != names_.Member(options_.identity) && lease.version != 0 &&
             unchanged >= wait,
         "S18: another member's Lease is deleted in the version that was "
         "unchanged for W",
         lease.name);
}

void MemberOracle::CheckRecordDeletion(const group::Object& record) const {
  for (const auto& [mark, created] : created_) {
    Expect(created.record.uid != record.uid ||
               created.record.name != record.name || !ReliedOn(created),
           "S17: a record stays while its caller may rely on it", record.name);
  }
  const auto [first, last] = sightings_.equal_range(record.uid);
  Expect(
      std::any_of(first, last,
                  [&](const auto& seen) { return MayDelete(seen.second); }) ||
          own_uids_.contains(record.uid),
      "S18: another member's record is deleted only after its death",
      record.name);
}

bool MemberOracle::MayDelete(const Sighting& seen) const {
  const group::Object& record = seen.object;
  if (record.holder == options_.identity) return true;
  if (record.holder.empty() || record.seconds <= 0) return false;
  if (record.ended) return true;  // S20
  return std::ranges::any_of(proofs_, [&](const Proof& proof) {
    return proof.lease == names_.Member(record.holder) &&
           seen.step <= proof.sent_in &&
           (!proof.absent_since ||
            now_ - *proof.absent_since >= Wait(record.seconds));
  });
}

// A draining worker gives up its record early, so workers do not count.
bool MemberOracle::ReliedOn(const Created& created) const {
  return !created.grant.empty() && !unlocked_.contains(created.grant) &&
         !gone_.contains(created.worker) &&
         names_.KindOf(created.record.name) != group::Kind::kWorker &&
         now_ - created.answered < Wait(0);
}

// W, for the longer of `seconds` and the member's own duration.
Duration MemberOracle::Wait(std::int32_t seconds) const {
  return std::max(seconds, options_.lease_duration_seconds) *
         std::chrono::microseconds(1'000'000 + options_.drift_ppm);
}

}  // namespace tenure::fuzz
