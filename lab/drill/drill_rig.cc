#include "lab/drill/drill_rig.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/exec/process/descendants.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/program.h"
#include "sidecar/support/os/signals.h"

namespace tenure::drill {
namespace {

using Kind = DrillEventKind;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::array<const char*, kMostContenders> kNames = {
    "pod-a", "pod-b", "pod-c", "pod-d", "pod-e", "pod-f", "pod-g", "pod-h"};
// How often each sidecar is asked.
constexpr Duration kLook = milliseconds(50);
// An adapter may have a runtime to start, on a machine that is busy.
constexpr Duration kStoreLimit = seconds(30);
constexpr Duration kToStart = seconds(30);
constexpr Duration kEnding = seconds(10);
constexpr std::size_t kMostEvents = 20'000;
constexpr std::size_t kMostCorrespondents = 64;

// Short, because a socket's path may have 107 bytes. "": it could not be made.
std::string MakeFolder(const std::string& scratch) {
  std::string pattern = scratch + "/tenure-drill-XXXXXX";
  return ::mkdtemp(pattern.data()) == nullptr ? std::string() : pattern;
}

}  // namespace

DrillRig::DrillRig(const DrillOptions& options, const std::string& drill,
                   os::SignalSource* signals)
    : options_(options),
      lease_(options.lease + "-" + drill),
      signals_(signals),
      start_(os::ReadClocks().instant),
      folder_(MakeFolder(options.scratch)),
      server_(options, folder_) {
  // A process that loses its parent becomes a child of this one, and is killed
  // with the others.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

DrillRig::~DrillRig() {
  store_.reset();
  KillEverything();
  std::error_code ignored;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
}

const char* DrillRig::NameOf(std::size_t number) { return kNames.at(number); }

void DrillRig::Open() {
  if (folder_.empty()) {
    throw DrillEnded("expected to make a folder in " + options_.scratch +
                     ", found: " + std::system_category().message(errno) +
                     "; set TMPDIR to one that can be written");
  }
  Result<os::Descriptor> listener = ListenAt(folder_ + "/news");
  if (!listener) throw DrillEnded(listener.error().message);
  listener_ = *std::move(listener);
  OpenStore();
  if (options_.embedded) server_.Start();
}

void DrillRig::OpenStore() {
  store_command_ = options_.store.value_or(
      StoreCommand{os::OwnProgram(), "drill-store", folder_ + "/store.sqlite"});
  store_ = std::make_unique<StoreClient>(store_command_);
  StoreRequest request;
  request.op = StoreRequest::Op::kReset;
  const StoreAnswer answer = AskStore(request);
  if (answer.result == StoreAnswer::Result::kOk) return;
  throw DrillEnded("the store cannot be used: " +
                   (answer.error.empty() ? AnswerLine(answer) : answer.error));
}

Contender* DrillRig::Add(
    bool relayed, const std::vector<std::string>& run_flags,
    const std::vector<std::pair<std::string, std::string>>& environment) {
  const std::string name = NameOf(contenders_.size());
  std::vector<std::string> flags = {"--preset", options_.preset, "--lease",
                                    lease_};
  flags.insert(flags.end(), run_flags.begin(), run_flags.end());
  if (options_.embedded) {
    flags.insert(flags.end(),
                 {"--kubeconfig", server_.KubeconfigFor(name, relayed)});
  } else {
    flags.insert(flags.end(), options_.server_flags.begin(),
                 options_.server_flags.end());
  }
  contenders_.push_back(std::make_unique<Contender>(
      folder_, WriterOptions{name, folder_ + "/news", store_command_, lease_,
                             options_.fenced}));
  Contender* const made = contenders_.back().get();
  made->StartSidecar(flags, environment);
  made->StartWrapper();
  return made;
}

void DrillRig::Close() {
  if (interrupted_ != 0 || options_.embedded) return;
  for (const auto& contender : contenders_) {
    contender->StopWork(WriterOf(contender->name()));
  }
  const auto all = [this](bool (Contender::*ended)() const) {
    return std::ranges::all_of(contenders_, [ended](const auto& contender) {
      return (contender.get()->*ended)();
    });
  };
  TryUntil("the writers to end",
           [&] { return all(&Contender::HasStoppedWork); });
  for (const auto& contender : contenders_) contender->StopSidecar();
  TryUntil("the sidecars to release",
           [&] { return all(&Contender::HasEnded); });
}

void DrillRig::TryUntil(const std::string& what,
                        const std::function<bool()>& reached) {
  try {
    Until(what, kEnding, reached);
  } catch (const DrillEnded&) {
    // The drill is over already.
  }
}

void DrillRig::Until(const std::string& what, Duration limit,
                     const std::function<bool()>& reached) {
  const Deadline deadline{os::ReadClocks().instant, limit};
  while (!reached()) {
    if (interrupted_ != 0) throw DrillEnded("interrupted");
    if (!trouble_.empty()) throw DrillEnded(trouble_);
    const Duration left = deadline.Remaining(os::ReadClocks().instant);
    if (left <= Duration{0}) {
      const auto waited = std::chrono::duration_cast<seconds>(limit).count();
      throw DrillEnded("waited " + std::to_string(waited) + " s for " + what +
                           ", and it did not happen",
                       /*too_late=*/true);
    }
    Pump(left);
  }
}

void DrillRig::Wait(Duration time) {
  const Deadline deadline{os::ReadClocks().instant, time};
  Until("time to pass", time + kToStart,
        [&deadline] { return deadline.Passed(os::ReadClocks().instant); });
}

// Polls the sidecars, writers and signals once, waiting at most `most`.
void DrillRig::Pump(Duration most) {
  const Instant before = os::ReadClocks().instant;
  if (look_at_.Passed(before)) {
    look_at_ = Deadline{before, kLook};
    for (const auto& contender : contenders_) {
      if (auto event = contender->Ask(before)) Record(*std::move(event));
    }
  }
  timer_.Arm(std::min(most, look_at_.Remaining(before)));
  std::vector<pollfd> fds = {{timer_.fd(), POLLIN, 0},
                             {signals_->fd(), POLLIN, 0},
                             {listener_.get(), POLLIN, 0}};
  for (const Correspondent& one : correspondents_) {
    fds.push_back({one.line.fd(), POLLIN, 0});
  }
  for (const auto& contender : contenders_) {
    fds.push_back({contender->fd(), POLLIN, 0});
  }
  ::poll(fds.data(), fds.size(), -1);
  timer_.Clear();
  HearSignals();
  if (fds[2].revents != 0) Listen();
  for (Correspondent& one : correspondents_) TakeNews(&one);
  std::erase_if(correspondents_,
                [](const Correspondent& one) { return one.line.fd() < 0; });
  const Instant now = os::ReadClocks().instant;
  for (const auto& contender : contenders_) {
    if (contender->fd() >= 0) {
      if (auto event = contender->Receive(now)) Record(*std::move(event));
    }
    contender->LookAfter(now);
  }
}

void DrillRig::Listen() {
  os::Descriptor made(
      ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (made.get() >= 0 && correspondents_.size() < kMostCorrespondents) {
    correspondents_.push_back({LineStream(std::move(made)), {}});
  }
}

void DrillRig::TakeNews(Correspondent* from) {
  while (const auto line = from->line.Take()) {
    Result<DrillEvent> event = ReadEventLine(*line);
    if (!event) continue;
    if (event->kind == Kind::kStarted) from->started = *event;
    if (event->kind == Kind::kTrouble && trouble_.empty()) {
      trouble_ = event->text;
    }
    Record(*std::move(event));
  }
  if (from->line.fd() >= 0 || from->started.who.empty()) return;
  DrillEvent gone = from->started;
  gone.kind = Kind::kGone;
  gone.at = os::ReadClocks().instant.boot;
  Record(std::move(gone));
}

void DrillRig::HearSignals() {
  for (const int signal : signals_->Take()) {
    if (os::EndsPrograms(signal)) interrupted_ = signal;
  }
}

Duration DrillRig::SinceStart(Duration boot) const {
  return std::max(boot - start_.boot, Duration{0});
}

Duration DrillRig::Now() const {
  return SinceStart(os::ReadClocks().instant.boot);
}

void DrillRig::Record(DrillEvent event) {
  if (events_.size() >= kMostEvents) {
    trouble_ = "expected fewer than 20000 events in a drill, found more";
    return;
  }
  event.at = SinceStart(event.at);
  event.before = SinceStart(event.before);
  events_.push_back(std::move(event));
}

void DrillRig::Say(Kind kind, const std::string& who, const std::string& text) {
  DrillEvent event;
  event.at = os::ReadClocks().instant.boot;
  event.kind = kind;
  event.who = who;
  event.text = text;
  Record(event);
  if (!options_.narrate) return;
  std::array<char, 32> when{};
  std::snprintf(when.data(), when.size(), "%7.2f s  ", InSeconds(Now()));
  options_.narrate(std::string(when.data()) + text);
}

pid_t DrillRig::WriterOf(const std::string& who) const {
  for (const Correspondent& one : correspondents_) {
    if (one.started.who == who) return static_cast<pid_t>(one.started.pid);
  }
  return 0;
}

std::string DrillRig::HoldWriter(Contender* contender, const char* order) {
  for (Correspondent& one : correspondents_) {
    if (one.started.who == contender->name()) {
      std::ignore = one.line.Write(order, kStoreLimit);
    }
  }
  const pid_t writer = WriterOf(contender->name());
  const auto gone = [&] { return WriterOf(contender->name()) != writer; };
  const std::size_t from = events_.size();
  std::string id;
  const auto holding = [&] {
    for (std::size_t i = from; i < events_.size(); ++i) {
      const DrillEvent& event = events_[i];
      if (event.kind == Kind::kHolding && event.who == contender->name()) {
        id = event.id;
      }
    }
    return !id.empty() && exec::IsStopped(writer);
  };
  Until("the writer of " + contender->name() +
            " to stop between its check and its write",
        kToStart, [&] { return gone() || holding(); });
  return gone() ? "" : id;
}

bool DrillRig::StoreCanPause() {
  StoreRequest request;
  request.op = StoreRequest::Op::kReset;
  request.pause = true;
  const StoreAnswer answer = AskStore(request);
  if (answer.result == StoreAnswer::Result::kUnknown) {
    throw DrillEnded("the store cannot be used: " + answer.error);
  }
  return answer.can_pause;
}

void DrillRig::Freeze(Contender* contender) {
  DrillEvent event;
  event.before = contender->last_asked().boot;
  contender->Freeze();
  event.at = os::ReadClocks().instant.boot;
  event.who = contender->name();
  event.kind = Kind::kFrozen;
  Record(std::move(event));
}

void DrillRig::ResumeGuards(Contender* contender) {
  DrillEvent event;
  event.at = os::ReadClocks().instant.boot;
  event.who = contender->name();
  event.kind = Kind::kResumed;
  Record(std::move(event));
  contender->ResumeGuards();
}

StoreAnswer DrillRig::AskStore(StoreRequest request) {
  request.resource = lease_;
  return store_->Ask(request, kStoreLimit);
}

void DrillRig::RecordNow(DrillEvent event) {
  event.at = os::ReadClocks().instant.boot;
  Record(std::move(event));
}

}  // namespace tenure::drill
