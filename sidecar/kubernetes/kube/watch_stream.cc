#include "sidecar/kubernetes/kube/watch_stream.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <utility>

#include "sidecar/kubernetes/access/status_message.h"
#include "sidecar/kubernetes/kube/api_connection.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_answer.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/kubernetes/kube/watch_decoder.h"
#include "sidecar/support/base/backoff.h"
#include "sidecar/support/base/prng.h"

namespace tenure::kube {
namespace {

using Kind = WatchEvent::Kind;

// While a holder renews at the default interval, events arrive often enough
// that TCP sends no keepalive probes.
constexpr Patience kPatience{std::chrono::seconds(6), std::chrono::seconds(3)};
// About an hour. New connections spread the standbys over the API servers again
// after one of those was restarted.
constexpr int kWatchesPerConnection = 12;

struct Setup {
  boost::asio::io_context& context;
  access::AccessSource* access;
  std::shared_ptr<access::TlsMaterial> tls;
  WatchTarget target;
  WatchTiming timing;
};

// One Start of the watch until its Stop. It opens connections one after the
// other, keeps the place in the stream, and backs off.
//
// Invariants: at most one connection; data from older connections is dropped.
class Watching : public std::enable_shared_from_this<Watching> {
 public:
  Watching(const Setup& setup, std::uint64_t jitter_seed,
           std::string resource_version, LeaseWatch::Sink sink)
      : setup_(setup),
        sink_(std::move(sink)),
        request_(setup.target.name_space, setup.target.lease,
                 setup.target.user_agent, setup.target.group),
        jitter_(jitter_seed),
        resource_version_(std::move(resource_version)),
        timer_(setup.context) {}

  void Begin() { Run(Duration{0}, &Watching::Open); }

  void Stop() {
    stopped_ = true;
    timer_.cancel();
    Drop();
  }

 private:
  using Step = void (Watching::*)();

  void Run(Duration delay, Step step);
  void Drop();

  void Open();
  void AskAgain();
  void GiveUpOpening();
  void Ask(const std::string& error);
  void Received(std::string_view body);
  void Opened();
  void Settle();
  void CheckSilence();
  void Ended(const HttpOutcome& outcome);
  void Refused(const HttpAnswer& answer);
  std::string Forbidden(const std::string& said) const;

  void Retry(bool answered, Duration at_least, const std::string& message);
  Duration NextDelay(bool answered);
  void Report(Kind kind, std::string message);

  const Setup setup_;
  const LeaseWatch::Sink sink_;
  LeaseRequestText request_;
  Prng jitter_;
  std::string resource_version_;  // where to go on from
  bool stopped_ = false;

  boost::asio::steady_timer timer_;
  std::uint64_t timer_id_ = 0;
  std::shared_ptr<ApiConnection> connection_;
  std::string text_;  // of the request on it
  WatchDecoder decoder_;
  bool bookmarks_ = false;  // this watch asked for bookmarks
  bool opened_ = false;     // it was answered with 200
  bool stable_ = false;     // it has been open for a while
  int reuses_ = 0;          // earlier watches on its connection
  bool heard_ = false;      // bytes came since the last look

  std::size_t turn_ = 0;  // which address is next
  unsigned failures_ = 0;
  int forbidden_ = 0;
  bool unanswered_ = false;  // the last attempt met no server
  bool hurried_ = false;
  Kind reported_ = Kind::kBookmark;  // none yet
  std::string reason_;               // of the last kClosed
};

void Watching::Run(Duration delay, Step step) {
  timer_.expires_after(delay);
  timer_.async_wait([weak = weak_from_this(), id = ++timer_id_,
                     step](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (self == nullptr || error || self->stopped_) return;
    if (id == self->timer_id_) ((*self).*step)();
  });
}

// Abandons the connection, so that it makes no more callbacks.
void Watching::Drop() {
  if (connection_ != nullptr) std::exchange(connection_, nullptr)->Abandon();
}

void Watching::Open() {
  const auto access = setup_.access->Current();
  if (access->addresses.empty()) {
    setup_.access->RefreshEndpoint();
    return Retry(false, Duration{0},
                 "no address of " + access->host + " is known");
  }
  auto tls = setup_.tls->For(*access);
  if (!tls) {
    return Retry(false, Duration{0},
                 "the watch could not be opened: " + tls.error().message);
  }
  reuses_ = 0;
  connection_ =
      std::make_shared<ApiConnection>(setup_.context, access, *std::move(tls));
  Run(setup_.timing.opening, &Watching::GiveUpOpening);
  // Keep the connection alive: the callback may reset connection_.
  const std::shared_ptr<ApiConnection> opening = connection_;
  const std::string& address =
      access->addresses[turn_++ % access->addresses.size()];
  opening->Open(address, kPatience,
                [weak = weak_from_this()](const std::string& error) {
                  if (const auto self = weak.lock()) self->Ask(error);
                });
}

// Starts the next watch, on the same connection if possible, because a TLS
// handshake costs far more than an event.
void Watching::AskAgain() {
  const auto now = setup_.access->Current();
  const access::ApiAccess& then = connection_->access();
  const bool reuse =
      ++reuses_ < kWatchesPerConnection && connection_->keep_alive() &&
      connection_->Usable() && then.tls_serial == now->tls_serial &&
      std::ranges::is_permutation(then.addresses, now->addresses);
  if (!reuse) {
    Drop();
    return Open();
  }
  Run(setup_.timing.opening, &Watching::GiveUpOpening);
  Ask("");
}

void Watching::GiveUpOpening() {
  Drop();
  Retry(false, Duration{0}, "the API server did not answer the watch in time");
}

void Watching::Ask(const std::string& error) {
  const std::shared_ptr<ApiConnection> connection = connection_;
  std::string why = error;
  const auto access = setup_.access->Current();
  if (why.empty()) why = connection->Refuses(*access);
  if (!why.empty()) {
    Drop();
    return Retry(false, Duration{0}, "the watch could not be opened: " + why);
  }
  const auto limit =
      static_cast<std::uint64_t>(setup_.timing.server_limit.count());
  decoder_ = WatchDecoder(kMaxWatchLine, setup_.target.group.empty()
                                             ? &DecodeLease
                                             : &UndecodedLease);
  opened_ = false;
  stable_ = false;
  bookmarks_ = !resource_version_.empty();
  // Spread, so that standbys started together do not come back together.
  text_ = request_.Watch(access, resource_version_,
                         limit + jitter_.Below(limit / 4 + 1));
  connection->Follow(
      text_,
      [weak = weak_from_this()](const std::string& body) {
        if (const auto self = weak.lock()) self->Received(body);
      },
      [weak = weak_from_this()](const HttpOutcome& outcome) {
        if (const auto self = weak.lock()) self->Ended(outcome);
      });
}

void Watching::Opened() {
  opened_ = true;
  forbidden_ = 0;
  unanswered_ = false;
  Run(setup_.timing.stable, &Watching::Settle);
  if (reported_ != Kind::kOpened) Report(Kind::kOpened, "");
}

void Watching::Settle() {
  stable_ = true;
  failures_ = 0;
  hurried_ = false;
  heard_ = true;
  Run(setup_.timing.silence, &Watching::CheckSilence);
}

void Watching::CheckSilence() {
  if (std::exchange(heard_, false)) {
    return Run(setup_.timing.silence, &Watching::CheckSilence);
  }
  Drop();
  // A restart from the current state would not show what was deleted.
  if (!setup_.target.group.empty()) {
    return Report(Kind::kExpired, "the watch was silent");
  }
  // If even bookmarks stopped, restart from the current state: a server
  // restored from a backup stays silent until it reaches our version.
  if (bookmarks_) resource_version_.clear();
  Open();  // quietly: only if this fails has the watch been lost
}

void Watching::Received(std::string_view body) {
  if (!opened_) Opened();
  if (stopped_ || body.empty()) return;
  heard_ = true;
  for (WatchEvent& event : decoder_.Feed(body)) {
    if (stopped_) return;  // perhaps by the sink
    if (event.kind == Kind::kExpired) {
      timer_.cancel();
      Drop();
      Report(Kind::kExpired, std::move(event.message));
    } else if (event.kind == Kind::kClosed) {
      Drop();
      Retry(true, Duration{0}, event.message);
    } else {
      if (!event.record.resource_version.empty()) {
        resource_version_ = event.record.resource_version;
      }
      sink_(std::move(event));
    }
  }
}

void Watching::Ended(const HttpOutcome& outcome) {
  // The server ended the watch at our timeout. Reopen it without a report.
  if (outcome && outcome->status == 200 && stable_) return AskAgain();
  Drop();
  if (!outcome) {
    // The server may close a connection between two requests.
    if (reuses_ > 0 && !opened_) return Open();
    return Retry(
        opened_, Duration{0},
        (opened_ ? "the watch broke: " : "the watch could not be opened: ") +
            outcome.error().message);
  }
  if (outcome->status != 200) return Refused(*outcome);
  Retry(true, Duration{0}, "the API server ended the watch at once");
}

std::string Watching::Forbidden(const std::string& said) const {
  if (!setup_.target.group.empty()) return said + "; " + kGroupRule;
  const std::string& lease = setup_.target.lease;
  return "RBAC forbids the verb watch on leases.coordination.k8s.io \"" +
         lease + "\" in namespace \"" + setup_.target.name_space + "\" (" +
         said +
         "); a Role in that namespace, bound to this service account, needs "
         "{apiGroups: [coordination.k8s.io], resources: [leases], "
         "resourceNames: [" +
         lease + "], verbs: [watch]}; until then this standby polls";
}

void Watching::Refused(const HttpAnswer& answer) {
  const std::string said = access::StatusMessage(answer.body);
  if (answer.status == 410) {
    timer_.cancel();
    return Report(Kind::kExpired, said);
  }
  if (answer.status == 401) setup_.access->Refresh();
  if (answer.status != 403) {
    forbidden_ = 0;
    return Retry(true, answer.retry_after,
                 "the API server answered the watch with " +
                     std::to_string(answer.status) + ": " + said);
  }
  if (++forbidden_ < setup_.timing.forbidden_answers) {
    return Retry(true, answer.retry_after, Forbidden(said));
  }
  timer_.cancel();
  Report(Kind::kDenied, Forbidden(said));
}

void Watching::Retry(bool answered, Duration at_least,
                     const std::string& message) {
  // The server is back after an outage: reset the back-off, but only once.
  if (answered && unanswered_ && !hurried_) {
    hurried_ = true;
    failures_ = 0;
  }
  unanswered_ = !answered;
  Run(std::max(NextDelay(answered), at_least), &Watching::Open);
  if (reported_ == Kind::kClosed && reason_ == message) return;
  reason_ = message;
  Report(Kind::kClosed, message);
}

// Exponential back-off, jittered between half and all of the delay.
Duration Watching::NextDelay(bool answered) {
  const WatchTiming& timing = setup_.timing;
  const Duration limit =
      answered ? timing.longest_delay : timing.longest_unanswered_delay;
  return Backoff{timing.first_delay / 2, limit / 2}.WithJitter(
      static_cast<int>(failures_++), &jitter_);
}

void Watching::Report(Kind kind, std::string message) {
  reported_ = kind;
  WatchEvent event;
  event.kind = kind;
  event.message = std::move(message);
  sink_(std::move(event));
}

class WatchStream : public LeaseWatch {
 public:
  WatchStream(Setup setup, std::uint64_t jitter_seed)
      : setup_(std::move(setup)), seeds_(jitter_seed) {}
  // Only cancelling a timer can throw here, and that ends the process.
  ~WatchStream() override { Stop(); }  // NOLINT(bugprone-exception-escape)

  void Start(std::string resource_version, Sink sink) override {
    Stop();
    watching_ = std::make_shared<Watching>(
        setup_, seeds_.Next(), std::move(resource_version), std::move(sink));
    watching_->Begin();
  }

  void Stop() override {
    if (watching_ != nullptr) std::exchange(watching_, nullptr)->Stop();
  }

 private:
  const Setup setup_;
  Prng seeds_;
  std::shared_ptr<Watching> watching_;
};

}  // namespace

std::unique_ptr<LeaseWatch> NewWatchStream(
    boost::asio::io_context& context, access::AccessSource* access,
    std::shared_ptr<access::TlsMaterial> tls, const WatchTarget& target,
    std::uint64_t jitter_seed, const WatchTiming& timing) {
  return std::make_unique<WatchStream>(
      Setup{context, access, std::move(tls), target, timing}, jitter_seed);
}

}  // namespace tenure::kube
