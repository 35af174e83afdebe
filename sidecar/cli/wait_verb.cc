// `tenure wait`: until the lease is held, or surely is not.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/sidecar_answer.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/status/status_summary.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A sidecar that is starting, or restarting, is waited for this long.
constexpr Duration kReach = seconds(10);
constexpr Duration kAnswerLimit = seconds(5);
constexpr Duration kReconnect = milliseconds(250);
// Used only if too many are watching, or if any of several slots will do.
constexpr Duration kPoll = seconds(1);

std::vector<config::FlagSpec> WaitFlags() {
  std::vector<config::FlagSpec> flags{
      {"for", 0, "STATE", "held or standby.", "none; it must be given",
       "held|standby"},
      config::TimeoutFlag("How long to wait.", "none")};
  std::ranges::move(config::AddressFlags(), std::back_inserter(flags));
  return flags;
}

class StateWait {
 public:
  StateWait(config::Question question, std::string headers, int wanted)
      : question_(std::move(question)),
        headers_(std::move(headers)),
        wanted_(wanted),
        end_{os::ReadClocks().instant, question_.limit},
        reached_(end_.from) {}

  int Run() {
    while (true) {
      if (const std::optional<int> code = Watch()) return *code;
    }
  }

  int TryOnce() {
    const std::optional<int> code = AskOnce(Duration{0});
    return code ? *code : OutOfTime();
  }

 private:
  // One stream of events, to its end.
  std::optional<int> Watch() {
    const Duration left = Left();
    if (left == Duration{0}) return OutOfTime();
    bool answered = false;
    // Open a new stream now and then. It begins with the current state, so no
    // answer means that the sidecar is stopped, not that nothing has changed.
    const Result<void> watched = http::Follow(
        question_.address,
        {.target = "/v1/watch" + question_.query, .field = headers_},
        std::min(left, kAnswerLimit),
        [this, &answered](const std::string& document) {
          answered = true;
          reached_ = os::ReadClocks().instant;
          unreachable_.clear();
          const auto told = status::Summarize(document, Duration{});
          return !told || !Matches(*told);
        });
    // S1: an event is only a cue to ask.
    if (watched) return AskOnce(kReconnect);
    const Error& error = watched.error();
    if (error.code == ErrorCode::kDeadlineExceeded) {
      if (answered) return std::nullopt;
      return Unreachable("the sidecar at " +
                         http::AddressText(question_.address) +
                         " does not answer; it may be stopped");
    }
    if (error.code == ErrorCode::kThrottled) return AskOnce(kPoll);
    // A stream has to name one of several slots; a question need not.
    if (error.code == ErrorCode::kInvalidArgument) return AskOnce(kPoll);
    return Unreachable(error.message);
  }

  // /v1/generation, because without a lease it answers for the held slot.
  std::optional<int> AskOnce(Duration pause_after) {
    const Result<config::SidecarAnswer> answer = config::AskSidecar(
        question_.address, "/v1/generation" + question_.query,
        std::min(kAnswerLimit, std::max(Left(), Duration(kReconnect))),
        headers_);
    if (!answer) {
      if (answer.error().code != ErrorCode::kInvalidArgument) {
        return Unreachable(answer.error().message);
      }
      return config::Refuse(answer.error().message, kExitUsage);
    }
    reached_ = os::ReadClocks().instant;
    unreachable_.clear();
    if (Matches(answer->summary)) {
      std::printf("%s\n", situation_.c_str());
      return kExitOk;
    }
    os::Pause(std::min(pause_after, Left()));
    return std::nullopt;
  }

  std::optional<int> Unreachable(const std::string& why) {
    unreachable_ = why;
    const Instant now = os::ReadClocks().instant;
    if (LongestElapsed(reached_, now) >= kReach || Left() == Duration{0}) {
      return config::Refuse(why, kExitUnreachable);
    }
    os::Pause(std::min(kReconnect, Left()));
    return std::nullopt;
  }

  bool Matches(const status::StatusSummary& summary) {
    situation_ = summary.text.substr(0, summary.text.find('\n'));
    return summary.exit_code == wanted_;
  }

  int OutOfTime() const {
    if (!unreachable_.empty()) {
      return config::Refuse(unreachable_, kExitUnreachable);
    }
    return config::Refuse(std::string("timed out before it was ") +
                              (wanted_ == kExitHeld ? "held" : "standby") +
                              ": " +
                              (situation_.empty() ? "no answer" : situation_),
                          kExitNotInTime);
  }

  Duration Left() const { return end_.Remaining(os::ReadClocks().instant); }

  const config::Question question_;
  const std::string headers_;
  const int wanted_;  // as `status` exits
  const Deadline end_;
  Instant reached_;          // the last sign of a sidecar
  std::string situation_;    // the last answer, in a line
  std::string unreachable_;  // why; empty: it is not
};

}  // namespace

int RunWait(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, WaitFlags(), &WaitHelp, 0);
  if (!flags) return flags.error();
  const std::string state = config::FlagValue(*flags, "for", "");
  if (state != "held" && state != "standby") {
    return config::Refuse(
        "--for: expected held or standby, found \"" + state + "\"", kExitUsage);
  }
  const Result<config::Question> question =
      config::ReadQuestion(*flags, call.environment, "none");
  if (!question) return config::Refuse(question.error().message, kExitUsage);
  // To wait for standby is no demand for the lease.
  StateWait wait(*question,
                 state == "held" ? config::PollHeaders(call.environment, false)
                                 : "Tenure-Look: yes",
                 state == "held" ? kExitHeld : kExitStandby);
  const bool once =
      config::DurationFlag(*flags, "timeout", "1s") == Duration{0};
  return once ? wait.TryOnce() : wait.Run();
}

config::VerbHelp WaitHelp() {
  return config::HelpText(
      "wait --for=held|standby [FLAGS]",
      "Waits until the sidecar holds the lease, or is on standby. That may\n"
      "have changed when you read it: to run work, use `tenure exec`.\n"
      "\n"
      "Exits with 0 when it is so, 75 if it was not in time, 69 if no sidecar\n"
      "answered for 10s or until the timeout, 64 for wrong usage.\n",
      WaitFlags(), "  tenure wait --for=held --timeout 2m\n");
}

}  // namespace tenure::cli
