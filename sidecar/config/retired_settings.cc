#include "sidecar/config/retired_settings.h"

#include <string>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/setting_table.h"

namespace tenure::config {
namespace {

std::string Removed(const std::string& origin, const RetiredSetting& setting) {
  return origin + ": this setting was removed, and " + setting.change +
         "; delete it";
}

}  // namespace

void ReportRetiredSettings(const GivenValues& file,
                           const Environment& environment,
                           LoadedSettings* loaded) {
  for (const RetiredSetting& setting : kRetiredSettings) {
    if (setting.change == nullptr) continue;
    const auto saved = file.find(setting.flag);
    if (saved != file.end() &&
        ReadSwitch(saved->second.texts.front()).value_or(false)) {
      loaded->notes.push_back(Removed(saved->second.origin, setting));
    }
    const std::string name = VariableName(setting.flag);
    if (ReadSwitchVariable(Variable(environment, name)).value_or(false)) {
      loaded->problems.push_back(Removed(name, setting));
    }
  }
}

}  // namespace tenure::config
