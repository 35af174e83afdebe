#include "grant.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "demand.h"
#include "grace.h"
#include "http_exchange.h"
#include "shared_query.h"
#include "sidecar.h"
#include "tenure/tenure.h"
#include "waiter.h"

namespace tenure {
namespace {

using Kind = GrantKind;

// Waiting or open on one socket, of locks and of the other kinds.
constexpr int kMostGrants = 1024;
// With more terms than this, they are followed as locks are.
constexpr int kMostWaitingPolls = 64;
// A list of 1,024 shards fits.
constexpr std::size_t kLargestResponse = std::size_t{1024} * 1024;
constexpr std::size_t kLongestError = 1000;
// A group's waits for the API server, and for the deletion of a record.
constexpr std::chrono::seconds kVerdictWithin(5);
constexpr std::chrono::seconds kUnlockWithin(1);
// So that many locks send about 100 queries a second.
constexpr std::chrono::milliseconds kPollPerLock(10);
constexpr std::chrono::milliseconds kRetryAfter(500);
constexpr std::chrono::seconds kFirstJoinWait = kFirstReminder / 2;
// Short, because a waiter does not read its grant meanwhile.
constexpr std::chrono::milliseconds kInspectWithin(500);
constexpr std::chrono::hours kLongestWait(24);  // for one request
constexpr std::chrono::seconds kPoll(1);
constexpr std::chrono::milliseconds kBetweenPolls(50);
constexpr std::chrono::seconds kRecordedWithin(30);
// A term that has ended, is not draining and is not left.
constexpr std::chrono::minutes kAbandonedAfter(10);
constexpr std::size_t kLongestWord = 64;
constexpr std::string_view kLowercaseWord =
    "abcdefghijklmnopqrstuvwxyz0123456789-";

bool Stopped(const std::atomic<bool>* stop) { return stop != nullptr && *stop; }

std::string WaitText(BootTime wait) {
  if (wait >= kLongestWait) return "forever";
  const auto ms = std::chrono::floor<std::chrono::milliseconds>(wait).count();
  return ms > 0 ? std::to_string(ms) + "ms" : "0";
}

// Until `deadline`, or until `wake` or `stop` is set. `stop` may be null.
void Pause(BootTime deadline, const Wake& wake, const std::atomic<bool>* stop) {
  if (stop == nullptr) return wake.Wait(deadline);
  while (!*stop && !wake.IsSet() && SinceBoot() < deadline) {
    wake.Wait(std::min<BootTime>(deadline, SinceBoot() + kCheckStopEvery));
  }
}

// A waiting query for each lock would double their connections.
BootTime PollWait(Kind kind, BootTime valid) {
  return kind == Kind::kLock ? BootTime{0}
                             : std::min<BootTime>(kPoll, valid / 2);
}

BootTime PollLimit(Kind kind, BootTime valid) {
  const BootTime within = PollWait(kind, valid) + kAnswerWithin;
  if (valid <= BootTime{0}) return within;
  // Asking again would add to the load of a slow sidecar.
  if (kind != Kind::kTerm) return valid;
  return std::min(within, valid);  // a frozen sidecar must not delay the end
}

// "" unless the response names a valid one.
std::string GrantId(const std::string& body) {
  const std::string id = Text(body, R"("grant":")", kLongestWord + 1);
  const bool valid = id.size() <= kLongestWord &&
                     id.find_first_not_of(kLowercaseWord) == std::string::npos;
  return valid ? id : "";
}

// The reason, followed by the response's error.
std::string Explained(const std::string& reason, const std::string& body) {
  std::string error = Text(body, R"("error":")", kLongestError);
  if (error.empty() || error == reason) return reason;
  return error.rfind(reason + ": ", 0) == 0 ? error : reason + ": " + error;
}

// Reads by Content-Length, because a bound connection stays open.
std::optional<HttpAnswer> ReadResponse(Connection& connection,
                                       BootTime deadline,
                                       const std::atomic<bool>* stop,
                                       Waiter* waiter, std::string& text) {
  while (text.size() <= kLargestResponse && !Stopped(stop)) {
    BootTime step = deadline;
    if (waiter != nullptr) {
      waiter->Remind();
      step = SinceBoot() + kPoll;
    }
    if (stop != nullptr) step = SinceBoot() + kCheckStopEvery;
    const auto heard = connection.Read(std::min(step, deadline), &text);
    // Silence before the step is over means that the Wake is set.
    const bool waited = SinceBoot() >= step && SinceBoot() < deadline;
    if (heard == Connection::Heard::kEnd ||
        (heard == Connection::Heard::kNothing && !waited)) {
      break;
    }
    const std::size_t head = text.find("\r\n\r\n");
    if (head == std::string::npos) continue;
    const std::size_t body = head + 4;
    const std::string status = Digits(text, "HTTP/1.1 ", " ", 3);
    const std::string length =
        Digits(text.substr(0, body), "\r\nContent-Length: ", "\r", 9);
    if (status.empty() || length.empty()) break;
    if (text.size() - body >= std::stoul(length)) {
      return HttpAnswer{std::stoi(status),
                        text.substr(body, std::stoul(length))};
    }
  }
  return std::nullopt;
}

}  // namespace

struct Grant::Reply {
  Claim claim;
  std::string body;
  std::unique_ptr<Connection> connection;
  std::string partial;  // what came, if the response is incomplete
};

Grant::Grant(std::string address, Kind kind,
             std::shared_ptr<SharedQuery> permit)
    : address_(std::move(address)), kind_(kind), permit_(std::move(permit)) {}

std::unique_ptr<Grant> Grant::ShardGrant(std::string id) const {
  auto shard = std::make_unique<Grant>(address_, Kind::kLock, nullptr);
  shard->id_ = std::move(id);
  return shard;
}

Grant::Result Grant::Acquire(Waiter& waiter, std::chrono::milliseconds timeout,
                             const std::function<bool(const Refusal&)>& retry) {
  const BootTime deadline =
      SinceBoot() + std::min<std::chrono::milliseconds>(timeout, kYears);
  // Only a refusal tells why a join waits, and a join has no place in a queue
  // to lose.
  BootTime longest = kYears;
  if (waiter.demand().kind == Kind::kWorker) longest = kFirstJoinWait;
  while (true) {
    Result result = Attempt(
        waiter, std::clamp(deadline - SinceBoot(), BootTime{0}, longest));
    if (result.grant) return result;
    result.refusal = RefusalIn(result.claim);
    waiter.Refused(result.refusal.why);
    longest = std::max<BootTime>(longest, kRemindEvery);
    // The sidecar is proving that the key's holder is dead.
    const bool proving =
        timeout.count() <= 0 &&
        DocumentIn(result.claim).find(R"("proofMs":)") != std::string::npos;
    if (!retry(result.refusal) || (SinceBoot() >= deadline && !proving))
      return result;
    const BootTime next = proving
                              ? SinceBoot() + kBetweenPolls
                              : std::min(SinceBoot() + kRetryAfter, deadline);
    while (!Stopped(waiter.stop()) && SinceBoot() < next) {
      std::this_thread::sleep_for(kBetweenPolls);
    }
    if (Stopped(waiter.stop())) return result;
  }
}

std::string Grant::Inspect(const std::string& address,
                           const std::string& path) {
  const auto request = [&] {
    return Grant(address, Kind::kLock, nullptr)
        .Send("GET " + path, kInspectWithin)
        .claim;
  };
  const BootTime limit = SinceBoot() + kInspectWithin;
  return DocumentIn(SharedQuery::For(path + "\n" + address)
                        ->Ask(request, limit)
                        .value_or(Claim()));
}

Grant::Result Grant::Attempt(Waiter& waiter, BootTime wait) {
  const std::string& address = waiter.address();
  const Demand& demand = waiter.demand();
  const Kind kind = demand.kind;
  const bool lock = kind == Kind::kLock;
  const bool run = !demand.run.empty();
  auto permit = SharedQuery::For((lock ? "locks\n" : "grants\n") + address);
  if (!permit->TakePermit(kMostGrants)) {
    const std::string why =
        "limit: this process has " + std::to_string(kMostGrants) + " grants";
    return {nullptr, Refused(503, why, "limit"), {}};
  }
  auto grant = std::make_shared<Grant>(address, kind, std::move(permit));
  BootTime verdict = std::min<BootTime>(wait, kLongestWait);
  if (kind != Kind::kTerm) {
    verdict = std::max<BootTime>(verdict + kRetryAfter, kVerdictWithin);
  }
  // The sidecar checks the record of runs after it has the key.
  if (lock && run) verdict += kVerdictWithin;
  Reply reply =
      grant->Send("POST " + demand.Target() + "&wait=" + WaitText(wait),
                  verdict + kAnswerWithin, nullptr, waiter.stop(), &waiter);
  grant->id_ = GrantId(reply.body);
  grant->subject_ = demand.Subject();
  grant->bound_ = std::move(reply.connection);
  Claim claim = std::move(reply.claim);
  // Confirms a run, and a grant that a stall has left too little time for its
  // first poll.
  if (claim.generation_ != 0 && (run || claim.Left() < kAnswerWithin))
    claim = grant->Query();
  if (claim.Generation()) return {std::move(grant), std::move(claim), {}};
  if (demand.hold.count() != 0) grant->Abandon(std::move(reply.partial));
  return {nullptr, std::move(claim), {}};
}

void Grant::Abandon(std::string partial) {
  if (id_.empty()) {
    bound_->HangUp();
    ReadResponse(*bound_, SinceBoot() + kAnswerWithin, nullptr, nullptr,
                 partial);
    id_ = GrantId(partial);
  }
  if (!id_.empty()) Unlock(/*succeeded=*/false);
}

std::string Grant::Question() const {
  const std::string route = kind_ == Kind::kWorker ? "shards" : "grant";
  return "GET /v1/" + route + "?grant=" + id_;
}

Claim Grant::Query() {
  if (Inherited()) return Refused(409, kOfParent, "lost");
  const auto request = [this] {
    return Patiently([this] { return Send(Question(), kAnswerWithin).claim; });
  };
  return queries_.Ask(request, BootTime::max()).value_or(Claim());
}

void Grant::Follow(const std::function<void(const Claim&)>& hear,
                   const std::function<BootTime()>& valid, Keeping keeping,
                   const Wake& wake, const std::atomic<bool>* stop,
                   Grace& grace) {
  const BootTime none{0};
  BootTime needed = SinceBoot();
  const auto unheard_stop = [&] { return valid() > none ? stop : nullptr; };
  const auto pause = [&](BootTime deadline) {
    grace.Expect(deadline);
    Pause(deadline, wake, unheard_stop());
  };
  if (kind_ == Kind::kLock) pause(needed + Gap(valid()));
  while (!wake.IsSet()) {
    const BootTime asked = SinceBoot();
    const BootTime left = valid();
    grace.Expect(SinceBoot() + PollLimit(Pace(), left));
    const Claim claim = Poll(left, wake, unheard_stop());
    if (wake.IsSet()) return;
    if (valid() > none || claim.reason_ == "draining") needed = SinceBoot();
    hear(claim);
    if (keeping == Keeping::kUntilAbandoned &&
        SinceBoot() - needed > kAbandonedAfter) {
      return Close();
    }
    pause(asked + Gap(valid()));
  }
}

int Grant::Siblings() {
  const std::lock_guard lock(mutex_);
  return permit_ ? permit_->PermitsTaken() : 0;
}

Kind Grant::Pace() {
  const bool crowded = kind_ == Kind::kTerm && Siblings() > kMostWaitingPolls;
  return crowded ? Kind::kLock : kind_;
}

BootTime Grant::Gap(BootTime valid) {
  if (valid <= BootTime{0})
    return std::max<BootTime>(kRetryAfter, slowest_gap_);
  BootTime gap = kBetweenPolls;
  if (Pace() == Kind::kLock) {
    const BootTime longest =
        std::max<BootTime>(kPoll, Siblings() * kPollPerLock);
    gap = std::max(gap, std::min(valid / 3, longest));
    slowest_gap_ = std::max(slowest_gap_, gap);
  }
  return std::min(gap, valid);
}

Claim Grant::Poll(BootTime valid, const Wake& wake,
                  const std::atomic<bool>* stop) {
  const Kind pace = Pace();
  const BootTime wait = PollWait(pace, valid);
  const BootTime within = PollLimit(pace, valid);
  Claim claim =
      Send(Question() + "&wait=" + WaitText(wait), within, &wake, stop).claim;
  if (claim.generation_ != 0 || claim.status_ != 0) return claim;
  const std::lock_guard lock(mutex_);
  if (bound_ && !bound_->Disconnected()) return claim;
  return Refused(409, "the sidecar has ended", "lost");
}

std::string Grant::Unlock(bool succeeded) {
  const std::string request =
      "POST /v1/unlock?grant=" + id_ + (succeeded ? "&code=0" : "&code=1");
  const BootTime within =
      succeeded ? kRecordedWithin + kAnswerWithin : kAnswerWithin;
  const BootTime retry_until = SinceBoot() + kAnswerWithin;
  Reply reply = Send(request, within);
  while (succeeded && reply.claim.status_ == 0 && SinceBoot() < retry_until) {
    std::this_thread::sleep_for(kBetweenPolls);
    reply = Send(request, within);
  }
  while (reply.body.find(R"("recording":true)") != std::string::npos) {
    reply = Send(request, within);
  }
  Close();
  const bool recorded =
      reply.claim.status_ == 200 &&
      reply.body.find(R"("recorded":true)") != std::string::npos;
  if (recorded) return "";
  if (reply.claim.reason_ == "repeated") return reply.claim.why_;
  return "the run was not recorded: " + reply.claim.why_;
}

void Grant::Release() const {
  Send("POST /v1/unlock?grant=" + id_, kUnlockWithin + kAnswerWithin);
}

void Grant::Report(bool succeeded) const {
  Send("POST /v1/result?grant=" + id_ + (succeeded ? "&code=0" : "&code=1"),
       kAnswerWithin);
}

void Grant::Leave() {
  {
    const std::lock_guard lock(mutex_);
    if (bound_) Release();
  }
  Close();
}

void Grant::Close() {
  if (Inherited()) return;  // a thread of the parent may have held the mutex
  {
    const std::lock_guard lock(mutex_);
    if (bound_) bound_->ShutDown();
    bound_.reset();
  }
  ReturnPermit();
}

void Grant::ReturnPermit() {
  const std::lock_guard lock(mutex_);
  if (permit_) permit_->ReturnPermit();
  permit_.reset();
}

Grant::Reply Grant::Send(const std::string& request, BootTime within,
                         const Wake* wake, const std::atomic<bool>* stop,
                         Waiter* waiter) const {
  if (Inherited()) return {Refused(409, kOfParent, "lost"), "", nullptr, ""};
  const std::string lapse = waiter != nullptr ? waiter->demand().Headers() : "";
  const BootTime asked = SinceBoot();
  const BootTime deadline = asked + within;
  auto connection = std::make_unique<Connection>(
      address_, RequestText(request, "Content-Length: 0\r\n" + lapse), deadline,
      wake, /*lasting=*/waiter != nullptr);
  std::string text;
  if (const auto answer =
          ReadResponse(*connection, deadline, stop, waiter, text)) {
    return {Read(*answer, asked), answer->body, std::move(connection), ""};
  }
  const std::string why = SinceBoot() >= deadline
                              ? "no answer within a second"
                              : "no sidecar answers at " + address_;
  return {Refused(0, why, ""), "", std::move(connection), std::move(text)};
}

// A draining term, and a response that is not understood, are refusals.
Claim Grant::Read(const HttpAnswer& answer, BootTime asked) const {
  const bool of_group = kind_ != Kind::kTerm;
  const std::chrono::milliseconds told(
      std::stoll("0" + Digits(answer.body, R"("waitedMs":)", ",}", 12)));
  const BootTime waited = std::min<BootTime>(told, SinceBoot() - asked);
  Claim claim = Sidecar::Read(answer, asked + waited, "holder");
  if (answer.status != 200) {
    claim.reason_ = Text(answer.body, R"("reason":")", kLongestWord);
    const bool temporary = answer.status == 409 || answer.status == 503;
    if (temporary && !claim.reason_.empty()) {
      claim.why_ = Explained(claim.reason_, answer.body);
    }
  } else if (claim.generation_ == 0 || GrantId(answer.body).empty()) {
    claim = Refused(200, "the answer was not understood", "");
  } else if (!of_group &&
             answer.body.find(R"("draining":true)") != std::string::npos) {
    claim =
        Refused(409, "the lease is being handed over or paused", "draining");
  }
  if (of_group) claim.document_ = answer.body;
  return claim;
}

Claim Grant::Refused(int status, std::string why, std::string reason) {
  Claim claim;
  claim.status_ = status;
  claim.why_ = std::move(why);
  claim.reason_ = std::move(reason);
  return claim;
}

}  // namespace tenure
