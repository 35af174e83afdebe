#include "sidecar/probe/probe_check.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/base/text.h"

namespace tenure::probe {
namespace {

using Kind = ProbeCheck::Kind;
using std::chrono::seconds;

constexpr std::array<std::pair<std::string_view, Kind>, 5> kCheckKinds = {{
    {"exec", Kind::kExec},
    {"http", Kind::kHttp},
    {"https", Kind::kHttps},
    {"tcp", Kind::kTcp},
    {"grpc", Kind::kGrpc},
}};

bool BreaksLine(std::string_view text) {
  return text.find_first_of("\r\n") != std::string_view::npos;
}

// False if the key is unknown, or the value does not fit it.
bool ReadCheckSetting(std::string_view key, std::string_view value,
                      ProbeCheck* check) {
  if (key == "host") {
    check->host = value;
    return !BreaksLine(value);
  }
  if (key == "header") {
    if (!value.contains(':') || BreaksLine(value)) return false;
    const std::string_view name = TakeUntil(&value, ":");
    check->headers.emplace_back(name, Trimmed(value));
    return !name.empty();
  }
  const std::int32_t number = ReadNumber<std::int32_t>(value).value_or(-1);
  if (key == "delay") {
    check->delay = seconds(number);
    return number >= 0;
  }
  if (key == "period") {
    check->period = seconds(number);
  } else if (key == "timeout") {
    check->timeout = seconds(number);
  } else if (key == "failures") {
    check->failures = number;
  } else if (key == "port" && number <= 65535) {
    check->port = static_cast<std::uint16_t>(number);
  } else {
    return false;
  }
  return number > 0;
}

}  // namespace

Result<ProbeCheck> ParseProbeCheck(const std::vector<std::string>& words) {
  ProbeCheck check;
  std::set<Kind> kinds;
  for (const std::string& word : words) {
    std::string_view value = word;
    const std::string_view key = TakeUntil(&value, "=");
    const auto* const kind = std::ranges::find_if(
        kCheckKinds, [&](const auto& one) { return one.first == key; });
    if (kind != kCheckKinds.end()) {
      check.kind = kind->second;
      kinds.insert(check.kind);
      if (check.kind == Kind::kExec) {
        check.command.emplace_back(value);
      } else {
        check.target = value;
      }
    } else if (!ReadCheckSetting(key, value, &check)) {
      return Fail(ErrorCode::kInvalidArgument,
                  "cannot use \"" + OneLine(word, 80) +
                      "\"; `tenure probe --help` lists the keys and values");
    }
  }
  if (kinds.size() != 1) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected exactly one of exec=, http=, https=, tcp= and grpc=");
  }
  if (check.kind != Kind::kExec && check.port == 0) {
    return Fail(ErrorCode::kInvalidArgument, "expected port=NUMBER");
  }
  return check;
}

Result<PreStop> ParsePreStop(const std::string& text) {
  constexpr std::string_view kSleep = "sleep=";
  if (text.starts_with(kSleep)) {
    if (const auto time = ReadNumber<std::uint32_t>(text.substr(kSleep.size())))
      return seconds(*time);
  }
  std::vector<std::string> words;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = TakeUntil(&rest, "\n");
    if (line.starts_with(' ') && !words.empty()) {
      words.back().append("\n").append(line.substr(1));
    } else {
      words.emplace_back(line);
    }
  }
  Result<ProbeCheck> action = ParseProbeCheck(words);
  if (!action) return std::unexpected(action.error());
  return *std::move(action);
}

bool ProbePasses(const WrappedProbe& probe, Duration running,
                 const std::function<bool(const ProbeCheck&)>& run,
                 ProbeHistory* history) {
  // In seconds, because the longest allowance does not fit a Duration.
  const auto elapsed = std::chrono::floor<seconds>(running);
  if (probe.startup && !history->started_up) {
    const ProbeCheck& startup = *probe.startup;
    const bool due = elapsed >= startup.delay;
    const bool passed = (due || probe.trial) && run(startup);
    // The delay still postpones the liveness check.
    history->started_up = passed && due;
    if (!passed) {
      return !probe.readiness &&
             elapsed < startup.delay + startup.period * startup.failures;
    }
  }
  if (!probe.own) return true;
  if (elapsed < probe.own->delay && !probe.trial) return !probe.readiness;
  if (!probe.readiness) return run(*probe.own);
  const auto ready = [&] {
    return history->failures && *history->failures < probe.own->failures;
  };
  if (ready() && history->checked_at &&
      elapsed < seconds(*history->checked_at) + probe.own->period) {
    return true;
  }
  if (run(*probe.own)) {
    history->failures = 0;
  } else if (ready()) {
    ++*history->failures;
  }
  if (probe.trial && probe.own->period > kTrialProbePeriod)
    history->checked_at = static_cast<std::int32_t>(elapsed.count());
  return ready();
}

}  // namespace tenure::probe
