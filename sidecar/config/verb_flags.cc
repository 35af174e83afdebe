#include "sidecar/config/verb_flags.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/settings_text.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure::config {

std::string ProblemLine(const std::string& text) {
  std::string line = text;  // one, whatever a flag or a file held
  std::replace_if(
      line.begin(), line.end(),
      [](unsigned char c) { return c < 0x20 || c == 0x7f; }, ' ');
  return "tenure: " + line + "\n";
}

void PrintProblem(const std::string& text) {
  std::fputs(ProblemLine(text).c_str(), stderr);
}

namespace {

// What is wrong with the switches of a verb. Switches that are settings are
// checked with the other settings.
std::string WrongSwitch(const std::vector<FlagSpec>& flags,
                        const ParsedFlags& parsed) {
  for (const FlagSpec& flag : flags) {
    const auto given = parsed.given.find(flag.name);
    if (!flag.value.empty() || given == parsed.given.end()) continue;
    const bool setting = std::ranges::any_of(
        SettingTable(),
        [&](const SettingSpec& spec) { return spec.flag == flag.name; });
    if (setting || ReadSwitch(given->second.back())) continue;
    return "--" + flag.name + ": expected true or false, found \"" +
           given->second.back() + "\"";
  }
  return "";
}

}  // namespace

VerbHelp HelpText(const std::string& usage, const std::string& about,
                  const std::vector<FlagSpec>& flags,
                  const std::string& example) {
  VerbHelp help{usage, about, {}, example, ""};
  if (!flags.empty()) help.groups.push_back({"Flags", flags});
  return help;
}

void ShowFirst(const std::string& heading,
               const std::vector<std::string>& names, VerbHelp* help) {
  FlagGroup first{heading, {}};
  for (const std::string& name : names) {
    for (FlagGroup& group : help->groups) {
      const auto flag = std::ranges::find(group.flags, name, &FlagSpec::name);
      if (flag == group.flags.end()) continue;
      first.flags.push_back(std::move(*flag));
      group.flags.erase(flag);
    }
  }
  CHECK(first.flags.size() == names.size());
  help->groups.insert(help->groups.begin(), std::move(first));
}

std::string RenderHelp(const VerbHelp& help) {
  std::string text = "usage: tenure " + help.usage + "\n\n" + help.about +
                     "\nExample:\n" + help.example;
  if (!help.groups.empty()) text += "\n" + GroupsHelp(help.groups);
  if (!help.details.empty()) text += "\n" + help.details;
  return text;
}

int Refuse(const std::string& text, int code) {
  PrintProblem(text);
  return code;
}

std::unexpected<Error> Usage(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

std::expected<ParsedFlags, int> TakeFlags(const VerbCall& call,
                                          std::vector<FlagSpec> flags,
                                          VerbHelp (*help)(),
                                          std::size_t most_positionals) {
  flags.push_back(FlagSpec{"help", 'h', "", "", ""});
  Result<ParsedFlags> parsed = ParseFlags(flags, call.arguments);
  if (!parsed) {
    const std::string& why = parsed.error().message;
    const bool lacks_remedy =
        why.starts_with("unknown flag") && !why.contains(';');
    PrintProblem(lacks_remedy ? why + "; usage: tenure " + help().usage : why);
    return std::unexpected(kExitUsage);
  }
  if (const std::string wrong = WrongSwitch(flags, *parsed); !wrong.empty()) {
    PrintProblem(wrong);
    return std::unexpected(kExitUsage);
  }
  if (FlagIsOn(*parsed, "help")) {
    std::fputs(RenderHelp(help()).c_str(), stdout);
    return std::unexpected(kExitOk);
  }
  if (parsed->positionals.size() > most_positionals) {
    PrintProblem("unexpected argument \"" +
                 parsed->positionals[most_positionals] + "\"; usage: tenure " +
                 help().usage);
    return std::unexpected(kExitUsage);
  }
  return *std::move(parsed);
}

std::string FlagValue(const ParsedFlags& flags, const std::string& name,
                      const std::string& otherwise) {
  const auto found = flags.given.find(name);
  return found == flags.given.end() ? otherwise : found->second.back();
}

bool FlagIsOn(const ParsedFlags& flags, const std::string& name) {
  return ReadSwitch(FlagValue(flags, name, "false")).value_or(false);
}

Result<std::uint16_t> FlagPort(const ParsedFlags& flags,
                               const std::string& name,
                               std::uint16_t otherwise) {
  const std::string text = FlagValue(flags, name, std::to_string(otherwise));
  if (const auto port = ReadNumber<std::uint16_t>(text)) return *port;
  return Usage("--" + name + ": expected a port from 0 to 65535, found \"" +
               text + "\"");
}

Result<Duration> DurationFlag(const ParsedFlags& flags, const std::string& name,
                              const std::string& otherwise) {
  Result<Duration> value = ParseDuration(FlagValue(flags, name, otherwise));
  if (value) return value;
  return Usage("--" + name + ": " + value.error().message);
}

FlagSpec TimeoutFlag(const std::string& help, const std::string& otherwise) {
  return {"timeout", 't', "DURATION", help + " 0: one try, 5s at most.",
          otherwise};
}

Result<Duration> Timeout(const ParsedFlags& flags,
                         const std::string& otherwise) {
  if (otherwise == "none" && !flags.given.contains("timeout")) return kNoLimit;
  const Result<Duration> limit = DurationFlag(flags, "timeout", otherwise);
  return limit && *limit == Duration{0} ? Duration(std::chrono::seconds(5))
                                        : limit;
}

}  // namespace tenure::config
