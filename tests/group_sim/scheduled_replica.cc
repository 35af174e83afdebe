#include "tests/group_sim/scheduled_replica.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "sidecar/support/base/rfc3339.h"

namespace tenure::group_sim {
namespace {

constexpr int kStopped = 143;
constexpr int kKilledCode = 137;
// A declaration is dated by the API server's whole seconds.
constexpr std::chrono::seconds kDatingError{2};

group::Call UnlockOf(const std::string& grant, int code) {
  group::Call call;
  call.verb = group::Call::Verb::kUnlock;
  call.grant = grant;
  call.code = code;
  return call;
}

}  // namespace

std::shared_ptr<const cron::JobSpec> SpecOf(
    std::map<std::string, std::string> options) {
  return std::make_shared<const cron::JobSpec>(
      cron::ReadJobSpec([&options](const cron::JobOption& option) {
        cron::GivenOption given{option.parameter, std::nullopt};
        if (options.contains(given.name)) given.value = options[given.name];
        return given;
      }).value());
}

void FiringLedger::OnDeclared(const cron::JobSpec& spec) {
  declared_.try_emplace(spec.schedule.expression(), now());
  most_repeats_ = std::max(most_repeats_, spec.retries + spec.resumes);
}

std::vector<const FiringLedger::Attempt*> FiringLedger::AttemptsAt(
    WallTime scheduled) const {
  std::vector<const Attempt*> found;
  for (const Attempt& attempt : attempts_) {
    if (attempt.scheduled == scheduled) found.push_back(&attempt);
  }
  return found;
}

FiringLedger::Attempt* FiringLedger::OnBegan(const group::FiringFacts& facts,
                                             const std::string& mark,
                                             const std::string& member) {
  Checker& checker = world_->checker;
  const std::string firing = FormatSecondsTime(facts.scheduled);
  checker.Count(facts.attempt == 1 ? "firstAttempt" : "laterAttempt");
  if (now() < facts.scheduled) checker.Fail("early", firing + " is not due");
  if (std::ranges::none_of(declared_, [&facts](const auto& declared) {
        return facts.scheduled.since_epoch + kDatingError >
                   declared.second.since_epoch &&
               SpecOf({{"schedule", declared.first}})
                       ->schedule.Latest(facts.scheduled) == facts.scheduled;
      })) {
    checker.Fail("undeclared", "nobody had declared " + firing + " by then");
  }
  // A restore may have erased the attempt while its grant was on the way.
  const std::int64_t restores = restores_ - (checker.WasErased(mark) ? 1 : 0);
  int earlier = 0;
  for (const Attempt& other : attempts_) {
    if (other.restores != restores || other.scheduled != facts.scheduled) {
      continue;
    }
    ++earlier;
    if (other.recorded) checker.Fail("repeat", firing + " was done already");
    if (other.code == 0) checker.Count("repeatOfUnrecorded");
  }
  if (earlier > most_repeats_) {
    checker.Fail("repeat", firing + " has too many attempts");
  }
  if (facts.last_success && std::ranges::count(AttemptsAt(*facts.last_success),
                                               0, &Attempt::code) == 0) {
    checker.Fail("truth", "the last success before " + firing + " was none");
  }
  return &attempts_.emplace_back(
      Attempt{facts.scheduled, now(), member, -1, false, restores});
}

void FiringLedger::CheckAllDone(const cron::JobSpec& spec, WallTime from,
                                WallTime to) {
  for (WallTime at = *spec.schedule.Next(from); at <= to;
       at = *spec.schedule.Next(at)) {
    const auto attempts = AttemptsAt(at);
    if (attempts.size() == 1 && attempts.front()->recorded) continue;
    world_->checker.Fail("missed", FormatSecondsTime(at) + " had " +
                                       std::to_string(attempts.size()) +
                                       " attempts without a fault");
  }
}

void FiringLedger::CheckNoneSilent(const cron::JobSpec& spec, WallTime from,
                                   WallTime to) {
  for (WallTime at = *spec.schedule.Next(from); at <= to;
       at = *spec.schedule.Next(at)) {
    const auto covers = [at](const group::JobResult& result) {
      return result.scheduled == at ||
             (result.missed > 0 && result.first_missed <= at &&
              at <= result.scheduled);
    };
    const auto lists = [&covers](const Server::Change& change) {
      const auto& job = change.event.object.job;
      return job != nullptr && std::ranges::any_of(job->results, covers);
    };
    if (!AttemptsAt(at).empty()) continue;
    world_->checker.Count("firingWithoutWork");
    if (std::ranges::any_of(world_->server.history(), lists)) continue;
    world_->checker.Fail("silent", FormatSecondsTime(at) + " is not listed");
  }
}

ScheduledReplica::ScheduledReplica(World* world, FiringLedger* ledger,
                                   Sidecar* sidecar, Habits habits)
    : world_(world),
      ledger_(ledger),
      sidecar_(sidecar),
      habits_(std::move(habits)) {
  ledger_->OnDeclared(spec());
  Ask();
}

void ScheduledReplica::Ask() {
  if (stopping_) return;
  group::Call call;
  call.verb = group::Call::Verb::kSchedule;
  call.grant = grant_ = "job-" + std::to_string(++world_->last_id);
  call.key = kJobKey;
  call.job = habits_.spec;
  call.wait = Duration::max();
  call.lapse = habits_.bound ? group::Lapse::kNo : group::Lapse::kYes;
  call.bound = call.watched = habits_.bound;
  sidecar_->Submit(call, &thread_, [this](const group::Reply& reply) {
    if (stopping_) return;
    if (reply.outcome == group::Reply::Outcome::kOk) return Begin(reply);
    thread_.In(std::chrono::seconds(1), [this] { Ask(); });
  });
}

void ScheduledReplica::Begin(const group::Reply& reply) {
  attempt_ = ledger_->OnBegan(reply.facts.firing, reply.facts.holder,
                              sidecar_->identity());
  work_ = habits_.next_work();
  thread_.In(work_.length, [this, attempt = attempt_] {
    if (attempt_ == attempt) End(work_.code, [this] { Ask(); });
  });
  Query();
}

void ScheduledReplica::Query() {
  group::Call call;
  call.grant = grant_;
  call.wait = std::chrono::seconds(2);
  sidecar_->Submit(call, &thread_,
                   [this, attempt = attempt_](const group::Reply& reply) {
                     if (attempt_ != attempt) return;
                     if (reply.outcome == group::Reply::Outcome::kOk)
                       return Query();
                     world_->checker.Count("attemptLostItsGrant");
                     if (work_.ignores_loss && habits_.bound) return;
                     End(kStopped, [this] { Ask(); });
                   });
}

void ScheduledReplica::End(int code, std::function<void()> then) {
  FiringLedger::Attempt* const attempt = std::exchange(attempt_, nullptr);
  attempt->code = code;
  world_->checker.OnStopped(grant_);
  sidecar_->Submit(
      UnlockOf(grant_, code), &thread_,
      [attempt, then = std::move(then)](const group::Reply& reply) {
        attempt->recorded = reply.outcome == group::Reply::Outcome::kRecorded;
        then();
      });
}

void ScheduledReplica::Terminate() {
  thread_.In(Duration{0}, [this] {
    stopping_ = true;
    if (working()) return End(kStopped, [this] { sidecar_->Terminate(); });
    group::Call call = UnlockOf(grant_, kKilledCode);
    call.withdrawn = true;
    world_->checker.OnStopped(grant_);
    sidecar_->Submit(call, &thread_,
                     [this](const group::Reply&) { sidecar_->Terminate(); });
  });
}

void ScheduledReplica::Kill() {
  thread_.Kill();
  attempt_ = nullptr;
  // The sidecar sees the end of the connection, or of the container.
  sidecar_->Submit(UnlockOf(grant_, kKilledCode), &thread_,
                   [](const group::Reply&) {});
}

}  // namespace tenure::group_sim
