#include "sidecar/exec/lease/sidecar_talk.h"

#include <poll.h>

#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/container_init.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A sidecar that lives answers within milliseconds.
constexpr Duration kAnswerLimit = seconds(5);
constexpr Duration kReconnect = milliseconds(100);
// Only 32 can watch at once. The others ask now and then, and try again.
constexpr Duration kWatchAgain = seconds(5);
constexpr Duration kLastQuestion = seconds(2);

}  // namespace

SidecarTalk::SidecarTalk(const std::string& control_socket,
                         const std::string& lease, WorkRun self, bool rerun)
    : self_(std::move(self)),
      rerun_(rerun),
      lease_(lease),
      link_({control_socket, 0, "--control-socket"}),
      feed_({control_socket}) {
  next_ = Deadline{};
}

// Without a lease name, uses /v1/generation: it returns the same document as
// /v1/status, for the slot that is held.
std::string SidecarTalk::StateTarget() {
  // The sidecar records the attempt if we leave without starting the run.
  const std::string waits =
      self_.id.empty() ? "" : "&waitsFor=" + PercentEncoded(self_.id);
  // Identify this guard in each request. The answer extends the command's
  // deadline, so the sidecar must also count the guard as alive for longer.
  const std::string who =
      keeps_run_ && !self_.id.empty()
          ? "&run=" + PercentEncoded(self_.id) + "&by=" + self_.by
          : "&by=" + self_.by + waits + health_ +
                (urgent_ ? "&urgent=true" : "");
  if (!lease_.empty()) return "/v1/status?lease=" + lease_ + who;
  return "/v1/generation?" + who.substr(1);
}

std::string SidecarTalk::ControlTarget(const Control& control) {
  const std::string about =
      "?generation=" + std::to_string(control.generation) +
      "&lease=" + control.lease;
  const std::string run = "&run=" + PercentEncoded(self_.id);
  if (control.kind == SidecarReply::Kind::kRun) {
    return "/v1/run" + about + run + (rerun_ ? "&again=true" : "");
  }
  // A short command ends before any query has told of its health.
  const std::string health =
      control.kind == SidecarReply::Kind::kDone ? health_ : "";
  const std::string who =
      self_.id.empty() ? "&by=" + self_.by + health : run + "&by=" + self_.by;
  if (control.kind == SidecarReply::Kind::kWork)
    return "/v1/work" + about + who + (alone_ ? "&alone=true" : "");
  const std::string how = control.stopped ? "&code=" : "&failed=true&code=";
  return "/v1/done" + about + who +
         (control.code != 0 ? how + std::to_string(control.code) : "");
}

void SidecarTalk::SetHealth(std::optional<bool> healthy, Duration start_limit) {
  health_.clear();
  if (!healthy) return;
  health_ = *healthy ? "&healthy=true" : "&healthy=false";
  if (start_limit > Duration{0})
    health_ += "&startLimit=" + std::to_string(WholeMs(start_limit)) + "ms";
}

void SidecarTalk::Follow(const std::string& lease) {
  if (lease == lease_) return;
  lease_ = lease;
  feed_.Close();
  watch_again_.reset();
}

void SidecarTalk::AskAgain(const Instant& now, Duration wait) {
  if (!asking_) return;
  if (!next_ || next_->Remaining(now) > wait) next_ = Deadline{now, wait};
}

void SidecarTalk::AskControl(SidecarReply::Kind kind, std::int64_t generation,
                             const std::string& lease, int code, bool stopped) {
  control_ = Control{kind, generation, lease, code, stopped};
}

void SidecarTalk::StopAsking() {
  asking_ = false;
  next_.reset();
  watch_again_.reset();
  feed_.Close();
  // An answer that is still owed may never come; the next question is worth a
  // new connection.
  if (link_.waiting() && question_.kind == SidecarReply::Kind::kState)
    link_.Close();
}

void SidecarTalk::KeepWatching(const Instant& now) {
  if (!asking_ || feed_.fd() >= 0) return;
  if (watch_again_ && !watch_again_->Passed(now)) return;
  watch_again_ = Deadline{now, kWatchAgain};
  const std::string lease = lease_.empty() ? "" : "?lease=" + lease_;
  // Without a stream of events we ask now and then.
  if (!feed_.Send({"/v1/watch" + lease})) feed_.Close();
}

std::optional<SidecarReply> SidecarTalk::Send(const Instant& now) {
  if (link_.waiting()) return std::nullopt;
  std::string method = "GET";
  std::string target;
  question_ = SidecarReply{};
  if (const auto control = std::exchange(control_, std::nullopt)) {
    question_.kind = control->kind;
    method = "POST";
    target = ControlTarget(*control);
  } else if (next_ && next_->Passed(now)) {
    next_.reset();
    target = StateTarget();
  } else {
    return std::nullopt;
  }
  question_.asked = now;
  // With it, the sidecar ends the work as soon as our container is gone.
  const os::Descriptor init = question_.kind == SidecarReply::Kind::kWork
                                  ? os::OpenContainerInit()
                                  : os::Descriptor();
  if (const auto sent = link_.Send({target, method}, init.get()); !sent) {
    question_.sent = false;
    question_.text = sent.error().message;
    AskAgain(now, kReconnect);
    return question_;
  }
  KeepWatching(now);
  return std::nullopt;
}

std::optional<SidecarReply> SidecarTalk::Receive(const Instant& now) {
  if (os::Poll(feed_.fd(), POLLIN)) {
    // Refused: too many are watching.
    const Result<http::Answer> part = feed_.ReceivePart();
    if (part && part->status >= 400) feed_.Close();
    AskAgain(now, Duration{0});
  }
  if (os::Poll(link_.fd(), POLLIN)) {
    const bool owed = link_.waiting();
    auto answer = link_.Receive();
    if (!owed || !answer) return std::nullopt;
    if (*answer) {
      question_.status = (*answer)->status;
      question_.text = std::move((*answer)->body);
      return question_;
    }
    AskAgain(now, kReconnect);
    question_.text = answer->error().message;
    return question_;
  }
  if (link_.waiting() && Deadline{question_.asked, kAnswerLimit}.Passed(now)) {
    link_.Close();
    AskAgain(now, kReconnect);
    question_.text = "the sidecar did not answer within 5 s";
    return question_;
  }
  return std::nullopt;
}

Duration SidecarTalk::NextDeadline(const Instant& now) const {
  if (link_.waiting()) {
    return Deadline{question_.asked, kAnswerLimit}.Remaining(now);
  }
  if (control_) return Duration{0};
  return next_ ? next_->Remaining(now) : Duration::max();
}

void TellDone(const std::string& control_socket, const std::string& lease,
              const WorkRun& self, std::int64_t generation) {
  SidecarTalk talk(control_socket, lease, self);
  talk.StopAsking();
  // The guard was killed, and the work with it.
  talk.AskControl(SidecarReply::Kind::kDone, generation, lease,
                  kExitSignal + SIGKILL);
  const Deadline limit{os::ReadClocks().instant, kLastQuestion};
  for (Instant now = limit.from; !limit.Passed(now);
       now = os::ReadClocks().instant) {
    if (talk.Send(now) || talk.Receive(now)) return;
    os::Poll(talk.link_fd(), POLLIN, kReconnect);
  }
}

}  // namespace tenure::exec
