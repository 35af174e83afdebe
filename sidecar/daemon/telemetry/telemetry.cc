#include "sidecar/daemon/telemetry/telemetry.h"

#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/output.h"
#include "sidecar/core/status/reason_text.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/telemetry/line_writer.h"
#include "sidecar/daemon/telemetry/log_lines.h"
#include "sidecar/daemon/telemetry/metrics.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/repeats.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"

namespace tenure::telemetry {
namespace {

// About a thousand lines; no memory is taken until they wait.
constexpr std::size_t kMaxWaitingBytes = 256 * 1024;

struct LogText {
  LogLevel level;
  const char* message;
};

// `tried`: the request by which the sidecar learned that it is refused.
const char* Refused(RequestKind tried) {
  if (tried == RequestKind::kRenew) return "Could not renew lease";
  if (tried == RequestKind::kRelease) return "Could not release lease";
  return "Could not acquire lease";
}

LogText LogTextOf(const Transition& transition, RequestKind tried) {
  switch (transition.kind) {
    case Transition::Kind::kAcquired:
      return {LogLevel::kInfo, "Acquired lease"};
    case Transition::Kind::kUncertain:
      return {LogLevel::kWarn, "Became uncertain"};
    case Transition::Kind::kCertain:
      return {LogLevel::kInfo, "Became certain"};
    case Transition::Kind::kLost:
      return {LogLevel::kWarn, "Lost lease"};
    case Transition::Kind::kReleasing:
      return {LogLevel::kInfo, "Ended term to release lease"};
    case Transition::Kind::kReleased:
      return {LogLevel::kInfo, "Released lease"};
    case Transition::Kind::kHolderObserved:
      return {LogLevel::kInfo, transition.holder.empty()
                                   ? "Observed that nobody holds lease"
                                   : "Observed holder"};
    case Transition::Kind::kRefused:
      return {LogLevel::kWarn, Refused(tried)};
    case Transition::Kind::kDraining:
      return {LogLevel::kInfo, "Started draining"};
    case Transition::Kind::kFinished:
      return {LogLevel::kInfo, "Finished draining"};
    case Transition::Kind::kWatchDenied:
      return {LogLevel::kWarn, "Could not watch lease, polls instead"};
    case Transition::Kind::kWarned:
      return {LogLevel::kWarn, "Raised a lease warning"};
  }
  return {LogLevel::kWarn, "Changed"};
}

// The transition's `reason`, for an operator.
const char* DetailOf(const Transition& transition) {
  const std::string& reason = transition.reason;
  if (transition.kind == Transition::Kind::kUncertain) {
    return status::WhyUncertain(reason);
  }
  if (transition.kind == Transition::Kind::kLost ||
      transition.kind == Transition::Kind::kReleasing) {
    return status::WhyTermEnded(reason);
  }
  if (transition.kind == Transition::Kind::kCertain) {
    return reason == "held" ? "the API server has confirmed that this pod "
                              "holds the lease"
                            : "this pod does not hold the lease, and stands by";
  }
  return reason == "absent" ? "the Lease does not exist yet" : "";
}

std::string Number(std::int64_t value) {
  return value == 0 ? "" : std::to_string(value);
}

std::string Milliseconds(Duration value) {
  return std::to_string(WholeMs(value));
}

// Transitions that can alternate every second while something else is wrong.
bool MayFlood(Transition::Kind kind) {
  return kind == Transition::Kind::kUncertain ||
         kind == Transition::Kind::kCertain ||
         kind == Transition::Kind::kRefused ||
         kind == Transition::Kind::kWatchDenied;
}

// That another contender was faster, or that there is no Lease yet, is normal.
bool IsOrdinary(RequestKind kind, ErrorCode code) {
  return (code == ErrorCode::kConflict && kind != RequestKind::kRenew) ||
         (code == ErrorCode::kNotFound && kind == RequestKind::kRead);
}

class LoggingTelemetry : public Telemetry {
 public:
  LoggingTelemetry(const TelemetryOptions& options, SnapshotBoard* board)
      : options_(options),
        board_(*board),
        metrics_(options, board),
        writer_(STDERR_FILENO, kMaxWaitingBytes),
        lines_(options.format, options.level, options.color,
               [this](std::string_view line) { writer_.Write(line); }) {
    for (std::size_t i = 0; i < board->leases().size(); ++i) {
      heard_[board->leases()[i]].index = i;
    }
  }

  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot& snapshot,
                    const Moment& now) override {
    metrics_.CountTransition(lease, transition);
    Heard& heard = heard_[lease];
    const CertaintyAnswer answer = CertaintyAt(snapshot, now);
    LogText log_text = LogTextOf(transition, heard.tried);
    std::string left_out;
    if (MayFlood(transition.kind)) {
      Repeats& repeats =
          heard.transitions[{transition.kind, transition.reason}];
      if (repeats.Next(kMostAlike, now.instant)) {
        left_out = Number(repeats.TakeLeftOut());
      } else {
        log_text.level = LogLevel::kDebug;
      }
    }
    std::string holder = transition.holder;
    if (transition.kind == Transition::Kind::kAcquired || snapshot.term) {
      holder = options_.identity;
    }
    std::string remaining;
    if (answer.certainty == Certainty::kHeld) {
      remaining = Milliseconds(answer.until_renew_by);
    }
    lines_.Log(log_text.level, now.wall, log_text.message,
               {{"lease", lease},
                {"namespace", options_.name_space},
                {"holderIdentity", holder},
                {"generation", Number(transition.generation)},
                {"state", CertaintyName(answer.certainty)},
                {"remainingMs", remaining},
                {"reason", transition.reason},
                {"detail", DetailOf(transition)},
                {"err", transition.message},
                {"leftOut", left_out}});
  }

  void OnRequest(const std::string& lease, RequestKind kind,
                 const std::optional<StoreError>& error,
                 Duration round_trip) override {
    metrics_.CountRequest(lease, kind, error, round_trip);
    Heard& heard = heard_[lease];
    heard.tried = kind;
    if (kind == RequestKind::kRenew && !error) WatchMargin(lease, heard);
    // Track each request kind separately: reads may succeed while writes fail.
    Row& row = heard.rows[kind];
    if (!error || IsOrdinary(kind, error->code)) {
      if (row.told) {
        LogRequest(LogLevel::kInfo, "API server answered again", lease, kind,
                   round_trip, {});
      }
      row = Row{};
      LogRequest(LogLevel::kDebug, "API server answered", lease, kind,
                 round_trip, error);
      return;
    }
    // Warns of the first failure in a row and of each other kind of failure,
    // then once in ten minutes. All are counted, and logged on the debug level.
    // A timeout and a refused certificate share one code, but not a remedy.
    std::string cause =
        error->code == ErrorCode::kNotSent ? error->message : "";
    std::erase_if(cause, IsDigit);
    const bool goes_on = row.failing == error->code && row.cause == cause;
    // Do not warn of a first conflict, such as with a standby's note: the next
    // renewal builds on the other write.
    const bool met_another = error->code == ErrorCode::kConflict && !goes_on;
    Repeats& repeats = heard.failures[{kind, error->code}];
    const bool tell = !met_another && repeats.Next(goes_on ? 1 : kMostAlike,
                                                   os::ReadClocks().instant);
    row.failing = error->code;
    row.cause = std::move(cause);
    row.told = row.told || tell;
    LogRequest(tell ? LogLevel::kWarn : LogLevel::kDebug,
               "Request to API server failed", lease, kind, round_trip, error,
               tell ? Number(repeats.TakeLeftOut()) : "");
  }

  void Log(LogLevel level, const char* message,
           std::initializer_list<Field> fields) override {
    lines_.Log(level, os::ReadClocks().wall, message, LogFields(fields));
  }

  std::string Render(const Moment& now, bool open_metrics,
                     const SurfaceFacts& surface) override {
    return metrics_.Render(now, open_metrics, surface, writer_.Dropped());
  }

  void Flush(Duration limit) override { writer_.Flush(limit); }

 private:
  // Lines of one kind and reason in ten minutes, where others come in between.
  static constexpr int kMostAlike = 5;

  // Failures of one kind of request, one after the other.
  struct Row {
    std::optional<ErrorCode> failing;
    std::string cause;  // why the request was not sent, without numbers
    bool told = false;  // any of them
  };

  // What was last heard of one lease, and said.
  struct Heard {
    std::size_t index = 0;  // on the board
    RequestKind tried = RequestKind::kRead;
    bool thin = false;
    std::map<RequestKind, Row> rows;
    std::map<std::pair<RequestKind, ErrorCode>, Repeats> failures;
    // By reason, which is one of few words.
    std::map<std::pair<Transition::Kind, std::string>, Repeats> transitions;
  };

  // Thin: a renewal that starts on time and takes the p99 pause and round trip
  // would be acknowledged after renew_by.
  void WatchMargin(const std::string& lease, Heard& heard) {
    const auto snapshot = board_.Read(heard.index);
    const Duration needed =
        std::chrono::seconds(snapshot->lease_duration_seconds) -
        snapshot->renew_deadline;
    const bool thin = snapshot->margin < needed;
    if (snapshot->round_trip_p99 == Duration{0} || thin == heard.thin) return;
    heard.thin = thin;
    Log(thin ? LogLevel::kWarn : LogLevel::kInfo,
        thin ? "Margin became thin" : "Margin recovered",
        {{"lease", lease},
         {"namespace", options_.name_space},
         {"marginMs", Milliseconds(snapshot->margin)},
         {"neededMs", Milliseconds(needed)},
         {"roundTripP99Ms", Milliseconds(snapshot->round_trip_p99)},
         {"renewIntervalMs", Milliseconds(snapshot->renew_interval)}});
  }

  void LogRequest(LogLevel level, const char* message, const std::string& lease,
                  RequestKind kind, Duration round_trip,
                  const std::optional<StoreError>& error,
                  const std::string& left_out = "") {
    if (!lines_.Enabled(level)) return;  // most renewals
    lines_.Log(level, os::ReadClocks().wall, message,
               {{"lease", lease},
                {"namespace", options_.name_space},
                {"request", RequestKindName(kind)},
                {"durationMs", Milliseconds(round_trip)},
                {"reason", error ? ErrorCodeName(error->code) : ""},
                {"err", error ? error->message : ""},
                {"leftOut", left_out}});
  }

  const TelemetryOptions options_;
  const SnapshotBoard& board_;
  Metrics metrics_;
  LineWriter writer_;
  LogLines lines_;
  std::map<std::string, Heard> heard_;  // by lease; on the loop thread
};

}  // namespace

std::unique_ptr<Telemetry> Telemetry::New(const TelemetryOptions& options,
                                          SnapshotBoard* board) {
  return std::make_unique<LoggingTelemetry>(options, board);
}

}  // namespace tenure::telemetry
