#include "sidecar/daemon/server/group_grants.h"

#include <nlohmann/json.hpp>

#include "sidecar/core/work/client_grant.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/http/json.h"

namespace tenure::server {
namespace {

using Json = nlohmann::ordered_json;
using Outcome = group::Reply::Outcome;
using Verb = group::Call::Verb;

group::Call CallOf(Verb verb, const std::string& grant, Duration wait = {}) {
  group::Call call;
  call.verb = verb;
  call.grant = grant;
  call.wait = wait;
  return call;
}

// Without the braces, as GrantReply::more wants it.
std::string MembersOf(const Json& object) {
  const std::string text = http::OrderedJsonText(object);
  return object.empty() ? "" : text.substr(1, text.size() - 2);
}

GrantReply Uncertain(const group::Reply& said) {
  GrantReply reply = GrantError(503, "uncertain", said.error);
  if (const auto proof = WholeMs(said.blocker.proof); proof > 0) {
    reply.more = MembersOf({{"proofMs", proof}});
  }
  return reply;
}

GrantReply Skipped(const group::Reply& said) {
  GrantReply reply = GrantError(409, "done", said.error);
  reply.more = MembersOf({{"endedAgoMs", WholeMs(said.ended_ago)}});
  return reply;
}

GrantReply NotRecorded(const group::Reply& said) {
  GrantReply reply = GrantError(503, "unrecorded", said.error);
  if (said.recording) reply.more = MembersOf({{"recording", true}});
  return reply;
}

GrantReply ErrorOf(const group::Reply& said) {
  switch (said.outcome) {
    case Outcome::kLost:
      return GrantError(409, "lost", said.error);
    case Outcome::kForbidden:
      return GrantError(503, "forbidden", said.error);
    case Outcome::kDraining:
      return GrantError(503, "draining", said.error);
    case Outcome::kLimit:
      return GrantError(503, "limit", said.error);
    case Outcome::kDone:
      return Skipped(said);
    case Outcome::kRepeated:
      return GrantError(409, "repeated", said.error);
    case Outcome::kUnrecorded:
      return NotRecorded(said);
    case Outcome::kOk:
      return {};
    case Outcome::kRecorded:
      return RunRecorded();
    case Outcome::kUncertain:
      return Uncertain(said);
    case Outcome::kBusy:
      break;
  }
  const group::Blocker& blocker = said.blocker;
  Json more = Json::object();
  if (!blocker.holder.empty()) more["holder"] = blocker.holder;
  if (blocker.silent) more["holderSilentMs"] = WholeMs(*blocker.silent);
  if (blocker.silent && blocker.own_caller) {
    more["callerSilentMs"] = WholeMs(*blocker.silent);
  }
  if (blocker.lapse > Duration{0}) more["lapseMs"] = WholeMs(blocker.lapse);
  if (blocker.watched) more["watched"] = true;
  if (blocker.kept_until) {
    more["kept"] = true;
    more["keptUntil"] = FormatSecondsTime(*blocker.kept_until);
  }
  if (blocker.provisional > Duration{0}) {
    more["provisionalMs"] = WholeMs(blocker.provisional);
  }
  GrantReply reply = GrantError(409, "busy", said.error);
  reply.more = MembersOf(more);
  return reply;
}

void AddGrant(Verb verb, const group::Reply& said, Json* more) {
  const group::GrantFacts& facts = said.facts;
  if (!facts.key.empty()) (*more)["key"] = facts.key;
  if (facts.shard >= 0) {
    (*more)["shard"] = facts.shard;
    (*more)["shards"] = facts.shards;
  }
  if (const group::FiringFacts& firing = facts.firing; firing.attempt > 0) {
    (*more)["scheduledTime"] = FormatSecondsTime(firing.scheduled);
    (*more)["attempt"] = firing.attempt;
    if (firing.last_success) {
      (*more)["lastSuccess"] = FormatSecondsTime(*firing.last_success);
    }
  }
  if (verb != Verb::kShards) return;
  (*more)["spare"] = said.spare;
  (*more)["trial"] = WorkerTrialName(said.trial);
  (*more)["revisionProven"] = said.revision_proven;
  (*more)["leaseDurationMs"] = WholeMs(said.lease_duration);
  if (said.trial_timeout)
    (*more)["trialTimeoutMs"] = WholeMs(*said.trial_timeout);
  Json& shards = (*more)["shards"] = Json::array();
  for (const group::GrantFacts& shard : said.shards) {
    shards.push_back({{"shard", shard.shard},
                      {"grant", shard.grant},
                      {"generation", std::to_string(shard.generation)},
                      {"holder", shard.holder},
                      {"draining", shard.draining}});
  }
}

void AddView(const group::Reply& said, const group::Stats& stats, Json* more) {
  (*more)["members"] = stats.members;
  (*more)["records"] = stats.records;
  (*more)["fresh"] = stats.view_fresh;
  Json& locks = (*more)["locks"] = Json::array();
  for (const group::ListedRecord& record : said.records) {
    locks.push_back(
        {{"kind", group::KindName(record.kind)},
         {"key", record.key},
         {"holder", record.holder},
         {"generation", std::to_string(record.generation)},
         {"since", FormatMicroTime(record.since.value_or(WallTime{}))}});
  }
}

}  // namespace

void GroupGrants::Acquire(const std::string& grant, const Call& call,
                          Done done) {
  group::Call asked =
      CallOf(call.route == Route::kJoin ? Verb::kJoin : Verb::kLock, grant,
             call.grant.wait);
  asked.key = call.grant.key;
  asked.shards = call.grant.shards;
  asked.hold = call.grant.hold;
  asked.run = call.grant.run;
  asked.watched = call.route != Route::kJoin && call.grant.watched;
  asked.job = call.grant.job;
  asked.bound = call.grant.bind;
  if (asked.run.empty() && asked.job == nullptr) {
    return Submit(std::move(asked), std::move(done));
  }
  if (call.grant.bind) asked.lapse = call.grant.lapse;
  if (asked.job != nullptr) {
    asked.verb = Verb::kSchedule;
    asked.error = call.grant.error;
    asked.confirms = call.grant.lapse != group::Lapse::kNo;
    return Submit(std::move(asked), std::move(done));
  }
  Submit(std::move(asked), [run = call.grant.run,
                            key = call.grant.constant_key ? "" : call.grant.key,
                            done = std::move(done)](GrantReply reply) {
    if (reply.reason != "done") return done(std::move(reply));
    GrantReply checked = RunIsDone(run, key);
    done(checked.reason == "done" ? std::move(reply) : std::move(checked));
  });
}

void GroupGrants::Query(const std::string& grant, Duration wait, Done done) {
  Submit(CallOf(Verb::kQuery, grant, wait), std::move(done));
}

void GroupGrants::QueryShards(const std::string& grant, Duration wait,
                              Done done) {
  Submit(CallOf(Verb::kShards, grant, wait), std::move(done));
}

void GroupGrants::Unlock(const std::string& grant, int code, bool /*release*/,
                         Done done) {
  group::Call call = CallOf(Verb::kUnlock, grant);
  call.code = code;
  call.ends_hold = code != 0;
  SubmitUnlock(std::move(call), grant.starts_with(kOncePrefix),
               std::move(done));
}

void GroupGrants::EndAttempt(const GrantParameters& unlock, Done done) {
  group::Call call = CallOf(Verb::kUnlock, unlock.grant);
  call.code = unlock.withdraw ? 1 : unlock.code.value_or(1);
  call.error = unlock.error;
  call.withdrawn = unlock.withdraw;
  SubmitUnlock(std::move(call), true, std::move(done));
}

// The caller of a run that has succeeded must learn if that was not recorded.
void GroupGrants::SubmitUnlock(group::Call call, bool of_run, Done done) {
  const bool records = of_run && call.code == 0;
  Submit(std::move(call), [records, done = std::move(done)](GrantReply reply) {
    const bool lost = records && reply.status == 200 && reply.more.empty();
    done(lost ? GrantLost() : std::move(reply));
  });
}

void GroupGrants::ChangeHold(const std::string& grant,
                             const group::HoldLimits& hold, Done done) {
  group::Call call = CallOf(Verb::kHold, grant);
  call.hold = hold;
  Submit(std::move(call), std::move(done));
}

void GroupGrants::ReportResult(const GrantParameters& result, Done done) {
  group::Call call = CallOf(Verb::kResult, result.grant);
  call.code = result.code.value_or(0);
  call.trial = result.trial;
  Submit(std::move(call), std::move(done));
}

void GroupGrants::Abandon(const std::string& grant, bool told) {
  group::Call call = CallOf(Verb::kUnlock, grant);
  call.code = work::kCallerGone;
  call.caller_gone = true;
  call.ends_hold = call.withdrawn = !told;
  Submit(std::move(call), [](const GrantReply&) {});
}

void GroupGrants::List(Done done) {
  Submit(CallOf(Verb::kList, ""), std::move(done));
}

void GroupGrants::Submit(group::Call call, Done done) {
  if (port_ == nullptr) {
    return post_([done = std::move(done)] {
      done(GrantError(404, "group",
                      "this sidecar is in no group; start it with --group "
                      "NAME, or give the pod the annotation tenure.dev/group"));
    });
  }
  const Verb verb = call.verb;
  // The JSON is made on the group's loop, so that it does not delay a probe.
  port_->Submit(
      std::move(call),
      [port = port_, name = group_, name_space = name_space_, post = post_,
       verb, done = std::move(done)](const group::Reply& said) {
        GrantReply reply = ErrorOf(said);
        if (said.outcome == Outcome::kOk &&
            (verb == Verb::kList || !said.facts.grant.empty())) {
          Json more{{"group", name}};
          if (!name_space.empty()) more["namespace"] = name_space;
          if (verb == Verb::kList) AddView(said, port->Stats(), &more);
          if (verb != Verb::kList) AddGrant(verb, said, &more);
          reply.more = MembersOf(more);
          reply.generation = said.facts.generation;
          reply.holder = said.facts.holder;
          reply.draining = said.facts.draining;
          reply.grounds = said.grounds;
          reply.validity = said.validity;
          reply.outlasts_validity = true;
        }
        post([done, reply = std::move(reply)] { done(reply); });
      });
}

}  // namespace tenure::server
