#include "sidecar/manifests/workload/process.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "sidecar/config/exec_settings.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/pod_fields.h"

namespace tenure::workload {
namespace {

// The words after the program; none if the container runs another program.
std::vector<std::string> TenureArguments(const Node& container, bool injected) {
  std::vector<std::string> words;
  if (Items(container, "command").empty() &&
      (container.TextAt("name") == "tenure" ||
       container.TextAt("image").contains("/tenure"))) {
    words.emplace_back("tenure");
  }
  for (const char* field : {"command", "args"}) {
    for (const Node& word : Items(container, field)) {
      if (word.IsString()) words.push_back(word.text);
    }
  }
  if (words.empty() || !("/" + words.front()).ends_with("/tenure")) {
    if (!injected) return {};
    words = WordsBehindLauncher(container);
    if (words.empty()) return {};
  }
  return {words.begin() + 1, std::find(words.begin() + 1, words.end(), "--")};
}

// The parser's setup is quadratic in the number of flags, and would dominate
// the time of `inject` and `check`.
std::vector<config::FlagSpec> MentionedFlags(
    bool exec, const std::vector<std::string>& words) {
  static const auto kOfExec = config::DirectExecFlags();
  static const auto kOfSidecar = config::SettingFlags();
  std::vector<config::FlagSpec> mentioned;
  for (const config::FlagSpec& flag : exec ? kOfExec : kOfSidecar) {
    if (std::ranges::any_of(words, [&](const std::string& word) {
          return word.contains(flag.name) ||
                 (!word.starts_with("--") && word.contains(flag.short_name));
        })) {
      mentioned.push_back(flag);
    }
  }
  return mentioned;
}

bool IsUnknownFlag(std::string_view word,
                   const std::vector<config::FlagSpec>& known) {
  if (word.size() < 2 || word[0] != '-') return false;
  const std::string_view name = word.substr(0, word.find('='));
  return std::ranges::none_of(known, [&](const config::FlagSpec& flag) {
    return name == "--" + flag.name || name == "--no-" + flag.name ||
           word[1] == flag.short_name;
  });
}

bool HasReference(const std::string& value) { return value.contains("$("); }

// A mesh redirects a probe to its own port, under a longer path such as
// /app-health/tenure/livez.
std::optional<std::int64_t> ProbedPort(const Node& container,
                                       const std::string& probe) {
  const Node* port = container.At(probe + ".httpGet.port");
  const std::string_view path = container.TextAt(probe + ".httpGet.path");
  if (port == nullptr || std::ranges::count(path, '/') > 1) return std::nullopt;
  return port->Integer();
}

}  // namespace

bool Process::IsDirect() const {
  return exec && config::FlagIsOn(flags, "direct");
}

bool Process::ExecUsesGroup() const {
  return flags.given.contains("lock") || flags.given.contains("shards");
}

Process MakeProcess(bool exec, const std::vector<std::string>& words,
                    const Node& container) {
  Process process;
  process.exec = exec;
  process.container = container.TextAt("name");
  const std::vector<config::FlagSpec> known = MentionedFlags(exec, words);
  Result<config::ParsedFlags> flags = config::ParseFlags(known, words);
  process.has_unread_words = !flags || !flags->positionals.empty();
  if (!flags) {
    std::vector<std::string> rest = words;
    std::erase_if(rest, [&](const std::string& word) {
      return IsUnknownFlag(word, known);
    });
    flags = config::ParseFlags(known, rest);
  }
  if (flags) process.flags = *std::move(flags);
  for (const Node& entry : Items(container, "env")) {
    const Node* value = entry.Find("value");
    std::string& text = process.environment[std::string(entry.TextAt("name"))];
    text = value != nullptr ? value->text : "";
    if (Has(entry, "valueFrom")) text = "$(valueFrom)";
  }
  process.has_env_from = !Items(container, "envFrom").empty();
  process.probed_port =
      ProbedPort(container, Has(container, "lifecycle.postStart") && !exec
                                ? "livenessProbe"
                                : "startupProbe");
  return process;
}

std::vector<Process> ReadProcesses(const Node& pod) {
  std::vector<Process> processes;
  const bool injected = HasInstaller(pod);
  for (const bool init : {true, false}) {
    for (const Node& container :
         Items(pod, init ? "spec.initContainers" : "spec.containers")) {
      const std::vector<std::string> words =
          TenureArguments(container, injected);
      if (words.empty()) continue;
      const bool exec = words.front() == "exec";
      const bool keeps_running =
          !init || container.TextAt("restartPolicy") == "Always";
      if (!exec && (words.front() != "run" || !keeps_running)) continue;
      processes.push_back(
          MakeProcess(exec, {words.begin() + 1, words.end()}, container));
    }
  }
  return processes;
}

VisibleSettings ReadVisibleSettings(const Process& process) {
  VisibleSettings visible;
  config::ParsedFlags flags = process.flags;
  config::Environment environment = process.environment;
  visible.from_file = flags.given.erase("config") > 0 ||
                      !config::Variable(environment, "TENURE_CONFIG").empty();
  environment.erase("TENURE_CONFIG");
  for (const config::SettingSpec& spec : config::SettingTable()) {
    const auto given = flags.given.find(spec.flag);
    const std::string variable = config::VariableName(spec.flag);
    if (given != flags.given.end()
            ? std::ranges::any_of(given->second, HasReference)
            : HasReference(config::Variable(environment, variable))) {
      visible.unknown.insert(spec.flag);
      flags.given.erase(spec.flag);
      environment.erase(variable);
    }
  }
  std::erase_if(environment,
                [](const auto& entry) { return HasReference(entry.second); });
  visible.loaded = config::LoadSettings(flags, environment);
  return visible;
}

}  // namespace tenure::workload
