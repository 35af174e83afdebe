#include "sidecar/notices/notices.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "sidecar/access/status_message.h"
#include "sidecar/base/text.h"
#include "sidecar/notices/documents.h"
#include "sidecar/notices/lease_news.h"
#include "sidecar/notices/outbox.h"
#include "sidecar/notices/rest_call.h"
#include "sidecar/os/clock.h"

namespace tenure::notices {
namespace {

using Kind = Letter::Kind;
using Verdict = Outbox::Verdict;

// For one request, from dialling to the end of the answer.
constexpr Duration kLimit = std::chrono::seconds(10);
// After so many failures in a row, their cause counts as lasting.
constexpr int kLastingFailures = 3;

constexpr char kApply[] = "application/apply-patch+yaml";
// One manager for all sidecars: each status replaces the one before as a whole.
constexpr char kManager[] = "?fieldManager=tenure-sidecar&force=true";

const char* NameOf(Topic topic) {
  switch (topic) {
    case Topic::kTenure:
      return "Tenure resource";
    case Topic::kRole:
      return "label on the pod";
    case Topic::kEvents:
      break;
  }
  return "Events";
}

// What the Role lacks, in the form in which it is written there.
std::string RuleFor(Topic topic, const std::string& lease,
                    const std::string& pod) {
  switch (topic) {
    case Topic::kTenure:
      return "{apiGroups: [tenure.dev], resources: [tenures, tenures/status], "
             "resourceNames: [" +
             lease + "], verbs: [get, create, patch]}";
    case Topic::kRole:
      return "{apiGroups: [\"\"], resources: [pods], resourceNames: [" + pod +
             "], verbs: [patch]}";
    case Topic::kEvents:
      break;
  }
  return "{apiGroups: [events.k8s.io], resources: [events], verbs: [create]}";
}

class Reports : public Notices, public std::enable_shared_from_this<Reports> {
 public:
  Reports(const NoticesOptions& options, access::AccessSource* access,
          const SnapshotBoard* board, Callbacks callbacks)
      : options_(options),
        reporter_{options.identity, options.pod, options.pod_uid,
                  options.pod_namespace, options.lease_namespace},
        access_(*access),
        board_(*board),
        callbacks_(std::move(callbacks)),
        uids_(board->leases().size()),
        floors_(board->leases().size()),
        outbox_(options.jitter_seed) {
    for (std::size_t i = 0; i < board->leases().size(); ++i) {
      const std::string& lease = board->leases()[i];
      leases_.emplace(lease, Lease{i, LeaseNews(lease, options.pod)});
    }
    if (!options.events) outbox_.End(Topic::kEvents);
    if (!options.resource) outbox_.End(Topic::kTenure);
    if (!options.label_pod) outbox_.End(Topic::kRole);
  }

  void Start() override {
    const std::lock_guard<std::mutex> lock(mutex_);
    for (std::size_t i = 0; i < uids_.size(); ++i) {
      outbox_.Put({.kind = Kind::kReadTenure, .lease = i});
    }
    outbox_.Put({.kind = Kind::kRole, .holds = false});
    Soon();
  }

  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot& snapshot,
                    const Moment& now) override {
    Lease& known = leases_.at(lease);
    Tell(known, known.news.OnTransition(transition, snapshot, now),
         now.instant);
  }

  void OnRequest(const std::string& lease, RequestKind kind,
                 const std::optional<StoreError>& error,
                 Duration /*round_trip*/) override {
    if (kind != RequestKind::kRenew || error) return;
    Lease& known = leases_.at(lease);
    const auto snapshot = board_.Read(known.index);
    News news = known.news.OnRenewal(*snapshot);
    if (news.status) Tell(known, std::move(news), Instant{});
  }

  bool HasStaleLabel() const override { return stale_label_; }

  void Flush(Duration limit) override {
    std::unique_lock<std::mutex> lock(mutex_);
    idle_.wait_for(lock, limit, [this] {
      return !under_way_ && outbox_.Idle(os::ReadClocks().instant);
    });
  }

 private:
  struct Lease {
    std::size_t index;
    LeaseNews news;
    bool holds = false;
  };

  // On the loop thread.
  void Tell(Lease& lease, News news, const Instant& now) {
    if (!news.overtaken && !news.status && !news.event && !news.holds) return;
    if (news.holds) lease.holds = *news.holds;
    const std::lock_guard<std::mutex> lock(mutex_);
    if (news.overtaken) outbox_.Withdraw(lease.index);
    if (news.status) {
      outbox_.Put({.kind = Kind::kStatus,
                   .lease = lease.index,
                   .status = std::move(news.status),
                   .not_before = Deadline{now, news.status_in}});
    }
    if (news.event) {
      Letter letter{.kind = Kind::kPodEvent,
                    .lease = lease.index,
                    .event = std::move(news.event),
                    .serial = NextSerial()};
      outbox_.Put(letter);
      letter.kind = Kind::kLeaseEvent;
      letter.serial = NextSerial();
      letter.prepare = true;
      outbox_.Put(std::move(letter));
    }
    if (news.holds) {
      const bool any = std::ranges::any_of(
          leases_, [](const auto& one) { return one.second.holds; });
      outbox_.Put({.kind = Kind::kRole, .holds = any});
      if (any) stale_label_ = false;
    }
    Soon();
  }

  // The rest with the mutex held, on cpprestsdk's thread but for Soon.

  void Soon() {
    if (!under_way_) NextIn(Duration{0});
  }

  int NextSerial() { return serial_ = (serial_ + 1) % 1000; }

  void NextIn(Duration delay) {
    timer_.RunAfter(delay, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Next();
    });
  }

  void Next() {
    std::unique_lock<std::mutex> lock(mutex_);
    if (under_way_) return;
    const Instant now = os::ReadClocks().instant;
    under_way_ = outbox_.Take(now);
    if (!under_way_) {
      const Duration due = outbox_.DueIn(now);
      if (due != Duration::max()) NextIn(due);
      idle_.notify_all();
      return;
    }
    const std::shared_ptr<const access::ApiAccess> access = access_.Current();
    const std::string address = AddressFor(*access, turn_++);
    const bool raw = NeedsRawExchange(*access);
    if (address.empty() && !raw) {
      lock.unlock();
      OnEnd({.message = "no address of " + access->host + " can be reached"});
      return;
    }
    Question question = Ask(*under_way_);
    question.access = access;
    question.address = address;
    question.resource = access->path_prefix + question.resource;
    question.user_agent = options_.user_agent;
    question.longest_gap = kLimit;
    const auto done = [self = shared_from_this()](const Answer& end) {
      self->OnEnd(end);
    };
    if (raw) {
      lock.unlock();
      return RunRawExchange(callbacks_.exchange, question, done);
    }
    const auto call = RestCall::Create(done);
    timer_.RunAfter(kLimit, [call] { call->Cancel(); });
    lock.unlock();  // Run may call back
    call->Run(question);
  }

  Question Ask(const Letter& letter) {
    const std::string& lease = board_.leases()[letter.lease];
    const std::string tenure = "/apis/tenure.dev/v1alpha1/namespaces/" +
                               PercentEncoded(options_.lease_namespace) +
                               "/tenures/" + PercentEncoded(lease);
    Question question;
    switch (letter.kind) {
      case Kind::kReadTenure:
        question.resource = tenure;
        break;
      case Kind::kStatus:
        question.method = "PATCH";
        question.content_type = kApply;
        question.resource = tenure + (letter.prepare ? "" : "/status");
        question.resource += kManager;
        question.body = letter.prepare
                            ? TenureJson(reporter_, lease)
                            : StatusJson(reporter_, lease, *letter.status);
        break;
      case Kind::kRole:
        question.method = "PATCH";
        question.content_type = "application/merge-patch+json";
        question.resource = "/api/v1/namespaces/" +
                            PercentEncoded(options_.pod_namespace) + "/pods/" +
                            PercentEncoded(options_.pod);
        question.body = RoleJson(letter.holds);
        break;
      case Kind::kLeaseEvent:
        if (letter.prepare) {
          question.resource = "/apis/coordination.k8s.io/v1/namespaces/" +
                              PercentEncoded(options_.lease_namespace) +
                              "/leases/" + PercentEncoded(lease);
          break;
        }
        AskEvent(letter, lease, &uids_[letter.lease], &question);
        break;
      case Kind::kPodEvent:
        AskEvent(letter, lease, nullptr, &question);
        break;
    }
    return question;
  }

  void AskEvent(const Letter& letter, const std::string& lease,
                const std::string* uid, Question* question) {
    const std::chrono::nanoseconds time = letter.event->at.since_epoch;
    const auto number = static_cast<std::uint64_t>(time.count()) +
                        static_cast<std::uint64_t>(letter.serial);
    const std::string& regarding = uid != nullptr ? lease : options_.pod;
    question->method = "POST";
    question->content_type = "application/json";
    question->resource =
        "/apis/events.k8s.io/v1/namespaces/" +
        PercentEncoded(uid != nullptr ? options_.lease_namespace
                                      : options_.pod_namespace) +
        "/events";
    question->body = EventJson(reporter_, lease, uid, *letter.event,
                               EventName(regarding, number));
  }

  void OnEnd(const Answer& answer) {
    std::unique_lock<std::mutex> lock(mutex_);
    const Letter letter = *std::exchange(under_way_, std::nullopt);
    if (answer.status == 401) access_.Refresh();
    if (answer.status == 0) access_.RefreshEndpoint();
    const Verdict verdict = outbox_.Answered(answer.status, answer.retry_after,
                                             os::ReadClocks().instant);
    const std::int64_t floor = Learn(letter, answer, verdict);
    if (letter.kind == Kind::kRole) {
      if (verdict == Verdict::kDelivered) labelled_holder_ = letter.holds;
      stale_label_ = labelled_holder_ && !letter.holds;
    }
    Outcome outcome;
    outcome.unreadable = StaysUnreadable(letter, answer, verdict) &&
                         !std::exchange(said_unreadable_, true);
    Soon();
    lock.unlock();
    outcome.report = NameOf(letter.topic());
    outcome.status = answer.status;
    outcome.ended = verdict == Verdict::kRefused;
    if (outcome.ended) {
      outcome.said = WhyEnded(letter, answer);
    } else if (verdict != Verdict::kDelivered && answer.status / 100 != 2) {
      outcome.said = access::StatusMessage(answer.message);
    }
    callbacks_.on_outcome(outcome);
    if (floor > 0) callbacks_.on_floor(letter.lease, floor);
  }

  // A Tenure that does not exist has no minGeneration to miss.
  bool StaysUnreadable(const Letter& letter, const Answer& answer,
                       Verdict verdict) {
    if (letter.kind != Kind::kReadTenure) return false;
    if (verdict == Verdict::kAgain) return ++failed_reads_ >= kLastingFailures;
    failed_reads_ = 0;
    return verdict == Verdict::kDropped && answer.status != 404;
  }

  // Stores the Lease uid or floor from `answer`. Returns a raised floor, or 0.
  std::int64_t Learn(const Letter& letter, const Answer& answer,
                     Verdict verdict) {
    if (letter.kind == Kind::kLeaseEvent && letter.prepare) {
      uids_[letter.lease] = answer.status == 200 ? UidOf(answer.message) : "";
      return 0;
    }
    if (letter.topic() != Topic::kTenure || letter.prepare) return 0;
    if (verdict == Verdict::kDropped && letter.kind == Kind::kStatus) {
      // A higher generation may have caused the refusal: read the Tenure.
      outbox_.Put({.kind = Kind::kReadTenure, .lease = letter.lease});
    }
    if (verdict != Verdict::kDelivered) return 0;
    const std::int64_t floor = FloorOf(answer.message, options_.identity);
    std::int64_t& known = floors_[letter.lease];
    if (floor <= known) return 0;
    known = floor;
    return floor;
  }

  std::string WhyEnded(const Letter& letter, const Answer& answer) {
    const std::string& lease = board_.leases()[letter.lease];
    const std::string said = access::StatusMessage(answer.message);
    if (answer.status == 403) {
      return "RBAC forbids it (" + said +
             "); the lease does not need it. To have it, add " +
             RuleFor(letter.topic(), lease, options_.pod) + " to the Role";
    }
    return "the API server does not have it (" + said +
           "); the lease does not need it";
  }

  const NoticesOptions options_;
  const Reporter reporter_;
  access::AccessSource& access_;
  const SnapshotBoard& board_;
  const Callbacks callbacks_;
  std::map<std::string, Lease> leases_;  // on the loop thread

  std::mutex mutex_;
  std::condition_variable idle_;
  std::vector<std::string> uids_;     // of the Leases
  std::vector<std::int64_t> floors_;  // as last told
  Outbox outbox_;
  std::optional<Letter> under_way_;
  std::size_t turn_ = 0;           // which address is next
  int serial_ = 0;                 // of the last Event
  std::int64_t failed_reads_ = 0;  // of a Tenure, in a row
  bool said_unreadable_ = false;
  bool labelled_holder_ = false;  // by the last patch that succeeded
  std::atomic<bool> stale_label_ = false;
  Timer timer_;
};

}  // namespace

std::shared_ptr<Notices> Notices::New(const NoticesOptions& options,
                                      access::AccessSource* access,
                                      const SnapshotBoard* board,
                                      Callbacks callbacks) {
  return std::make_shared<Reports>(options, access, board,
                                   std::move(callbacks));
}

}  // namespace tenure::notices
