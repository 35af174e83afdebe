// `tenure completion`: scripts that ask this program what fits, at each press
// of the tabulator key. So they stay right when the program is replaced.
#include <algorithm>
#include <array>
#include <cstdio>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/cli/lab_program.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/completion.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::cli {
namespace {

using config::FlagSpec;

constexpr char kBash[] = R"(# source <(tenure completion bash)
_tenure() {
  local IFS=$'\n' line current=${COMP_WORDS[COMP_CWORD]}
  [[ $current == = ]] && current=
  COMPREPLY=()
  while read -r line; do
    case $line in
      :files) COMPREPLY+=($(compgen -f -- "$current")) ;;
      :folders) COMPREPLY+=($(compgen -d -- "$current")) ;;
      :command) COMPREPLY+=($(compgen -c -f -- "$current")) ;;
      *) COMPREPLY+=("${line%%$'\t'*}") ;;
    esac
    [[ $line == :* ]] && compopt -o filenames 2>/dev/null
  done < <("${COMP_WORDS[0]}" complete-line "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _tenure tenure
)";

constexpr char kZsh[] = R"(#compdef tenure
# source <(tenure completion zsh), or a file _tenure in $fpath
_tenure() {
  local line
  local -a found
  for line in "${(@f)$($words[1] complete-line "${(@Q)words[2,CURRENT]}" 2>/dev/null)}"; do
    case $line in
      :files) compset -P '*='; _files; return ;;
      :folders) _files -/; return ;;
      :command)
        local -i at=${words[(i)--]}
        shift $at words
        ((CURRENT -= at))
        _normal
        return ;;
      ?*) found+=("${${line%%$'\t'*}//:/\\:}:${line#*$'\t'}") ;;
    esac
  done
  _describe -V tenure found
}
if [[ $funcstack[1] == _tenure ]]; then _tenure "$@"; else compdef _tenure tenure; fi
)";

constexpr char kFish[] = R"(# tenure completion fish | source
function __tenure_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l flag (string match -r -- '^--[^=]+=' $current)
  for line in ($words[1] complete-line $words[2..] "$current" 2>/dev/null)
    switch $line
      case :files
        for path in (__fish_complete_path (string replace -- "$flag" '' $current))
          echo "$flag$path"
        end
      case :folders
        __fish_complete_directories $current
      case :command
        set -e words[1..(contains -i -- -- $words)]
        complete -C (string join ' ' -- (string escape -- $words) $current)
      case '*'
        echo $line
    end
  end
end
complete -c tenure -f -a '(__tenure_complete)'
)";

struct Script {
  const char* shell;
  const char* text;
};
constexpr std::array<Script, 3> kScripts{
    {{"bash", kBash}, {"zsh", kZsh}, {"fish", kFish}}};

std::vector<FlagSpec> Named(std::initializer_list<const char*> names) {
  std::vector<FlagSpec> words;
  words.reserve(names.size());
  for (const char* name : names) words.push_back({name, 0, "", "", ""});
  return words;
}

std::vector<FlagSpec> VerbWords() {
  std::vector<FlagSpec> words;
  words.reserve(Verbs().size());
  for (const Verb& verb : Verbs()) {
    words.push_back({verb.name, 0, "", verb.summary, ""});
  }
  return words;
}

config::Completed WhatTakes(const Verb& verb) {
  config::Completed taken;
  for (const config::FlagGroup& group : verb.help().groups) {
    taken.flags.insert(taken.flags.end(), group.flags.begin(),
                       group.flags.end());
  }
  const std::string name = verb.name;
  if (name == "help") taken.words = VerbWords();
  if (name == "fence") taken.words = Named({"postgres", "mysql"});
  if (name == "probe") taken.words = Named({"ready", "live", "startup"});
  if (name == "completion") taken.words = Named({"bash", "zsh", "fish"});
  taken.takes_folder = name == "install";
  taken.runs_command = name == "exec";
  if (!taken.runs_command) return taken;
  // With --direct it takes those of run as well.
  for (FlagSpec& setting : config::SettingFlags()) {
    if (std::ranges::find(taken.flags, setting.name, &FlagSpec::name) ==
        taken.flags.end()) {
      taken.flags.push_back(std::move(setting));
    }
  }
  return taken;
}

}  // namespace

int RunCompleteLine(const config::VerbCall& call) {
  const std::vector<std::string>& line = call.arguments;
  if (line.size() < 2) {
    const std::string start = line.empty() ? "" : line.front();
    std::fputs(config::Fitting(VerbWords(), start).c_str(), stdout);
    return kExitOk;
  }
  const auto verb = std::ranges::find(Verbs(), line.front(), &Verb::name);
  if (verb == Verbs().end()) return kExitOk;
  if (verb->help == nullptr) return BecomeLab("complete-line", call);
  std::fputs(
      config::Completions(WhatTakes(*verb), {line.begin() + 1, line.end()})
          .c_str(),
      stdout);
  return kExitOk;
}

int RunCompletion(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, {}, &CompletionHelp, 1);
  if (!flags) return flags.error();
  const std::string shell =
      flags->positionals.empty() ? "" : flags->positionals.front();
  const auto* const script = std::ranges::find(kScripts, shell, &Script::shell);
  if (script == kScripts.end()) {
    return config::Refuse("expected bash, zsh or fish, found \"" + shell + "\"",
                          kExitUsage);
  }
  std::fputs(script->text, stdout);
  return kExitOk;
}

config::VerbHelp CompletionHelp() {
  return config::HelpText(
      "completion bash|zsh|fish",
      "Prints a script that completes subcommands and flags in that shell.\n",
      {},
      "  tenure completion bash > "
      "/usr/share/bash-completion/completions/tenure\n"
      "  source <(tenure completion zsh)\n"
      "  tenure completion fish | source\n");
}

}  // namespace tenure::cli
