#include "sidecar/cli/status_watch.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <functional>
#include <optional>
#include <string>

#include "sidecar/cli/live_view.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/sidecar_answer.h"
#include "sidecar/config/standard_output.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/daemon/terminal.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/os/clock.h"

namespace tenure::cli {
namespace {

using config::Environment;

constexpr Duration kAskLimit = std::chrono::seconds(5);
constexpr Duration kRedraw = std::chrono::milliseconds(250);
constexpr Duration kLook = std::chrono::milliseconds(100);

// What `--watch` does with an answer for each event of a sidecar.
struct AnswerWatch {
  std::string route;  // "/v1/status" or "/v1/generation"
  // Returns false if stdout is gone. An error (a bad answer) ends the watch.
  std::function<Result<bool>(const config::SidecarAnswer& answer)> take;
  // Called before the watch prints an error, if any event had arrived.
  std::function<void()> lost = [] {};
  http::Tick tick;
};

// Watches until stdout or the sidecar is gone. Returns the exit code.
int WatchAnswers(const config::Question& question, const AnswerWatch& watch) {
  // Ask once first: a sidecar that is stopped would never send an event.
  const Result<config::SidecarAnswer> first = config::AskSidecar(
      question.address, watch.route + question.query, question.limit);
  if (!first && first.error().code != ErrorCode::kInvalidArgument) {
    return config::Refuse(first.error().message, kExitUnreachable);
  }
  int code = kExitOk;
  bool answered = false;
  const auto on_event = [&](const std::string&) {
    answered = true;
    // S1: an event is only a cue to ask.
    const Result<config::SidecarAnswer> answer = config::AskSidecar(
        question.address, watch.route + question.query, kAskLimit);
    const Result<bool> more =
        answer ? watch.take(*answer) : std::unexpected(answer.error());
    if (more) return *more;
    watch.lost();
    config::PrintProblem(more.error().message);
    code = kExitUnreachable;
    return false;
  };
  const Result<void> watched = http::Follow(
      question.address,
      // For a person: not an application that needs the lease.
      {.target = "/v1/watch" + question.query,
       .field = watch.route == "/v1/status" ? "Tenure-Look: yes" : ""},
      config::kNoLimit, on_event, watch.tick);
  // The watch was ended by on_event, which has set the code.
  if (watched) return code;
  if (answered) watch.lost();
  config::PrintProblem(watched.error().message);
  return watched.error().code == ErrorCode::kInvalidArgument ? kExitUsage
                                                             : kExitUnreachable;
}

// As one of several documents. False: the output is gone.
bool PrintDocument(const status::StatusSummary& summary,
                   config::OutputFormat format) {
  if (format == config::OutputFormat::kYaml) std::fputs("---\n", stdout);
  std::fputs(config::Formatted(summary, format).c_str(), stdout);
  return config::FlushOutput();
}

ViewSize TerminalSize() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) {
    return {};
  }
  return {size.ws_col, size.ws_row};
}

bool IsUtf8(const Environment& environment) {
  for (const char* name : {"LC_ALL", "LC_CTYPE", "LANG"}) {
    const std::string value = config::Variable(environment, name);
    if (value.empty()) continue;
    return value.find("UTF-8") != std::string::npos ||
           value.find("utf8") != std::string::npos;
  }
  return false;
}

class StatusWatch {
 public:
  StatusWatch(config::OutputFormat format, std::optional<ViewStyle> view)
      : format_(format) {
    if (view) view_.emplace(*view);
  }

  int Run(const config::Question& question) {
    return WatchAnswers(
        question,
        {.route = "/v1/status",
         .take = [this](const config::SidecarAnswer& a) { return Take(a); },
         .tick = http::Tick{kRedraw, [this] { Redraw(); }}});
  }

 private:
  Result<bool> Take(const config::SidecarAnswer& answer) {
    if (!view_) return PrintDocument(answer.summary, format_);
    const Result<status::LeaseStatus> lease = answer.summary.OneLease();
    if (!lease) return std::unexpected(lease.error());
    view_->OnAnswer(*lease, answer.as_of);
    Redraw();
    return config::FlushOutput();
  }

  void Redraw() {
    if (!view_) return;
    const ViewSize size = TerminalSize();
    view_->Resize(size);
    const std::string text = view_->Draw(os::ReadClocks().instant);
    if (text.empty()) return;
    std::string out;
    // Go up to where the last view began, and clear from there. If the
    // terminal's size has changed, that place is unknown: clear everything.
    if (lines_ > 0 && size != drawn_for_) {
      out = "\033[H\033[2J";
    } else if (lines_ > 0) {
      out = "\033[" + std::to_string(lines_) + "A\r\033[J";
    }
    drawn_for_ = size;
    out += text;
    lines_ = std::ranges::count(text, '\n');
    std::fputs(out.c_str(), stdout);
    config::FlushOutput();
  }

  const config::OutputFormat format_;
  std::optional<LiveView> view_;
  std::ptrdiff_t lines_ = 0;
  ViewSize drawn_for_;
};

class GenerationWatch {
 public:
  explicit GenerationWatch(config::OutputFormat format) : format_(format) {}

  int Run(const config::Question& question) {
    return WatchAnswers(
        question,
        {"/v1/generation",
         [this](const config::SidecarAnswer& answer) { return Take(answer); },
         [this] { Lost(); }, http::Tick{kLook, [this] { Age(); }}});
  }

 private:
  Result<bool> Take(const config::SidecarAnswer& answer) {
    if (format_ != config::OutputFormat::kText) {
      return PrintDocument(answer.summary, format_);
    }
    const Result<status::LeaseStatus> lease = answer.summary.OneLease();
    if (!lease) return std::unexpected(lease.error());
    held_for_ = lease->to_renew_by;
    as_of_ = answer.as_of;
    return Tell(lease->certainty == Certainty::kHeld
                    ? std::to_string(lease->generation)
                    : CertaintyName(lease->certainty));
  }

  // Without an answer the state is uncertain.
  void Lost() {
    if (format_ == config::OutputFormat::kText) Tell("uncertain");
  }

  void Age() {
    const bool held = line_ != "standby" && line_ != "uncertain";
    if (line_.empty() || !held) return;
    if (LongestElapsed(as_of_, os::ReadClocks().instant) >= held_for_) {
      Tell("uncertain");
    }
  }

  bool Tell(const std::string& line) {
    if (line != line_) std::printf("%s\n", line.c_str());
    line_ = line;
    // Flush even without a new line, to notice an earlier failure.
    return config::FlushOutput();
  }

  const config::OutputFormat format_;
  std::string line_;  // the last that was told
  Instant as_of_;
  Duration held_for_{0};  // from then
};

}  // namespace

std::optional<ViewStyle> TerminalStyle(const Environment& environment) {
  if (::isatty(STDOUT_FILENO) != 1 ||
      config::Variable(environment, "TERM") == "dumb") {
    return std::nullopt;
  }
  return ViewStyle{daemon::ChooseColor(config::Settings{}, environment, true),
                   IsUtf8(environment),
                   // The height matters only for a view that is redrawn.
                   {.columns = TerminalSize().columns}};
}

int WatchStatus(const config::Question& question, config::OutputFormat format,
                const Environment& environment) {
  const bool drawn = format == config::OutputFormat::kText;
  return StatusWatch(format, drawn ? TerminalStyle(environment) : std::nullopt)
      .Run(question);
}

int WatchGeneration(const config::Question& question,
                    config::OutputFormat format) {
  return GenerationWatch(format).Run(question);
}

}  // namespace tenure::cli
