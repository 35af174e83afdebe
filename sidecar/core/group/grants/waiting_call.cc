#include "sidecar/core/group/grants/waiting_call.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/group/grants/blocker.h"
#include "sidecar/core/group/grants/grants.h"

namespace tenure::group {
namespace {

// How long a caller that does not wait still waits for the API server.
constexpr Duration kVerdictWithin = std::chrono::seconds(5);
// A create that is in flight when the wait ends may still finish.
constexpr Duration kLastAttempt = std::chrono::milliseconds(500);
// A refusal ends a new call soon, because its setup is probably wrong. A call
// that was waiting already outlasts a 403 of 30 s and the retries after it.
constexpr Duration kShortPatience = std::chrono::seconds(5);
constexpr Duration kLongPatience = std::chrono::minutes(1);
constexpr Duration kLongWait = std::chrono::minutes(1);

// The last failure that may keep `grant` from its record.
std::optional<StoreError> LastError(const Grant& grant, const Grants& grants) {
  const Membership& membership = grants.context()->membership();
  if (grants.context()->term() == 0 && !membership.problem.empty()) {
    return StoreError{
        membership.refused ? ErrorCode::kForbidden : ErrorCode::kOutcomeUnknown,
        membership.problem};
  }
  const Grant* const first =
      grant.has_record() ? &grant : grants.FirstWaiter(grant.name());
  return first->error ? first->error : grants.feed().error();
}

std::string WhyWaiting(const Grant& grant,
                       const std::optional<Blocker>& blocker,
                       const std::optional<StoreError>& error,
                       const Context& context) {
  if (blocker && blocker->doubt.empty()) return grant.BusyText(*blocker);
  if (blocker) return grant.name() + " is not free: " + blocker->doubt;
  if (error) return error->message;
  if (context.outbox.Paused(context.now)) {
    return "the API server is overloaded, and has asked this sidecar to wait";
  }
  return grant.SlowText();
}

}  // namespace

Reply Refusal(Reply::Outcome outcome, std::string error, Blocker blocker) {
  Reply reply;
  reply.outcome = outcome;
  reply.error = std::move(error);
  reply.blocker = std::move(blocker);
  return reply;
}

WaitingCall::WaitingCall(const Call& call, Time now)
    : id_(call.id),
      one_try_(call.wait == Duration{0}),
      busy_at_(After(now, call.wait)),
      uncertain_at_(
          std::max(After(busy_at_, kLastAttempt), now + kVerdictWithin)) {}

Time WaitingCall::RefusalDeadline(const Grant& grant,
                                  const std::optional<StoreError>& error,
                                  Time now) {
  if (!error || !IsRefusal(*error)) return refused_since_ = kNever;
  refused_since_ = std::min(refused_since_, now);
  if (one_try_) return now;
  if (grant.OutlastsRefusal(*error)) return kNever;
  const bool may_pass = error->code == ErrorCode::kForbidden;
  const bool waited =
      obstructed_ || refused_since_ >= grant.asked() + kShortPatience;
  return std::min(
      uncertain_at_,
      refused_since_ + (may_pass && waited ? kLongPatience : kShortPatience));
}

std::optional<Reply> WaitingCall::Judge(Grant* grant, const Grants* grants) {
  Context& context = *grants->context();
  const Time now = context.now;
  const bool first = grants->FirstWaiter(grant->name()) == grant;
  const std::optional<Blocker> blocker = BlockerOf(*grant, *grants);
  // If the caller ahead times out, this try may have no time for its own read.
  if (one_try_ && !first) grant->busy = blocker;
  const std::optional<StoreError> error = LastError(*grant, *grants);
  const auto why = [&] { return WhyWaiting(*grant, blocker, error, context); };
  if (now >= busy_at_ && blocker && blocker->doubt.empty()) {
    ++context.stats.busy;
    return Refusal(Reply::Outcome::kBusy, why(), *blocker);
  }
  if (error ? !IsRefusal(*error) : blocker.has_value()) obstructed_ = true;
  const Time forbidden_at = RefusalDeadline(*grant, error, now);
  if (now >= forbidden_at) {
    return Refusal(Reply::Outcome::kForbidden, error->message);
  }
  if (now >= uncertain_at_) {
    ++context.undecided_waits;
    return Refusal(Reply::Outcome::kUncertain, why(),
                   blocker.value_or(Blocker{}));
  }
  const Time log_at = grant->asked() + kLongWait;
  if (now >= log_at && first && !std::exchange(logged_, true)) {
    context.out.notices.push_back(
        {false, "A caller has waited for a minute", grant->name(), why()});
  }
  const Task task{Topic::kGrant, grant->id()};
  for (const Time at : {busy_at_, forbidden_at, uncertain_at_, log_at}) {
    if (at > now) context.agenda.Add(task, at);
  }
  // Past its time, it ends as soon as the caller ahead has a verdict, or a
  // silent holder renews.
  if (now >= busy_at_) {
    context.agenda.Add(task, now + std::chrono::milliseconds(100));
  }
  return std::nullopt;
}

}  // namespace tenure::group
