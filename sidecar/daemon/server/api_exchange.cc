#include "sidecar/daemon/server/api_exchange.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/daemon/server/grant_exchange.h"
#include "sidecar/daemon/server/run_watch.h"
#include "sidecar/support/http/accept_header.h"

namespace tenure::server {
namespace {

ControlRequest LoopRequest(const Call& call) {
  return {.kind = call.loop_request,
          .lease = call.lease.value_or(0),
          .generation = call.generation,
          .run = call.run,
          .failed = call.failed,
          .code = call.code,
          .again = call.again,
          .alone = call.alone,
          .healthy = call.healthy,
          .start_limit = call.start_limit};
}

class ApiExchange : public http::Exchange {
 public:
  ApiExchange(ApiContext* context, http::Channel* channel)
      : context_(context),
        composer_(context->composer),
        channel_(channel),
        run_(&composer_->options()) {}

  void OnRequest(const http::Request& request) override {
    said_.reset();
    grant_.reset();
    call_ = Resolve(request, context_->surface, composer_->leases(),
                    composer_->Slot());
    if (call_ && call_->answerer == Answerer::kGrants) {
      grant_ = std::make_shared<GrantExchange>(context_, channel_);
      return grant_->Start(*call_);
    }
    if (call_ && !call_->run.by.empty()) exec_ = call_->run.by;
    if (call_ && call_->answerer == Answerer::kLoop) return AskLoop();
    if (call_ && call_->route == Route::kWatch && request.method == "GET") {
      StartWatch();
    }
    if (call_ && call_->route == Route::kStopping) {
      context_->calls->Tell({ControlRequest::Kind::kPodStopping});
    }
    channel_->SendReply();
  }

  void OnBadRequest(const http::Request& request, int status,
                    const std::string& why) override {
    grant_.reset();
    call_ = Refuse(status, http::PrefersJson(request.accept), why);
  }

  void Compose(http::Reply* reply) override {
    if (grant_) return grant_->Compose(reply);
    if (!call_) {
      *reply = call_.error();
      return;
    }
    composer_->Compose(*call_, said_ ? &*said_ : nullptr, reply);
    composed_state_ = composer_->ComposedState();
    TellWhoAsked();
    if (!call_->waits_for.empty() && !call_->run.by.empty()) {
      run_.ExecWaits(call_->run.by, call_->waits_for, reply->body);
    }
  }

  bool StillTrue() override {
    if (grant_) return grant_->StillTrue();
    return !call_ || composer_->CurrentState(call_->lease) == composed_state_;
  }

  void OnReplied(int status) override {
    if (grant_) return grant_->OnReplied(status);
    if (context_->surface != Surface::kControl || !call_ || !said_) return;
    if (status == 200) work_unconfirmed_ = false;
    GiveBackUnconfirmedWork();
    if (call_->route == Route::kWork && status == 200) run_.Started();
    if (call_->route == Route::kDone && !call_->run.id.empty()) {
      run_.Ended(call_->run.by);
    }
    const bool of_run = TellRunStep(status);
    if (!composer_->options().on_control) return;
    const http::PeerIds peer = channel_->peer();
    composer_->options().on_control(ControlCall{
        RouteName(call_->route), composer_->leases()[call_->lease.value_or(0)],
        call_->generation, status, peer.pid, peer.uid, peer.gid, call_->code,
        of_run});
  }

  // The status document at once, then at each transition and renewal. The timer
  // finds the transitions that time alone makes, also while the loop is stuck.
  bool NextPart(std::string* part) override {
    const bool comment_due = std::exchange(watch_->comment_due, false);
    if (watch_->told != composer_->News(watch_->lease)) {
      watch_->told = composer_->ComposeEvent(watch_->lease, part);
    } else if (comment_due) {
      *part = ":\n\n";
    } else {
      // Slightly too late is fine; too early, nothing would have changed yet.
      constexpr Duration kSlack = std::chrono::milliseconds(1);
      const Duration change = composer_->UntilLastChanges();
      const Duration comment = composer_->options().waits.comment;
      watch_->timer.Start(change < comment ? change + kSlack : comment, [this] {
        watch_->comment_due = true;
        channel_->WakeStream();
      });
    }
    return true;
  }

  void OnClosed() override {
    if (grant_) grant_->OnClosed();
    GiveBackUnconfirmedWork();
    run_.Left();
    if (!exec_.empty()) {
      context_->calls->Tell({ControlRequest::Kind::kLeft, 0, 0, {"", exec_}});
    }
    if (watch_ == nullptr) return;
    --context_->event_streams;
    context_->watchers->Remove(channel_);
    if (watch_->application) DeclareDemand(false);
  }

 private:
  struct Watch {
    explicit Watch(http::Server* server) : timer(server) {}

    http::Timer timer;
    std::size_t lease = 0;
    bool application = false;
    std::optional<EventNews> told;  // by the last event
    bool comment_due = false;
  };

  // Counts one more in `taken`, if this listener has room. If not, the call
  // becomes a refusal.
  bool TakePlace(int* taken, int most, const char* what) {
    const int share =
        std::clamp(composer_->options().max_connections / 4, 1, most);
    if (*taken < share) {
      ++*taken;
      return true;
    }
    call_ = Refuse(503, call_->json,
                   "expected at most " + std::to_string(share) + " " + what +
                       " at a time here, found as many; use /v1/status or try "
                       "again later");
    return false;
  }

  void AskLoop() {
    if (call_->fresh &&
        !TakePlace(&context_->fresh_checks, kMaxFreshChecks, "fresh checks")) {
      return channel_->SendReply();
    }
    const ControlRequest request = LoopRequest(*call_);
    if (call_->route == Route::kWork) {
      context_->containers->WatchWork(channel_->TakeDescriptor(), request);
    } else if (call_->route == Route::kDone) {
      context_->containers->ForgetWork(request);
      // The loop judges the end by the health that it has last heard of.
      ControlRequest last_health = request;
      last_health.kind = ControlRequest::Kind::kKeep;
      if (request.healthy) context_->calls->Tell(last_health);
    }
    // The connection stays until it has its reply, or the server stops.
    context_->calls->Start(request, [this](const ControlReply& said) {
      if (call_->fresh) --context_->fresh_checks;
      said_ = said;
      work_unconfirmed_ = call_->route == Route::kWork && !said.error;
      if (call_->route == Route::kWork && said.error) {
        context_->containers->ForgetWork(LoopRequest(*call_));
      }
      channel_->SendReply();
    });
  }

  void StartWatch() {
    if (!TakePlace(&context_->event_streams, kMaxEventStreams, "watchers")) {
      return;
    }
    watch_ = std::make_unique<Watch>(context_->server);
    watch_->lease = *call_->lease;
    // An application that watches counts for as long as it does. The head of
    // its stream is not another question.
    watch_->application = std::exchange(call_->application, false);
    if (watch_->application) DeclareDemand(true);
    // Before the board is read for the first event, so that nothing published
    // after that read is missed.
    context_->watchers->Add(channel_, watch_->lease);
  }

  void DeclareDemand(bool watches) {
    composer_->Follow(watch_->lease, watches);
    context_->calls->Tell({ControlRequest::Kind::kAsked, watch_->lease});
  }

  // Tells the loop that an exec is alive, or that an application needs the
  // lease. The loop forgets a silent exec some time after this message. We send
  // it after computing the answer, so the deadline in the answer passes first.
  void TellWhoAsked() {
    if (call_->answerer != Answerer::kLoop && !call_->run.by.empty()) {
      context_->calls->Tell(LoopRequest(*call_));
      if (call_->urgent) {
        context_->calls->Tell(
            {ControlRequest::Kind::kUrgent, call_->lease.value_or(0)});
      }
    } else if (composer_->LoopMustHearOfNeed()) {
      ControlRequest asked;
      asked.kind = ControlRequest::Kind::kAsked;
      asked.lease = call_->lease.value_or(0);
      context_->calls->Tell(asked);
    }
  }

  // Returns whether the call starts or ends the run of an exec.
  bool TellRunStep(int status) const {
    using StepKind = status::RunStep::Kind;
    const auto& tell = composer_->options().on_run_step;
    if (!tell || call_->run.id.empty()) return false;
    const std::string& lease = composer_->leases()[call_->lease.value_or(0)];
    status::RunStep step{.caller = lease + " " + call_->run.id};
    if (call_->route == Route::kDone) {
      step.kind = StepKind::kEnded;
      step.code = call_->code;
      step.outcome = call_->code == 0 ? "unrecorded" : "stopped";
      if (call_->failed) step.outcome = "failed";
    } else if (status == 200 && call_->route == Route::kRun) {
      step.kind = StepKind::kRecorded;
    } else if (status == 200 && call_->route == Route::kWork) {
      step.lease = lease;
      step.id = call_->run.id;
    } else {
      return false;
    }
    tell(step);
    return step.kind != StepKind::kRecorded;
  }

  // Unregisters work whose caller got no 200 and so will not start it.
  void GiveBackUnconfirmedWork() {
    if (std::exchange(work_unconfirmed_, false)) {
      context_->containers->ForgetWork(LoopRequest(*call_));
      context_->calls->GiveBack(LoopRequest(*call_));
    }
  }

  ApiContext* const context_;
  ReplyComposer* const composer_;
  http::Channel* const channel_;
  RunWatch run_;  // of an exec under a lease

  // The request being answered.
  std::expected<Call, http::Reply> call_;
  std::optional<ControlReply> said_;  // by the loop
  std::uint64_t composed_state_ = 0;
  // Work was registered, and no byte of the 200 reply has been sent yet.
  bool work_unconfirmed_ = false;
  std::string exec_;  // the `by` of the exec that uses this connection
  std::unique_ptr<Watch> watch_;
  std::shared_ptr<GrantExchange> grant_;  // takes over for a grant route
};

}  // namespace

std::unique_ptr<http::Exchange> NewApiExchange(ApiContext* context,
                                               http::Channel* channel) {
  return std::make_unique<ApiExchange>(context, channel);
}

}  // namespace tenure::server
