#include "sidecar/config/completion.h"

#include <algorithm>
#include <cstddef>

#include "sidecar/support/base/text.h"

namespace tenure::config {
namespace {

// Its first sentence, or all of it.
std::string FirstSentence(const std::string& help) {
  std::string text = help.substr(0, help.find(". "));
  if (text.ends_with('.')) text.pop_back();
  return text;
}

const FlagSpec* FindFlag(const std::vector<FlagSpec>& flags,
                         const std::string& word) {
  const auto found = std::ranges::find_if(flags, [&](const FlagSpec& flag) {
    return word == "--" + flag.name ||
           (flag.short_name != 0 && word == std::string("-") + flag.short_name);
  });
  return found == flags.end() ? nullptr : &*found;
}

// `before` stands before each: "--for=" where that is one word.
std::string ValuesOf(const FlagSpec& flag, const std::string& before,
                     const std::string& start) {
  if (flag.value == "FILE" || flag.value == "PATH" || flag.value == "DIR") {
    return ":files\n";
  }
  std::vector<FlagSpec> values;
  for (const std::string& choice : Split(flag.choices, '|')) {
    values.push_back({before + choice, 0, "", flag.help, ""});
  }
  return Fitting(values, before + start);
}

}  // namespace

std::string Fitting(const std::vector<FlagSpec>& words,
                    const std::string& start) {
  std::string lines;
  for (const FlagSpec& word : words) {
    if (!word.name.starts_with(start)) continue;
    lines += word.name + "\t" + FirstSentence(word.help) + "\n";
  }
  return lines;
}

std::string Completions(const Completed& verb,
                        const std::vector<std::string>& line) {
  const std::string current = line.empty() ? "" : line.back();
  const auto before = [&](std::size_t back) {
    return line.size() > back ? line[line.size() - 1 - back] : std::string();
  };
  if (verb.runs_command && !line.empty() &&
      std::find(line.begin(), line.end() - 1, "--") != line.end() - 1) {
    return ":command\n";
  }
  // "--for = standby", as bash has it, or "--for standby".
  const bool cut = current == "=" || before(1) == "=";
  const std::string flag_word = current == "="     ? before(1)
                                : before(1) == "=" ? before(2)
                                                   : before(1);
  const FlagSpec* flag = FindFlag(verb.flags, flag_word);
  if (flag != nullptr && !flag->value.empty()) {
    return ValuesOf(*flag, "", current == "=" ? "" : current);
  }
  if (cut) return "";
  const std::size_t equals = current.find('=');
  if (current.starts_with("--") && equals != std::string::npos) {
    flag = FindFlag(verb.flags, current.substr(0, equals));
    if (flag == nullptr) return "";
    return ValuesOf(*flag, current.substr(0, equals + 1),
                    current.substr(equals + 1));
  }
  if (verb.takes_folder && !current.starts_with('-')) return ":folders\n";
  std::vector<FlagSpec> words = verb.words;
  for (const FlagSpec& one : verb.flags) {
    words.push_back({"--" + one.name, 0, "", one.help, ""});
  }
  words.push_back({"--help", 0, "", "Explain this subcommand.", ""});
  if (verb.runs_command) {
    words.push_back({"--", 0, "", "Then the command.", ""});
  }
  return Fitting(words, current);
}

}  // namespace tenure::config
