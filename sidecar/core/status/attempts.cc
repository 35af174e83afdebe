#include "sidecar/core/status/attempts.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"

namespace tenure::status {
namespace {

using State = Attempt::State;

constexpr std::string_view kKeyPrefix = "key=";
constexpr std::size_t kMaxPod = 253;

std::string ShortCause(std::string_view cause) {
  // OneLine marks a cut, which must fit too.
  return OneLine(cause, cause.size() > kMaxCause ? kMaxCause - 3 : kMaxCause);
}

std::optional<Attempt> ReadAttempt(std::string_view line) {
  const std::string_view id = TakeUntil(&line, " ");
  const std::string_view state = TakeUntil(&line, " ");
  const Result<WallTime> time = ParseMicroTime(TakeUntil(&line, " "));
  std::optional<std::string> pod = PathDecoded(TakeUntil(&line, " "));
  const std::optional<std::string> key = PathDecoded(TakeUntil(&line, " "));
  const bool started = state == StateName(State::kStarted);
  if (!CheckRunId(id) || (!started && state != StateName(State::kGaveUp)) ||
      !time || !pod || pod->size() > kMaxPod || !key ||
      !key->starts_with(kKeyPrefix)) {
    return std::nullopt;
  }
  return Attempt{key->substr(kKeyPrefix.size()),
                 std::string(id),
                 started ? State::kStarted : State::kGaveUp,
                 *time,
                 *std::move(pod),
                 ShortCause(line)};
}

// Both times of a start and its end come from the clock of one pod.
bool Settles(const RecordedRun& run, const Attempt& attempt) {
  if (run.key != attempt.key || run.id != attempt.id) return false;
  if (attempt.state == State::kGaveUp) return run.code == 0;
  return run.pod == attempt.pod && run.ended >= attempt.time;
}

}  // namespace

const char* StateName(State state) {
  return state == State::kStarted ? "started" : "gave-up";
}

RecordedRuns RecordedRunsOf(const RunLog& log) {
  RecordedRuns runs;
  for (const FinishedRun& run : KnownRuns(log)) {
    if (const Result<WallTime> ended = ParseMicroTime(run.ended)) {
      runs.push_back({"", run.id, *ended, run.pod, run.code});
    }
  }
  return runs;
}

std::string AttemptsText(const Attempts& attempts) {
  std::vector<std::string> lines;
  for (const Attempt& one : attempts) {
    lines.push_back(Joined({one.id, StateName(one.state),
                            FormatMicroTime(one.time), PercentEncoded(one.pod),
                            std::string(kKeyPrefix) + PercentEncoded(one.key)},
                           " "));
    if (!one.cause.empty()) lines.back() += " " + ShortCause(one.cause);
  }
  return Joined(lines, "\n");
}

Attempts ReadAttempts(std::string_view text) {
  Attempts attempts;
  while (!text.empty() && attempts.size() < kMaxAttempts) {
    if (std::optional<Attempt> one = ReadAttempt(TakeUntil(&text, "\n"))) {
      attempts.push_back(*std::move(one));
    }
  }
  return attempts;
}

void DropSettled(const RecordedRuns& runs, Attempts* attempts) {
  std::erase_if(*attempts, [&runs](const Attempt& attempt) {
    return std::ranges::any_of(
        runs, [&](const RecordedRun& run) { return Settles(run, attempt); });
  });
}

void DropSettled(const RunLog& log, Attempts* attempts) {
  DropSettled(RecordedRunsOf(log), attempts);
  std::erase_if(*attempts, [&log](const Attempt& one) {
    return one.state == State::kGaveUp && one.key.empty() &&
           WasDone(one.id, log);
  });
}

void AddAttempt(Attempt attempt, Attempts* attempts) {
  std::size_t of_key = 1;
  std::erase_if(*attempts, [&](const Attempt& old) {
    if (old.key != attempt.key) return false;
    return (old.id == attempt.id && old.pod == attempt.pod &&
            old.state == attempt.state) ||
           ++of_key > kMaxAttemptsOfKey;
  });
  attempts->insert(attempts->begin(), std::move(attempt));
  if (attempts->size() > kMaxAttempts) attempts->resize(kMaxAttempts);
}

}  // namespace tenure::status
