#include "sidecar/config/flag_parser.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <cstddef>
#include <exception>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/config/closest_name.h"
#include "sidecar/support/base/error.h"

namespace tenure::config {
namespace {

constexpr std::size_t kMaxArguments = 1024;

std::unexpected<Error> UsageError(std::string message) {
  return Fail(ErrorCode::kInvalidArgument, std::move(message));
}

void Declare(const FlagSpec& flag, CLI::App* app, ParsedFlags* parsed) {
  std::string names = "--" + flag.name;
  if (flag.short_name != 0) {
    names = std::string("-") + flag.short_name + "," + names;
  }
  std::vector<std::string>& texts = parsed->given[flag.name];
  if (flag.value.empty()) {
    app->add_flag(names + "{true},--no-" + flag.name + "{false}", texts)
        ->take_all();
  } else {
    app->add_option(names, texts)
        ->expected(1)
        ->allow_extra_args(false)
        ->take_all();
  }
}

// Says which value a flag needs. `complaint` is CLI11's, "--lease: 1 required
// ...".
std::string NeedsValue(const std::vector<FlagSpec>& flags,
                       const std::string& complaint) {
  const std::string name = complaint.substr(0, complaint.find(':'));
  const auto flag = std::ranges::find_if(
      flags, [&](const FlagSpec& spec) { return "--" + spec.name == name; });
  std::string text = name + " needs a value";
  if (flag == flags.end() || flag->value.empty()) return text;
  if (*flag->choices != 0) return text + ": " + OrList(flag->choices);
  return text + ": " +
         (flag->value == "DURATION" ? "a duration such as 15s" : flag->value);
}

// The flag that `text` begins; none if unknown.
const FlagSpec* FlagOf(const std::vector<FlagSpec>& flags,
                       std::string_view text) {
  const bool is_long = text.starts_with("--");
  const std::string_view name = text.substr(is_long ? 2 : 1);
  const auto found = std::ranges::find_if(flags, [&](const FlagSpec& flag) {
    if (!is_long) return flag.short_name == name.front();
    return name.substr(0, name.find('=')) == flag.name ||
           (flag.value.empty() && name == "no-" + flag.name);
  });
  return found == flags.end() ? nullptr : &*found;
}

// A flag that ends with its "=", as --run-id="$RUN" does where RUN is not set:
// CLI11 would take the next argument for its value. "" if there is none.
std::string FlagLeftEmpty(const std::vector<FlagSpec>& flags,
                          const std::vector<std::string>& arguments) {
  for (const std::string& text : arguments) {
    if (text == "--") break;
    for (const FlagSpec& flag : flags) {
      if (!flag.value.empty() && text == "--" + flag.name + "=") {
        return "--" + flag.name;
      }
    }
  }
  return "";
}

bool LooksLikeFlag(const std::vector<FlagSpec>& flags, std::string_view text) {
  if (text.size() < 2 || text[0] != '-') return false;
  if (text.substr(0, text.find('=')).contains(' ')) return false;  // a sentence
  return text[1] == '-' || FlagOf(flags, text) != nullptr;
}

// `--run-id $UNSET --once`: CLI11 would take --once for the id.
Result<void> CheckNoFlagIsAValue(const std::vector<FlagSpec>& flags,
                                 const std::vector<std::string>& arguments) {
  for (std::size_t i = 0; i + 1 < arguments.size(); ++i) {
    const std::string& text = arguments[i];
    const std::string& next = arguments[i + 1];
    if (text == "--") break;
    if (!LooksLikeFlag(flags, text) || !LooksLikeFlag(flags, next)) continue;
    const FlagSpec* flag = FlagOf(flags, text);
    // In -Al the last letter takes the value.
    std::size_t letter = 1;
    while (text[1] != '-' && flag != nullptr && flag->value.empty() &&
           ++letter < text.size()) {
      flag = FlagOf(flags, std::string{'-', text[letter]});
    }
    if (flag == nullptr || flag->value.empty()) continue;
    const std::string name = "--" + flag->name;
    if (text != name && letter + 1 != text.size()) continue;
    std::string message = NeedsValue(flags, name);
    message += "; found " + next.substr(0, 80);
    message +=
        " in its place. Is a variable empty? If that is the value, write " +
        name + "=VALUE";
    return UsageError(std::move(message));
  }
  return {};
}

// What CLI11 did not know: positionals, or flags that do not exist.
Result<void> TakeRest(const std::vector<FlagSpec>& flags,
                      const std::vector<std::string>& rest,
                      ParsedFlags* parsed) {
  bool only_positionals = false;
  for (const std::string& text : rest) {
    if (!only_positionals && text == "--") {
      only_positionals = true;
      continue;
    }
    if (only_positionals || text.size() < 2 || text[0] != '-') {
      parsed->positionals.push_back(text);
      continue;
    }
    std::vector<std::string> names;
    names.reserve(flags.size());
    for (const FlagSpec& flag : flags) names.push_back("--" + flag.name);
    const std::string found = text.substr(0, text.find('='));
    std::string message = "unknown flag " + found;
    const std::string meant = ClosestName(found, names);
    if (!meant.empty()) message += "; did you mean " + meant + "?";
    return UsageError(message);
  }
  return {};
}

}  // namespace

std::string OrList(std::string_view choices) {
  std::string text(choices);
  const std::size_t last = text.rfind('|');
  if (last != std::string::npos) text.replace(last, 1, " or ");
  for (std::size_t at = 0; (at = text.find('|')) != std::string::npos;) {
    text.replace(at, 1, ", ");
  }
  return text;
}

std::optional<std::string> FirstPositional(
    const std::vector<FlagSpec>& flags,
    const std::vector<std::string>& arguments) {
  // ParseFlags reports the real mistake.
  if (!CheckNoFlagIsAValue(flags, arguments)) return std::nullopt;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& text = arguments[i];
    if (text.size() < 2 || text[0] != '-') return text;
    const FlagSpec* flag = FlagOf(flags, text);
    if (flag == nullptr) return std::nullopt;
    const bool apart = text.starts_with("--")
                           ? text.find('=') == std::string::npos
                           : text.size() == 2;
    if (!flag->value.empty() && apart) ++i;
  }
  return std::nullopt;
}

std::optional<bool> ReadSwitch(std::string_view text) {
  if (text == "true" || text == "True" || text == "TRUE") return true;
  if (text == "false" || text == "False" || text == "FALSE") return false;
  return std::nullopt;
}

std::optional<bool> ReadSwitchVariable(std::string_view text) {
  if (text == "1" || text == "0") return text == "1";
  return ReadSwitch(text);
}

Result<ParsedFlags> ParseFlags(const std::vector<FlagSpec>& flags,
                               const std::vector<std::string>& arguments) {
  if (arguments.size() > kMaxArguments) {
    return UsageError("expected at most 1024 arguments, found " +
                      std::to_string(arguments.size()));
  }
  if (const std::string name = FlagLeftEmpty(flags, arguments); !name.empty()) {
    return UsageError(NeedsValue(flags, name));
  }
  if (Result<void> ok = CheckNoFlagIsAValue(flags, arguments); !ok) {
    return std::unexpected(ok.error());
  }
  ParsedFlags parsed;
  std::vector<std::string> rest;
  try {
    CLI::App app;
    app.set_help_flag("");
    app.allow_extras();
    for (const FlagSpec& flag : flags) Declare(flag, &app, &parsed);
    std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
    app.parse(std::move(reversed));
    rest = app.remaining();
  } catch (const CLI::ArgumentMismatch& error) {
    return UsageError(NeedsValue(flags, error.what()));
  } catch (const std::exception& error) {
    return UsageError(error.what());
  }
  std::erase_if(parsed.given,
                [](const auto& entry) { return entry.second.empty(); });
  if (Result<void> ok = TakeRest(flags, rest, &parsed); !ok) {
    return std::unexpected(ok.error());
  }
  return parsed;
}

}  // namespace tenure::config
