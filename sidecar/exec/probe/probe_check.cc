#include "sidecar/exec/probe/probe_check.h"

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

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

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

// A line that begins with a space continues the word.
std::vector<std::string> WordsOfLines(std::string_view text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    const std::string_view line = TakeUntil(&text, "\n");
    if (line.starts_with(' ') && !words.empty()) {
      words.back().append("\n").append(line.substr(1));
    } else {
      words.emplace_back(line);
    }
  }
  return words;
}

bool IsProgram(std::string_view path, std::string_view name) {
  return path.substr(path.rfind('/') + 1) == name;
}

bool ScriptOnlySleeps(std::string_view script) {
  script = Trimmed(script);
  if (script.ends_with(';')) script.remove_suffix(1);
  return script.find_first_of(";&|<>`(\n") == std::string_view::npos &&
         IsProgram(TakeUntil(&script, " "), "sleep");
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
  Result<ProbeCheck> action = ParseProbeCheck(WordsOfLines(text));
  if (!action) return std::unexpected(action.error());
  return *std::move(action);
}

bool OnlySleeps(const PreStop& hook) {
  const auto* const action = std::get_if<ProbeCheck>(&hook);
  if (action == nullptr) return true;
  const std::vector<std::string>& words = action->command;
  return action->kind == Kind::kExec &&
         (IsProgram(words.front(), "sleep") ||
          (words.size() == 3 && words.front().ends_with("sh") &&
           words[1].starts_with('-') && ScriptOnlySleeps(words[2])));
}

Result<WrappedProbe> ParseTrialChecks(std::string_view text) {
  WrappedProbe probe;
  probe.readiness = probe.trial = true;
  const std::vector<std::string> all = WordsOfLines(text);
  for (const auto& [flag, check] :
       {std::pair{std::string_view("--startup="), &probe.startup},
        std::pair{std::string_view("--readiness="), &probe.own}}) {
    std::vector<std::string> words;
    bool is_own = false;
    for (const std::string& word : all) {
      if (word.starts_with("--")) is_own = word.starts_with(flag);
      if (is_own && word.starts_with(flag)) {
        words.push_back(word.substr(flag.size()));
      } else if (is_own) {
        words.back().append("\n").append(word);  // from an expanded $(NAME)
      }
    }
    if (words.empty()) continue;
    Result<ProbeCheck> read = ParseProbeCheck(words);
    if (!read) return std::unexpected(read.error());
    *check = *std::move(read);
  }
  return probe;
}

bool ProbePasses(const WrappedProbe& probe, Duration running,
                 const std::function<bool(const ProbeCheck&)>& run,
                 ProbeHistory* history) {
  const auto elapsed = std::chrono::floor<seconds>(running);
  const auto second = static_cast<std::int32_t>(elapsed.count());
  if (probe.startup && !history->started_up) {
    const ProbeCheck& startup = *probe.startup;
    const bool due = elapsed >= startup.delay;
    const bool passed = (due || probe.trial) && run(startup);
    // The delay still postpones the liveness check.
    if (passed && due) history->started_up = second;
    if (!passed) return !probe.readiness && elapsed < startup.Allowance();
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
    history->checked_at = second;
  return ready();
}

}  // namespace tenure::probe
