#include "sidecar/config/retired_settings.h"

#include "sidecar/config/flag_parser.h"

namespace tenure::config {

void ReportRetiredSettings(const GivenValues& file, LoadedSettings* loaded) {
  for (const RetiredSetting& setting : kRetiredSettings) {
    const auto saved = file.find(setting.flag);
    if (setting.change != nullptr && saved != file.end() &&
        ReadSwitch(saved->second.texts.front()).value_or(false)) {
      loaded->notes.push_back(saved->second.origin +
                              ": this setting was removed, and " +
                              setting.change + "; delete it");
    }
  }
}

}  // namespace tenure::config
