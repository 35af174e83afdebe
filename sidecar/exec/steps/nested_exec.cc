#include "sidecar/exec/steps/nested_exec.h"

namespace tenure::steps {

std::vector<std::string> NestedCommand(const std::string& program,
                                       const config::ParsedFlags& flags,
                                       const std::vector<std::string>& leases,
                                       const std::vector<std::string>& command,
                                       const std::string& flag) {
  std::vector<std::string> words = {program, "exec"};
  for (const std::string& lease : leases) {
    words.push_back("--" + flag);
    words.back() += "=" + lease;
  }
  for (const auto& [name, texts] : flags.given) {
    if (name == flag) continue;
    for (const std::string& text : texts) {
      words.push_back("--" + name);
      if (text.empty()) {  // after a "=" it would be missing
        words.emplace_back();
      } else {
        words.back() += "=" + text;
      }
    }
  }
  words.emplace_back("--");
  words.insert(words.end(), command.begin(), command.end());
  return words;
}

std::size_t TimeoutWord(const std::vector<std::string>& nested) {
  for (std::size_t i = 0; i < nested.size() && nested[i] != "--"; ++i) {
    if (nested[i].starts_with("--timeout=")) return i;
  }
  return 0;
}

}  // namespace tenure::steps
